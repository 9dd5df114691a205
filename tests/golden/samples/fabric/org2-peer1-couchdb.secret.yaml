---
# Source: peer/secret-couchdb.yaml.j2
apiVersion: v1
kind: Secret
metadata:
  name: org2-peer1-couchdb
  namespace: fabric
  labels:
    app: org2-peer1
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: sample
    org: org2
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
data:
  password: YTgwMTU3YTYxNDk4NjI1NjU2ZWUxOGQxZWJhMWMxNTI=
  username: ZmFicmlj
