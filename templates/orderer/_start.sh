# Runs an orderer.
# Arguments: DATA_FOLDER [remove-old-logs]
data=$1
. ./_ledgers.sh
check_block_folder "$data" "$data/chains"

# Deletes the Raft logs and snapshots of channels that the orderer has left. Fabric keeps them, and
# would use them for a new channel with the same name.
remove_old_logs() {
  [ -d "$data/chains" ] || return
  for folder in "$data"/etcdraft/*/; do
    cd "$folder" 2>/dev/null || continue
    for log in *; do
      if [ ! -e "$log" ] || [ -d "$data/chains/$log" ]; then continue; fi
      # Raft prepares a new log in `CHANNEL.tmp`.
      [ -d "$data/chains/$(basename "$log" .tmp)" ] || rm -rf "./$log"
    done
  done
}

# Runs the orderer until it exits, and returns its exit status, which is also left in `$status`. Its
# log passes through unchanged, and the last message of a crash is written to `$work/crash`.
run_orderer() {
  tee "$work/copy" <"$work/log" >&2 &
  grep -aE '^(panic|fatal error): ' <"$work/copy" | tail -n 1 >"$work/crash" &
  reader=$!
  # The orderer starts last, because the trap for SIGTERM stops the newest background process.
  orderer 2>"$work/log" &
  wait $!
  status=$?
  wait $reader
  return $status
}

# Discards the record of a Raft log that the orderer has just reported as half written. Fails if
# there is none, or if more data follows it, because that is damage.
#
# An orderer can exit in the middle of a write, even after SIGTERM. Raft has not acknowledged such a
# record, and Fabric means to discard it. But Fabric 2.5.16 and 3.1.5 do not recognize etcd's error,
# and never start again (fabric `orderer/consensus/etcdraft/storage.go`, createOrReadWAL).
discard_torn_record() {
  # Clients can get any line into the log. Only after a crash, for which Go exits with 2, is the
  # last such message Go's own.
  [ "$status" = 2 ] || return
  channel='for channel: ([a-z0-9.-]+): '
  place="cannot repair: unexpected EOF: in file '([0-9a-f-]+\.wal)' at position: ([0-9]+)"
  sed -nE "s,.*$channel.*$place.*,\1/\2 \3,p" "$work/crash" >"$work/record"
  read -r name offset <"$work/record" || return
  file=$data/etcdraft/wal/$name

  # A record starts with 8 bytes for its length, and a length of 0 ends the log, whose unused space
  # is filled with zeros (etcd `server/storage/wal/decoder.go`).
  length=$(od -An -tu4 -j "$offset" -N 4 "$file") && [ "$length" -gt 0 ] || return
  after=$(tail -c +$((offset + 8 + length + 1)) "$file" | LC_ALL=C tr -d '\000' | wc -c)
  [ "$after" -eq 0 ] || return
  dd if=/dev/zero of="$file" bs=1 seek="$offset" count=8 conv=notrunc 2>/dev/null
}

work=$(mktemp -d) && mkfifo "$work/log" "$work/copy" || exit

if [ "$2" = remove-old-logs ]; then
  while sleep 1; do remove_old_logs; done &
fi

# The pod outlives the orderer, and refuses connections until its readiness probe has removed it
# from the Service. A pod that is gone would not answer, and gRPC clients would wait 20 seconds
# before they try another orderer.
trap 'kill $!; wait $!; sleep 8; exit 0' TERM
until run_orderer; do
  discard_torn_record || exit $status
  echo "discarded the half-written last record of $file; starting the orderer again" >&2
done
