---
# Source: namespace/poddisruptionbudget.yaml.j2
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: apart-orderers
  namespace: ord
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-5ad1f250659ff00165c9
spec:
  minAvailable: 2
  maxUnavailable: null
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: orderer
      app.kubernetes.io/instance: apart
