---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org2-peer1
  namespace: fabric
  labels:
    app: org2-peer1
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: sample
    org: org2
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-155eb15854dc795fac03
automountServiceAccountToken: false
