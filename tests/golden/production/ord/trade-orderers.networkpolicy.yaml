---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: trade-orderers
  namespace: ord
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: trade
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-99680316b71cf8b08e92
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: orderer
      app.kubernetes.io/instance: trade
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 7050
          protocol: TCP
    - ports:
        - port: 7053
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
              app.kubernetes.io/component: cli
              app.kubernetes.io/instance: trade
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
