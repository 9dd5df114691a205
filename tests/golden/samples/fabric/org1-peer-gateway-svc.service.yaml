---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org1-peer-gateway-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: sample
    org: org1
  annotations:
    checksum/manifest: sha256-feef44d9999cad642565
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
