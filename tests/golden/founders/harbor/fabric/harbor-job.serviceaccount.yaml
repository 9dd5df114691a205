---
# Source: agent/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: harbor-job
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: harbor
    fabkube/job: harbor
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-2ab88e4ca0768d3d9e98
automountServiceAccountToken: false
