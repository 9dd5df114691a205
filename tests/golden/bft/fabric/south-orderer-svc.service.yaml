---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: south-orderer-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: compass
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: compass
    org: south
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-4cbca9a591df170a423b
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: orderer
    org: south
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
