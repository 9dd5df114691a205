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
    checksum/manifest: sha256-8d744d5f732982146b3d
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
