---
# Source: cli/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: org2-cli
  namespace: org2
  labels:
    app: org2-cli
    app.kubernetes.io/component: cli
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-cli
    app.kubernetes.io/part-of: trade
    org: org2
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-a6f50985e3a8ecd747f2
data:
  core.yaml: |
    peer:
      id: org2-cli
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
