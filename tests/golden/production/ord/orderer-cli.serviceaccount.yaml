---
# Source: cli/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: orderer-cli
  namespace: ord
  labels:
    app: orderer-cli
    app.kubernetes.io/component: cli
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-cli
    app.kubernetes.io/part-of: trade
    org: orderer
  annotations:
    checksum/manifest: sha256-2debc56b223105d9f0d2
automountServiceAccountToken: false
