---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org1-peer-gateway-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: workshop
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: workshop
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-40d96b4532b651da99ce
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
