---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org3-peer-gateway-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: contracts
    org: org3
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-183ca5b92379f31ab234
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: peer
    org: org3
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
