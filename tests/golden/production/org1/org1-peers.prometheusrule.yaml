---
# Source: org/prometheusrule.yaml.j2
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: org1-peers
  namespace: org1
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: trade
    org: org1
    release: kube-prometheus-stack
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-8b689eef30c0650543e3
spec:
  groups:
    - name: org1/org1-peers
      rules:
        - record: fabkube_node_expected
          expr: vector(1)
          labels:
            network: trade
            namespace: org1
            org: org1
            node: org1-peer0
            role: peer
        - record: fabkube_node_expected
          expr: vector(1)
          labels:
            network: trade
            namespace: org1
            org: org1
            node: org1-peer1
            role: peer
        - record: fabkube_node_expected
          expr: vector(1)
          labels:
            network: trade
            namespace: org1
            org: org1
            node: org1-ca
            role: ca
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org1
            org: org1
            holder: ca.org1.example.com
            usage: identity
            warning: "15768000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org1
            org: org1
            holder: tlsca.org1.example.com
            usage: tls
            warning: "15768000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org1
            org: org1
            holder: peer0.org1.example.com
            usage: identity
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org1
            org: org1
            holder: peer0.org1.example.com
            usage: tls
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org1
            org: org1
            holder: peer1.org1.example.com
            usage: identity
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org1
            org: org1
            holder: peer1.org1.example.com
            usage: tls
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org1
            org: org1
            holder: Admin@org1.example.com
            usage: identity
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org1
            org: org1
            holder: Admin@org1.example.com
            usage: tls
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org1
            org: org1
            holder: fabric-ca.org1.example.com
            usage: tls
            warning: "3888000"
        - record: fabkube_certificate_warning_seconds
          expr: vector(15768000)
          labels:
            network: trade
            namespace: org1
            org: org1
            warning: "15768000"
        - record: fabkube_certificate_warning_seconds
          expr: vector(3888000)
          labels:
            network: trade
            namespace: org1
            org: org1
            warning: "3888000"
        - alert: FabricVolumeFillsUp
          expr: kubelet_volume_stats_available_bytes{namespace="org1",persistentvolumeclaim=~"(data|couchdb)-(org1-peer0|org1-peer1|org1-ca)-0"} / kubelet_volume_stats_capacity_bytes{namespace="org1",persistentvolumeclaim=~"(data|couchdb)-(org1-peer0|org1-peer1|org1-ca)-0"} < 0.15
          for: 15m
          labels:
            severity: warning
            network: trade
            org: org1
          annotations:
            summary: The volume {{ $labels.persistentvolumeclaim }} has {{ $value | humanizePercentage }} left
            description: Its data only grows, and nodes stop when the volume is full. Increase the size of the claim, if its StorageClass allows it.
