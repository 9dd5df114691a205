---
# Source: ca/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org1-ca
  namespace: org1
  labels:
    app: org1-ca
    app.kubernetes.io/component: ca
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-ca
    app.kubernetes.io/part-of: trade
    org: org1
  annotations:
    checksum/manifest: sha256-7daa5889816ba3427d3c
automountServiceAccountToken: false
