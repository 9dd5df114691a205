---
# Source: orderer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: harbororderer-orderer2
  namespace: fabric
  labels:
    app: harbororderer-orderer2
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: harbor
    org: harbororderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-b765dccff1f646d0a12d
automountServiceAccountToken: false
