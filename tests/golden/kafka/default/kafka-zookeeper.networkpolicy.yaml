---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: kafka-zookeeper
  namespace: default
  labels:
    app: kafka-zookeeper
    app.kubernetes.io/component: zookeeper
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: zookeeper
    app.kubernetes.io/part-of: ordered-by-kafka
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-35ccc8791853d375af84
spec:
  podSelector:
    matchLabels:
      app: kafka-zookeeper
      app.kubernetes.io/instance: ordered-by-kafka
  policyTypes:
    - Ingress
  ingress:
    - from:
        - namespaceSelector:
            matchExpressions:
              - key: kubernetes.io/metadata.name
                operator: In
                values:
                  - default
          podSelector:
            matchLabels:
              app: kafka
              app.kubernetes.io/instance: ordered-by-kafka
    - from:
        - namespaceSelector:
            matchExpressions:
              - key: kubernetes.io/metadata.name
                operator: In
                values:
                  - default
          podSelector:
            matchLabels:
              app: kafka-zookeeper
              app.kubernetes.io/instance: ordered-by-kafka
    - from:
        - ipBlock:
            cidr: 169.254.7.127/32
        - ipBlock:
            cidr: fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128
