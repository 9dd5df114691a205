---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: red-peer1
  namespace: fabric
  labels:
    app: red-peer1
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: compass
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: compass
    org: red
  annotations:
    checksum/manifest: sha256-85301c27d98676b49c4d
automountServiceAccountToken: false
