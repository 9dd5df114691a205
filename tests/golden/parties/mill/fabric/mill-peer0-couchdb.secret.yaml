---
# Source: peer/secret-couchdb.yaml.j2
apiVersion: v1
kind: Secret
metadata:
  name: mill-peer0-couchdb
  namespace: fabric
  labels:
    app: mill-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: mill
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: mill
    org: mill
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
data:
  password: masked ea60fc0ec3ec00566be3
  username: ZmFicmlj
