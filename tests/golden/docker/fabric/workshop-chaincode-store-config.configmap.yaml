---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: workshop-chaincode-store-config
  namespace: fabric
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: workshop
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: workshop
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-3030398aa4cabfe2d073
data:
  store.yaml: |
    channels:
      mychannel:
        version: "1.0"
        sequence: counted by fabkube
        endorsementPolicy: OutOf(2, 'Org1MSP.peer', 'Org2MSP.peer', 'Org3MSP.peer')
        runBy:
          - Org1MSP
          - Org2MSP
          - Org3MSP
        initRequired: false
        initArguments:
          - init
        upgradeArguments:
          - init
        endorsementPlugin: escc
        validationPlugin: vscc
        collections: []
    packages:
      - Org1MSP installs store_1.0 (sha256:301c75dbf7fbb97213e34a580d5473e73f1b4e67cf187f83f2bf2bb4bf82a9c9)
      - Org2MSP installs store_1.0 (sha256:301c75dbf7fbb97213e34a580d5473e73f1b4e67cf187f83f2bf2bb4bf82a9c9)
      - Org3MSP installs store_1.0 (sha256:301c75dbf7fbb97213e34a580d5473e73f1b4e67cf187f83f2bf2bb4bf82a9c9)
