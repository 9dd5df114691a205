---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: org1-peers
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: jobs
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-9fe264d13137a1df64cd
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: peer
      app.kubernetes.io/instance: jobs
      org: org1
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 7051
          protocol: TCP
    - ports:
        - port: 7052
          protocol: TCP
      from:
        - namespaceSelector:
            matchExpressions:
              - key: kubernetes.io/metadata.name
                operator: In
                values:
                  - fabric-chaincode
          podSelector:
            matchLabels:
              app.kubernetes.io/component: chaincode
              app.kubernetes.io/created-by: fabric-builder-k8s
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
