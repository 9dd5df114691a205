---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org1-peer-gateway-svc
  namespace: org1
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: ordered-by-kafka
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-9defd3d554c64060302e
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
