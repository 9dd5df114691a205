# Keeps the record of hosts, with `addressing: domain`. Pods resolve its hosts besides those of the
# newest manifests, so a refused edit takes away none that a channel needs. The hosts come from this
# Job's checked files, because the ConfigMap that pods read may be newer.

# Adds the hosts of the files to the record, after its older lines.
add_hosts() {
  write_hosts '$old + (.hosts - $old)'
}

# Removes all other hosts from the record, unless a newer Job may have added them. Only a Job that has
# carried out everything may do that.
remove_other_hosts() {
  local current
  current=$(current_job)
  [[ $current != "$JOB" ]] || write_hosts .hosts
}

# Replaces the record by the result of a filter for `get`, which has its present lines as $old.
write_hosts() {
  local name=$NETWORK-recorded-hosts found record
  found=$(api GET "$config_maps/$name")
  record=$(get '($found[0].data.recorded // "" | split("\n") - [""]) as $old | ('"$1"') as $new | select($new != $old)
    | {apiVersion: "v1", kind: "ConfigMap", metadata: {$name, labels: .record_labels, annotations: .record_annotations},
       data: {format: "1", recorded: ($new | join("\n") + "\n")}}' --arg name "$name" --slurpfile found /dev/stdin <<<"$found")
  [[ -z $record ]] || api PATCH "$config_maps/$name?fieldManager=fabkube&force=true" --data @- <<<"$record" >/dev/null
}
