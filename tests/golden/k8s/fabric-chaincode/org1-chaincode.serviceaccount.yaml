---
# Source: org/serviceaccount-chaincode.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org1-chaincode
  namespace: fabric-chaincode
  labels:
    app.kubernetes.io/component: chaincode
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-chaincode
    app.kubernetes.io/part-of: jobs
    org: org1
  annotations:
    checksum/manifest: sha256-fd4528ab691d8be4d73e
automountServiceAccountToken: false
