# Restarts the nodes of this namespace whose pods have old settings.

# Prints `state namespace name pod-UID` of the node that is next (see _nodes.jq), or nothing.
next_node() {
  local namespace selector='labelSelector=app.kubernetes.io/component+in+(peer,orderer)'
  for namespace in $(get '.namespaces[]'); do
    api GET "/apis/apps/v1/namespaces/$namespace/statefulsets?$selector"
    api GET "/api/v1/namespaces/$namespace/pods?$selector"
  done >"$work/lists"
  get '.nodes | with_states($lists) | next_node(env.NAMESPACE) // empty
    | "\(.state) \(.namespace) \(.name) \(.uid)"' --slurpfile lists "$work/lists"
}

# kubectl applies objects one by one, and the Secrets may come from elsewhere.
has_manifests() {
  local next state name
  next=$(next_node)
  read -r state _ name _ <<<"$next"
  [[ $state != unapplied ]] || ((waited < 20)) ||
    stop_for_other_volumes "Kubernetes has not accepted the StatefulSet $name, probably because its volumes differ"
  [[ $state != unapplied ]] || fail "the StatefulSet $name differs from the manifests of this Job"
  [[ $(checksum "$CERTIFICATES") == "$(get .certificates)" ]] ||
    fail "the Secrets of the nodes have other certificates than your files"
}

# Returns when all nodes are current, and the set-up has succeeded. Usage: roll_out PID_OF_SET_UP
roll_out() {
  local next last='' state namespace name uid since=$SECONDS progress=$SECONDS failures=0
  while true; do
    if kill -0 "$1" 2>/dev/null; then progress=$SECONDS; else wait "$1"; fi
    next=$(await "the pods could not be listed" next_node)
    [[ -n $next ]] || break
    read -r state namespace name uid <<<"$next"
    [[ $next == "$last" ]] || since=$SECONDS
    [[ $uid == "${last##* }" ]] || progress=$SECONDS
    last=$next

    if may_restart "$state" "$namespace" $((SECONDS - since)); then
      await "$name was not restarted" exclusively restart_node "$next"
      failures=0
    elif [[ $state == failing ]] && ((++failures > 25)); then
      give_up "$name does not start (\`kubectl -n $namespace describe pod $name-0\`, \`fabkube logs $name\`)"
    elif ((SECONDS - progress > TIMEOUT)); then
      give_up "the network did not become ready within $TIMEOUT seconds: $name is $state"
    fi
    # Unlike a plain `sleep`, this lets a deleted Job end at once.
    sleep 2 &
    wait $!
  done
  wait "$1"
}

# A working node waits until the set-up has checked the orderers, because one that has lost its
# volume is ready but has no vote. It also waits until the previous node has found the others.
# Usage: may_restart STATE NAMESPACE SECONDS_IN_THIS_STATE
may_restart() {
  [[ $2 == "$NAMESPACE" ]] || return
  [[ $1 == stuck ]] || [[ $1 == outdated && -e $work/may-restart && $3 -ge 6 ]]
}

# Looks again, because another Job may have restarted a node before this one got the Lease.
restart_node() {
  local next name uid
  has_manifests
  next=$(next_node)
  [[ $next == "$1" ]] || return 0
  read -r _ _ name uid <<<"$next"
  say "restarting $name, which has old settings or certificates"
  delete "/api/v1/namespaces/$NAMESPACE/pods/$name-0" "\"uid\": \"$uid\""
}
