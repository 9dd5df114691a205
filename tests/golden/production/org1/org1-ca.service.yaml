---
# Source: ca/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org1-ca
  namespace: org1
  labels:
    app: org1-ca
    app.kubernetes.io/component: ca
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-ca
    app.kubernetes.io/part-of: trade
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-38879be8808f435b2465
spec:
  type: ClusterIP
  selector:
    app: org1-ca
  ports:
    - name: https
      port: 7054
      protocol: TCP
      appProtocol: https
      targetPort: https
    - name: operations
      port: 9443
      protocol: TCP
      appProtocol: http
      targetPort: operations
