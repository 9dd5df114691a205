---
# Source: org/configmap-scripts.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: org3-peer-scripts-5d676df1d5
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: contracts
    org: org3
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-a1c000f2898d2895b0b4
data:
  start.sh: |
    masked peer/_start.sh
  startup-probe.sh: |
    masked peer/_startup-probe.sh
