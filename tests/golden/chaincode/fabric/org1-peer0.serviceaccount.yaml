---
# Source: peer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org1-peer0
  namespace: fabric
  labels:
    app: org1-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: contracts
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-70b442d86922e97c8f70
automountServiceAccountToken: false
