---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org3-peer0
  namespace: fabric
  labels:
    app: org3-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: contracts
    org: org3
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-68c3004e6c473805d3d9
automountServiceAccountToken: false
