# Compares the files with the volumes of this namespace (see _volumes.jq). The Secrets prove
# nothing, because kubectl has just overwritten them.
claims=/api/v1/namespaces/$NAMESPACE/persistentvolumeclaims
start_again="to delete all ledgers and start again, run \`fabkube destroy --delete-volumes\`"

# Like `get`, with the claims that were last listed as $claims.
with_claims() {
  get '$list[0] as $claims | '"$1" --slurpfile list "$work/claims" "${@:2}"
}

# Lists the claims, and stops if one has the ledgers of another network.
check_owner() {
  local foreign
  api GET "$claims" >"$work/claims"
  foreign=$(with_claims 'first(foreign_claims($claims))')
  [[ -n $foreign ]] || return 0
  if has_own_volume; then stop "the volume $foreign is from another network than the others: see \`fabkube status\`"; fi
  stop_for_other_network "the volume $foreign has the ledgers"
}

# Succeeds if the mark of any node's volume matches the network in the files.
has_own_volume() {
  [[ $(with_claims 'matches($claims) | any') == true ]]
}

stop_for_other_network() {
  stop "$1 of another network (FK0920): to keep that network, deploy its files again; $start_again"
}

stop_for_other_volumes() {
  stop "$1 (FK0921): undo the edit, or run \`fabkube apply\` to enlarge volumes or change the state database"
}

# Stops if a claim is smaller than its StatefulSet says, or has another class. After `fabkube destroy`,
# Kubernetes accepts any StatefulSet, and gives it the old volumes.
check_sizes() {
  local unfit
  unfit=$(api GET "/apis/apps/v1/namespaces/$NAMESPACE/statefulsets" |
    with_claims 'first(unfit_claims($claims; $sets[0]))' --slurpfile sets /dev/stdin)
  [[ -z $unfit ]] || stop_for_other_volumes "the volume $unfit has another size or class than your files say"
}

# Prints a ConfigMap with a record, or `null` if it does not count. Usage: fetch_note NAME
fetch_note() {
  api GET "$config_maps/$1" |
    with_claims 'if is_abandoned($map[0]; $claims) then null else $map[0] end' --slurpfile map /dev/stdin
}

# Stops if a node of `org` has an unmarked volume with ledgers, unless one of them has the genesis block
# of the files. A volume without a mark is new, or was restored from a snapshot.
compare_unmarked_volumes() {
  local name address admin channels
  with_claims '[$claims.items[] | select(any(mark; true)).metadata.name] as $marked
    | own_nodes | "data-\(.name)-0" as $claim | select($network.claims[$claim] and ($claim | IN($marked[]) | not))
    | "\(.name) \(.address) \(if .role == "peer" then "peer" else .admin // "none" end)"' |
    while read -r name address admin; do
      case $admin in
        peer) channels=$(peer_at "$address" channel list | sed 1d) ;;
        # Without an admin endpoint, it has a system channel, which comes first.
        none) channels=$(get '.channels[0].name') ;;
        *) channels=$(ask_orderer "$admin" '' | jq -r '(.systemChannel, .channels[]?).name // empty') ;;
      esac
      [[ -z $channels ]] || compare_ledgers "$name" "$address" "$admin" "$channels"
    done
}

# Stops unless the first of a node's ledgers that can be compared has the genesis block of the files.
# Usage: compare_ledgers NODE ADDRESS ADMIN_ENDPOINT CHANNELS
compare_ledgers() {
  local channel='' wanted index error block=$work/block.$BASHPID
  for channel in $4; do
    [[ -e $work/$channel.entry ]] || continue
    wanted=$(get 'channel.first_bytes // empty')
    index=$(get 'channel.orderers | map(.address) | index($address) // empty' --arg address "$2")
    [[ -n $wanted && ($3 == peer || -n $index) ]] || continue
    if ! error=$(fetch_first_block "$2" "$index" "$block" 2>&1); then
      [[ $error != *SERVICE_UNAVAILABLE* ]] || ((waited < 60)) ||
        fail "$1 has no leader, maybe because it has started with an earlier genesis block; $start_again"
      [[ $error == *@(FORBIDDEN|NOT_FOUND)* ]] || fail "$error"
      continue
    fi
    [[ $(head --bytes 36 "$block" | base64) != "$wanted" ]] || return 0
    channel=''
    stop_for_other_network "the volume data-$1-0 has the ledgers"
  done
  channel=''
  refuse "the volume data-$1-0 has ledgers that this Job cannot compare with your files"
}

# Writes a node's genesis block of `channel` to a file.
# Usage: fetch_first_block ADDRESS INDEX_IF_IT_IS_AN_ORDERER FILE
fetch_first_block() {
  if [[ -n $2 ]]; then
    at_orderer "$2" channel fetch 0 "$3"
  else
    peer_at "$1" channel fetch 0 "$3" --channelID "$channel"
  fi
}

# Adds the network of the files to the mark of each node's claim. Fails while a claim is missing.
mark_volumes() {
  local missing name patch
  check_owner
  missing=$(with_claims '(.claims | keys) - [$claims.items[].metadata.name] | .[0] // empty')
  [[ -z $missing ]] || fail "Kubernetes has not created the volume claim $missing"
  with_claims 'new_marks($claims) | .metadata.name, .' | while read -r name && read -r patch; do
    api PATCH "$claims/$name?fieldManager=fabkube&force=true" --data "$patch" >/dev/null
  done
}

# Restarts the nodes that have started with the Secrets of another network. They can be ready, but serve
# nobody, so they restart at once, whatever the quorum.
restart_foreign_nodes() {
  local name uid url root
  api GET "/api/v1/namespaces/$NAMESPACE/pods" | get '
    ($pods[0].items | INDEX(.metadata.name)) as $found | .nodes[] | select(.checksum) as $node
    | $found["\(.name)-0"] | select(.status.podIP and .metadata.deletionTimestamp == null)
    | ([.spec.containers[] | select(.name == $node.role).ports[]] | INDEX(.name) | .admin // .grpc) as $port
    | (.status.podIP | if contains(":") then "[\(.)]" else . end) as $host
    | "\($node.name) \(.metadata.uid) https://\($host):\($port.containerPort) \($node.root)"' \
    --slurpfile pods /dev/stdin >"$work/running"

  while read -r name uid url root; do
    has_foreign_key "$name" "$url" "$files/$root" || continue
    # Volumes from an earlier fabkube have no marks, but their records equal the files.
    has_own_volume || grep --quiet --invert-match --line-regexp null /dev/null "$work"/*.record ||
      stop_for_other_network "$name runs with the keys"
    say "restarting $name, which runs with the keys of another network"
    exclusively delete "/api/v1/namespaces/$NAMESPACE/pods/$name-0" "\"uid\": \"$uid\""
  done <"$work/running"
}

# Succeeds if a node's TLS certificate is from another CA, or lacks the consenter key in the files.
# Usage: has_foreign_key NODE URL ROOT_FILE
has_foreign_key() {
  local key status=0 probe=(curl --silent --globoff --noproxy '*' --max-time 3 --output /dev/null "$2")
  key=$(get '.consenter_keys[$node] // empty' --arg node "$1")
  if [[ -n $key ]]; then
    # The records have shown that the channels know this consenter by the key in the files.
    "${probe[@]}" --insecure --pinnedpubkey "$key" || status=$?
    ((status != 90)) || return 0
  fi
  # OpenSSL checks the issuer before the host name. These codes mean that it is another CA.
  [[ $("${probe[@]}" --cacert "$3" --write-out '%{ssl_verify_result}') == @(7|19|20|21) ]]
}
