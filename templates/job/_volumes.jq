# A node's volume claim has a mark that says whose ledgers it has: the genesis blocks of the network,
# and the CAs of the node's org. It collects all that it has seen, and one of each is a match.
#
# Functions with the parameter $claims, a list from Kubernetes, take network.json as their input.

# Whether the input list and $other have an element in common.
def overlaps($other): . - $other != .;

# The mark of a claim as `{blocks, authorities}`, or nothing if it has no valid one.
def mark: .metadata.annotations["fabkube/ledgers"] // empty | fromjson? | select(.blocks? and .authorities?);

# Whether each marked volume of the files' nodes has their network, by the name of its claim.
def matches($claims):
  . as $files
  | [ $claims.items[] | .metadata.name as $name | ($files.claims[$name] // empty) as $authorities | mark
      | {key: $name, value: ((.blocks | overlaps($files.first_blocks)) and (.authorities | overlaps($authorities)))} ]
  | from_entries;

# The names of the claims with another network. Its nodes may all have other names.
def foreign_claims($claims):
  .first_blocks as $blocks | select($blocks != []) | matches($claims)
  | if . != {} then to_entries[] | select(.value | not).key
    else $claims.items[] | select(.metadata.labels["fabkube/network"] == env.NETWORK)
      | select(mark.blocks | overlaps($blocks) | not).metadata.name end;

# The patches for the claims whose marks lack something.
def new_marks($claims):
  . as $files | $claims.items[] | .metadata.name as $name | (mark // {}) as $old
  | select($files.claims[$name])
  | {blocks: ($old.blocks + $files.first_blocks | unique), authorities: ($old.authorities + $files.claims[$name] | unique)}
  | select(. != $old)
  | {apiVersion: "v1", kind: "PersistentVolumeClaim",
     metadata: {name: $name, labels: {"fabkube/network": env.NETWORK}, annotations: {"fabkube/ledgers": tojson}}};

# Whether a ConfigMap with a record is from another network, whose volumes are all gone.
def is_abandoned($map; $claims):
  ($map.data["first-blocks"] // "" | split(" ")) as $blocks
  | .first_blocks != [] and $blocks != []
    and (.first_blocks + [$claims.items[] | mark.blocks[]] | overlaps($blocks) | not);

# The number of bytes in a Kubernetes quantity, such as `10Gi`.
def bytes:
  capture("^(?<number>[0-9.e]+)(?<prefix>[a-zA-Z]?)(?<binary>i?)$")
  | (.number | tonumber)
    * pow(if .binary == "i" then 1024 else 1000 end; {m: -1, k: 1, K: 1, M: 2, G: 3, T: 4, P: 5, E: 6}[.prefix] // 0);

# The claims that are smaller than their StatefulSet says, or have another class.
def unfit_claims($claims; $sets):
  [.nodes[] | select(.checksum).name] as $own | ($claims.items | INDEX(.metadata.name)) as $found
  | $sets.items[] | .metadata.name as $node | select($node | IN($own[]))
  | .spec.volumeClaimTemplates[]? | .spec as $wanted | $found["\(.metadata.name)-\($node)-0"] // empty
  | select((.spec.resources.requests.storage | bytes) < ($wanted.resources.requests.storage | bytes)
    or ($wanted.storageClassName // .spec.storageClassName) != .spec.storageClassName).metadata.name;
