---
# Source: peer/ingress.yaml.j2
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: org2-peer0-external
  namespace: org2
  labels:
    app: org2-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: trade
    org: org2
  annotations:
    example.com/load-balancer: internal
    haproxy.org/ssl-passthrough: "true"
    nginx.ingress.kubernetes.io/backend-protocol: GRPCS
    nginx.ingress.kubernetes.io/ssl-passthrough: "true"
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-9d08bea954bbecc75783
spec:
  ingressClassName: haproxy
  tls:
    - hosts:
        - org2-peer0.trade.example.org
  rules:
    - host: org2-peer0.trade.example.org
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: org2-peer0
                port:
                  number: 7051
