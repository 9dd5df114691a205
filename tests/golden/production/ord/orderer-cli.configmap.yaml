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
  annotations:
    checksum/manifest: sha256-4ebd7db8903258c1cd0d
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
