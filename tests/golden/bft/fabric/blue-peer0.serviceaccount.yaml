---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: blue-peer0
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
    checksum/manifest: sha256-dca0c504ec6aa12f3819
automountServiceAccountToken: false
