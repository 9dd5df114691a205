# Runs the steps that need a stopped peer, and then starts it.
# Arguments: DATA_FOLDER REBUILD_FILE UNJOIN_FOLDER STEP...
chains=$1/ledgersData/chains/chains rebuild_file=$2 unjoin_folder=$3
shift 3

rebuild() { mkdir -p "$chains"; peer node rebuild-dbs || exit; }

for step; do
  case $step in
    # A peer that commits old blocks against a newer state forks. So it empties its CouchDB if it
    # has lost its blocks.
    rebuild-if-empty) ls -d "$chains"/* >/dev/null 2>&1 || rebuild ;;
    # An external CouchDB may be the wrong one, so only `fabkube repair` and a restore empty it.
    rebuild-on-request) if [ -e "$rebuild_file" ]; then rebuild; rm "$rebuild_file"; fi ;;
    # Upgrades the databases of Fabric 1.4, and does not change newer ones.
    upgrade) peer node upgrade-dbs ;;
    # `fabkube apply` creates a file for each channel to leave, and restarts the peer. An old file
    # is from an interrupted run, whose user may no longer want that.
    unjoin)
      find "$unjoin_folder" -type f -mmin +3 -delete 2>/dev/null
      for file in "$unjoin_folder"/*; do
        [ -e "$file" ] || continue
        peer node unjoin -c "$(basename "$file")"
        rm "$file"
      done ;;
  esac
done
exec peer node start
