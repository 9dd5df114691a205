---
# Source: zookeeper/service-headless.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: kafka-zookeeper-headless
  namespace: default
  labels:
    app: kafka-zookeeper
    app.kubernetes.io/component: zookeeper
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: zookeeper
    app.kubernetes.io/part-of: ordered-by-kafka
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-51727336701e73783ac3
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: kafka-zookeeper
  ports:
    - name: client
      port: 2181
      protocol: TCP
      appProtocol: tcp
      targetPort: client
    - name: peer
      port: 2888
      protocol: TCP
      appProtocol: tcp
      targetPort: peer
    - name: election
      port: 3888
      protocol: TCP
      appProtocol: tcp
      targetPort: election
