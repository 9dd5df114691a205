---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: apart-job
  namespace: ord
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: apart
    fabkube/job: apart
data:
  current: apart-job-ead46f24e0
