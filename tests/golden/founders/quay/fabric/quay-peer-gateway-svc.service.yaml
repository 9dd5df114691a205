---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: quay-peer-gateway-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: quay
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: quay
    org: quay
  annotations:
    checksum/manifest: sha256-c40477c6a190117599a9
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: peer
    org: quay
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
