---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: org1-chaincodes
  namespace: fabric
  labels:
    app.kubernetes.io/component: chaincode
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-chaincode
    app.kubernetes.io/part-of: contracts
    org: org1
  annotations:
    checksum/manifest: sha256-33cc6f790054c9f0afdf
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: chaincode
      app.kubernetes.io/instance: contracts
      org: org1
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 9999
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
              app.kubernetes.io/instance: contracts
              org: org1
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
