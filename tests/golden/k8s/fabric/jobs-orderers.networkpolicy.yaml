---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: jobs-orderers
  namespace: fabric
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: jobs
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-ea5957da5a7451b4e503
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: orderer
      app.kubernetes.io/instance: jobs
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
              app.kubernetes.io/instance: jobs
        - namespaceSelector:
            matchExpressions:
              - key: kubernetes.io/metadata.name
                operator: In
                values:
                  - fabric
          podSelector:
            matchLabels:
              app.kubernetes.io/component: flow
              app.kubernetes.io/instance: jobs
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
              app.kubernetes.io/instance: jobs
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
