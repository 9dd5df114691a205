---
# Source: org/poddisruptionbudget.yaml.j2
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: org1-peers
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: sample
    org: org1
  annotations:
    checksum/manifest: sha256-1b4fcf2011c553ff6aca
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: peer
      org: org1
