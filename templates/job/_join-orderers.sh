
# Joins an org's orderers to new channels.
# JOINS: a line for each channel and orderer, `channel host:port`, with the admin port.
# METRICS: URLs of some nodes' metrics.

# Sends a request as the administrator, and sets `status`: ask ADDRESS PATH OPTION...
ask() {
  url=https://$1/participation/v1/channels$2
  shift 2
  status=$(curl --silent --show-error --connect-timeout 3 --max-time 60 --output "$work/answer" --write-out '%{http_code}' \
    --cacert "$ADMIN/tls/ca.crt" --cert "$ADMIN/tls/tls.crt" \
    --key "$ADMIN/tls/tls.key" "$@" "$url" 2>"$work/log") ||
    { why=$(cat "$work/log"); return 1; }
  why="it responded with HTTP $status: $(cat "$work/answer")"
}
answers() { ask "$address" "/$channel" && { [ "$status" = 200 ] || [ "$status" = 404 ]; }; }

joins() {
  ask "$address" '' --form "config-block=@$files/$channel.block" || return 1
  case $status in 201) return 0 ;; 4*) refusal=$why ;; *) return 1 ;; esac
  # The answer to an earlier request may have been lost.
  answers || return 1
  [ "$status" = 200 ] || refuse "$channel: the orderer at $address rejects the genesis block: $refusal"
}

has_metrics() { why=$(curl --silent --show-error --connect-timeout 3 --fail --max-time 10 --output "$work/answer" "$url" 2>&1); }

# An empty orderer would forget its votes, or create other blocks. So all are asked before one joins.
join_orderers() {
  touch "$work/empty" "$work/used"
  while read -r channel address; do
    [ -n "$channel" ] || continue
    await "$channel: the orderer at $address did not respond" answers
    if [ "$status" = 404 ]; then echo "$channel $address" >>"$work/empty"
    elif ! grep -q '"height":[01][,}]' "$work/answer"; then echo "$channel" >>"$work/used"; fi
  done <<END
$JOINS
END
  for url in $METRICS; do
    [ -s "$work/empty" ] || break
    await "cannot read $url" has_metrics
    sed -n '/ [01]$/!s/^ledger_blockchain_height{channel="\(.*\)"}.*/\1/p' "$work/answer" >>"$work/used"
  done
  while read -r channel address; do
    if [ -e "$SHARED/$channel.applied" ] || grep -qxF "$channel" "$work/used"; then
      refuse "$channel: the channel is in use, but the orderer at $address lacks it"
    fi
  done <"$work/empty"

  while read -r channel address; do
    await "$channel: the orderer at $address did not join" joins
    say "$channel: the orderer at $address has joined the channel"
  done <"$work/empty"
}
