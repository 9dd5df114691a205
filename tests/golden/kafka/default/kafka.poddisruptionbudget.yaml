---
# Source: kafka/poddisruptionbudget.yaml.j2
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kafka
  namespace: default
  labels:
    app.kubernetes.io/component: kafka
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: ordered-by-kafka
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-f3d06f7cd87d6791803f
spec:
  minAvailable: 2
  maxUnavailable: null
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app: kafka
