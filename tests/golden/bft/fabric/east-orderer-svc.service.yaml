---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: east-orderer-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: compass
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: compass
    org: east
  annotations:
    checksum/manifest: sha256-6c5aa804cbb0137036a6
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: orderer
    org: east
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
