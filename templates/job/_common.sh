# Errors, retries, and access to network.json.
#
# The variables `channel`, `org` and `chaincode` name what a function works on. The `for_each_…`
# functions set them. Upper-case variables come from the Job's manifest.
set -euo pipefail
shopt -s extglob inherit_errexit nullglob
export LC_ALL=C
: "${FILES:=/files}" "${CERTIFICATES:=/certificates}" "${TERMINATION_LOG:=/dev/termination-log}"
: "${ACCOUNT:=/var/run/secrets/kubernetes.io/serviceaccount}"
# In seconds. The timeout of one step leaves enough time to pull images.
: "${TIMEOUT:=600}" "${PAUSE:=1}"
# How many seconds to tolerate the errors in `lasting`, which only pass while kubectl applies the
# manifests, or while a node restarts.
: "${PATIENCE:=40}"
lasting='HTTP 40[13]|BAD_REQUEST| is missing: '
work=$(mktemp -d)
files=$work/files
channel='' org='' chaincode='' waited=0

# Functions return values on stdout and reasons on stderr, so the log has its own descriptor.
exec 3>&1
# Writes its arguments to the Job's log, after the time.
say() {
  printf '%(%T)T %s\n' -1 "$(printable "$*")" >&3
}

# Prints a text without control characters. Reasons quote chaincodes and the nodes of other companies,
# which must not control a terminal.
printable() {
  printf '%s' "$1" | tr '\t\n' ' ' | tr --complement '[:print:]' '?'
}

# Ends one attempt of `await`, which then tries again. Steps also use it after they have sent a
# change, so that the next attempt reads the result back.
fail() {
  echo "$*" >&2
  exit 1
}

# Fails the Job, from any of its processes.
stop() {
  echo "${channel:+$channel: }${chaincode:+$chaincode: }$(printable "$1")" >>"$work/failed"
  exit 3
}

# Fails the Job for something that needs `fabkube apply`. Usage: refuse REASON
refuse() {
  stop "$1: run \`fabkube apply\`"
}

# Fails the Job for something that waiting has not cured, and says how to retry. Usage: give_up REASON
give_up() {
  stop "$1. See \`fabkube status\`. Correct your files and apply them, or retry with the same \
files after \`kubectl -n $NAMESPACE delete job $JOB\`"
}

# Repeats a command until it succeeds. It can read in `waited` for how many seconds it has failed.
# Usage: await PROBLEM COMMAND...
await() {
  local problem=$1 errors=$work/errors.$BASHPID since='' waited=0 limit=$TIMEOUT reported=0 hopeful=$SECONDS reason
  while true; do
    # In a condition, bash would ignore `set -e` for the whole command.
    "${@:2}" 2>"$errors" &
    if wait $!; then return; fi
    [[ ! -e $work/failed ]] || exit 3

    waited=$((SECONDS - ${since:=$SECONDS}))
    if ((waited >= limit)); then
      peers_catch_up || give_up "$problem within $waited seconds: $(tail -n 1 "$errors")"
      limit=$((waited + TIMEOUT))
    fi
    if reason=$(grep --max-count 1 --extended-regexp "$lasting" "$errors"); then
      ((SECONDS - hopeful < PATIENCE)) || give_up "$problem: $reason"
    else
      hopeful=$SECONDS
    fi
    if ((waited >= 2 * reported + 10)); then
      say "waiting: ${channel:+$channel: }$(tail -n 1 "$errors")"
      reported=$waited
    fi
    sleep "$PAUSE"
  done
}

# Splits network.json into $work/network.json and a file $work/CHANNEL.entry for each channel, because
# most lookups need only one channel.
split_document() {
  local channel='' index=0 name
  jq --compact-output '(.channels |= map({name})), .channels[]' "$files/network.json" |
    split --lines 1 --numeric-suffixes --suffix-length 5 - "$work/line."
  mv "$work/line.00000" "$work/network.json"
  for name in $(get '.channels[].name'); do
    index=$((index + 1))
    mv "$work/line.$(printf %05d "$index")" "$work/$name.entry"
  done
}

# Runs a jq filter on network.json. The filter can use `channel`, `org` and `chaincode` for their
# entries, and the functions of the jq files. Usage: get FILTER [JQ_OPTION...]
get() {
  local entry=${channel:+$work/$channel.entry}
  jq --raw-output --compact-output --sort-keys -L "$scripts" "${@:2}" --arg files "$files" \
    --slurpfile entry "${entry:-/dev/null}" --arg org "$org" --arg chaincode "$chaincode" '
    include "_nodes"; include "_record"; include "_compare"; include "_volumes";
    . as $network
    | def org: $network.orgs[$org];
      def channel: $entry[0];
      def chaincode: channel.chaincodes[] | select(.name == $chaincode);
      def own_nodes: $network.nodes[] | select(.namespace == env.NAMESPACE and .org == $org);
    '"$1" "$work/network.json"
}

# Succeeds if a filter for `get` gives `true`. Exits if jq fails, because that does not mean "no".
# Usage: holds FILTER [JQ_OPTION...]
holds() {
  local answer
  answer=$(get "$@") || exit
  [[ $answer == true ]]
}

for_each_channel() {
  local channel='' names
  names=$(get '.channels[].name')
  for channel in $names; do "$@"; done
}

for_each_chaincode() {
  local chaincode='' names
  names=$(get 'channel.chaincodes[].name')
  for chaincode in $names; do "$@"; done
}

# Runs a command for some orgs at the same time. Usage: for_each_org FILTER COMMAND...
for_each_org() {
  local org='' names worker workers=() status=0
  names=$(get "$1")
  for org in $names; do
    "${@:2}" &
    workers+=($!)
  done
  for worker in "${workers[@]}"; do wait "$worker" || status=$?; done
  return "$status"
}

# Prints one SHA-256 for the names and contents of the files in a folder. Usage: checksum FOLDER
checksum() {
  (cd "$1" && for file in *; do sha256sum -- "$file"; done) | sort | sha256sum | cut -c -64
}
