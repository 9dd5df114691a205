---
# Source: orderer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: harbororderer-orderer2-external
  namespace: fabric
  labels:
    app: harbororderer-orderer2
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: harbor
    org: harbororderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-6f34d0a32b5889002d94
spec:
  type: LoadBalancer
  selector:
    app: harbororderer-orderer2
    app.kubernetes.io/name: fabric-orderer
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
