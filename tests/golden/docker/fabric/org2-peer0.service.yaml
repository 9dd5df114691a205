---
# Source: peer/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org2-peer0
  namespace: fabric
  labels:
    app: org2-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: workshop
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: workshop
    org: org2
  annotations:
    checksum/manifest: sha256-406397832f2b3370253c
spec:
  type: ClusterIP
  publishNotReadyAddresses: true
  selector:
    app: org2-peer0
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
    - name: chaincode
      port: 7052
      protocol: TCP
      appProtocol: tls
      targetPort: chaincode
    - name: operations
      port: 9443
      protocol: TCP
      appProtocol: http
      targetPort: operations
