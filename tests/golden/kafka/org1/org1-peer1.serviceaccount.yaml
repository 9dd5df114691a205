---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org1-peer1
  namespace: org1
  labels:
    app: org1-peer1
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: ordered-by-kafka
    org: org1
  annotations:
    checksum/manifest: sha256-0f54d0ffa5e2d85a4b63
automountServiceAccountToken: false
