---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: trade-job-scripts
  namespace: ord
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: trade
    fabkube/job: trade
data:
  _chaincodes.sh: |
    masked job/_chaincodes.sh
  _channels.sh: |
    masked job/_channels.sh
  _common.sh: |
    masked job/_common.sh
  _compare.jq: |
    masked job/_compare.jq
  _document.sh: |
    masked job/_document.sh
  _fabric.sh: |
    masked job/_fabric.sh
  _hosts.sh: |
    masked job/_hosts.sh
  _kubernetes.sh: |
    masked job/_kubernetes.sh
  _main.sh: |
    masked job/_main.sh
  _nodes.jq: |
    masked job/_nodes.jq
  _nodes.sh: |
    masked job/_nodes.sh
  _record.jq: |
    masked job/_record.jq
  _record.sh: |
    masked job/_record.sh
  _servers.jq: |
    masked job/_servers.jq
  _servers.sh: |
    masked job/_servers.sh
  _volumes.jq: |
    masked job/_volumes.jq
  _volumes.sh: |
    masked job/_volumes.sh
