---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org2-peer1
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
    checksum/manifest: sha256-6ca3e7e9e6c64a3da8ab
automountServiceAccountToken: false
