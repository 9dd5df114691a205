# Restarts the nodes of this namespace whose pods have old settings.
is_set_up=false

# Writes the states of all nodes (see _nodes.jq) to $work/nodes.
list_nodes() {
  local namespace file=$work/nodes.$BASHPID selector='labelSelector=app.kubernetes.io/component+in+(peer,orderer)'
  for namespace in $(fact namespaces); do
    api GET "/apis/apps/v1/namespaces/$namespace/statefulsets?$selector"
    api GET "/api/v1/namespaces/$namespace/pods?$selector"
  done | get '.nodes | with_states($lists)' --slurpfile lists /dev/stdin >"$file"
  mv "$file" "$work/nodes"
}

# Like `get`, with the states from `list_nodes` as input.
with_nodes() {
  get '$nodes[0] | '"$1" --slurpfile nodes "$work/nodes" "${@:2}"
}

# Prints `state namespace name pod-UID` of the node that is next, or nothing. A ready pod may still not
# work, so the nodes are asked for a block before each restart, and at the end.
next_node() {
  list_nodes
  : >"$work/answers"
  if $is_set_up || [[ $(with_nodes 'any(.namespace == env.NAMESPACE and .state == "outdated")') == true ]]; then
    with_nodes '.[] | select(.namespace == env.NAMESPACE and .state == "current")
      | "\(.org) \(.name) \(.address) \(.uid)"' >"$work/current"
    with_nodes 'compared_peers(env.NAMESPACE) | "\(.org) \(.name) \(.address)"' >"$work/compared"
    for_each_channel if_recorded ask_for_blocks >"$work/answers"
  fi
  with_nodes 'next_node(env.NAMESPACE; $answers) // empty | "\(.state) \(.namespace) \(.name) \(.uid)"' \
    --slurpfile answers "$work/answers"
}

# Prints what the orderers of a channel say, which peers of this namespace refuse to deliver it, and the
# heights of the `compared_peers`. $work/CHANNEL.look keeps that for the next look.
ask_for_blocks() {
  local index answer org='' name address uid height look=$work/$channel.look
  : >>"$look"
  {
    for index in $(fact channel.orderers); do
      answer=$(waited=0 newest_block "$index" 2>&1) || true
      echo "${answer##*$'\n'}"
    done
    while read -r org name address uid; do
      [[ ! -e $work/$uid.delivers ]] || continue
      has_line "$(fact channel.peer_orgs)" "$org" || continue
      # A peer from a snapshot says that it lacks the genesis block, but would wait for the newest.
      case $(peer_at "$address" channel fetch 0 /dev/null --channelID "$channel" 2>&1 && echo yes) in
        yes) touch "$work/$uid.delivers" ;;
        *BAD_REQUEST*) echo "$name" ;;
      esac
    done <"$work/current"
    while read -r org name address; do
      has_line "$(fact channel.peer_orgs)" "$org" || continue
      if height=$(height_above 0 "$address" 2>/dev/null); then echo "$name $height"; fi
    done <"$work/compared"
  } | get 'channel | with_answers($lines | split("\n"); $earlier[0])' \
    --rawfile lines /dev/stdin --slurpfile earlier "$look" | tee "$look.new"
  mv "$look.new" "$look"
}

# Fails until the StatefulSets and the nodes' Secrets are those of this Job's manifests. kubectl applies
# objects one by one, and the Secrets may come from elsewhere.
has_manifests() {
  local name
  list_nodes
  name=$(with_nodes 'first(.[] | select(.state == "unapplied").name)')
  [[ -z $name ]] || ((waited < 20)) ||
    stop_for_other_volumes "Kubernetes has not accepted the StatefulSet $name, probably because its volumes differ"
  [[ -z $name ]] || fail "the StatefulSet $name differs from the manifests of this Job"
  [[ $(checksum "$CERTIFICATES") == "$(fact certificates)" ]] ||
    fail "the Secrets of the nodes have other certificates than your files, so deploy the Secrets again"
}

# Prints a sentence for `stop` if orderers still run that the files have dropped. kubectl has already
# lowered the `minAvailable` of their budget.
budget_warning() {
  local selector="app.kubernetes.io/component%3Dorderer,app.kubernetes.io/part-of%3D$NETWORK"
  api GET "/apis/apps/v1/namespaces/$NAMESPACE/statefulsets?labelSelector=$selector" |
    get 'select([$list[0].items[]?.metadata.name] - [.nodes[] | select(.namespace == env.NAMESPACE).name] != [])
      | ". Meanwhile, drain no machine: the disruption budget is too low"' \
      --slurpfile list /dev/stdin
}

# Fails a step that needs each node of a role, and names those that are missing. Usage: fail_for_missing ROLE
fail_for_missing() {
  [[ ! -e $work/nodes ]] ||
    with_nodes 'select(any(.state == "missing" and .role == $role)) | missing_nodes' --arg role "$1" >&2
  exit 1
}

# Whether a new peer of any namespace has got blocks since this process last asked. With a long ledger,
# the steps that wait for it take any time.
peers_catch_up() {
  local file=$work/heights.$BASHPID before
  [[ -e $work/nodes ]] || return
  before=$(cat "$file" 2>/dev/null) || true
  for_each_channel ask_new_peers >"$file" 2>/dev/null
  [[ -s $file && $(<"$file") != "$before" ]]
}

# Prints the ledger height in `channel` of each peer that is still starting.
ask_new_peers() {
  local org='' address root
  org=$(fact channel.orgs.0)
  with_nodes '.[] | select(.role == "peer" and .state == "starting") | "\(.address) \(.root)"' |
    while read -r address root; do
      peer_root=$files/$root peer_at "$address" channel getinfo --channelID "$channel"
    done
}

# Returns when the set-up has succeeded, and all nodes are current and work. Usage: roll_out PID_OF_SET_UP
roll_out() {
  local next last='' seen='' state namespace name uid since=$SECONDS progress=$SECONDS failures=0
  while true; do
    if kill -0 "$1" 2>/dev/null; then
      progress=$SECONDS
    elif ! $is_set_up; then
      wait "$1"
      is_set_up=true
    fi
    next=$(await "the pods could not be listed" next_node)
    if [[ -z $next ]] && $is_set_up; then return; fi
    read -r state namespace name uid <<<"$next"
    [[ $next == "$last" ]] || since=$SECONDS
    if [[ $seen != *"$uid"* ]]; then progress=$SECONDS seen+=" $uid"; fi
    last=$next

    if may_restart "$state" "$namespace" $((SECONDS - since)); then
      await "$name was not restarted" exclusively restart_node "$next"
      failures=0 progress=$SECONDS
    elif [[ $state == failing ]] && ((++failures > 25)); then
      give_up "$name does not start (\`kubectl -n $namespace describe pod $name-0\`, \`fabkube logs $name\`)"
    elif $is_set_up && ((SECONDS - since > PATIENCE)); then
      check_hope "$state" "$name"
    fi
    if ((SECONDS - progress > TIMEOUT)); then
      peers_catch_up || give_up "the network did not become ready within $TIMEOUT seconds: $name is $state"
      progress=$SECONDS
    fi
    # While no node needs this loop, it leaves the CPU to the set-up, but wakes when that ends. Unlike a
    # command in the foreground, `wait` lets a deleted Job end at once.
    if ! $is_set_up && [[ -z $state || $state == starting ]]; then
      timeout 10 tail --pid "$1" --sleep-interval 0.1 --follow /dev/null &
    else
      sleep 2 &
    fi
    wait $! || true
  done
}

# Stops for the states that waiting does not cure. Usage: check_hope STATE NODE
check_hope() {
  case $1 in
    missing) give_up "$(with_nodes missing_nodes)" ;;
    refusing) give_up "$2 runs, but delivers no blocks (\`fabkube logs $2\`)" ;;
    silent) for_each_channel check_orderers ;;
    needed) refuse "too few orderers of other companies answer, so a restart of $2 could cost the quorum" ;;
  esac
}

# Succeeds if this Job may restart a node now. A working node waits until the set-up has compared the
# network with the files. A state must also last: an orderer delivers blocks until it has missed the
# leader, and an election takes some seconds.
# Usage: may_restart STATE NAMESPACE SECONDS_IN_THIS_STATE
may_restart() {
  [[ $2 == "$NAMESPACE" ]] || return
  case $1 in
    stuck) ;;
    outdated) [[ -e $work/may-restart && $3 -ge 8 ]] ;;
    useless) (($3 >= 8)) ;;
    leaderless) (($3 >= 30)) ;;
    *) false ;;
  esac
}

# Deletes a node's pod if that node is still next: another Job may have restarted one before this Job
# got the Lease. Usage: restart_node LINE_FROM_NEXT_NODE
restart_node() {
  local next name uid
  has_manifests
  next=$(next_node)
  [[ $next == "$1" ]] || return 0
  read -r _ _ name uid <<<"$next"
  # Only `fabkube apply` can search the blocks. A peer that is down loses nothing by a restart.
  [[ $(with_nodes 'any(.uid == $uid and .state == "outdated" and .changes_database)' --arg uid "$uid") == false ]] ||
    stop "$name was not restarted, because its new state database cannot be filled if private data was ever \
purged (FK1141): run \`fabkube apply\`, which checks that"
  delete_pod "$name" "$uid" "has old settings or certificates"
  forget_lists
}

# Deletes a node's pod, or stops if a claim of that pod is being deleted: the claim and its data last only
# as long as the pod. Usage: delete_pod NODE POD_UID REASON
delete_pod() {
  local deleted
  deleted=$({
    api GET "/api/v1/namespaces/$NAMESPACE/pods?fieldSelector=metadata.name%3D$1-0"
    api GET "/api/v1/namespaces/$NAMESPACE/persistentvolumeclaims"
  } | jq -nr '[input.items[].spec.volumes[]?.persistentVolumeClaim.claimName] as $mounted
    | [input.items[].metadata | select(.deletionTimestamp).name | select(IN($mounted[]))] | join(", ")')
  [[ -z $deleted ]] || stop "$1 was not restarted, because it would lose the data of $deleted, which somebody has \
deleted (FK1130): follow \`fabkube explain deleted claim\`"
  say "restarting $1, which $3"
  delete "/api/v1/namespaces/$NAMESPACE/pods/$1-0" "\"uid\": \"$2\""
}
