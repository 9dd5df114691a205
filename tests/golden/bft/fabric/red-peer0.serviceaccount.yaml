---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: red-peer0
  namespace: fabric
  labels:
    app: red-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: compass
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: compass
    org: red
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-a3ede9621eb98f3be008
automountServiceAccountToken: false
