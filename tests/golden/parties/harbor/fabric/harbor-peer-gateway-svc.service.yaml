---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: harbor-peer-gateway-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: harbor
    org: harbor
  annotations:
    checksum/manifest: sha256-e50431cd88f66b958932
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: peer
    org: harbor
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
