---
# Source: peer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: mill-peer1-external
  namespace: fabric
  labels:
    app: mill-peer1
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: mill
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: mill
    org: mill
  annotations:
    checksum/manifest: sha256-25c16f120f86b4aaa0eb
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector:
    app: mill-peer1
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
