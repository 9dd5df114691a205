---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: ordered-by-kafka-job-partners
  namespace: ord
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: ordered-by-kafka
    fabkube/job: ordered-by-kafka
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-289fafaa39e958e6ca89
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: ordered-by-kafka-job-partners
subjects:
  - kind: ServiceAccount
    name: ordered-by-kafka-job
    namespace: org1
