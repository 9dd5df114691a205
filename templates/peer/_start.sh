# Runs the steps that need a stopped peer, and then starts it.
# Arguments: DATA_FOLDER REBUILD_FILE UNJOIN_FOLDER DATABASE [rebuild] STEP...
ledgers=$1/ledgersData marker=$1/state-database rebuild_file=$2 unjoin_folder=$3 database=$4
catching_up=$1/catching-up
. ./_ledgers.sh
check_block_folder "$1" "$ledgers/chains/chains"
shift 4

has_blocks() { ls -d "$ledgers"/chains/chains/* >/dev/null 2>&1; }
# Drops the peer's databases, so that it rebuilds them from its blocks. Exits if that fails.
rebuild() { mkdir -p "$ledgers/chains/chains"; peer node rebuild-dbs || exit; previous=$database; }

# Finds the database that has the state of the blocks. Older volumes show it only by their folders.
previous=$database
if has_blocks; then
  if [ -s "$marker" ]; then
    read -r previous <"$marker"
  elif [ ! -d "$ledgers/couchdbRedoLogs" ]; then
    [ ! -d "$ledgers/stateLeveldb" ] || previous=leveldb
  elif [ "$database" = leveldb ] && [ ! -d "$ledgers/stateLeveldb" ]; then
    previous=couchdb
  fi
fi

remedy='restore its stateDatabase'
if [ "$1" = rebuild ]; then
  case $database in
    leveldb) [ "$previous" = leveldb ] || rebuild ;;
    # A peer that commits old blocks against a newer state forks. So it also empties its CouchDB if
    # it has lost its blocks.
    couchdb) if [ "$previous" != couchdb ] || ! has_blocks; then rebuild; fi ;;
    # An external CouchDB may be the wrong one, so only `fabkube repair` and a restore empty it.
    external)
      if [ -e "$rebuild_file" ]; then rebuild; rm "$rebuild_file"; fi
      remedy="$remedy, or empty the external CouchDB and rebuild the state with \`fabkube repair NODE\`" ;;
  esac
fi
if [ "$previous" != "$database" ]; then
  echo "the state database of this peer has changed from $previous to $database: $remedy"
  exit 1
fi
echo "$database" >"$marker"

for step; do
  case $step in
    # The startup probe removes this folder once the peer has the newest blocks.
    catch-up) has_blocks || { rm -rf "$catching_up"; mkdir "$catching_up"; } ;;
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
