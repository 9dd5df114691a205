---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: west-orderer-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: compass
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: compass
    org: west
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-d447156c239a6580c643
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: orderer
    org: west
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
