---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: trade-job
  namespace: org1
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: trade
    fabkube/job: trade
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-c5e36f09bff663c5a824
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: trade-job
subjects:
  - kind: ServiceAccount
    name: trade-job
    namespace: org1
