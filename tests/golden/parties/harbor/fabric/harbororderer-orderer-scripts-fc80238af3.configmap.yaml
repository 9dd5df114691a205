---
# Source: org/configmap-scripts.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: harbororderer-orderer-scripts-fc80238af3
  namespace: fabric
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: harbor
    org: harbororderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-93422a36df21f6589e93
data:
  start.sh: |
    data=$1

    remove_old_logs() {
      [ -d "$data/chains" ] || return
      for folder in "$data"/etcdraft/*/; do
        cd "$folder" 2>/dev/null || continue
        for log in *; do
          if [ ! -e "$log" ] || [ -d "$data/chains/$log" ]; then continue; fi
          [ -d "$data/chains/$(basename "$log" .tmp)" ] || rm -rf "./$log"
        done
      done
    }

    if [ "$2" = remove-old-logs ]; then
      while sleep 1; do remove_old_logs; done &
    fi

    trap 'kill $!; wait $!; sleep 8; exit 0' TERM
    orderer &
    wait $!
