---
# Source: cli/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org1-cli
  namespace: org1
  labels:
    app: org1-cli
    app.kubernetes.io/component: cli
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-cli
    app.kubernetes.io/part-of: trade
    org: org1
  annotations:
    checksum/manifest: sha256-6ec551eb013ebc6c3f09
automountServiceAccountToken: false
