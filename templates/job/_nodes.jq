# The states of nodes, and the order of their restarts.

# For the status of a container. Restarts count only while it is down, because they may be old.
def is_failing:
  (.restartCount >= 2 and .state.running == null and .state.terminated.exitCode != 0)
  or (.state.waiting | "\(.reason) \(.message)"
    | test("InvalidImageName|NeverPull|pull.*(not found|manifest unknown|denied|nauthorized|no match)"));

# The state of a node, from its StatefulSet and its pod:
#   unapplied  its StatefulSet is not that of these manifests
#   current    ready, with the newest settings       outdated  ready, with old settings
#   starting   not ready yet                         stuck     not ready, with old settings
#   failing    it crashes with the newest settings, or its image does not exist
def state($set; $pod):
  ($pod.metadata.labels["controller-revision-hash"] != $set.status.updateRevision) as $is_old
  | if .checksum and .checksum != $set.metadata.annotations["checksum/manifest"] then "unapplied"
    elif $set.metadata.generation != $set.status.observedGeneration then "starting"
    elif $pod == null or $pod.metadata.deletionTimestamp then "starting"
    elif any($pod.status.conditions[]?; .type == "Ready" and .status == "True") then
      if $is_old then "outdated" else "current" end
    elif $is_old then "stuck"
    elif any($pod.status | .containerStatuses[]?, .initContainerStatuses[]?; is_failing) then "failing"
    else "starting" end;

def with_states($lists):
  ([$lists[] | .kind as $kind | .items[] | {"\($kind) \(.metadata.namespace) \(.metadata.name)": .}]
    | add) as $objects
  | map($objects["PodList \(.namespace) \(.name)-0"] as $pod
    | .state = state($objects["StatefulSetList \(.namespace) \(.name)"]; $pod)
    | .uid = $pod.metadata.uid);

# Whether a node must be ready before $next restarts. Orderers restart before peers.
def holds_up($next):
  if .state == "outdated" then .role == "orderer" and $next.role == "peer"
  else .state != "current" and (.role == "orderer" or $next.role == "peer") end;

# The node that the Job of a namespace has to restart or wait for; null if all are current.
def next_node($namespace):
  . as $all
  | def own($state): first($all[] | select(.namespace == $namespace and .state == $state));
  own("unapplied") // own("stuck")
  // (own("outdated") as $next | map(select(holds_up($next))) | min_by(.state != "failing") // $next)
  // own("failing") // own("starting") // null;
