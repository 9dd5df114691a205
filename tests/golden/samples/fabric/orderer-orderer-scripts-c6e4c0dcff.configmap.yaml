---
# Source: org/configmap-scripts.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: orderer-orderer-scripts-c6e4c0dcff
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
    checksum/manifest: sha256-7babad4ab8086792bda2
data:
  start.sh: |
    data=$1
    newline='
    '
    if [ "$(ulimit -Sn)" -lt 65536 ]; then
      ulimit -Sn 65536 || ulimit -Sn "$(ulimit -Hn)"
    fi 2>/dev/null


    check_block_folder() {
      for block_file in "$2"/*/blockfile_[0-9]*; do
        [ ! -e "$block_file" ] || return 0
      done

      block_file=$(find "$1" -mindepth 1 \( -name '.*' -o -name lost+found \) -prune \
        -o -name 'blockfile_[0-9]*' -print 2>/dev/null | head -n 1)
      [ -n "$block_file" ] || return 0
      echo "the volume has block files in $(dirname "$block_file"), but this node reads them from $2/CHANNEL"
      exit 1
    }

    check_block_folder "$data" "$data/chains"

    remove_old_logs() {
      for folder in "$data"/etcdraft/*/; do
        cd "$folder" 2>/dev/null || continue
        for log in *; do
          if [ ! -e "$log" ] || [ -d "$data/chains/$log" ]; then continue; fi
          prepared=$(basename "$log" .tmp) || return
          channels=$(ls "$data/chains" 2>/dev/null) || return
          case $newline$channels$newline in
            *"$newline$log$newline"* | *"$newline$prepared$newline"*) ;;
            *) rm -rf "./$log" ;;
          esac
        done
      done
    }

    start_without_serving() {
      FABRIC_LOGGING_SPEC=fatal ORDERER_GENERAL_LISTENADDRESS=127.0.0.1 \
        ORDERER_ADMIN_LISTENADDRESS=invalid orderer >"$work/crash" 2>&1 &
      wait $!
    }

    discard_torn_record() {
      work=$(mktemp -d) || return
      start_without_serving
      channel='for channel: ([a-z0-9.-]+): '
      place="cannot repair: unexpected EOF: in file '([0-9a-f-]+\.wal)' at position: ([0-9]+)"
      grep -a -m 1 '^panic: ' "$work/crash" | sed -nE "s,.*$channel.*$place.*,\1/\2 \3,p" >"$work/record"
      read -r name offset <"$work/record" || return
      file=$data/etcdraft/wal/$name

      length=$(od -An -tu4 -j "$offset" -N 4 "$file") && [ "$length" -gt 0 ] || return
      after=$(tail -c +$((offset + 8 + length + 1)) "$file" | LC_ALL=C tr -d '\000' | wc -c)
      [ "$after" -eq 0 ] || return

      cp "$file" "$file.broken" || { rm -f "$file.broken"; return 1; }
      sync "$file.broken" || return
      dd if=/dev/zero of="$file" bs=1 seek="$offset" count=8 conv=notrunc 2>/dev/null
    }

    may_repair=true
    for option; do
      case $option in
        remove-old-logs) while sleep 1; do remove_old_logs; done & ;;
        no-repair) may_repair=false ;;
      esac
    done

    trap 'kill $!; wait $!; sleep 8; exit 0' TERM
    while :; do
      orderer &
      wait $!
      status=$?

      [ $status = 2 ] && $may_repair && discard_torn_record || exit $status
      echo "discarded the half-written last record of $file, and kept the old file as $file.broken;" \
        "starting the orderer again" >&2
    done
