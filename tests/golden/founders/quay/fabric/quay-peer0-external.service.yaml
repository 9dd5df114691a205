---
# Source: peer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: quay-peer0-external
  namespace: fabric
  labels:
    app: quay-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: quay
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: quay
    org: quay
  annotations:
    checksum/manifest: sha256-520d15a7c933e9f898f2
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector:
    app: quay-peer0
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
