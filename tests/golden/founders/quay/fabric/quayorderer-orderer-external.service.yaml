---
# Source: orderer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: quayorderer-orderer-external
  namespace: fabric
  labels:
    app: quayorderer-orderer
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: quay
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: quay
    org: quayorderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-7eb6ae5bbb79b9c8a949
spec:
  type: LoadBalancer
  selector:
    app: quayorderer-orderer
    app.kubernetes.io/name: fabric-orderer
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
