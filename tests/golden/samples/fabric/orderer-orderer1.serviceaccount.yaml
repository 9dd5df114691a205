---
# Source: orderer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: orderer-orderer1
  namespace: fabric
  labels:
    app: orderer-orderer1
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: sample
    org: orderer
  annotations:
    argocd.argoproj.io/sync-options: Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-a6166fc2f78b3d072a28
automountServiceAccountToken: false
