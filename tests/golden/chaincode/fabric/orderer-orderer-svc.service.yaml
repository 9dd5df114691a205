---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: orderer-orderer-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: contracts
    org: orderer
  annotations:
    checksum/manifest: sha256-3f4210bad0ae6cdf00c4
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
