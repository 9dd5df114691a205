---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: harbor-peer-gateway-svc
  namespace: fabric
  labels:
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
    checksum/manifest: sha256-b0e0766aeae576a7a2c2
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: peer
    org: harbor
  ports:
    - name: grpc
      port: 7051
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
