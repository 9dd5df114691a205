# Fabric cannot rebuild a peer's databases after a purge of private data: it compares what the purge
# has left with the hashes in the blocks (fabric `batch_preparer.go`).

# Prints a line for each block file with a purge: its channel, and a number that grows with each further
# purge. That is a `KVWriteHash` with `is_delete` and `is_purge`: the bytes 12 26 0a 20, the 32 bytes of
# a hash, and 10 01 20 01. Fails if anything cannot be read. Usage: purged_channels FOLDER_OF_CHANNELS
purged_channels() {
  [ -e "$1" ] || return 0
  channels=$(LC_ALL=C ls "$1") || return
  for channel in $channels; do
    ls "$1/$channel" >/dev/null || return
    for block_file in "$1/$channel"/blockfile_[0-9]*; do
      [ "$block_file" != "$1/$channel/blockfile_[0-9]*" ] || continue
      matches=$(LC_ALL=C grep -aboF "$(printf '\020\001\040\001')" "$block_file") || [ $? = 1 ] || return
      offsets=$(echo "$matches" | cut -d : -f 1) || return
      for offset in $offsets; do
        [ "$offset" -ge 36 ] || continue
        bytes=$(od -An -tx1 -j $((offset - 36)) -N 4 "$block_file") || return
        case $bytes in
          *12*26*0a*20*) echo "$channel $(echo "$offsets" | tail -n 1)"; break ;;
        esac
      done
    done
  done
}
