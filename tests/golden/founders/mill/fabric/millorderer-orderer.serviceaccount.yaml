---
# Source: orderer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: millorderer-orderer
  namespace: fabric
  labels:
    app: millorderer-orderer
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: mill
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: mill
    org: millorderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-e78f1900190ba0829b96
automountServiceAccountToken: false
