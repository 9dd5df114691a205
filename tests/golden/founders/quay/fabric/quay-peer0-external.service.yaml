---
# Source: peer/service-external.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: quay-peer0-external
  namespace: fabric
  labels:
    app: quay-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: quay
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: quay
    org: quay
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-1445bc9ed0bcceaf9abc
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector:
    app: quay-peer0
    app.kubernetes.io/name: fabric-peer
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
