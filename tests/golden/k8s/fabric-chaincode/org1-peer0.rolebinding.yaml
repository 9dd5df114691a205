---
# Source: peer/rolebinding-chaincode.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: org1-peer0
  namespace: fabric-chaincode
  labels:
    app: org1-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: jobs
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-2be034b0c2028f67918c
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: org1-chaincode
subjects:
  - kind: ServiceAccount
    name: org1-peer0
    namespace: fabric
