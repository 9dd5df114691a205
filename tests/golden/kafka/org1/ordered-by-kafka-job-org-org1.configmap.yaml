---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: ordered-by-kafka-job-org-org1
  namespace: org1
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: ordered-by-kafka
    fabkube/job: ordered-by-kafka
data:
  org1.peers.sh: |
    ADMIN='/etc/fabkube/org1-msp'
    MSP_ID='Org1MSP'
    PEER='org1-peer0.org1.svc.cluster.local:7051'
    JOINS='mychannel org1-peer0.org1.svc.cluster.local:7051
    mychannel org1-peer1.org1.svc.cluster.local:7051'
    CREATED='mychannel makes'
    INSTALLS=''
    DEFINITIONS=''
    SERVERS=''
    ANCHORS='mychannel org1-peer0.org1.svc.cluster.local'
