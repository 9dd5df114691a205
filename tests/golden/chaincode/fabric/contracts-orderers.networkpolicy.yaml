---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: contracts-orderers
  namespace: fabric
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: contracts
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-289ae3fb90683a0d5475
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: orderer
      app.kubernetes.io/instance: contracts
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
                  - fabric
          podSelector:
            matchLabels:
              app.kubernetes.io/component: cli
              app.kubernetes.io/instance: contracts
        - namespaceSelector:
            matchExpressions:
              - key: kubernetes.io/metadata.name
                operator: In
                values:
                  - fabric
          podSelector:
            matchLabels:
              app.kubernetes.io/component: flow
              app.kubernetes.io/instance: contracts
    - ports:
        - port: 9443
          protocol: TCP
      from:
        - namespaceSelector:
            matchExpressions:
              - key: kubernetes.io/metadata.name
                operator: In
                values:
                  - fabric
          podSelector:
            matchLabels:
              app.kubernetes.io/component: flow
              app.kubernetes.io/instance: contracts
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
