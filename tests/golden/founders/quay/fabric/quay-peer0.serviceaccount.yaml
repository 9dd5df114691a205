---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quay-peer0
  namespace: fabric
  labels:
    app: quay-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: quay
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: quay
    org: quay
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-4442da2d5200de87e91e
automountServiceAccountToken: false
