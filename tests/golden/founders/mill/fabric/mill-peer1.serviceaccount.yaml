---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: mill-peer1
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
    checksum/manifest: sha256-5901dea9ac49954ed206
automountServiceAccountToken: false
