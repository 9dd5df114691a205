---
# Source: network/configmap-dashboard.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: trade-dashboard
  namespace: ord
  labels:
    app.kubernetes.io/component: network
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: trade
    grafana_dashboard: "1"
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    kustomize.toolkit.fluxcd.io/substitute: disabled
    checksum/manifest: sha256-8cc7735571718ebcb3a9
data:
  trade-dashboard.json: |
    {
      "uid": "fabric-trade",
      "title": "Hyperledger Fabric: trade",
      "tags": ["hyperledger-fabric"],
      "schemaVersion": 39,
      "version": 1,
      "editable": true,
      "graphTooltip": 1,
      "refresh": "30s",
      "time": {"from": "now-6h", "to": "now"},
      "templating": {
        "list": [
          {"name": "datasource", "label": "Data source", "type": "datasource", "query": "prometheus", "refresh": 1},
          {
            "name": "org",
            "label": "Org",
            "type": "query",
            "datasource": {"type": "prometheus", "uid": "${datasource}"},
            "definition": "label_values(up{network=\"trade\",namespace=~\"ord|org1|org2\"}, org)",
            "query": {"query": "label_values(up{network=\"trade\",namespace=~\"ord|org1|org2\"}, org)", "refId": "org"},
            "refresh": 2,
            "sort": 1,
            "multi": true,
            "includeAll": true,
            "allValue": ".*",
            "current": {"text": ["All"], "value": ["$__all"]}
          },
          {
            "name": "channel",
            "label": "Channel",
            "type": "query",
            "datasource": {"type": "prometheus", "uid": "${datasource}"},
            "definition": "label_values(ledger_blockchain_height{network=\"trade\",namespace=~\"ord|org1|org2\"}, channel)",
            "query": {"query": "label_values(ledger_blockchain_height{network=\"trade\",namespace=~\"ord|org1|org2\"}, channel)", "refId": "channel"},
            "refresh": 2,
            "sort": 1,
            "multi": true,
            "includeAll": true,
            "allValue": ".*",
            "current": {"text": ["All"], "value": ["$__all"]}
          }
        ]
      },
      "annotations": {"list": []},
      "panels": [
        {
          "id": 1,
          "type": "stat",
          "title": "Running nodes",
          "description": "Compared with the expected nodes, if alerts are enabled.",
          "gridPos": {"x": 0, "y": 0, "w": 6, "h": 5},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "fieldConfig": {"defaults": {"unit": "short"}, "overrides": []},
          "options": {"reduceOptions": {"calcs": ["lastNotNull"]}, "colorMode": "value", "textMode": "value_and_name"},
          "targets": [
            {"refId": "A", "expr": "count(up{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\"} == 1)", "legendFormat": "up"},
            {"refId": "B", "expr": "count(fabkube_node_expected{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\"})", "legendFormat": "expected"}
          ]
        },
        {
          "id": 2,
          "type": "stat",
          "title": "Leaders",
          "description": "The orderer that leads each channel.",
          "gridPos": {"x": 6, "y": 0, "w": 9, "h": 5},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "fieldConfig": {"defaults": {"unit": "short"}, "overrides": []},
          "options": {"reduceOptions": {"calcs": ["lastNotNull"]}, "colorMode": "value", "textMode": "name"},
          "targets": [
            {
              "refId": "A",
              "expr": "max by (channel, node) (consensus_etcdraft_is_leader{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\",channel=~\"$channel\"}) == 1",
              "legendFormat": "{{channel}}: {{node}}"
            },
            {
              "refId": "B",
              "expr": "max by (channel, node) (consensus_BFT_is_leader{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\",channel=~\"$channel\"}) == 1",
              "legendFormat": "{{channel}}: {{node}}"
            }
          ]
        },
        {
          "id": 3,
          "type": "bargauge",
          "title": "Next certificates to expire",
          "description": "Only if alerts are enabled.",
          "gridPos": {"x": 15, "y": 0, "w": 9, "h": 5},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "fieldConfig": {
            "defaults": {
              "unit": "d",
              "thresholds": {
                "mode": "absolute",
                "steps": [{"color": "red", "value": null}, {"color": "orange", "value": 7}, {"color": "green", "value": 30}]
              }
            },
            "overrides": []
          },
          "options": {"reduceOptions": {"calcs": ["lastNotNull"]}, "orientation": "horizontal", "displayMode": "basic"},
          "targets": [
            {
              "refId": "A",
              "expr": "bottomk(5, (fabkube_certificate_not_after{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\"} - time()) / 86400)",
              "legendFormat": "{{holder}} {{usage}}",
              "instant": true
            }
          ]
        },
        {
          "id": 4,
          "type": "timeseries",
          "title": "Ledger height",
          "description": "A node whose line is below the others is behind.",
          "gridPos": {"x": 0, "y": 5, "w": 12, "h": 8},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "fieldConfig": {"defaults": {"unit": "short"}, "overrides": []},
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          },
          "targets": [
            {
              "refId": "A",
              "expr": "ledger_blockchain_height{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\",channel=~\"$channel\"}",
              "legendFormat": "{{channel}} {{node}}"
            }
          ]
        },
        {
          "id": 5,
          "type": "timeseries",
          "title": "Committed transactions",
          "description": "Per second, by validation result.",
          "gridPos": {"x": 12, "y": 5, "w": 12, "h": 8},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "fieldConfig": {"defaults": {"unit": "ops"}, "overrides": []},
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max by (channel, validation_code) (sum by (channel, validation_code, node) (rate(ledger_transaction_count{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\",channel=~\"$channel\"}[5m])))",
              "legendFormat": "{{channel}} {{validation_code}}"
            }
          ]
        },
        {
          "id": 6,
          "type": "timeseries",
          "title": "Proposal duration",
          "description": "95th percentile.",
          "gridPos": {"x": 0, "y": 13, "w": 8, "h": 8},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "fieldConfig": {"defaults": {"unit": "s"}, "overrides": []},
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          },
          "targets": [
            {
              "refId": "A",
              "expr": "histogram_quantile(0.95, sum by (le, node) (rate(endorser_proposal_duration_bucket{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\"}[5m])))",
              "legendFormat": "{{node}}"
            }
          ]
        },
        {
          "id": 7,
          "type": "timeseries",
          "title": "Block commit duration",
          "description": "95th percentile.",
          "gridPos": {"x": 8, "y": 13, "w": 8, "h": 8},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "fieldConfig": {"defaults": {"unit": "s"}, "overrides": []},
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          },
          "targets": [
            {
              "refId": "A",
              "expr": "histogram_quantile(0.95, sum by (le, node, channel) (rate(ledger_block_processing_time_bucket{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\"}[5m])))",
              "legendFormat": "{{channel}} {{node}}"
            }
          ]
        },
        {
          "id": 8,
          "type": "timeseries",
          "title": "CouchDB",
          "description": "Request duration, 95th percentile.",
          "gridPos": {"x": 16, "y": 13, "w": 8, "h": 8},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "fieldConfig": {"defaults": {"unit": "s"}, "overrides": []},
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          },
          "targets": [
            {
              "refId": "A",
              "expr": "histogram_quantile(0.95, sum by (le, node) (rate(couchdb_processing_time_bucket{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\"}[5m])))",
              "legendFormat": "{{node}}"
            }
          ]
        },
        {
          "id": 9,
          "type": "timeseries",
          "title": "Transactions sent to orderers",
          "description": "Per second, by response status.",
          "gridPos": {"x": 0, "y": 21, "w": 8, "h": 8},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "fieldConfig": {"defaults": {"unit": "ops"}, "overrides": []},
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (channel, status) (rate(broadcast_processed_count{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\",channel=~\"$channel\"}[5m]))",
              "legendFormat": "{{channel}} {{status}}"
            }
          ]
        },
        {
          "id": 10,
          "type": "timeseries",
          "title": "Peers in gossip",
          "description": "How many peers of a channel each peer knows, in its org or, with anchor peers, in all orgs.",
          "gridPos": {"x": 8, "y": 21, "w": 8, "h": 8},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "fieldConfig": {"defaults": {"unit": "short"}, "overrides": []},
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          },
          "targets": [
            {
              "refId": "A",
              "expr": "gossip_membership_total_peers_known{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\",channel=~\"$channel\"}",
              "legendFormat": "{{channel}} {{node}}"
            }
          ]
        },
        {
          "id": 11,
          "type": "timeseries",
          "title": "Leader changes",
          "description": "Per hour. A few are normal when orderers restart.",
          "gridPos": {"x": 16, "y": 21, "w": 8, "h": 8},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "fieldConfig": {"defaults": {"unit": "short"}, "overrides": []},
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          },
          "targets": [
            {
              "refId": "A",
              "expr": "increase(consensus_etcdraft_leader_changes{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\",channel=~\"$channel\"}[1h])",
              "legendFormat": "{{channel}} {{node}}"
            }
          ]
        },
        {
          "id": 12,
          "type": "timeseries",
          "title": "Volumes",
          "description": "Free space.",
          "gridPos": {"x": 0, "y": 29, "w": 12, "h": 8},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "fieldConfig": {"defaults": {"unit": "percentunit", "min": 0, "max": 1}, "overrides": []},
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          },
          "targets": [
            {
              "refId": "A",
              "expr": "kubelet_volume_stats_available_bytes{namespace=~\"ord|org1|org2\",persistentvolumeclaim=~\"(data|couchdb)-.*\"} / kubelet_volume_stats_capacity_bytes{namespace=~\"ord|org1|org2\",persistentvolumeclaim=~\"(data|couchdb)-.*\"}",
              "legendFormat": "{{persistentvolumeclaim}}"
            }
          ]
        },
        {
          "id": 13,
          "type": "timeseries",
          "title": "Errors in logs",
          "description": "Per second.",
          "gridPos": {"x": 12, "y": 29, "w": 12, "h": 8},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "fieldConfig": {"defaults": {"unit": "ops"}, "overrides": []},
          "options": {
            "legend": {"displayMode": "list", "placement": "bottom", "showLegend": true},
            "tooltip": {"mode": "multi", "sort": "desc"}
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (node) (rate(logging_entries_written{network=\"trade\",namespace=~\"ord|org1|org2\",org=~\"$org\",level=~\"error|dpanic|panic|fatal\"}[5m]))",
              "legendFormat": "{{node}}"
            }
          ]
        }
      ]
    }
