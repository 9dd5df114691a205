---
# Source: kafka/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kafka
  namespace: default
  labels:
    app: kafka
    app.kubernetes.io/component: kafka
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: ordered-by-kafka
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-10632d95d6e44bd12548
automountServiceAccountToken: false
