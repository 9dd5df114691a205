---
# Source: orderer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: millorderer-orderer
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
    argocd.argoproj.io/sync-options: Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-a24d2179584dadf411b4
automountServiceAccountToken: false
