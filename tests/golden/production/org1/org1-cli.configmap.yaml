---
# Source: cli/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: org1-cli
  namespace: org1
  labels:
    app: org1-cli
    app.kubernetes.io/component: cli
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-cli
    app.kubernetes.io/part-of: trade
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-96819fef2f1a786df54c
data:
  core.yaml: |
    peer:
      id: org1-cli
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
