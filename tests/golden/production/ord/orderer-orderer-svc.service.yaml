---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: orderer-orderer-svc
  namespace: ord
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: trade
    org: orderer
  annotations:
    checksum/manifest: sha256-1f5e34fafa80e3c155a1
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: orderer
    org: orderer
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
