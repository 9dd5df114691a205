---
# Source: peer/secret-couchdb.yaml.j2
apiVersion: v1
kind: Secret
metadata:
  name: blue-peer0-couchdb
  namespace: fabric
  labels:
    app: blue-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: compass
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: compass
    org: blue
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
type: Opaque
data:
  password: ZDllMzI1ZTEwMzQzZWQxZTk0MTQ5MGRhOTAyZTk5N2Q=
  username: ZmFicmlj
