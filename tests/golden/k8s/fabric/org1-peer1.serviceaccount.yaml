---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org1-peer1
  namespace: fabric
  labels:
    app: org1-peer1
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: jobs
    org: org1
  annotations:
    checksum/manifest: sha256-47a129838eccb7032d81
automountServiceAccountToken: false
