---
# Source: agent/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: workshop-job
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: workshop
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: workshop
    fabkube/job: workshop
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-be461f322c633e9a9d46
automountServiceAccountToken: false
