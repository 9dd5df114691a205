---
# Source: zookeeper/poddisruptionbudget.yaml.j2
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kafka-zookeeper
  namespace: default
  labels:
    app.kubernetes.io/component: zookeeper
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: zookeeper
    app.kubernetes.io/part-of: ordered-by-kafka
  annotations:
    checksum/manifest: sha256-0096a5428fcc53b6d909
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: kafka-zookeeper
