---
# Source: chaincode/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org3-cc-assets-1-1
  namespace: fabric
  labels:
    app: org3-cc-assets-1-1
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
    checksum/manifest: sha256-8ca9ee0f031069e695d2
automountServiceAccountToken: false
