---
# Source: peer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: quay-peer1-external
  namespace: fabric
  labels:
    app: quay-peer1
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: quay
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: quay
    org: quay
  annotations:
    checksum/manifest: sha256-63ab12aca2bba53840f4
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector:
    app: quay-peer1
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
