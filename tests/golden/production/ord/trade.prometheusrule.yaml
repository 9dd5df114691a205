---
# Source: network/prometheusrule.yaml.j2
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: trade
  namespace: ord
  labels:
    app.kubernetes.io/component: network
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: trade
    release: kube-prometheus-stack
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-f450e28510fb2de45a56
spec:
  groups:
    - name: ord/trade
      rules:
        - alert: FabricNodeDown
          expr: fabkube_node_expected{network="trade",namespace=~"ord|org1|org2"} unless on (network, namespace, node) (up{network="trade",namespace=~"ord|org1|org2"} == 1)
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The {{ $labels.role }} {{ $labels.node }} does not respond
            description: Prometheus has received no metrics from it for five minutes.
        - alert: FabricOrderersDown
          expr: (count(max by (node) (up{network="trade",namespace=~"ord|org1|org2",node=~"orderer-orderer0|orderer-orderer1|orderer-orderer2"}) == 1) or vector(0)) < 2
          for: 2m
          labels:
            severity: critical
            network: trade
            channel: mychannel
          annotations:
            summary: "Too few orderers of {{ $labels.channel }} respond: {{ $value }}"
            description: More orderers are down than the channel tolerates, or all of yours are. `fabkube status` shows the cause.
        - alert: FabricChannelWithoutLeader
          expr: max by (network, channel) (consensus_etcdraft_is_leader{network="trade",namespace=~"ord|org1|org2"} unless on (network, namespace, node, channel) participation_consensus_relation{network="trade",namespace=~"ord|org1|org2"} >= 2) == 0 unless on (network, channel) (consensus_etcdraft_active_nodes{network="trade",namespace=~"ord|org1|org2"} > 0 unless on (network, namespace, node, channel) participation_consensus_relation{network="trade",namespace=~"ord|org1|org2"} >= 2)
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: The channel {{ $labels.channel }} has no leader
            description: No transactions are ordered. More than half of the Raft consenters must run and be able to connect to each other.
        - alert: FabricChannelChangesView
          expr: count by (network, channel) (consensus_smartbft_viewchange_next_view{network="trade",namespace=~"ord|org1|org2"} > consensus_smartbft_viewchange_real_view{network="trade",namespace=~"ord|org1|org2"}) > (count by (network, channel) (consensus_smartbft_viewchange_next_view{network="trade",namespace=~"ord|org1|org2"}) - 1) / 3
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: The consenters of {{ $labels.channel }} cannot agree on a leader
            description: No transactions are ordered, because too many BFT consenters wait for a new view. More than two thirds of them must run and be able to connect to each other.
        - alert: FabricNodeBehind
          expr: ledger_blockchain_height{network="trade",namespace=~"ord|org1|org2"} < on (network, channel) group_left () max by (network, channel) (ledger_blockchain_height{network="trade",namespace=~"ord|org1|org2"} offset 10m) unless on (network, namespace, node, channel) participation_consensus_relation{network="trade",namespace=~"ord|org1|org2"} >= 2 unless ledger_blockchain_height{network="trade",namespace=~"ord|org1|org2", role="orderer", channel="mychannel", node!~"orderer-orderer0|orderer-orderer1|orderer-orderer2"}
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.node }} is behind in {{ $labels.channel }}"
            description: It has fewer blocks than other nodes had ten minutes ago.
        - alert: FabricPeerRefusesCalls
          expr: sum by (network, namespace, node) (rate(grpc_server_unary_requests_completed{network="trade",namespace=~"ord|org1|org2", code="Unknown", method!="Evaluate", exported_service=~"gateway_Gateway|protos_Endorser"}[5m])) > 0.1
          for: 2m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.node }} refuses {{ $value | humanize }} calls per second"
            description: It is overloaded, or a client lacks permission. `fabkube logs` shows the reason, and `fabkube explain monitoring` the remedies.
        - alert: FabricCertificateExpires
          expr: (fabkube_certificate_not_after{network="trade",namespace=~"ord|org1|org2"} - time() < on (network, namespace, org, warning) group_left () fabkube_certificate_warning_seconds{network="trade",namespace=~"ord|org1|org2"}) / 86400
          labels:
            severity: warning
          annotations:
            summary: The {{ $labels.usage }} certificate of {{ $labels.holder }} expires in {{ $value | humanize }} days
            description: "`fabkube check` prints the command that renews all such certificates."
        - alert: FabricCertificateExpired
          expr: fabkube_certificate_not_after{network="trade",namespace=~"ord|org1|org2"} < time()
          labels:
            severity: critical
          annotations:
            summary: The {{ $labels.usage }} certificate of {{ $labels.holder }} has expired
            description: Other nodes reject connections and signatures with it.
