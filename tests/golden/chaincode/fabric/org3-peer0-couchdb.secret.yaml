---
# Source: peer/secret-couchdb.yaml.j2
apiVersion: v1
kind: Secret
metadata:
  name: org3-peer0-couchdb
  namespace: fabric
  labels:
    app: org3-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: contracts
    org: org3
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
data:
  password: masked 7298959faa6290c45a9f
  username: ZmFicmlj
