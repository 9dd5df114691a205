---
# Source: chaincode/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org2-cc-assets-1-0
  namespace: fabric
  labels:
    app: org2-cc-assets-1-0
    app.kubernetes.io/component: chaincode
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-chaincode
    app.kubernetes.io/part-of: contracts
    org: org2
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-bc9bba7630dd43005c8d
spec:
  type: ClusterIP
  selector:
    app: org2-cc-assets-1-0
  ports:
    - name: chaincode
      port: 9999
      protocol: TCP
      appProtocol: tls
      targetPort: chaincode
