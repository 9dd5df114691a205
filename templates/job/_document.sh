# Reads network.json. jq takes long to start, so the values are loaded once, as facts. jq runs again
# only to compare the files with an answer.
#
# A fact has a path, such as `cluster_domain`, `org.peers` or `channel.orderers.0.address`. Only this
# file uses the array, and never in arithmetic, `unset` or `-v`, where bash would execute a subscript.
declare -A facts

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

# Loads the facts from the files of `split_document`. They differ from network.json in these ways:
#   - They lack what only jq needs: `nodes`, `claims`, and a channel's `digests`, `start` and `parts`.
#     `channel.definitions` only says whether there are any.
#   - An org also has `admin_endpoints`, `snapshot_peers`, and its peers as one group of `endorsers`.
#   - Each group of `endorsers`, `committers` and `initializers` is a list of options for `peer`.
#   - Texts lose their NULs, which bash cannot store, and which end each key and value here.
load_facts() {
  local key value
  jq --join-output --arg files "$files" '
    def as_options: map("--peerAddresses=\(.address)", "--tlsRootCertFiles=\($files)/\(.root)");
    def text:
      if type == "array" and all(type == "string") then join("\n")
      else (iterables | keys | map(tostring) | join("\n")) // tostring end;
    def facts($key): select(.) | $key, text, (iterables | keys[] as $name | .[$name] | facts("\($key).\($name)"));

    .nodes as $nodes
    | (del(.orgs, .nodes, .claims) + {orgs: (.orgs | keys), channels: [.channels[].name]} | facts("network")),
      (.orgs | keys[] as $org | .[$org]
        | [$nodes[] | select(.namespace == env.NAMESPACE and .org == $org)] as $own
        | .admin_endpoints = [$own[].admin | values]
        | .snapshot_peers = [$own[] | select(.joins_by_snapshot).address]
        | .endorsers = [[{address: .peers[], root}] | as_options]
        | facts("\($org)/org")),
      (inputs | .name as $channel
        | (del(.digests, .start, .parts) | .chaincodes |= map(.name) | .definitions |= (. != null)
          | facts("\($channel)/channel")),
          (.chaincodes[] | del(.definition.collections) | (.committers, .initializers) |= map(as_options)
          | facts("\($channel)/\(.name)/chaincode")))
    | (split("\u0000") | join("")) + "\u0000"' "$work/network.json" "$work"/*.entry >"$work/facts"

  facts=()
  while IFS= read -r -d '' key && IFS= read -r -d '' value; do facts[$key]=$value; done <"$work/facts"
}

# Sets its caller's `key` to the key of a fact. Usage: locate_fact PATH
locate_fact() {
  case $1 in
    org.*) key=$org/$1 ;;
    channel.*) key=$channel/$1 ;;
    chaincode.*) key=$channel/$chaincode/$1 ;;
    *) key=network.$1 ;;
  esac
}

# Prints a fact; nothing for `null` and `false`. A list of names has a line for each name, and a list of
# objects or lists has one for each index. Usage: fact PATH
fact() {
  local key
  locate_fact "$1"
  printf '%s' "${facts[$key]:-}"
}

# Succeeds unless a fact is `null`, `false` or empty. Usage: has PATH
has() {
  local key
  locate_fact "$1"
  [[ -n ${facts[$key]:-} ]]
}

# Appends a list of texts to an array, whatever characters they have. Usage: append_facts ARRAY PATH
append_facts() {
  local -n array=$1
  local key index=0
  locate_fact "$2"
  while [[ -n ${facts[$key.$index]+exists} ]]; do
    array+=("${facts[$key.$index]}")
    index=$((index + 1))
  done
}

# Runs a jq filter on network.json. The filter can use `channel`, `org` and `chaincode` for their
# entries, and the functions of the jq files. `line` prints exactly one line, for `read`.
# Usage: get FILTER [JQ_OPTION...]
get() {
  local entry=${channel:+$work/$channel.entry}
  jq --raw-output --compact-output --sort-keys -L "$scripts" "${@:2}" --arg files "$files" \
    --slurpfile entry "${entry:-/dev/null}" --arg org "$org" --arg chaincode "$chaincode" '
    include "_nodes"; include "_record"; include "_compare"; include "_volumes"; include "_servers";
    . as $network
    | def org: $network.orgs[$org];
      def channel: $entry[0];
      def chaincode: channel.chaincodes[] | select(.name == $chaincode);
      def line(text): [text][0] // "" | split("\n") | join(" ");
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
  local channel=''
  for channel in $(fact channels); do "$@"; done
}

# Like `for_each_channel`, with up to four channels at the same time. The first runs alone, because it
# may be the system channel. No further channel begins once a failure is noticed. The command must not take
# the Lease: its copies would pass it among themselves, and starve the Jobs of other namespaces.
for_channels_in_parallel() {
  local channel='' scratch orgs limit index=0 workers=()
  # Each channel runs `peer` for all orgs at once, and more than 16 of these only cost memory.
  mapfile -t orgs <<<"$(fact orgs)"
  limit=$((${#orgs[@]} <= 4 ? 4 : 16 / ${#orgs[@]}))

  for channel in $(fact channels); do
    scratch=$work/scratch${#workers[@]}
    mkdir -p "$scratch"
    "$@" &
    workers+=($!)
    if ((index++ == 0 || ${#workers[@]} >= limit)); then
      wait_for_all "${workers[@]}" || return
      workers=()
    fi
  done
  wait_for_all "${workers[@]}"
}

for_each_chaincode() {
  local chaincode=''
  for chaincode in $(fact channel.chaincodes); do "$@"; done
}

# Runs a command for some orgs at the same time. Usage: for_each_org PATH_OF_NAMES COMMAND...
for_each_org() {
  local org='' workers=() key
  locate_fact "$1"
  # Otherwise, a mistake in an ejected script would skip a step unnoticed.
  [[ -n ${facts[$key]+exists} ]] || stop "network.json has no list \`$1\`: update your copies in templates/job"

  for org in $(fact "$1"); do
    "${@:2}" &
    workers+=($!)
  done
  wait_for_all "${workers[@]}"
}

# Waits for processes, and fails if one of them has failed. Usage: wait_for_all PID...
wait_for_all() {
  local worker status=0
  for worker; do wait "$worker" || status=$?; done
  return "$status"
}
