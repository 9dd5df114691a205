---
# Source: org/serviceaccount-chaincode.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org1-chaincode
  namespace: fabric-chaincode
  labels:
    app.kubernetes.io/component: chaincode
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-chaincode
    app.kubernetes.io/part-of: jobs
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-8998622652a5f0625e98
automountServiceAccountToken: false
