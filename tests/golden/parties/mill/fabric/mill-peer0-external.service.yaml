---
# Source: peer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: mill-peer0-external
  namespace: fabric
  labels:
    app: mill-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: mill
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: mill
    org: mill
  annotations:
    checksum/manifest: sha256-0f833512128648a8205e
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector:
    app: mill-peer0
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
