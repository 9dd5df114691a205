
# Compares the digests of each channel, `CHANNEL.digests`, with those that were last carried out.
# `desired/digests.rs` describes their lines.
# CHANNELS: a line for each channel, `channel record-ConfigMap digests-ConfigMap`.
# A file `CHANNEL.stale` says why a channel would not start with the configuration in the files.

# Files that lack a revocation or a new CA must not be carried out, not even by `apply`.
check_age() {
  api GET "$config_maps/$applied" || return 1
  older=$(printf '%b' "$(field digests)" | awk '
    $2 != "retired" { next }
    FILENAME == ARGV[1] { own[$5] = $1; next }
    ($5 in own) && own[$5] + 0 < $1 + 0 { print $5; exit }' "$files/$channel.digests" -)
  [ -z "$older" ] || stop "these files are older than the network, which has revoked or replaced keys of $older \
since: get the newest files, or undo the \`git revert\`, and run \`fabkube apply\` with those"
}

check_channel() {
  api GET "$config_maps/$applied" || return 1
  if [ "$status" = 404 ]; then
    api GET "$config_maps/$record" || return 1
    [ "$status" = 404 ] || refuse "$channel: no record says that your files were carried out"
    [ ! -e "$files/$channel.stale" ] || stop "$channel: $(cat "$files/$channel.stale")"
    return 0
  fi

  printf '%b' "$(field digests)" >"$SHARED/$channel.applied"
  # A new chaincode is not an obstacle, because scripts can define it. A removed one stays defined.
  edits=$(awk '
    $2 == "retired" { next }
    { subject = substr($0, length($1) + 2); sides[subject]++ }
    FILENAME == ARGV[1] { old[subject] = $1; next }
    { new[subject] = $1 }
    END {
      for (subject in sides)
        if (old[subject] "" != new[subject] "" && (sides[subject] == 2 || subject !~ /^chaincode /)) print subject
    }' "$SHARED/$channel.applied" "$files/$channel.digests" | sort)
  [ -n "$edits" ] || return 0
  [ "$edits" != unfinished ] ||
    stop "$channel: an earlier change of this channel is unfinished: run \`fabkube apply\` with the newest files"
  edits=$(printf '%s\n' "$edits" | grep -vx unfinished |
    awk 'NR <= 4 { printf "%s%s", (NR > 1 ? ", " : ""), $0 } END { if (NR > 4) printf " and %d more", NR - 4 }')
  refuse "$channel: your files change $edits, which this Job cannot do"
}

# Writes the digests of a channel that are on stdin.
write_digests() {
  {
    printf 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: "%s", labels: %s}\n' \
      "$applied" "$(printf '%s' "$RECORD_LABELS" | tr -d '\n')"
    printf 'data:\n  format: "1"\n  digests: |\n'
    sed 's/^/    /'
  } >"$work/record"
  renew_leases && api PATCH "$config_maps/$applied?fieldManager=fabkube&force=true" --max-time 5 \
    --header 'Content-Type: application/apply-patch+yaml' --data-binary "@$work/record"
}

# Once a channel exists, its configuration is fixed, even if its chaincodes then fail.
record_beginning() {
  check_channel || return 1
  [ ! -e "$SHARED/$channel.applied" ] || return 0
  grep -v '^[^ ]* chaincode ' "$files/$channel.digests" >"$work/digests"
  write_digests <"$work/digests"
}
record_end() { check_channel && write_digests <"$files/$channel.digests"; }

for_channels() {
  while read -r channel record applied; do
    [ -z "$channel" ] || "$1" || return 1
  done <<END
$CHANNELS
END
}
