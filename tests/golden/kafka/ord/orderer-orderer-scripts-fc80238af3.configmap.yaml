---
# Source: org/configmap-scripts.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: orderer-orderer-scripts-fc80238af3
  namespace: ord
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: ordered-by-kafka
    org: orderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-53383298275d28699286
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
