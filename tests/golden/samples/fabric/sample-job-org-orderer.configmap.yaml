---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: sample-job-org-orderer
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: sample
    fabkube/job: sample
data:
  orderer.orderers.sh: |
    ADMIN='/etc/fabkube/orderer-msp'
    MSP_ID='OrdererMSP'
    JOINS='mychannel orderer-orderer0.fabric.svc.cluster.local:7053
    mychannel orderer-orderer1.fabric.svc.cluster.local:7053
    mychannel orderer-orderer2.fabric.svc.cluster.local:7053'
