---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: mill-peer0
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
    checksum/manifest: sha256-6a40d670b893e0167b35
automountServiceAccountToken: false
