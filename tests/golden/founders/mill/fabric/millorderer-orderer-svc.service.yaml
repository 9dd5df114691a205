---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: millorderer-orderer-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: mill
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: mill
    org: millorderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-f855d8ef5dff2dbfd684
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: orderer
    org: millorderer
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
