---
# Source: kafka/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kafka
  namespace: default
  labels:
    app: kafka
    app.kubernetes.io/component: kafka
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: ordered-by-kafka
  annotations:
    checksum/manifest: sha256-3ef40f1337bc0aba5a2f
automountServiceAccountToken: false
