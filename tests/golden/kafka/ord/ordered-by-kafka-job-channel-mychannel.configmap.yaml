---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: ordered-by-kafka-job-channel-mychannel
  namespace: ord
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: ordered-by-kafka
    fabkube/job: ordered-by-kafka
binaryData:
  mychannel.tx: CrcCCg8KDQgCIglteWNoYW5uZWwSowIKoAIKCW15Y2hhbm5lbBIuEhwKC0FwcGxpY2F0aW9uEg0SCwoHT3JnMU1TUBIAGg4KCkNvbnNvcnRpdW0SABriARK7AQoLQXBwbGljYXRpb24SqwEIARILCgdPcmcxTVNQEgAaJgoMQ2FwYWJpbGl0aWVzEhYSDAoKCgZWMV80XzISABoGQWRtaW5zIiIKBkFkbWlucxIYEg4IAxIKCgZBZG1pbnMQAhoGQWRtaW5zIiIKB1JlYWRlcnMSFxINCAMSCQoHUmVhZGVycxoGQWRtaW5zIiIKB1dyaXRlcnMSFxINCAMSCQoHV3JpdGVycxoGQWRtaW5zKgZBZG1pbnMaIgoKQ29uc29ydGl1bRIUEhIKEFNhbXBsZUNvbnNvcnRpdW0=
