---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: solo-job-channel-mychannel
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: solo
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: solo
    fabkube/job: solo
binaryData:
  mychannel.tx: CsoCCg8KDQgCIglteWNoYW5uZWwStgIKswIKCW15Y2hhbm5lbBI7EikKC0FwcGxpY2F0aW9uEhoSCwoHT3JnMU1TUBIAEgsKB09yZzJNU1ASABoOCgpDb25zb3J0aXVtEgAa6AESyAEKC0FwcGxpY2F0aW9uErgBCAESCwoHT3JnMU1TUBIAEgsKB09yZzJNU1ASABomCgxDYXBhYmlsaXRpZXMSFhIMCgoKBlYxXzRfMhIAGgZBZG1pbnMiIgoGQWRtaW5zEhgSDggDEgoKBkFkbWlucxACGgZBZG1pbnMiIgoHUmVhZGVycxIXEg0IAxIJCgdSZWFkZXJzGgZBZG1pbnMiIgoHV3JpdGVycxIXEg0IAxIJCgdXcml0ZXJzGgZBZG1pbnMqBkFkbWlucxobCgpDb25zb3J0aXVtEg0SCwoJRXZlcnlib2R5
