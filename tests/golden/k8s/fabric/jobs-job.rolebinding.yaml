---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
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
    checksum/manifest: sha256-6ca1945c8292aeb8be76
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: jobs-job
subjects:
  - kind: ServiceAccount
    name: jobs-job
    namespace: fabric
