---
# Source: orderer/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: orderer-orderer1
  namespace: ord
  labels:
    app: orderer-orderer1
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: ordered-by-kafka
    org: orderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-fe5d36b0758be66c564b
automountServiceAccountToken: false
