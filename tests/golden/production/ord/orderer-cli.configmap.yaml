---
# Source: cli/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: orderer-cli
  namespace: ord
  labels:
    app: orderer-cli
    app.kubernetes.io/component: cli
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-cli
    app.kubernetes.io/part-of: trade
    org: orderer
data:
  core.yaml: |
    peer:
      id: orderer-cli
      client:
        connTimeout: 3s
      keepalive:
        client:
          interval: 60s
          timeout: 20s
        deliveryClient:
          interval: 60s
          timeout: 20s
      authentication:
        timewindow: 15m
      BCCSP:
        Default: SW
        SW:
          Hash: SHA2
          Security: 256
          FileKeyStore:
            KeyStore: null
      localMspType: bccsp
  endpoints.sh: |
    export MSPID_ORDERER='OrdererMSP'
    export CA_ORDERER='/etc/hyperledger/roots/orderer.ord.pem'
    export ADDRESS_ORDERER_ORDERER0='orderer-orderer0.ord.svc.cluster.local:7050'
    export ADMIN_ADDRESS_ORDERER_ORDERER0='orderer-orderer0.ord.svc.cluster.local:7053'
    export ADDRESS_ORDERER_ORDERER1='orderer-orderer1.ord.svc.cluster.local:7050'
    export ADMIN_ADDRESS_ORDERER_ORDERER1='orderer-orderer1.ord.svc.cluster.local:7053'
    export ADDRESS_ORDERER_ORDERER2='orderer-orderer2.ord.svc.cluster.local:7050'
    export ADMIN_ADDRESS_ORDERER_ORDERER2='orderer-orderer2.ord.svc.cluster.local:7053'
    export MSPID_ORG1='Org1MSP'
    export CA_ORG1='/etc/hyperledger/roots/org1.org1.pem'
    export ADDRESS_ORG1_PEER0='org1-peer0.org1.svc.cluster.local:7051'
    export ADDRESS_ORG1_PEER1='org1-peer1.org1.svc.cluster.local:7051'
    export MSPID_ORG2='Org2MSP'
    export CA_ORG2='/etc/hyperledger/roots/org2.org2.pem'
    export ADDRESS_ORG2_PEER0='org2-peer0.org2.svc.cluster.local:7051'
    export ADDRESS_ORG2_PEER1='org2-peer1.org2.svc.cluster.local:7051'
