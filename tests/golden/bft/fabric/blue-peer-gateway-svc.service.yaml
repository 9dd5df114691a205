---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: blue-peer-gateway-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: compass
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: compass
    org: blue
  annotations:
    checksum/manifest: sha256-5893dd2248063487d96c
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: peer
    org: blue
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
