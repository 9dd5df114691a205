---
# Source: org/prometheusrule.yaml.j2
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: org2-peers
  namespace: org2
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: trade
    org: org2
    release: kube-prometheus-stack
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-50baa5e414e03f9fdf66
spec:
  groups:
    - name: org2/org2-peers
      rules:
        - record: fabkube_node_expected
          expr: vector(1)
          labels:
            network: trade
            namespace: org2
            org: org2
            node: org2-peer0
            role: peer
        - record: fabkube_node_expected
          expr: vector(1)
          labels:
            network: trade
            namespace: org2
            org: org2
            node: org2-peer1
            role: peer
        - record: fabkube_node_expected
          expr: vector(1)
          labels:
            network: trade
            namespace: org2
            org: org2
            node: org2-ca
            role: ca
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org2
            org: org2
            holder: ca.org2.example.com
            usage: identity
            warning: "15768000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org2
            org: org2
            holder: tlsca.org2.example.com
            usage: tls
            warning: "15768000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org2
            org: org2
            holder: peer0.org2.example.com
            usage: identity
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org2
            org: org2
            holder: peer0.org2.example.com
            usage: tls
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org2
            org: org2
            holder: peer1.org2.example.com
            usage: identity
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org2
            org: org2
            holder: peer1.org2.example.com
            usage: tls
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org2
            org: org2
            holder: Admin@org2.example.com
            usage: identity
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org2
            org: org2
            holder: Admin@org2.example.com
            usage: tls
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: org2
            org: org2
            holder: fabric-ca.org2.example.com
            usage: tls
            warning: "3888000"
        - record: fabkube_certificate_warning_seconds
          expr: vector(15768000)
          labels:
            network: trade
            namespace: org2
            org: org2
            warning: "15768000"
        - record: fabkube_certificate_warning_seconds
          expr: vector(3888000)
          labels:
            network: trade
            namespace: org2
            org: org2
            warning: "3888000"
        - alert: FabricVolumeFillsUp
          expr: kubelet_volume_stats_available_bytes{namespace="org2",persistentvolumeclaim=~"(data|couchdb)-(org2-peer0|org2-peer1|org2-ca)-0"} / kubelet_volume_stats_capacity_bytes{namespace="org2",persistentvolumeclaim=~"(data|couchdb)-(org2-peer0|org2-peer1|org2-ca)-0"} < 0.15
          for: 15m
          labels:
            severity: warning
            network: trade
            org: org2
          annotations:
            summary: The volume {{ $labels.persistentvolumeclaim }} has {{ $value | humanizePercentage }} left
            description: Its data only grows, and nodes stop when the volume is full. Increase the size of the claim, if its StorageClass allows it.
