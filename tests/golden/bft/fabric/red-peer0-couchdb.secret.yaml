---
# Source: peer/secret-couchdb.yaml.j2
apiVersion: v1
kind: Secret
metadata:
  name: red-peer0-couchdb
  namespace: fabric
  labels:
    app: red-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: compass
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: compass
    org: red
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
data:
  password: masked 534b6566349ed718599b
  username: ZmFicmlj
