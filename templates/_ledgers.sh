# The part that the start scripts of peers and orderers share.

# Exits if a node would start without ledgers, although its volume has block files in another folder.
# It would begin its channels again with the same keys, and so fork them.
# Usage: check_block_folder VOLUME FOLDER_OF_CHANNELS
check_block_folder() {
  for block_file in "$2"/*/blockfile_[0-9]*; do
    [ ! -e "$block_file" ] || return 0
  done

  # Repairs, restores and the snapshots of file servers keep copies in hidden folders.
  block_file=$(find "$1" -mindepth 1 \( -name '.*' -o -name lost+found \) -prune \
    -o -name 'blockfile_[0-9]*' -print 2>/dev/null | head -n 1)
  [ -n "$block_file" ] || return 0
  echo "the volume has block files in $(dirname "$block_file"), but this node reads them from $2/CHANNEL"
  exit 1
}
