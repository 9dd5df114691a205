---
# Source: cli/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: orderer-cli
  namespace: ord
  labels:
    app: orderer-cli
    app.kubernetes.io/component: cli
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-cli
    app.kubernetes.io/part-of: trade
    org: orderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-c8e66d1219d8bc5cd493
automountServiceAccountToken: false
