---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: org1-peers
  namespace: org1
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: trade
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-a8dd8296f59f6c69d2c4
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: peer
      app.kubernetes.io/instance: trade
      org: org1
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
