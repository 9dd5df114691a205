---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sample-job
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: sample
    fabkube/job: sample
  annotations:
    checksum/manifest: sha256-57d2850a81d190626e72
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: sample-job
subjects:
  - kind: ServiceAccount
    name: sample-job
    namespace: fabric
