---
# Source: orderer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: orderer-orderer1-external
  namespace: ord
  labels:
    app: orderer-orderer1
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: trade
    org: orderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-04e503923c4cab62d3ed
spec:
  type: NodePort
  selector:
    app: orderer-orderer1
    app.kubernetes.io/name: fabric-orderer
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
      nodePort: 31000
