---
# Source: peer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: harbor-peer1-external
  namespace: fabric
  labels:
    app: harbor-peer1
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: harbor
    org: harbor
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-d7be9061b0251417220f
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector:
    app: harbor-peer1
    app.kubernetes.io/name: fabric-peer
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
