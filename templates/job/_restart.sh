
# Restarts the nodes of this namespace whose pods have old settings.
# The file `nodes` has a line for each node of the network, orderers first: `namespace name role`,
# and in this namespace the checksum of its manifest.

# Writes $work/states, with a line `state role namespace name pod-UID` for each node:
#   unapplied  its StatefulSet is not that of these manifests
#   current    ready, with the newest settings       outdated  ready, with old settings
#   starting   not ready yet                         stuck     not ready, with old settings
#   failing    it crashes with the newest settings, or its image does not exist
look() {
  selector='labelSelector=app.kubernetes.io/component+in+(peer,orderer)'
  : >"$work/objects"
  for place in "$@"; do
    for list in "/apis/apps/v1/namespaces/$place/statefulsets" "/api/v1/namespaces/$place/pods"; do
      api GET "$list?$selector" || return 1
      cat "$work/answer" >>"$work/objects"
    done
  done
  awk -F '"' '
    FILENAME == ARGV[1] {
      depth = length($1)
      if (depth == 2 && $2 == "kind") kind = $4
      else if (depth == 8 && $2 == "name") name = $4
      else if (depth == 8 && $2 == "namespace") object = kind " " $4 " " name
      else if (depth == 8 || depth == 10) value[object, $2] = (NF > 3 ? $4 : substr($3, 3) + 0)
      else if (depth == 12 && $2 == "type") condition = $4
      else if (depth == 12 && $2 == "status" && condition == "Ready") ready[object] = ($4 == "True")
      else if ($2 == "restartCount" && substr($3, 3) + 0 >= 2) failing[object] = 1
      else if ($2 == "reason" && $4 ~ /InvalidImageName|NeverPull/) failing[object] = 1
      else if ($2 == "message" && /pull.*(not found|manifest unknown|denied|nauthorized|no match)/) failing[object] = 1
      next
    }
    {
      split($0, node, " ")
      set = "StatefulSetList " node[1] " " node[2]
      pod = "PodList " node[1] " " node[2] "-0"
      is_old = value[pod, "controller-revision-hash"] != value[set, "updateRevision"]
      if (node[4] != "" && value[set, "checksum/manifest"] "" != node[4] "") state = "unapplied"
      else if (value[set, "generation"] != value[set, "observedGeneration"]) state = "starting"
      else if (value[pod, "uid"] == "" || value[pod, "deletionTimestamp"] != "") state = "starting"
      else if (ready[pod]) state = is_old ? "outdated" : "current"
      else if (is_old) state = "stuck"
      else state = failing[pod] ? "failing" : "starting"
      print state, node[3], node[1], node[2], value[pod, "uid"]
    }' "$work/objects" "$files/nodes" >"$work/states"
}

# Sets the variables of the first node that matches these patterns: find_node STATE ROLE NAMESPACE
find_node() {
  grep -E "^($1) ($2) ($3) " "$work/states" >"$work/found" && read -r state role where name uid <"$work/found"
}

# kubectl applies objects one by one, and the Secrets may come from elsewhere.
has_manifests() {
  if find_node unapplied '.*' "$NAMESPACE"; then
    why="the StatefulSet $name differs from the manifests of this Job"
    return 1
  fi
  why="the Secrets of the nodes have other certificates than your files"
  [ "$(checksum "$CERTIFICATES")" = "$CERTIFICATES_CHECKSUM" ]
}

# Sets the variables of the node that may restart now.
choose_node() {
  look $NAMESPACES && has_manifests || return 1
  if find_node stuck '.*' "$NAMESPACE"; then return 0; fi

  why="the nodes are starting"
  find_node outdated '.*' "$NAMESPACE" || return 1
  # An orderer that has lost its volume is ready, but has no vote.
  why="the orderers have not confirmed their channels yet"
  [ -e "$SHARED/orderers.done" ] || return 1
  if find_node 'starting|stuck|failing' "orderer|$role" '.*' ||
    { [ "$role" = peer ] && find_node outdated orderer '.*'; }; then
    why="$name is $state" disturbed=$(date +%s)
    return 1
  fi
  # A ready node still has to find its leader, or the other peers.
  why="the last node has only just become ready"
  [ "$(since "$disturbed")" -ge "$SETTLE" ]
}

restart_node() {
  choose_node && renew_leases || return 1
  say "restarting $name, which has old settings or certificates"
  disturbed=$(date +%s)
  send DELETE "/api/v1/namespaces/$NAMESPACE/pods/$name-0" "{\"preconditions\": {\"uid\": \"$uid\"}}"
}

# Gives up if a node in this namespace, or one that it waits for, has been failing for a minute.
check_failures() {
  if find_node failing '.*' '.*'; then
    [ "$(since "$last_healthy")" -lt 60 ] ||
      give_up "$name does not start (\`kubectl -n $where describe pod $name-0\`, \`fabkube logs $name\`)"
  else
    last_healthy=$(date +%s)
  fi
}

# Takes one step, and succeeds when all nodes of this namespace are current.
roll_out() {
  look "$NAMESPACE" && has_manifests || return 1
  if find_node 'outdated|stuck' '.*' "$NAMESPACE"; then
    if choose_node; then exclusively restart_node; fi
    left=$(grep -c '^outdated ' "$work/states")
    [ "$left" = "$left_before" ] || { left_before=$left && progress; }
  elif find_node 'starting|failing' '.*' "$NAMESPACE"; then
    why="$name is $state"
  else
    last_healthy=$(date +%s)
    return 0
  fi
  check_failures
  return 1
}
