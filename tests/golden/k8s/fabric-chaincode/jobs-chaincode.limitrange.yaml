---
# Source: namespace/limitrange.yaml.j2
apiVersion: v1
kind: LimitRange
metadata:
  name: jobs-chaincode
  namespace: fabric-chaincode
  labels:
    app.kubernetes.io/component: network
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: jobs
    pod-security.kubernetes.io/audit: baseline
    pod-security.kubernetes.io/enforce: baseline
    pod-security.kubernetes.io/warn: baseline
  annotations:
    checksum/manifest: sha256-0b61655d224a90994004
spec:
  limits:
    - type: Container
      defaultRequest:
        cpu: 50m
        memory: 64Mi
      default:
        memory: 256Mi
