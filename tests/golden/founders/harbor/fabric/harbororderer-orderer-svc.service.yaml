---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: harbororderer-orderer-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: harbor
    org: harbororderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-86a98470aa94448fab4f
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: orderer
    org: harbororderer
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
