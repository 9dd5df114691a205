---
# Source: docker/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: org2-docker
  namespace: fabric
  labels:
    app: org2-docker
    app.kubernetes.io/component: docker
    app.kubernetes.io/instance: workshop
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: docker
    app.kubernetes.io/part-of: workshop
    org: org2
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-fd7290f08a9ac38ed2b6
spec:
  type: ClusterIP
  selector:
    app: org2-docker
  ports:
    - name: docker
      port: 2375
      protocol: TCP
      appProtocol: tcp
      targetPort: docker
