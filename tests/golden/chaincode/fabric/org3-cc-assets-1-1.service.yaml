---
# Source: chaincode/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org3-cc-assets-1-1
  namespace: fabric
  labels:
    app: org3-cc-assets-1-1
    app.kubernetes.io/component: chaincode
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-chaincode
    app.kubernetes.io/part-of: contracts
    org: org3
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-0a300c0b1cc2f7fc633d
spec:
  type: ClusterIP
  selector:
    app: org3-cc-assets-1-1
  ports:
    - name: chaincode
      port: 9999
      protocol: TCP
      appProtocol: tls
      targetPort: chaincode
