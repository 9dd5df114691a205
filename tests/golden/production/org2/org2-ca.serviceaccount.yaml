---
# Source: ca/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org2-ca
  namespace: org2
  labels:
    app: org2-ca
    app.kubernetes.io/component: ca
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-ca
    app.kubernetes.io/part-of: trade
    org: org2
  annotations:
    checksum/manifest: sha256-22cca551648650e38a83
automountServiceAccountToken: false
