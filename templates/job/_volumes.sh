# Compares the files with the volumes of this namespace (see _volumes.jq). The Secrets prove
# nothing, because kubectl has just overwritten them.
claims=/api/v1/namespaces/$NAMESPACE/persistentvolumeclaims
start_again="to delete all ledgers and start again, run \`fabkube destroy --delete-volumes\`"

# Like `get`, with the claims that were last listed as $claims.
with_claims() {
  get '$list[0] as $claims | '"$1" --slurpfile list "$work/claims" "${@:2}"
}

# Lists the claims, and stops if one has an unreadable mark, the ledgers of another network, or another
# genesis block.
check_owner() {
  local findings unreadable foreign other_block copy doubtful channel='' list=$work/claims.$BASHPID
  api GET "$claims" >"$list"
  # Other processes of this Job may be reading the list.
  mv "$list" "$work/claims"
  # Anyone who may edit a claim chooses its mark, so only hex digits of it get into a command.
  findings=$(with_claims '([unreadable_marks($claims)] | join(" ")),
    line(foreign_claims($claims)), line(doubtful_claims($claims)),
    (other_blocks($claims) | map(.block |= (tostring | ltrimstr("sha256:") | gsub("[^0-9a-f]"; "")))
      | line(.[0] // empty | "the volume \(.claim) has the genesis block sha256:\(.block) for \(.channel)"),
        (.[:8] | map("channel-artifacts/replaced-\(.block[:12])/\(.channel).block") | join(" "))), "end"')
  { read -r unreadable; read -r foreign; read -r doubtful; read -r other_block; read -r copy; } <<<"$findings"

  [[ -z $unreadable ]] || stop "the mark of the volume ${unreadable%% *} is damaged, or from a newer fabkube (FK1137): \
use the fabkube that has last changed this network; if the mark is damaged, run \`kubectl -n $NAMESPACE annotate pvc \
$unreadable fabkube/ledgers-\` and \`kubectl -n $NAMESPACE delete job $JOB\`, and deploy again"
  if [[ -n $foreign ]]; then
    if has_own_volume; then stop "the volume $foreign is from another network than the others: see \`fabkube status\`"; fi
    stop_for_other_network "the volume $foreign has the ledgers"
  fi
  [[ -z $other_block ]] || stop "$other_block, but your files have another (FK0920)$(describe_edits): if replacedBlocks in \
fabkube.lock lists it, undo the edit, commit your files, run \`cp $copy channel-artifacts/\` in the folder of \
fabkube.lock, and deploy again; to change the running network, get the newest files, and $(remedy_for_edits); $start_again"
  [[ -z $doubtful ]] || stop "the volume $doubtful has other genesis blocks than your files, maybe of another \
network (FK0920): run \`fabkube apply\`, which compares the ledgers; $start_again"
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
  stop "$1 has joined another channel with the same name, of another network (FK0920): if \`fabkube render\` \
has replaced its genesis block, run \`fabkube apply\`; to fetch the real \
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

# Compares the ledgers of the nodes of `org` with the files, and lists their claims in $work/compared.
# `unmarked` selects the volumes that are new, copied or restored from a snapshot. `marked` selects the
# others, of which only the channels that the mark lacks are compared. Usage: compare_volumes unmarked|marked
compare_volumes() {
  local name address admin has_no_other_block wanted channels
  with_claims '($claims.items | INDEX(.metadata.name)) as $found
    | own_nodes | "data-\(.name)-0" as $claim | select($network.claims[$claim])
    | (($found[$claim] | mark) // null) as $mark | select(($mark != null) == ($which == "marked"))
    | [.name, .address, if .role == "peer" then "peer" else .admin // "none" end,
       ($mark != null and $mark.blocks - $network.first_blocks == [] | tostring)]
      + (($network.channel_blocks | keys) - ($mark.channels // {} | keys)) | join(" ")' --arg which "$1" |
    while read -r name address admin has_no_other_block wanted; do
      [[ $1 == unmarked || -n $wanted ]] || admin=skip
      case $admin in
        skip) channels='' ;;
        peer) channels=$(joined_channels "$address" | sed 1d) ;;
        # Without an admin endpoint, it has a system channel, which comes first.
        none) channels=$(fact channels.0) ;;
        *) channels=$(ask_orderer "$admin" '' | jq -r '(.systemChannel, .channels[]?).name // empty') ;;
      esac
      [[ $1 == unmarked ]] || channels=$(grep --fixed-strings --line-regexp "${wanted// /$'\n'}" <<<"$channels" || true)
      [[ -z $channels ]] || compare_ledgers "$name" "$address" "$admin" "$channels" "$has_no_other_block"
      echo "data-$name-0" >>"$work/compared"
    done
}

# Stops if one of a node's ledgers has another genesis block than the files, or if none can be compared.
# A mark that has never seen another block vouches for the ledgers that the node does not deliver.
# Usage: compare_ledgers NODE ADDRESS ADMIN_ENDPOINT CHANNELS MARK_VOUCHES
compare_ledgers() {
  local channel='' wanted index error is_compared=$5 block=$work/block.$BASHPID
  for channel in $4; do
    [[ -e $work/$channel.entry ]] || continue
    wanted=$(fact channel.first_bytes)
    index=$(orderer_index "$2")
    [[ -n $wanted && ($3 == peer || -n $index) ]] || continue
    if ! error=$(fetch_first_block "$2" "$index" "$block" 2>&1); then
      if $5 && [[ $error == *SERVICE_UNAVAILABLE* ]]; then continue; fi
      [[ $error != *SERVICE_UNAVAILABLE* ]] || ((waited < 60)) ||
        fail "$1 has no leader, maybe because it has started with an earlier genesis block; $start_again"
      [[ $error == *@(FORBIDDEN|NOT_FOUND)* ]] || fail "$error"
      continue
    fi
    [[ $(head --bytes 36 "$block" | base64) == "$wanted" ]] || stop_for_other_block "$1"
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

# Adds the network and its channels to the mark of each claim that was compared. Fails while a claim is
# missing. It needs the Lease, so that no other Job writes another block after the check.
mark_volumes() {
  local missing name patch
  check_owner
  missing=$(with_claims '(.claims | keys) - [$claims.items[].metadata.name] | .[0] // empty')
  [[ -z $missing ]] || fail "Kubernetes has not created the volume claim $missing"
  touch "$work/compared"
  with_claims 'new_marks($claims; $compared / "\n") | .metadata.name, .' --rawfile compared "$work/compared" |
    while read -r name && read -r patch; do
      api PATCH "$claims/$name?fieldManager=fabkube&force=true" --data "$patch" >/dev/null
    done
}

# Gives the claims of the network's StatefulSets their finalizer, or takes it away. A deleted claim takes
# no new finalizer, and may live only by this one. A pending one may have to be deleted, for another class.
# The finalizer is only taken from the listed version of a claim, which may have been deleted since.
protect_volumes() {
  local namespace list answer name patch patch_type=application/strategic-merge-patch+json
  has protection.finalizer || return 0
  for namespace in $(get '.protection.claims | keys[]'); do
    list=/api/v1/namespaces/$namespace/persistentvolumeclaims
    if ! answer=$(api GET "$list" 2>&1); then
      # Manifests from `--org` can lack the brokers, and the Role in their namespace.
      [[ $namespace != "$NAMESPACE" && $answer == *"HTTP 403"* ]] || fail "$answer"
      continue
    fi
    get '.protection as $wanted | $list[0].items[]? | select(.status.phase != "Pending").metadata
      | select(.deletionTimestamp == null and (.name | IN($wanted.claims[$namespace][])))
      | select(any(.finalizers[]?; . == $wanted.finalizer) != $wanted.is_on)
      | .name, ($wanted.patch * {metadata: (if $wanted.is_on then {} else {resourceVersion} end)} | tojson)' \
      --arg namespace "$namespace" --slurpfile list /dev/stdin <<<"$answer" |
      while read -r name && read -r patch; do api PATCH "$list/$name" --data "$patch" >/dev/null; done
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
    exclusively delete_pod "$name" "$uid" "runs with the keys of another network"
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
