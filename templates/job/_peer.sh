
# Runs Fabric's command line. The output is in $work/said, the error in `why`.
# Usage: by_peer ADDRESS ARGUMENT...
by_peer() {
  at=$1
  shift
  touch "$SHARED/peers.alive"
  CORE_PEER_ADDRESS=$at peer "$@" >"$work/said" 2>"$work/log" </dev/null && return 0
  why=$(grep '^Error' "$work/log" || grep . "$work/log" | tail -n 1)
  return 1
}

# The same with the first orderer that accepts the command, because some may be down.
# Usage: by_one_of ORDERERS ARGUMENT..., with a line `host:port root` for each orderer.
by_one_of() {
  candidates=$1
  shift
  while read -r orderer root; do
    tls=''
    if [ "$TLS" = true ]; then
      tls="--tls --cafile $files/$root --clientauth"
      tls="$tls --certfile $CORE_PEER_TLS_CLIENTCERT_FILE --keyfile $CORE_PEER_TLS_CLIENTKEY_FILE"
    fi
    by_peer "$PEER" "$@" -o "$orderer" $tls && return 0
  done <<END
$candidates
END
  return 1
}
by_orderer() { by_one_of "$ORDERERS" "$@"; }
