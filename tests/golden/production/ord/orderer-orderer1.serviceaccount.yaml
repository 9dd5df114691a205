---
# Source: orderer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: orderer-orderer1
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
    argocd.argoproj.io/sync-options: Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-b0b5a0b45f39c345083b
automountServiceAccountToken: false
