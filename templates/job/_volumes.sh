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

# Stops for a node whose ledger of `channel` has another genesis block. Usage: stop_for_other_block NODE
stop_for_other_block() {
  local file=$channel.block
  # Only a system channel has a genesis block that the Job does not get.
  [[ -e $files/$file ]] || file=genesis.block
  stop "$1 has joined another channel with the same name, of another network (FK0920): to fetch the real \
genesis block, delete $file and its entry under \`channels\` in fabkube.lock, run \`fabkube channel fetch 0 \
--channel $channel -o channel-artifacts/$file\`, and deploy again; $start_again"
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

# Like `get`, with a record's ConfigMap as $note. Prints nothing if that is missing or does not count.
# Usage: with_note PATH_OF_NAME FILTER
with_note() {
  local map
  map=$(api GET "$config_maps/$(fact "$1")") || return
  [[ $map == null ]] ||
    with_claims '$map[0] as $note | select(is_abandoned($note; $claims) | not) | '"$2" --slurpfile map /dev/stdin <<<"$map"
}

# If marks or records have other genesis blocks than the files, asks the ledgers who is right. Then it
# stops, or corrects the records and the marks.
correct_notes() {
  local doubtful patches
  doubtful=$(with_claims 'first(doubtful_claims($claims)).metadata.name')
  patches=$(await "the records could not be read" for_channels_in_parallel correction_of record true)
  [[ -n $doubtful$patches ]] || return 0

  # No node answers during a restore, for which `exclusively` stops.
  await "the Lease was not free" exclusively true
  TIMEOUT=$((TIMEOUT / 3)) for_each_org orgs \
    await "the volumes may have another network (FK0920), and were not compared" compare_volumes all
  if ! compgen -G "$work/*.confirmed" >/dev/null; then
    [[ -z $doubtful ]] || stop_for_other_network "the volume $doubtful has the ledgers"
    return 0
  fi

  # The records come first: they count only while a mark or the files have their blocks.
  await "the records could not be written" exclusively for_each_channel correct_records
  await "the volumes were not marked" mark_volumes
  await "the volumes could not be listed" check_owner
  say "the ledgers have the genesis blocks of your files: corrected the marks and records"
}

# Prints the patch for a record of `channel` that has other genesis blocks, or nothing.
# Usage: correction_of record|record_of_apply IS_CONFIRMED
correction_of() {
  with_note "channel.$1" "corrected_note(\$note; channel; $2)"
}

# Corrects the genesis blocks in both records of `channel`. With a field manager of its own, a patch
# leaves all other fields as they are.
correct_records() {
  local record patch is_confirmed=false
  [[ ! -e $work/$channel.confirmed ]] || is_confirmed=true
  for record in record record_of_apply; do
    patch=$(correction_of "$record" "$is_confirmed")
    [[ -z $patch ]] || api PATCH "$config_maps/$(fact "channel.$record")?fieldManager=fabkube-blocks&force=true" \
      --data @- <<<"$patch" >/dev/null
  done
}

# Compares the ledgers of the nodes of `org` with the files. A volume without a mark is new, or was
# copied or restored from a snapshot. Usage: compare_volumes all|unmarked
compare_volumes() {
  local name address admin channels
  with_claims 'matches($claims) as $marked
    | own_nodes | "data-\(.name)-0" as $claim | select($network.claims[$claim] and ($which == "all" or ($marked[$claim] | not)))
    | "\(.name) \(.address) \(if .role == "peer" then "peer" else .admin // "none" end)"' --arg which "$1" |
    while read -r name address admin; do
      case $admin in
        peer) channels=$(joined_channels "$address" | sed 1d) ;;
        # Without an admin endpoint, it has a system channel, which comes first.
        none) channels=$(fact channels.0) ;;
        *) channels=$(ask_orderer "$admin" '' | jq -r '(.systemChannel, .channels[]?).name // empty') ;;
      esac
      [[ -z $channels ]] || compare_ledgers "$name" "$address" "$admin" "$channels"
    done
}

# Stops if one of a node's ledgers has another genesis block than the files, or if none can be compared.
# Creates $work/CHANNEL.confirmed for those that match.
# Usage: compare_ledgers NODE ADDRESS ADMIN_ENDPOINT CHANNELS
compare_ledgers() {
  local channel='' wanted index error is_compared=false block=$work/block.$BASHPID
  for channel in $4; do
    [[ -e $work/$channel.entry ]] || continue
    wanted=$(fact channel.first_bytes)
    index=$(orderer_index "$2")
    [[ -n $wanted && ($3 == peer || -n $index) ]] || continue
    if ! error=$(fetch_first_block "$2" "$index" "$block" 2>&1); then
      [[ $error != *SERVICE_UNAVAILABLE* ]] || ((waited < 60)) ||
        fail "$1 has no leader, maybe because it has started with an earlier genesis block; $start_again"
      [[ $error == *@(FORBIDDEN|NOT_FOUND)* ]] || fail "$error"
      continue
    fi
    [[ $(head --bytes 36 "$block" | base64) == "$wanted" ]] || stop_for_other_block "$1"
    touch "$work/$channel.confirmed"
    is_compared=true
  done
  channel=''
  $is_compared ||
    refuse "the volume data-$1-0 has ledgers that this Job cannot compare with your files, maybe of another network (FK0920)"
}

# Prints the index of a node among the orderers of `channel`, or nothing. Usage: orderer_index ADDRESS
orderer_index() {
  local index
  for index in $(fact channel.orderers); do
    if [[ $(fact "channel.orderers.$index.address") == "$1" ]]; then
      echo "$index"
      return
    fi
  done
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
    forget_lists
  done <"$work/running"
}

# Succeeds if a node's TLS certificate is from another CA, or lacks the consenter key in the files.
# Usage: has_foreign_key NODE URL ROOT_FILE
has_foreign_key() {
  local key status=0 probe=(curl --silent --globoff --noproxy '*' --max-time 3 --output /dev/null "$2")
  key=$(fact "consenter_keys.$1")
  if [[ -n $key ]]; then
    # The records have shown that the channels know this consenter by the key in the files.
    "${probe[@]}" --insecure --pinnedpubkey "$key" || status=$?
    ((status != 90)) || return 0
  fi
  # OpenSSL checks the issuer before the host name. These codes mean that it is another CA.
  [[ $("${probe[@]}" --cacert "$3" --write-out '%{ssl_verify_result}') == @(7|19|20|21) ]]
}
