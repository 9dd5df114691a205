# Compares a channel's configuration and its chaincode definitions with network.json.
# It includes no other file, because jq 1.8 crashes or hangs if one is included twice.

# The content of a value or a policy, without its version. Tools number the identities of a rule
# differently, so each number is replaced by its identity.
def content:
  if .policy.type == 1 then
    .policy.value | .identities as $identities
    | .rule | walk(if type == "object" and has("signed_by") then $identities[.signed_by] else . end)
  else .value // .policy end;

# The parts of a channel that its configuration lacks, each with the content that was `found`.
def differing_parts($edited; $config):
  .parts[] | . as $part
  | ($config | getpath($part.path)) as $found
  | (.subject | IN($edited[])) as $is_edited
  | if .is_org then select($found == null and $is_edited)
    # The org is new, or the channel has it under another name.
    elif $config | getpath($part.path[:-2]) == null then select($is_edited)
    else select(($found | content) != (.element | content)) end
  | .found = ($found | content);

# Sets or removes a part in a channel configuration, which is the input. An element that exists keeps
# its `mod_policy`, which the files cannot set.
def set_part($part):
  if $part.element == null then delpaths([$part.path])
  else setpath($part.path; $part.element + (getpath($part.path) // $part.element | {mod_policy})) end;

# What `peer` prints about a definition, in the form that network.json has.
def definition:
  if .version == null then null
  else {version, endorsement_plugin, validation_plugin, validation_parameter, init_required}
    + {collections: [.collections.config[]?.Payload.StaticCollectionConfig] | sort_by(.name)}
    | with_entries(select(.value and .value != []))
  end;

# Whether a list of versions can be ordered, as `1.10` and `v2` can, and commit hashes cannot.
def have_order:
  all(test("^v*[0-9]+(\\.[0-9]+)*$"));

# Whether a chaincode has an earlier version than the committed definition. Without an order, that is
# one that has run before.
def is_rollback($record; $committed):
  [.definition.version, $committed.version // .definition.version] as $versions
  | if $versions | have_order then $versions | map([scan("[0-9]+") | tonumber]) | .[0] < .[1]
    else $versions[0] != $versions[1] and $record[.history] end;

# Why a chaincode must not replace another, committed definition, or nothing. Old files may be a
# mistake, so they must not make Fabric call `Init`.
def definition_obstacle($record; $committed):
  if is_rollback($record; $committed) and .definition.init_required then
    "your files go back from version \($committed.version) to \(.definition.version), and Fabric would call "
    + "`Init`: give the old code a new `version`, or run `fabkube apply --allow-destructive`"
  elif .sequence > 0 and .sequence <= $committed.sequence then
    "the channel already has sequence \($committed.sequence): remove `sequence` from network.yaml"
  else empty end;

# Whether committing a chaincode makes Fabric call `Init` on the data of an earlier version. Fabric 1.4
# always does. Later releases remember the version that was initialized.
def calls_init_again($committed; $instantiated; $always):
  (.definition.init_required or $always)
  and if $committed == {} then $instantiated != {}
    else .definition.version != $committed.version or ($always or $committed.init_required | not) end;
