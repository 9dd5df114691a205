---
# Source: peer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: harbor-peer0-external
  namespace: fabric
  labels:
    app: harbor-peer0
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
    checksum/manifest: sha256-21639247a7afebf80ed3
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector:
    app: harbor-peer0
    app.kubernetes.io/name: fabric-peer
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
