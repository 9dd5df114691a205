---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: jobs-chaincodes
  namespace: fabric-chaincode
  labels:
    app.kubernetes.io/component: chaincode
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-chaincode
    app.kubernetes.io/part-of: jobs
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-728311ea3288f0be4f6b
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: chaincode
      app.kubernetes.io/created-by: fabric-builder-k8s
  policyTypes:
    - Ingress
