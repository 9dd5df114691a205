---
# Source: orderer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quayorderer-orderer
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
    argocd.argoproj.io/sync-options: Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-d9ad7056df9c72be9ac1
automountServiceAccountToken: false
