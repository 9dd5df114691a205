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
work=$(mktemp -d)
files=$work/files
channel='' org='' chaincode='' waited=0

# Functions return values on stdout and reasons on stderr, so the log has its own descriptor.
exec 3>&1
say() {
  printf '%(%T)T %s\n' -1 "$*" >&3
}

# Ends one attempt of `await`, which then tries again. Steps also use it after they have sent a
# change, so that the next attempt reads the result back.
fail() {
  echo "$*" >&2
  exit 1
}

# Fails the Job, from any of its processes.
stop() {
  echo "${channel:+$channel: }${chaincode:+$chaincode: }${1//$'\n'/ }" >>"$work/failed"
  exit 3
}

refuse() {
  stop "$1: run \`fabkube apply\`"
}

give_up() {
  stop "$1. See \`fabkube status\`. Correct your files and apply them, or retry with the same \
files after \`kubectl -n $NAMESPACE delete job $JOB\`"
}

# Repeats a command until it succeeds. It can read in `waited` for how many seconds it has failed.
# Usage: await PROBLEM COMMAND...
await() {
  local problem=$1 errors=$work/errors.$BASHPID since='' waited=0 reported=0
  while true; do
    # In a condition, bash would ignore `set -e` for the whole command.
    "${@:2}" 2>"$errors" &
    if wait $!; then return; fi
    [[ ! -e $work/failed ]] || exit 3

    waited=$((SECONDS - ${since:=$SECONDS}))
    ((waited < TIMEOUT)) || give_up "$problem within $TIMEOUT seconds: $(tail -n 1 "$errors")"
    if ((waited >= 2 * reported + 10)); then
      say "waiting: ${channel:+$channel: }$(tail -n 1 "$errors")"
      reported=$waited
    fi
    sleep "$PAUSE"
  done
}

# Runs a jq filter on network.json. The filter can use `channel`, `org` and `chaincode` for their
# entries, and the functions of the jq files. Usage: get FILTER [JQ_OPTION...]
get() {
  jq --raw-output --compact-output --sort-keys -L "$scripts" "${@:2}" --arg files "$files" \
    --arg channel "$channel" --arg org "$org" --arg chaincode "$chaincode" '
    include "_nodes"; include "_record"; include "_compare"; include "_volumes";
    . as $network
    | def org: $network.orgs[$org];
      def channel: $network.channels[] | select(.name == $channel);
      def chaincode: channel.chaincodes[] | select(.name == $chaincode);
    '"$1" "$files/network.json"
}

# A failure of jq does not mean "no".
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

checksum() {
  (cd "$1" && for file in *; do sha256sum -- "$file"; done) | sort | sha256sum | cut -c -64
}
