---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: trade-default-deny
  namespace: ord
  labels:
    app.kubernetes.io/component: network
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: trade
  annotations:
    checksum/manifest: sha256-fde38fc9ad792752067f
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: trade
      app.kubernetes.io/managed-by: fabkube
  policyTypes:
    - Ingress
