---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: org2-docker
  namespace: fabric
  labels:
    app: org2-docker
    app.kubernetes.io/component: docker
    app.kubernetes.io/instance: workshop
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: docker
    app.kubernetes.io/part-of: workshop
    org: org2
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-0946abf6bf8fda575639
spec:
  podSelector:
    matchLabels:
      app: org2-docker
      app.kubernetes.io/instance: workshop
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 2375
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
              app.kubernetes.io/component: peer
              app.kubernetes.io/instance: workshop
              org: org2
