---
# Source: orderer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: orderer-orderer0
  namespace: ord
  labels:
    app: orderer-orderer0
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: trade
    org: orderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-667b781a82af24e95cac
automountServiceAccountToken: false
