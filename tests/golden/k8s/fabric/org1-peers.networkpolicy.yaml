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
    checksum/manifest: sha256-5a3c714bed8a558e6259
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
