---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: contracts-chaincode-audit-config
  namespace: fabric
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: contracts
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-fe16f2a42cbdb19d6e7f
data:
  audit.yaml: |
    channels:
      trade:
        version: "1.0"
        sequence: counted by fabkube
        endorsementPolicy: OR('Org2MSP.peer')
        runBy:
          - Org2MSP
        initRequired: false
        initArguments:
          - init
        upgradeArguments:
          - init
        endorsementPlugin: escc
        validationPlugin: vscc
        collections: []
    packages:
      - Org2MSP installs audit_1.0 (sha256:be7db23235696e162e16edbc6009c523a2cb7925122fcaacaf6d505a501ad1f6)
