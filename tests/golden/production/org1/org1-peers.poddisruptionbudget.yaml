---
# Source: org/poddisruptionbudget.yaml.j2
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: org1-peers
  namespace: org1
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: trade
    org: org1
  annotations:
    checksum/manifest: sha256-d31c6b94ffbba07b82e1
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: peer
      org: org1
