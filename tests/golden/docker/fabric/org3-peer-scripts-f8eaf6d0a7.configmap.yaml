---
# Source: org/configmap-scripts.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: org3-peer-scripts-f8eaf6d0a7
  namespace: fabric
  labels:
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: workshop
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: workshop
    org: org3
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-2cd90034b2e8568efe74
data:
  start.sh: |
    ledgers=$1/ledgersData marker=$1/state-database rebuild_file=$2 unjoin_folder=$3 database=$4
    catching_up=$1/catching-up
    shift 4

    has_blocks() { ls -d "$ledgers"/chains/chains/* >/dev/null 2>&1; }
    rebuild() { mkdir -p "$ledgers/chains/chains"; peer node rebuild-dbs || exit; previous=$database; }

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

    for step; do
      case $step in
        catch-up) has_blocks || { rm -rf "$catching_up"; mkdir "$catching_up"; } ;;
        upgrade) peer node upgrade-dbs ;;
        unjoin)
          find "$unjoin_folder" -type f -mmin +3 -delete 2>/dev/null
          for file in "$unjoin_folder"/*; do
            [ -e "$file" ] || continue
            peer node unjoin -c "$(basename "$file")"
            rm "$file"
          done ;;
      esac
    done
    exec peer node start
  startup-probe.sh: |
    host=$1 port=$2 data=$3 awaited=$4
    if [ -e "$awaited" ]; then
      while read -r folder; do ls -d "$data/$folder"/* >/dev/null 2>&1 || exit 1; done <"$awaited"
    fi
    export CORE_PEER_ADDRESS="127.0.0.1:$port" CORE_PEER_TLS_SERVERHOSTOVERRIDE="$host"
    export CORE_PEER_TLS_CLIENTCERT_FILE="$CORE_PEER_TLS_CERT_FILE"
    export CORE_PEER_TLS_CLIENTKEY_FILE="$CORE_PEER_TLS_KEY_FILE"
    export CORE_PEER_CLIENT_CONNTIMEOUT=30s FABRIC_LOGGING_SPEC=error
    peer channel list >/dev/null || exit
    progress=$data/catching-up
    [ -d "$progress" ] || exit 0

    read_config() {
      peer chaincode query -C "$channel" -n cscc -c "{\"Args\":[\"GetChannelConfig\",\"$channel\"]}" 2>"$progress/.error" |
        LC_ALL=C tr -c ' -~' '\n' | sed -E 's/.*(-----[A-Z]+ CERTIFICATE-----).*/\1/' >"$progress/.config"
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
      read_config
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
    rm -r "$progress"
