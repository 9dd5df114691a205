---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: apart-job-partners
  namespace: ord
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: apart
    fabkube/job: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-c957b1bc18f4f623a997
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: apart-job-partners
subjects:
  - kind: ServiceAccount
    name: apart-job
    namespace: org1
