---
# Source: chaincode/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org1-peer1-cc-assets-1-1
  namespace: fabric
  labels:
    app: org1-peer1-cc-assets-1-1
    app.kubernetes.io/component: chaincode
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-chaincode
    app.kubernetes.io/part-of: contracts
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-33ab02e5a82e2f364e54
spec:
  type: ClusterIP
  selector:
    app: org1-peer1-cc-assets-1-1
  ports:
    - name: chaincode
      port: 9999
      protocol: TCP
      appProtocol: tls
      targetPort: chaincode
