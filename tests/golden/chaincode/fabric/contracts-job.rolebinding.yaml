---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: contracts-job
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
    fabkube/job: contracts
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-6286e67480211c58779f
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: contracts-job
subjects:
  - kind: ServiceAccount
    name: contracts-job
    namespace: fabric
