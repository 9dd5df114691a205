---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: mill-peer-gateway-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: mill
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: mill
    org: mill
  annotations:
    checksum/manifest: sha256-32a5159c02d91deda3ef
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: peer
    org: mill
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
