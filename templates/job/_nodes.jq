# The states of nodes, and the order of their restarts.

# Whether a container's status shows that it keeps crashing, or cannot get its image. Restarts count
# only while it is down, because they may be old.
def is_failing:
  (.restartCount >= 2 and .state.running == null and .state.terminated.exitCode != 0)
  or (.state.waiting | "\(.reason) \(.message)"
    | test("InvalidImageName|NeverPull|pull.*(not found|manifest unknown|denied|nauthorized|no match)"));

# Whether a pod's machine has stopped reporting. Such a machine cannot say that the containers are down,
# nor that they have ended.
def is_missing:
  (.metadata.deletionTimestamp // "" | . != "" and fromdate < now - 15)
  or (.status.conditions // [] | INDEX(.type)
    | .Ready.status == "False" and .Ready.reason == null and .ContainersReady.status == "True");

# The state of a node, from its StatefulSet and its pod:
#   unapplied  its StatefulSet is not that of these manifests
#   current    ready, with the newest settings       outdated  ready, with old settings
#   starting   not ready yet                         stuck     not ready, with old settings
#   failing    it crashes with the newest settings, or its image does not exist
#   missing    its machine does not answer
def state($set; $pod):
  ($pod.metadata.labels["controller-revision-hash"] != $set.status.updateRevision) as $is_old
  | if .checksum and .checksum != $set.metadata.annotations["checksum/manifest"] then "unapplied"
    elif $set.metadata.generation != $set.status.observedGeneration then "starting"
    elif $pod | is_missing then "missing"
    elif $pod == null or $pod.metadata.deletionTimestamp then "starting"
    elif any($pod.status.conditions[]?; .type == "Ready" and .status == "True") then
      if $is_old then "outdated" else "current" end
    elif $is_old then "stuck"
    elif any($pod.status | .containerStatuses[]?, .initContainerStatuses[]?; is_failing) then "failing"
    else "starting" end;

# The state database in the spec of a peer's pod: the argument of `peer/_start.sh` after the folder `unjoin`.
def state_database:
  [.containers[]?.command[]?] | (map(endswith("/unjoin")) | index(true)) as $at | if $at then .[$at + 1] else null end;

# Adds `state`, the pod's `uid` and `changes_database` to each node in a list. $lists has the StatefulSets
# and the pods.
def with_states($lists):
  ([$lists[] | .kind as $kind | .items[] | {"\($kind) \(.metadata.namespace) \(.metadata.name)": .}]
    | add) as $objects
  | map($objects["PodList \(.namespace) \(.name)-0"] as $pod
    | $objects["StatefulSetList \(.namespace) \(.name)"] as $set
    | .state = state($set; $pod)
    | .changes_database = (($pod.spec | state_database) as $old | $old and $old != ($set.spec.template.spec | state_database))
    | .uid = $pod.metadata.uid);

# A message that names the missing nodes in a list.
def missing_nodes:
  map(select(.state == "missing") | "\(.name) is missing: its machine does not answer") | join("; ");

def id: "\(.namespace)/\(.name)";

# The peer of a namespace that restarts next, and the peers of its org that have restarted. Nothing if
# there are none, or if an orderer is next.
def compared_peers($namespace):
  map(select(.namespace == $namespace))
  | (first(.[] | select(.state == "outdated")) | select(.role == "peer")) as $next
  | map(select([.role, .org, .state] == ["peer", $next.org, "current"])) | select(. != []) | $next, .[];

# A channel, with the answer of each orderer to a request for the newest block. Further lines name a peer
# that refuses it, or have `PEER HEIGHT`. $earlier is the result of the previous look, or null.
def with_answers($lines; $earlier):
  (.orderers | length) as $count
  | {consenters, quorum, is_bft, refusing_peers: $lines[$count:],
     heights: [$lines[$count:][] | capture("^(?<key>[^ ]+) (?<value>[0-9]+)$") | .value |= tonumber] | from_entries,
     orderers: [.orderers | to_entries[] | {node: .value.node, answer: $lines[.key]}],
     earlier: $earlier | {orderers, heights}};

def newest_block: [.orderers[]?.answer | tonumber?] | max;

# Gives each orderer of such a channel the state of its node, and a vote:
#   delivering  it works                        lagging  it still fetches blocks
#   silent      it has no vote                  refusing it gives this Job no block, but may have a vote
# The orderers are asked one after another, so under load each is only sure to have the blocks of the
# previous look. With BFT, one that works can lack the newest block.
def with_votes($nodes):
  (((.earlier | newest_block) // newest_block // 0) - (if .is_bft then 1 else 0 end)) as $required
  | .orderers[] |= (.state = $nodes[.node // ""].state | .vote =
    if .state | IN(null, "current", "outdated") | not then "silent"
    elif .answer | test("^[0-9]+$") then if (.answer | tonumber) < $required then "lagging" else "delivering" end
    elif .answer | test("SERVICE_UNAVAILABLE|NOT_FOUND") then "silent"
    elif .node or (.answer | test("FORBIDDEN|BAD_REQUEST")) then "refusing"
    else "silent" end);

# Whether a channel from `with_votes` has a quorum. A Raft orderer delivers blocks only while it knows a
# leader. An external one that this Job cannot reach may still vote.
def has_quorum:
  .consenters - (.orderers | map(select(.vote == "silent" and (.node or (.answer | test("UNAVAILABLE"))))) | length) >= .quorum
  or ((.is_bft | not) and any(.orderers[]; .vote == "delivering"));

# The node that a channel waits for before it can do without the orderer $id, or nothing. Orderers
# that do not work need not wait for each other, because each gets its turn.
def obstacle_to($id; $nodes):
  (.orderers[] | select(.node == $id).vote) as $own
  | [.orderers[] | select(.node != $id)] as $others
  | first(
    ($others[] | select(.node and .vote != "delivering")
      | select($own != "silent" or .state == "current")
      | select([$own, .vote, .state] != ["refusing", "refusing", "outdated"])
      | $nodes[.node] + if .state | IN("current", "outdated") then {state: .vote} else {} end),
    (select($own != "silent" and ($others | map(select(.vote != "silent")) | length) < ([.quorum, .consenters - 1] | min))
      | $nodes[$id] | .state = "needed"));

# Whether a node must be ready before $next restarts. Orderers restart before peers, and the votes say
# whether a missing one matters.
def holds_up($next):
  if .state == "outdated" then .role == "orderer" and $next.role == "peer"
  elif .role == "orderer" then .state | IN("current", "missing") | not
  else .state != "current" and $next.role == "peer" end;

# Whether a peer has restarted, but cannot serve the clients of $next yet: it lacks blocks that $next
# had at the previous look.
def lags_behind($next; $channels):
  .name as $name
  | [.role, .namespace, .org, .state] == ["peer", $next.namespace, $next.org, "current"]
    and any($channels[]; (.heights[$name] // 0) < (.earlier.heights[$next.name] // .heights[$next.name] // 0));

# The node that the Job of a namespace has to restart or wait for; null if all are current and work.
# $answers has a result of `with_answers` for each running channel, or none. Besides the states and
# votes above, the node can be:
#   useless     outdated, and it delivers no blocks
#   leaderless  outdated, in a channel without a quorum
#   needed      outdated, but the orderers of other companies cannot do without it
def next_node($namespace; $answers):
  INDEX(id) as $nodes | ($answers | map(with_votes($nodes))) as $channels
  | def votes: id as $id | [$channels[].orderers[] | select(.node == $id).vote];
  map(if .state != "current" then .
    elif .namespace == $namespace and (.name | IN($channels[].refusing_peers[])) then .state = "refusing"
    elif .role == "orderer" then .state = (first(votes[] | select(IN("refusing", "silent"))) // .state)
    else . end) as $all
  | def own($state): $all[] | select(.namespace == $namespace and .state == $state);
  def turn:
    id as $id | . as $next | [$channels[] | select(any(.orderers[]; .node == $id))] as $joined
    | first($joined[] | select(has_quorum) | obstacle_to($id; $nodes))
      // if any($joined[]; has_quorum | not) then .state = "leaderless"
        else ($all | map(select(holds_up($next))) | min_by(.state != "failing"))
          // first($all[] | select(lags_behind($next; $channels)) | .state = "lagging")
          // if any(votes[]; . != "delivering") then .state = "useless" else . end end;
  first(own("unapplied", "stuck"))
  // ([own("outdated")] | min_by(.role != "orderer", (votes | index("silent") == null, all(. == "delivering"))) | values | turn)
  // first(own("failing", "refusing", "missing", "starting", "silent")) // null;
