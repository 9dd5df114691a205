---
# Source: orderer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: harbororderer-orderer0
  namespace: fabric
  labels:
    app: harbororderer-orderer0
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
    checksum/manifest: sha256-1df0a5f8c8bf4c284721
automountServiceAccountToken: false
