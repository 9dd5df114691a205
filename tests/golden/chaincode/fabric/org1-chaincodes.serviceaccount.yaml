---
# Source: org/serviceaccount-servers.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org1-chaincodes
  namespace: fabric
  labels:
    app.kubernetes.io/component: chaincode
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-chaincode
    app.kubernetes.io/part-of: contracts
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-dfc53ffec4dc9e3b0200
automountServiceAccountToken: false
