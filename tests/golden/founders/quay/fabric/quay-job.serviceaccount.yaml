---
# Source: agent/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quay-job
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: quay
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: quay
    fabkube/job: quay
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-ce89502f43b49c8215a1
automountServiceAccountToken: false
