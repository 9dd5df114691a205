# Runs the steps that need a stopped peer, and then starts it.
# Arguments: DATA_FOLDER REBUILD_FILE UNJOIN_FOLDER DATABASE [rebuild] [no-purges] STEP...
ledgers=$1/ledgersData marker=$1/state-database rebuild_file=$2 unjoin_folder=$3 database=$4
harmless_purges=$1/harmless-purges catching_up=$1/catching-up restored=$1/restored short_wait=$1/short-wait snapshots=$1/snapshots/completed
. ./_open-files.sh
. ./_ledgers.sh
. ./peer/_purges.sh
check_block_folder "$1" "$ledgers/chains/chains"
shift 4
# Older releases have no purges, and the `grep` of their images cannot search for them.
[ "$2" != no-purges ] || purged_channels() { :; }

has_blocks() { ls -d "$ledgers"/chains/chains/* >/dev/null 2>&1; }
# Drops the peer's databases, so that it rebuilds them from its blocks. Exits if that fails.
rebuild() {
  if ! purges=$(purged_channels "$ledgers/chains/chains"); then
    echo "the blocks could not be searched for purges, so the volume stays as it is (FK1142)"
    exit 1
  fi
  # fabkube notes the purges that it has found if the peer stores nothing of their collections.
  if [ -n "$purges" ] && [ "$purges" != "$(cat "$harmless_purges" 2>/dev/null)" ]; then
    purged=$(echo "$purges" | head -n 1 | cut -d ' ' -f 1)
    echo "a purge of private data in $purged prevents a rebuild, so the volume stays as it is (FK1142)"
    exit 1
  fi
  mkdir -p "$ledgers/chains/chains"; peer node rebuild-dbs || exit; previous=$database
}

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
rm -f "$harmless_purges"

# Before Fabric 2.4, only a restored peer has to catch up. Repeating that step does no harm.
[ ! -d "$restored" ] || set -- "$@" catch-up
for step; do
  case $step in
    # The startup probe removes $catching_up once the peer has the newest blocks. A restore prepares
    # that folder as $restored.
    catch-up)
      if [ -d "$restored" ]; then
        touch "$short_wait" "$restored/.has-blocks"
        rm -rf "$catching_up"; mv "$restored" "$catching_up"
      fi
      has_blocks || { rm -rf "$catching_up"; mkdir "$catching_up"; } ;;
    # Upgrades the databases of Fabric 1.4, and does not change newer ones.
    upgrade) peer node upgrade-dbs ;;
    # `fabkube apply` creates a file for each channel to leave, and restarts the peer. An old file
    # is from an interrupted run, whose user may no longer want that.
    unjoin)
      find "$unjoin_folder" -type f -mmin +3 -delete 2>/dev/null
      for file in "$unjoin_folder"/*; do
        [ -e "$file" ] || continue
        # Fabric keeps the snapshots, which a later channel with this name must not get.
        channel=$(basename "$file")
        peer node unjoin -c "$channel" && (cd "$snapshots" 2>/dev/null && rm -rf "./$channel")
        rm "$file"
      done ;;
  esac
done

# A restored peer fetches blocks whose private data may exist nowhere, and would wait a minute at each.
# With no wait, it would not ask other peers at all (fabric `gossip/privdata/pvtdataprovider.go`).
# Fabric reads the setting only once, so the peer starts again when it has caught up.
if [ -e "$short_wait" ] && [ -d "$catching_up" ]; then
  CORE_PEER_GOSSIP_PVTDATA_PULLRETRYTHRESHOLD=2s peer node start &
  trap 'kill $!; wait $!; exit' TERM
  while [ -d "$catching_up" ]; do
    kill -0 $! 2>/dev/null || { wait $!; exit; }
    sleep 1
  done
  kill $!; wait $!
  echo "the restored peer has caught up; starting it again with the usual wait for private data" >&2
fi
rm -f "$short_wait"
exec peer node start
