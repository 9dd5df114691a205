---
# Source: docker/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: org2-docker
  namespace: fabric
  labels:
    app: org2-docker
    app.kubernetes.io/component: docker
    app.kubernetes.io/instance: workshop
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: docker
    app.kubernetes.io/part-of: workshop
    org: org2
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-967151aa0e059e4c14a3
automountServiceAccountToken: false
