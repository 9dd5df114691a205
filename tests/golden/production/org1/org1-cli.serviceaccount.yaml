---
# Source: cli/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org1-cli
  namespace: org1
  labels:
    app: org1-cli
    app.kubernetes.io/component: cli
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-cli
    app.kubernetes.io/part-of: trade
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-f29063695a5c0d725d66
automountServiceAccountToken: false
