---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org1-peer-gateway-svc
  namespace: org1
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: ordered-by-kafka
    org: org1
  annotations:
    checksum/manifest: sha256-b392660dd2e78f945928
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: peer
    org: org1
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
