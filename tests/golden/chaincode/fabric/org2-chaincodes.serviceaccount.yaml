---
# Source: org/serviceaccount-servers.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org2-chaincodes
  namespace: fabric
  labels:
    app.kubernetes.io/component: chaincode
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-chaincode
    app.kubernetes.io/part-of: contracts
    org: org2
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-f4fdc29f2ba0baef5d84
automountServiceAccountToken: false
