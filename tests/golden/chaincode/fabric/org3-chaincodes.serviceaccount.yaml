---
# Source: org/serviceaccount-servers.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org3-chaincodes
  namespace: fabric
  labels:
    app.kubernetes.io/component: chaincode
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-chaincode
    app.kubernetes.io/part-of: contracts
    org: org3
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-8e5664b81742ba05fc7f
automountServiceAccountToken: false
