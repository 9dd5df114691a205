---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: harbor-peer0
  namespace: fabric
  labels:
    app: harbor-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: harbor
    org: harbor
  annotations:
    checksum/manifest: sha256-16cf40b8f71f9294c6ea
automountServiceAccountToken: false
