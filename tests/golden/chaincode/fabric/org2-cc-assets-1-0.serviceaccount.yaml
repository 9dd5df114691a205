---
# Source: chaincode/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org2-cc-assets-1-0
  namespace: fabric
  labels:
    app: org2-cc-assets-1-0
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
    checksum/manifest: sha256-165f1bf27fa5e4b73339
automountServiceAccountToken: false
