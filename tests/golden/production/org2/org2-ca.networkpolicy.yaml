---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: org2-ca
  namespace: org2
  labels:
    app: org2-ca
    app.kubernetes.io/component: ca
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-ca
    app.kubernetes.io/part-of: trade
    org: org2
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-d781282ecde0b2648100
spec:
  podSelector:
    matchLabels:
      app: org2-ca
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
