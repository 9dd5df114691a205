---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: trade-default-deny
  namespace: org1
  labels:
    app.kubernetes.io/component: network
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: trade
  annotations:
    checksum/manifest: sha256-0ea9b71a71c9361a2631
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: trade
      app.kubernetes.io/managed-by: fabkube
  policyTypes:
    - Ingress
