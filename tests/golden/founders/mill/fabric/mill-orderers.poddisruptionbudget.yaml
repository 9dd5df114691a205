---
# Source: namespace/poddisruptionbudget.yaml.j2
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mill-orderers
  namespace: fabric
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: mill
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: mill
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-365ddd341d0bbd294e55
spec:
  minAvailable: 0
  maxUnavailable: null
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: orderer
      app.kubernetes.io/instance: mill
