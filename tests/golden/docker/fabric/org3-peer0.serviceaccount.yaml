---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org3-peer0
  namespace: fabric
  labels:
    app: org3-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: workshop
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: workshop
    org: org3
  annotations:
    checksum/manifest: sha256-69433d02f5d7df935ec4
automountServiceAccountToken: false
