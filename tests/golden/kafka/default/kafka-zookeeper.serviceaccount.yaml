---
# Source: zookeeper/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kafka-zookeeper
  namespace: default
  labels:
    app: kafka-zookeeper
    app.kubernetes.io/component: zookeeper
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: zookeeper
    app.kubernetes.io/part-of: ordered-by-kafka
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-f7c05c370e70a81c9755
automountServiceAccountToken: false
