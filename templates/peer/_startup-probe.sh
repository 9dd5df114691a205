# Succeeds once the peer answers, has joined a channel, and has a chaincode if its org uses any.
# A peer that was restored, or started without blocks, must also catch up with the orderers, but only once.
# Arguments: HOST PORT DATA_FOLDER AWAITED_FILE
# The file lists the folders that must not be empty. A peer without channels does not have it.
host=$1 port=$2 data=$3 awaited=$4
progress=$data/catching-up
# A peer with the short wait of a restore is yet to start again, so it must not get clients.
verdict=0
[ ! -e "$data/short-wait" ] || verdict=1
# That wait must also end if the restored peer has no chaincode yet.
if [ -e "$awaited" ] && [ ! -e "$progress/.has-blocks" ]; then
  while read -r folder; do ls -d "$data/$folder"/* >/dev/null 2>&1 || exit 1; done <"$awaited"
fi
export CORE_PEER_ADDRESS="127.0.0.1:$port" CORE_PEER_TLS_SERVERHOSTOVERRIDE="$host"
export CORE_PEER_TLS_CLIENTCERT_FILE="$CORE_PEER_TLS_CERT_FILE"
export CORE_PEER_TLS_CLIENTKEY_FILE="$CORE_PEER_TLS_KEY_FILE"
export CORE_PEER_CLIENT_CONNTIMEOUT=30s FABRIC_LOGGING_SPEC=error
peer channel list >/dev/null || exit
# The start script may have created the file while the call above was waiting.
[ ! -e "$data/short-wait" ] || verdict=1
[ -d "$progress" ] || exit $verdict

# Writes the printable text of the configuration of $channel to $progress/.config. It names the current
# orderers, and is also a valid CA file. The image cannot decode a configuration.
# Old releases refuse a CA file with other PEM blocks, such as CRLs.
# Arguments: CSCC_FUNCTION
read_config() {
  peer chaincode query -C "$channel" -n cscc -c "{\"Args\":[\"$1\",\"$channel\"]}" 2>"$progress/.error" |
    LC_ALL=C tr -c ' -~' '\n' | sed -E 's/.*(-----[A-Z]+ CERTIFICATE-----).*/\1/; /CERTIFICATE/!s/-----BEGIN //' >"$progress/.config"
}

# Prints the addresses in that configuration, and the targets of `addressOverrides`, which may be the
# only reachable ones. In the configuration, each address follows its length, which is a printable byte
# from 32 on.
orderers() {
  sed -En '/^.{33,127}$/s/.//; /^[][A-Za-z0-9_.:-]+:[0-9]+$/p' "$progress/.config"
  grep -Eo '\bto"?: *[^,} ]+' "$FABRIC_CFG_PATH/core.yaml" | tr -d '" ' | cut -c 4-
}

# Asks an orderer for the newest block of $channel, and prints the log, which has the block's number.
# Arguments: ADDRESS
fetch_newest() {
  [ "$CORE_PEER_TLS_ENABLED" != true ] || set -- "$1" --tls --cafile "$progress/.config" \
    --clientauth --certfile "$CORE_PEER_TLS_CERT_FILE" --keyfile "$CORE_PEER_TLS_KEY_FILE"
  FABRIC_LOGGING_SPEC=info peer channel fetch newest /dev/null -c "$channel" -o "$@" 2>&1
}

# Succeeds if the peer has the newest block of $channel. It also succeeds if the channel's ACLs forbid
# the question, because waiting cannot help then.
has_caught_up() {
  read_config GetChannelConfig
  # Old releases can only return the block, which a peer lacks if it has joined from a snapshot.
  if grep -q 'Requested function' "$progress/.error"; then
    read_config GetConfigBlock
    [ -s "$progress/.config" ] || return 0
  fi
  ! grep -q 'access denied for' "$progress/.error" || return 0
  # The order varies, because dead addresses could use up the probe's time.
  for address in $(orderers | sort -u | shuf); do
    newest=$(fetch_newest "$address" | sed -n 's/.*Received block: \([0-9]*\).*/\1/p')
    [ -n "$newest" ] || continue
    # In a busy channel, every peer is a little behind.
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

# The peer does not list a channel while it joins, which takes long with a snapshot.
for folder in "$data"/ledgersData/chains/chains/*; do
  [ -d "$folder" ] || continue
  channel=$(basename "$folder")
  [ -e "$progress/$channel" ] || has_caught_up || { echo "the peer has not caught up with the orderers of $channel"; exit 1; }
  touch "$progress/$channel"
done
rm -r "$progress" && exit $verdict
