---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: jobs-chaincode-assets-config
  namespace: fabric
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: jobs
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-09a483d6cb6121976a54
data:
  assets.yaml: |
    channels:
      mychannel:
        version: "1.0"
        sequence: counted by fabkube
        endorsementPolicy: the default of the channel
        runBy:
          - Org1MSP
        initRequired: false
        initArguments:
          - init
        upgradeArguments:
          - init
        endorsementPlugin: escc
        validationPlugin: vscc
        collections: []
    packages:
      - Org1MSP installs assets-1-0 (sha256:ba20b8ba9a4b775b6c1377ca6c641f491f0ba8678c76357d9966dc816d30dc9f)
