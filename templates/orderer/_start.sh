# Runs an orderer.
# Arguments: DATA_FOLDER [remove-old-logs]
data=$1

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

if [ "$2" = remove-old-logs ]; then
  while sleep 1; do remove_old_logs; done &
fi

# The pod outlives the orderer, and refuses connections until its readiness probe has removed it
# from the Service. A pod that is gone would not answer, and gRPC clients would wait 20 seconds
# before they try another orderer.
trap 'kill $!; wait $!; sleep 8; exit 0' TERM
orderer &
wait $!
