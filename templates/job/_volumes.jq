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

# The claims whose marks have a CA of the files, but none of their genesis blocks. Their ledgers decide.
def doubtful_claims($claims):
  . as $files | select(.first_blocks != []) | $claims.items[] | ($files.claims[.metadata.name] // empty) as $authorities
  | select(mark | (.authorities | overlaps($authorities)) and (.blocks | overlaps($files.first_blocks) | not));

# The names of the claims with another network. Its nodes may all have other names.
def foreign_claims($claims):
  [doubtful_claims($claims).metadata.name] as $doubtful
  | .first_blocks as $blocks | select($blocks != []) | matches($claims)
  | if . != {} then to_entries[] | select(.value or (.key | IN($doubtful[])) | not).key
    else $claims.items[] | select(.metadata.labels["fabkube/network"] == env.NETWORK)
      | select(mark.blocks | overlaps($blocks) | not).metadata.name end;

# The patches for the claims whose marks lack something, or have wrong blocks.
def new_marks($claims):
  . as $files | $claims.items[] | .metadata.name as $name | (mark // {}) as $old
  | select($files.claims[$name])
  | ($old.blocks // [] | if overlaps($files.first_blocks) then . else [] end) as $kept
  | {blocks: ($kept + $files.first_blocks | unique), authorities: ($old.authorities + $files.claims[$name] | unique)}
  | select(. != $old)
  | {apiVersion: "v1", kind: "PersistentVolumeClaim",
     metadata: {name: $name, labels: {"fabkube/network": env.NETWORK}, annotations: {"fabkube/ledgers": tojson}}};

# Whether a ConfigMap with a record is from another network, whose volumes are all gone.
def is_abandoned($map; $claims):
  ($map.data["first-blocks"] // "" | split(" ")) as $blocks
  | .first_blocks != [] and $blocks != []
    and (.first_blocks + [$claims.items[] | mark.blocks[]] | overlaps($blocks) | not);

# The patch for a ConfigMap with a record of $channel that has wrong genesis blocks, or nothing. The
# digest of the channel's own block changes only if a ledger has $confirmed it. A channel that a
# transaction has created gets a block when the system channel is removed, which is left to `apply`.
def corrected_note($map; $channel; $confirmed):
  ($map.data // empty) as $old | ($old.digests // "" | split("\n")) as $lines
  | (if $confirmed and all($lines[]; endswith(" identity of the first block") | not) then
      $lines | map(if test("^[^ ]+ the first block$") then "\($channel.digests["the first block"]) the first block" else . end)
    else $lines end) as $corrected
  | ($old["first-blocks"] // "" | split(" ")) as $blocks
  | select($corrected != $lines or ($blocks != [] and .first_blocks != [] and (.first_blocks | overlaps($blocks) | not)))
  | {apiVersion: "v1", kind: "ConfigMap", metadata: {name: $map.metadata.name},
     data: ({"first-blocks": (.first_blocks | join(" "))} + if $old.digests then {digests: ($corrected | join("\n"))} else {} end)};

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
