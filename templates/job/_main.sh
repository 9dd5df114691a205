
# The main container. It decides whether the Job may act, and restarts nodes. Channels and
# chaincodes are set up at the same time, because a node can need either before it becomes ready.

checksum() { (cd "$1" && for file in *; do [ ! -f "$file" ] || sha256sum -- "$file"; done) | sort | sha256sum | cut -c -64; }

# Others may be able to edit the ConfigMaps, so the Job uses only checked copies of their files.
copy_files() {
  why="they differ from those of this Job"
  rm -rf "$files" && mkdir "$files" && cp "$FILES"/* "$files" && [ "$(checksum "$files")" = "$CHECKSUM" ]
}

may_begin() { look "$NAMESPACE" && has_manifests && exclusively for_channels check_channel; }

is_done() {
  cat <&4
  [ ! -e "$SHARED/failed" ] || exit 3
  if [ -e "$SHARED/orderers.done" ] && [ ! -e "$SHARED/peers.alive" ]; then
    exclusively for_channels record_beginning || return 1
    touch "$SHARED/peers.alive"
    if ls "$files"/*.peers.sh >/dev/null 2>&1; then echo >&3; else touch "$SHARED/peers.done"; fi
  fi
  has_no_restore && roll_out || return 1

  why="channels and chaincodes are being set up"
  # The other container has its own time limits, as long as it runs.
  [ -z "$(find "$SHARED" -name peers.alive -mmin -1)" ] || progress
  [ -e "$SHARED/peers.done" ] && exclusively for_channels record_end
}

finish() {
  release_leases
  cat <&4
  [ ! -e "$SHARED/failed" ] || say "stopped: $(head -n 1 "$SHARED/failed" | tee "$TERMINATION_LOG")"
}

# The other container starts its work when it reads a line from this pipe, and ends when the pipe
# closes. All work in the background writes to the log, so that the last line is that of `finish`.
mkfifo "$work/pipe"
touch "$SHARED/log"
exec 3<>"$work/pipe" 4<"$SHARED/log"
mv "$work/pipe" "$SHARED/pipe"
LEASES=''
trap finish EXIT
trap 'exit 143' TERM

await "the earlier Jobs were not replaced" replace_jobs
await "the ConfigMaps did not get the right files" copy_files
. "$files/network.sh"
await "the records could not be read" for_channels check_age
[ -z "$OBSTACLE" ] || stop "$OBSTACLE"
await "the manifests were not applied" may_begin

for_orgs orderers join_orderers >>"$SHARED/log" 2>&1 3>&- &
disturbed=$(date +%s) last_healthy=$(date +%s) left_before=''
await "the network did not become ready" is_done
cat <&4
say "done"
