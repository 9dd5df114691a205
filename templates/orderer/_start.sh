# Runs an orderer.
# Arguments: DATA_FOLDER [remove-old-logs] [no-repair]
data=$1
newline='
'
. ./_open-files.sh
. ./_ledgers.sh
check_block_folder "$data" "$data/chains"

# Deletes the Raft logs and snapshots of channels that the orderer has left. Fabric keeps them, and
# would use them for a new channel with the same name.
remove_old_logs() {
  for folder in "$data"/etcdraft/*/; do
    cd "$folder" 2>/dev/null || continue
    for log in *; do
      if [ ! -e "$log" ] || [ -d "$data/chains/$log" ]; then continue; fi
      # Raft prepares a new log in `CHANNEL.tmp`.
      prepared=$(basename "$log" .tmp) || return
      # On a file server, the test above can fail for a folder that exists, so only a listing proves that
      # it is gone. The listing must be newer than the log, which a channel gets after its folder.
      channels=$(ls "$data/chains" 2>/dev/null) || return
      case $newline$channels$newline in
        *"$newline$log$newline"* | *"$newline$prepared$newline"*) ;;
        *) rm -rf "./$log" ;;
      esac
    done
  done
}

# Lets the orderer load its channels without serving them, and writes its crash to `$work/crash`.
#
# The log of a normal run proves nothing: clients can get any line into it, and `logSpec` can hide
# the moment when it begins to serve. This run logs nothing, and ends at the invalid address at the
# latest, which Fabric opens between those two steps (fabric `orderer/common/server/main.go`).
start_without_serving() {
  FABRIC_LOGGING_SPEC=fatal ORDERER_GENERAL_LISTENADDRESS=127.0.0.1 \
    ORDERER_ADMIN_LISTENADDRESS=invalid orderer >"$work/crash" 2>&1 &
  wait $!
}

# Discards the record of a Raft log that the orderer reports as half written when it starts. Fails
# if there is none, or if more data follows it, because that is damage.
#
# An orderer can exit in the middle of a write, even after SIGTERM. Raft has not acknowledged such a
# record, and Fabric means to discard it. But Fabric 2.5.16 and 3.1.5 do not recognize etcd's error,
# and never start again (fabric `orderer/consensus/etcdraft/storage.go`, createOrReadWAL).
discard_torn_record() {
  work=$(mktemp -d) || return
  start_without_serving
  channel='for channel: ([a-z0-9.-]+): '
  place="cannot repair: unexpected EOF: in file '([0-9a-f-]+\.wal)' at position: ([0-9]+)"
  grep -a -m 1 '^panic: ' "$work/crash" | sed -nE "s,.*$channel.*$place.*,\1/\2 \3,p" >"$work/record"
  read -r name offset <"$work/record" || return
  file=$data/etcdraft/wal/$name

  # A record starts with 8 bytes for its length, and a length of 0 ends the log, whose unused space
  # is filled with zeros (etcd `server/storage/wal/decoder.go`).
  length=$(od -An -tu4 -j "$offset" -N 4 "$file") && [ "$length" -gt 0 ] || return
  after=$(tail -c +$((offset + 8 + length + 1)) "$file" | LC_ALL=C tr -d '\000' | wc -c)
  [ "$after" -eq 0 ] || return

  # Raft will overwrite the record. The copy has the name that Fabric's own repair would give it.
  cp "$file" "$file.broken" || { rm -f "$file.broken"; return 1; }
  sync "$file.broken" || return
  dd if=/dev/zero of="$file" bs=1 seek="$offset" count=8 conv=notrunc 2>/dev/null
}

may_repair=true
for option; do
  case $option in
    remove-old-logs) while sleep 1; do remove_old_logs; done & ;;
    no-repair) may_repair=false ;;
  esac
done

# The pod outlives the orderer, and refuses connections until its readiness probe has removed it
# from the Service. A pod that is gone would not answer, and gRPC clients would wait 20 seconds
# before they try another orderer.
trap 'kill $!; wait $!; sleep 8; exit 0' TERM
while :; do
  orderer &
  wait $!
  status=$?

  # Go exits with 2 after a panic.
  [ $status = 2 ] && $may_repair && discard_torn_record || exit $status
  echo "discarded the half-written last record of $file, and kept the old file as $file.broken;" \
    "starting the orderer again" >&2
done
