---
# Source: peer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: mill-peer1-external
  namespace: fabric
  labels:
    app: mill-peer1
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: mill
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: mill
    org: mill
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-ef0c08981bdc23f6f7b5
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector:
    app: mill-peer1
    app.kubernetes.io/name: fabric-peer
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
