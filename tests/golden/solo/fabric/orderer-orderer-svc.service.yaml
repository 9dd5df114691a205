---
# Source: org/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: orderer-orderer-svc
  namespace: fabric
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: solo
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: solo
    org: orderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-710679f6c43354a00f33
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: orderer
    org: orderer
  ports:
    - name: grpc
      port: 7050
      protocol: TCP
      appProtocol: tls
      targetPort: grpc
