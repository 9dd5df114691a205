---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: org1-ca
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
    checksum/manifest: sha256-943a5f8535b26da992d9
spec:
  podSelector:
    matchLabels:
      app: org1-ca
      app.kubernetes.io/instance: trade
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 7054
          protocol: TCP
    - ports:
        - port: 9443
          protocol: TCP
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
