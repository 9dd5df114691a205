---
# Source: zookeeper/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kafka-zookeeper
  namespace: default
  labels:
    app: kafka-zookeeper
    app.kubernetes.io/component: zookeeper
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: zookeeper
    app.kubernetes.io/part-of: ordered-by-kafka
  annotations:
    checksum/manifest: sha256-4f5ad14a6b8ab44e21be
automountServiceAccountToken: false
