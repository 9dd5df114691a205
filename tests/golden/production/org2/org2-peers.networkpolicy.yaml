---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: org2-peers
  namespace: org2
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: trade
    org: org2
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-9a9f0884999b53dc034e
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: peer
      app.kubernetes.io/instance: trade
      org: org2
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 7051
          protocol: TCP
    - ports:
        - port: 9443
          protocol: TCP
      from:
        - namespaceSelector:
            matchExpressions:
              - key: kubernetes.io/metadata.name
                operator: In
                values:
                  - ord
                  - org1
                  - org2
          podSelector:
            matchLabels:
              app.kubernetes.io/component: flow
              app.kubernetes.io/instance: trade
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
