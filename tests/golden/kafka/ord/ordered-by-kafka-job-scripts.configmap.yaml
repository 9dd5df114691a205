---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: ordered-by-kafka-job-scripts
  namespace: ord
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: ordered-by-kafka
    fabkube/job: ordered-by-kafka
  annotations:
    kustomize.toolkit.fluxcd.io/substitute: disabled
