---
# Source: org/prometheusrule.yaml.j2
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: orderer-orderers
  namespace: ord
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: trade
    org: orderer
    release: kube-prometheus-stack
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-c8796a64381ae1891f2e
spec:
  groups:
    - name: ord/orderer-orderers
      rules:
        - record: fabkube_node_expected
          expr: vector(1)
          labels:
            network: trade
            namespace: ord
            org: orderer
            node: orderer-orderer0
            role: orderer
        - record: fabkube_node_expected
          expr: vector(1)
          labels:
            network: trade
            namespace: ord
            org: orderer
            node: orderer-orderer1
            role: orderer
        - record: fabkube_node_expected
          expr: vector(1)
          labels:
            network: trade
            namespace: ord
            org: orderer
            node: orderer-orderer2
            role: orderer
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: ord
            org: orderer
            holder: ca.example.com
            usage: identity
            warning: "15768000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: ord
            org: orderer
            holder: tlsca.example.com
            usage: tls
            warning: "15768000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: ord
            org: orderer
            holder: orderer0.example.com
            usage: identity
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: ord
            org: orderer
            holder: orderer0.example.com
            usage: tls
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: ord
            org: orderer
            holder: orderer1.example.com
            usage: identity
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: ord
            org: orderer
            holder: orderer1.example.com
            usage: tls
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: ord
            org: orderer
            holder: orderer2.example.com
            usage: identity
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: ord
            org: orderer
            holder: orderer2.example.com
            usage: tls
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: ord
            org: orderer
            holder: Admin@example.com
            usage: identity
            warning: "3888000"
        - record: fabkube_certificate_not_after
          expr: vector(2110570380)
          labels:
            network: trade
            namespace: ord
            org: orderer
            holder: Admin@example.com
            usage: tls
            warning: "3888000"
        - record: fabkube_certificate_warning_seconds
          expr: vector(15768000)
          labels:
            network: trade
            namespace: ord
            org: orderer
            warning: "15768000"
        - record: fabkube_certificate_warning_seconds
          expr: vector(3888000)
          labels:
            network: trade
            namespace: ord
            org: orderer
            warning: "3888000"
        - alert: FabricVolumeFillsUp
          expr: kubelet_volume_stats_available_bytes{namespace="ord",persistentvolumeclaim=~"data-(orderer-orderer0|orderer-orderer1|orderer-orderer2)-0"} / kubelet_volume_stats_capacity_bytes{namespace="ord",persistentvolumeclaim=~"data-(orderer-orderer0|orderer-orderer1|orderer-orderer2)-0"} < 0.15
          for: 15m
          labels:
            severity: warning
            network: trade
            org: orderer
          annotations:
            summary: The volume {{ $labels.persistentvolumeclaim }} has {{ $value | humanizePercentage }} left
            description: Its data only grows, and nodes stop when the volume is full. Increase the size of the claim, if its StorageClass allows it.
