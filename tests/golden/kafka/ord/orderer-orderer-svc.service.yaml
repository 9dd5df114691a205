---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: orderer-orderer-svc
  namespace: ord
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: ordered-by-kafka
    org: orderer
  annotations:
    checksum/manifest: sha256-62864c72a222f385d824
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: orderer
    org: orderer
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
