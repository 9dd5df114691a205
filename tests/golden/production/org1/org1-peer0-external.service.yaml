---
# Source: peer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org1-peer0-external
  namespace: org1
  labels:
    app: org1-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: trade
    org: org1
  annotations:
    example.com/load-balancer: internal
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-fba04aa2006a3386aedb
spec:
  type: LoadBalancer
  loadBalancerSourceRanges:
    - 198.51.100.0/24
  publishNotReadyAddresses: true
  selector:
    app: org1-peer0
    app.kubernetes.io/name: fabric-peer
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
