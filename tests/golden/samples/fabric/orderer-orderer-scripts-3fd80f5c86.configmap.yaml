---
# Source: org/configmap-scripts.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: orderer-orderer-scripts-3fd80f5c86
  namespace: fabric
  labels:
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: sample
    org: orderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-c6d1d8ec2e4be91f9453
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

    run_orderer() {
      tee "$work/copy" <"$work/log" >&2 &
      grep -aE '^(panic|fatal error): ' <"$work/copy" | tail -n 1 >"$work/crash" &
      reader=$!
      orderer 2>"$work/log" &
      wait $!
      status=$?
      wait $reader
      return $status
    }

    discard_torn_record() {
      [ "$status" = 2 ] || return
      channel='for channel: ([a-z0-9.-]+): '
      place="cannot repair: unexpected EOF: in file '([0-9a-f-]+\.wal)' at position: ([0-9]+)"
      sed -nE "s,.*$channel.*$place.*,\1/\2 \3,p" "$work/crash" >"$work/record"
      read -r name offset <"$work/record" || return
      file=$data/etcdraft/wal/$name

      length=$(od -An -tu4 -j "$offset" -N 4 "$file") && [ "$length" -gt 0 ] || return
      after=$(tail -c +$((offset + 8 + length + 1)) "$file" | LC_ALL=C tr -d '\000' | wc -c)
      [ "$after" -eq 0 ] || return
      dd if=/dev/zero of="$file" bs=1 seek="$offset" count=8 conv=notrunc 2>/dev/null
    }

    work=$(mktemp -d) && mkfifo "$work/log" "$work/copy" || exit

    if [ "$2" = remove-old-logs ]; then
      while sleep 1; do remove_old_logs; done &
    fi

    trap 'kill $!; wait $!; sleep 8; exit 0' TERM
    until run_orderer; do
      discard_torn_record || exit $status
      echo "discarded the half-written last record of $file; starting the orderer again" >&2
    done
