---
# Source: orderer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quayorderer-orderer
  namespace: fabric
  labels:
    app: quayorderer-orderer
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: quay
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: quay
    org: quayorderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-9a2f14c2357f5a8e8710
automountServiceAccountToken: false
