---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: contracts-default-deny
  namespace: fabric
  labels:
    app.kubernetes.io/component: network
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: contracts
  annotations:
    checksum/manifest: sha256-194a0856f03cadd1fbba
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: contracts
      app.kubernetes.io/managed-by: fabkube
  policyTypes:
    - Ingress
