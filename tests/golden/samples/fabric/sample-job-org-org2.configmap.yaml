---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: sample-job-org-org2
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: sample
    fabkube/job: sample
data:
  org2.peers.sh: |
    ADMIN='/etc/fabkube/org2-msp'
    MSP_ID='Org2MSP'
    PEER='org2-peer0.fabric.svc.cluster.local:7051'
    JOINS='mychannel org2-peer0.fabric.svc.cluster.local:7051
    mychannel org2-peer1.fabric.svc.cluster.local:7051'
    CREATED=''
    INSTALLS=''
    DEFINITIONS=''
    SERVERS=''
    ANCHORS=''
