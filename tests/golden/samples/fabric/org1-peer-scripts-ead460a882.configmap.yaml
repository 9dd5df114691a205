---
# Source: org/configmap-scripts.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: org1-peer-scripts-ead460a882
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: sample
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-0c6a52cc48bd73e735af
data:
  start.sh: |
    ledgers=$1/ledgersData marker=$1/state-database rebuild_file=$2 unjoin_folder=$3 database=$4
    harmless_purges=$1/harmless-purges catching_up=$1/catching-up restored=$1/restored short_wait=$1/short-wait snapshots=$1/snapshots/completed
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


    purged_channels() {
      [ -e "$1" ] || return 0
      channels=$(LC_ALL=C ls "$1") || return
      for channel in $channels; do
        ls "$1/$channel" >/dev/null || return
        for block_file in "$1/$channel"/blockfile_[0-9]*; do
          [ "$block_file" != "$1/$channel/blockfile_[0-9]*" ] || continue
          matches=$(LC_ALL=C grep -aboF "$(printf '\020\001\040\001')" "$block_file") || [ $? = 1 ] || return
          offsets=$(echo "$matches" | cut -d : -f 1) || return
          for offset in $offsets; do
            [ "$offset" -ge 36 ] || continue
            bytes=$(od -An -tx1 -j $((offset - 36)) -N 4 "$block_file") || return
            case $bytes in
              *12*26*0a*20*) echo "$channel $(echo "$offsets" | tail -n 1)"; break ;;
            esac
          done
        done
      done
    }

    check_block_folder "$1" "$ledgers/chains/chains"
    shift 4
    [ "$2" != no-purges ] || purged_channels() { :; }

    has_blocks() { ls -d "$ledgers"/chains/chains/* >/dev/null 2>&1; }
    rebuild() {
      if ! purges=$(purged_channels "$ledgers/chains/chains"); then
        echo "the blocks could not be searched for purges, so the volume stays as it is (FK1142)"
        exit 1
      fi
      if [ -n "$purges" ] && [ "$purges" != "$(cat "$harmless_purges" 2>/dev/null)" ]; then
        purged=$(echo "$purges" | head -n 1 | cut -d ' ' -f 1)
        echo "a purge of private data in $purged prevents a rebuild, so the volume stays as it is (FK1142)"
        exit 1
      fi
      mkdir -p "$ledgers/chains/chains"; peer node rebuild-dbs || exit; previous=$database
    }

    previous=$database
    if has_blocks; then
      if [ -s "$marker" ]; then
        read -r previous <"$marker"
      elif [ ! -d "$ledgers/couchdbRedoLogs" ]; then
        [ ! -d "$ledgers/stateLeveldb" ] || previous=leveldb
      elif [ "$database" = leveldb ] && [ ! -d "$ledgers/stateLeveldb" ]; then
        previous=couchdb
      fi
    fi

    remedy='restore its stateDatabase'
    if [ "$1" = rebuild ]; then
      case $database in
        leveldb) [ "$previous" = leveldb ] || rebuild ;;
        couchdb) if [ "$previous" != couchdb ] || ! has_blocks; then rebuild; fi ;;
        external)
          if [ -e "$rebuild_file" ]; then rebuild; rm "$rebuild_file"; fi
          remedy="$remedy, or empty the external CouchDB and rebuild the state with \`fabkube repair NODE\`" ;;
      esac
    fi
    if [ "$previous" != "$database" ]; then
      echo "the state database of this peer has changed from $previous to $database: $remedy"
      exit 1
    fi
    echo "$database" >"$marker"
    rm -f "$harmless_purges"

    [ ! -d "$restored" ] || set -- "$@" catch-up
    for step; do
      case $step in
        catch-up)
          if [ -d "$restored" ]; then
            touch "$short_wait" "$restored/.has-blocks"
            rm -rf "$catching_up"; mv "$restored" "$catching_up"
          fi
          has_blocks || { rm -rf "$catching_up"; mkdir "$catching_up"; } ;;
        upgrade) peer node upgrade-dbs ;;
        unjoin)
          find "$unjoin_folder" -type f -mmin +3 -delete 2>/dev/null
          for file in "$unjoin_folder"/*; do
            [ -e "$file" ] || continue
            channel=$(basename "$file")
            peer node unjoin -c "$channel" && (cd "$snapshots" 2>/dev/null && rm -rf "./$channel")
            rm "$file"
          done ;;
      esac
    done

    if [ -e "$short_wait" ] && [ -d "$catching_up" ]; then
      CORE_PEER_GOSSIP_PVTDATA_PULLRETRYTHRESHOLD=2s peer node start &
      trap 'kill $!; wait $!; exit' TERM
      while [ -d "$catching_up" ]; do
        kill -0 $! 2>/dev/null || { wait $!; exit; }
        sleep 1
      done
      kill $!; wait $!
      echo "the restored peer has caught up; starting it again with the usual wait for private data" >&2
    fi
    rm -f "$short_wait"
    exec peer node start
  startup-probe.sh: |
    host=$1 port=$2 data=$3 awaited=$4
    progress=$data/catching-up
    verdict=0
    [ ! -e "$data/short-wait" ] || verdict=1
    if [ -e "$awaited" ] && [ ! -e "$progress/.has-blocks" ]; then
      while read -r folder; do ls -d "$data/$folder"/* >/dev/null 2>&1 || exit 1; done <"$awaited"
    fi
    export CORE_PEER_ADDRESS="127.0.0.1:$port" CORE_PEER_TLS_SERVERHOSTOVERRIDE="$host"
    export CORE_PEER_TLS_CLIENTCERT_FILE="$CORE_PEER_TLS_CERT_FILE"
    export CORE_PEER_TLS_CLIENTKEY_FILE="$CORE_PEER_TLS_KEY_FILE"
    export CORE_PEER_CLIENT_CONNTIMEOUT=30s FABRIC_LOGGING_SPEC=error
    peer channel list >/dev/null || exit
    [ ! -e "$data/short-wait" ] || verdict=1
    [ -d "$progress" ] || exit $verdict

    read_config() {
      peer chaincode query -C "$channel" -n cscc -c "{\"Args\":[\"$1\",\"$channel\"]}" 2>"$progress/.error" |
        LC_ALL=C tr -c ' -~' '\n' | sed -E 's/.*(-----[A-Z]+ CERTIFICATE-----).*/\1/; /CERTIFICATE/!s/-----BEGIN //' >"$progress/.config"
    }

    orderers() {
      sed -En '/^.{33,127}$/s/.//; /^[][A-Za-z0-9_.:-]+:[0-9]+$/p' "$progress/.config"
      grep -Eo '\bto"?: *[^,} ]+' "$FABRIC_CFG_PATH/core.yaml" | tr -d '" ' | cut -c 4-
    }

    fetch_newest() {
      [ "$CORE_PEER_TLS_ENABLED" != true ] || set -- "$1" --tls --cafile "$progress/.config" \
        --clientauth --certfile "$CORE_PEER_TLS_CERT_FILE" --keyfile "$CORE_PEER_TLS_KEY_FILE"
      FABRIC_LOGGING_SPEC=info peer channel fetch newest /dev/null -c "$channel" -o "$@" 2>&1
    }

    has_caught_up() {
      read_config GetChannelConfig
      if grep -q 'Requested function' "$progress/.error"; then
        read_config GetConfigBlock
        [ -s "$progress/.config" ] || return 0
      fi
      ! grep -q 'access denied for' "$progress/.error" || return 0
      for address in $(orderers | sort -u | shuf); do
        newest=$(fetch_newest "$address" | sed -n 's/.*Received block: \([0-9]*\).*/\1/p')
        [ -n "$newest" ] || continue
        for pause in 0 1 2; do
          sleep "$pause"
          answer=$(peer channel getinfo -c "$channel" 2>&1)
          case $answer in *'access denied for'*) return 0 ;; esac
          height=$(echo "$answer" | sed -n 's/.*"height":\([0-9]*\).*/\1/p')
          [ "0$height" -le "$newest" ] || return 0
        done
        break
      done
      return 1
    }

    for folder in "$data"/ledgersData/chains/chains/*; do
      [ -d "$folder" ] || continue
      channel=$(basename "$folder")
      [ -e "$progress/$channel" ] || has_caught_up || { echo "the peer has not caught up with the orderers of $channel"; exit 1; }
      touch "$progress/$channel"
    done
    rm -r "$progress" && exit $verdict
