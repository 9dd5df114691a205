---
# Source: ca/secret-bootstrap.yaml.j2
apiVersion: v1
kind: Secret
metadata:
  name: org1-ca-bootstrap
  namespace: org1
  labels:
    app: org1-ca
    app.kubernetes.io/component: ca
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-ca
    app.kubernetes.io/part-of: trade
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
type: kubernetes.io/basic-auth
data:
  password: masked 51f1747634e1dede9192
  username: YWRtaW4=
