---
# Source: agent/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: mill-job
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: mill
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: mill
    fabkube/job: mill
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-cdf63a7fb284b6fde325
automountServiceAccountToken: false
