---
# Source: org/tlsroute.yaml.j2
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata:
  name: org1-peer-gateway-svc-external
  namespace: org1
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: trade
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-2f92e24225ed3e0b87e2
spec:
  parentRefs:
    - name: edge
      namespace: infra
      sectionName: fabric
  hostnames:
    - org1-peer-gateway-svc.trade.example.org
  rules:
    - backendRefs:
        - name: org1-peer-gateway-svc
          port: 7051
