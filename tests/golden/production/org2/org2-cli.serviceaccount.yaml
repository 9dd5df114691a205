---
# Source: cli/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org2-cli
  namespace: org2
  labels:
    app: org2-cli
    app.kubernetes.io/component: cli
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-cli
    app.kubernetes.io/part-of: trade
    org: org2
  annotations:
    checksum/manifest: sha256-03aaab110b8bed0433cb
automountServiceAccountToken: false
