# Reads and writes the record of a channel (see _record.jq), which `fabkube apply` shares.
# $work/CHANNEL.record is this Job's copy. It is `null` for a new channel.

# Prints the channel's record from the cluster as JSON, or `null` if it has none.
fetch_record() {
  fetch_note "$(get channel.record)" |
    get '$map[0].data.digests | if . then parse_record else null end' --slurpfile map /dev/stdin
}

# Like `get`, with the channel as input, and with $record.
with_record() {
  get 'channel | ($copy[0] // first_record) as $record | '"$1" --slurpfile copy "$work/$channel.record" "${@:2}"
}

is_recorded() {
  [[ $(<"$work/$channel.record") != null ]]
}

if_recorded() {
  if is_recorded; then "$@"; fi
}

# Stops if the files differ from the record in anything but everyday edits.
check_record() {
  local newer obstacle of_apply removed edits
  fetch_record >"$work/$channel.record"

  # Files that lack a revocation or a new CA must not be carried out, not even by `apply`.
  newer=$(with_record 'first(newer_keys($record))')
  [[ -z $newer ]] || stop "these files are older than the network, which has revoked or replaced keys \
of $newer since: get the newest files, or undo the \`git revert\`, and run \`fabkube apply\` with those"

  obstacle=$(with_record '$network.obstacle // (select($record.unfinished)
    | "an earlier change is unfinished: run `fabkube apply` with the newest files")')
  [[ -z $obstacle ]] || stop "$obstacle"
  [[ $(with_record 'is_changed($record; "format")') == false ]] ||
    refuse "another version of fabkube has written the record"
  if ! is_recorded; then
    of_apply=$(fetch_note "$(get channel.record_of_apply)")
    [[ $of_apply == null ]] || refuse "no record says that your files were carried out"
    if holds 'channel | .is_followed and .is_bft'; then
      refuse "this Job cannot read how a BFT channel defines your organization"
    fi
  fi

  removed=$(with_record 'first(removed_collections($record))')
  [[ -z $removed ]] || stop "Fabric cannot remove the collection $removed: put it back into network.yaml"
  edits=$(with_record 'refused_edits($record)')
  [[ -n $edits ]] || return 0
  is_recorded || holds channel.is_followed || stop_for_genesis_block "$edits"
  refuse "your files change $edits, which this Job cannot do"
}

# Stops for edits that a new channel would need. Usage: stop_for_genesis_block EDITS
stop_for_genesis_block() {
  local remedy="deploy \`fabkube render --new-network\`"
  # Orderers read the genesis block of a system channel when they start, so their volumes have it.
  if holds 'channel.first_bytes != null' && [[ ! -e $files/$channel.block ]]; then
    remedy="run \`fabkube destroy --delete-volumes\`, and $remedy"
  fi
  stop "your files change $1 since the genesis block, which this Job cannot do: if the network has \
never run, $remedy; otherwise, run \`fabkube apply\`"
}

# Refreshes this Job's copy of the record, and stops if others have deployed different files. They can
# take the Lease between two steps, but may have carried out the same files.
check_no_other_writer() {
  local found
  found=$(fetch_record)
  [[ $found != "$(<"$work/$channel.record")" ]] || return 0
  echo "$found" >"$work/$channel.record"
  # The answer to this Job's last write may have been lost.
  if cmp --silent "$work/$channel.record" "$work/$channel.sent"; then return; fi
  [[ $(with_record '$record == finished($record)') == true ]] ||
    refuse "other files were deployed while this Job was running; get the newest ones"
}

# Replaces the record by the result of a filter for `with_record`. Usage: write_record FILTER
# [JQ_OPTION...]
write_record() {
  check_no_other_writer
  with_record "$@" >"$work/$channel.sent"
  if cmp --silent "$work/$channel.record" "$work/$channel.sent"; then return; fi
  get '{apiVersion: "v1", kind: "ConfigMap", metadata: {name: channel.record, labels: .record_labels, annotations: .record_annotations},
    data: {format: "1", "first-blocks": (.first_blocks | join(" ")), digests: ($new[0] | print_record)}}' \
    --slurpfile new "$work/$channel.sent" |
    api PATCH "$config_maps/$(get channel.record)?fieldManager=fabkube&force=true" --data @- >/dev/null
  cp "$work/$channel.sent" "$work/$channel.record"
}

# Records both sides of a configuration change before the change is made. So if this Job is killed, the
# next one knows the value that it finds, even with other files.
announce_configuration() {
  write_record 'announced($record; null)'
}

# Records that the files have been carried out completely in `channel`.
record_end() {
  write_record 'finished($record)'
}
