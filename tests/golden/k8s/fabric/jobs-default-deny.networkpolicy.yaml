---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: jobs-default-deny
  namespace: fabric
  labels:
    app.kubernetes.io/component: network
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: jobs
  annotations:
    checksum/manifest: sha256-96935568c5a3c63c59f6
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: jobs
      app.kubernetes.io/managed-by: fabkube
  policyTypes:
    - Ingress
