---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org1-peer-gateway-svc
  namespace: org1
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: apart
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-720b3fca41e1fda8bb9f
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: peer
    org: org1
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
