---
# Source: org/poddisruptionbudget.yaml.j2
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: org1-peers
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: jobs
    org: org1
  annotations:
    checksum/manifest: sha256-8279727f8215d081af6a
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: peer
      org: org1
