---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: jobs-chaincodes
  namespace: fabric-chaincode
  labels:
    app.kubernetes.io/component: chaincode
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-chaincode
    app.kubernetes.io/part-of: jobs
  annotations:
    checksum/manifest: sha256-6adc1aa64583cca42fee
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: chaincode
      app.kubernetes.io/created-by: fabric-builder-k8s
  policyTypes:
    - Ingress
