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
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: contracts
    org: org2
  annotations:
    checksum/manifest: sha256-0d1f36de35312b6097de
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
