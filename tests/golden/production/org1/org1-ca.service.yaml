---
# Source: ca/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org1-ca
  namespace: org1
  labels:
    app: org1-ca
    app.kubernetes.io/component: ca
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-ca
    app.kubernetes.io/part-of: trade
    org: org1
  annotations:
    checksum/manifest: sha256-5d9be8f5c200e041e524
spec:
  type: ClusterIP
  selector:
    app: org1-ca
  ports:
    - name: https
      port: 7054
      protocol: TCP
      appProtocol: https
      targetPort: https
    - name: operations
      port: 9443
      protocol: TCP
      appProtocol: http
      targetPort: operations
