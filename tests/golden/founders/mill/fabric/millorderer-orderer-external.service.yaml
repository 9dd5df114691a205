---
# Source: orderer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: millorderer-orderer-external
  namespace: fabric
  labels:
    app: millorderer-orderer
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
    checksum/manifest: sha256-77656957c464ba5ec736
spec:
  type: LoadBalancer
  selector:
    app: millorderer-orderer
    app.kubernetes.io/name: fabric-orderer
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
