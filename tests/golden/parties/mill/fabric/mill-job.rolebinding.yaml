---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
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
    checksum/manifest: sha256-500030d2bec7d8c381ae
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: mill-job
subjects:
  - kind: ServiceAccount
    name: mill-job
    namespace: fabric
