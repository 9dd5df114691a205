---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: red-peer-gateway-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: compass
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: compass
    org: red
  annotations:
    checksum/manifest: sha256-b9190ca72cc7a31f3e57
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: peer
    org: red
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
