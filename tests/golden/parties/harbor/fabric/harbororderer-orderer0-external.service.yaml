---
# Source: orderer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: harbororderer-orderer0-external
  namespace: fabric
  labels:
    app: harbororderer-orderer0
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
    checksum/manifest: sha256-da7ac4a8c54b24255bec
spec:
  type: LoadBalancer
  selector:
    app: harbororderer-orderer0
    app.kubernetes.io/name: fabric-orderer
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
