---
# Source: docker/persistentvolumeclaim.yaml.j2
apiVersion: v1
kind: PersistentVolumeClaim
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
    checksum/manifest: sha256-4eb08ba8dc6dbb4640dd
spec:
  accessModes:
    - ReadWriteOnce
  resources:
    requests:
      storage: 20Gi
