---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quay-peer0
  namespace: fabric
  labels:
    app: quay-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: quay
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: quay
    org: quay
  annotations:
    checksum/manifest: sha256-9e8b5ea9b9ad1f263c36
automountServiceAccountToken: false
