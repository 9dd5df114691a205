---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: red-peer0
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
    checksum/manifest: sha256-3aac81f4aaabc951fbef
automountServiceAccountToken: false
