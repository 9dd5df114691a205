---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: harbororderer-orderer-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: harbor
    org: harbororderer
  annotations:
    checksum/manifest: sha256-506eb8538884c5b79d67
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: orderer
    org: harbororderer
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
