---
# Source: peer/secret-couchdb.yaml.j2
apiVersion: v1
kind: Secret
metadata:
  name: mill-peer1-couchdb
  namespace: fabric
  labels:
    app: mill-peer1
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
  password: masked 67ab71db35ee8807d308
  username: ZmFicmlj
