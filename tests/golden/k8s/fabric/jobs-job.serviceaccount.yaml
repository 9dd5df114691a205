---
# Source: agent/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: jobs-job
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: jobs
    fabkube/job: jobs
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-a8fe0734cb9b8d94ccc2
automountServiceAccountToken: false
