# Calls Fabric's nodes as the administrator of `org`.

# Runs Fabric's `peer`, and prints only its error on stderr. Usage: peer_at ADDRESS ARGUMENT...
peer_at() {
  local variables=() output log=${peer_log:-$work/log.$BASHPID} program=(peer)
  # It would wait for a block without any limit.
  [[ $3 != fetch ]] || program=(timeout 60 peer)
  append_facts variables org.environment
  env "${variables[@]}" ${1:+CORE_PEER_ADDRESS="$1"} ${peer_root:+CORE_PEER_TLS_ROOTCERT_FILE="$peer_root"} \
    "${program[@]}" "${@:2}" 2>"$log" </dev/null && return
  # The error of a build quotes Docker's output, with its binary headers.
  sed --in-place 's/[\x01\x02]\x00\{3\}.\{0,4\}//g; s/\x00//g' "$log"
  grep '^Error' "$log" >&2 || tail -n 1 "$log" >&2
  output=$(sed -n '/returned from build: /,$ { s/.*returned from build: [0-9]* "//; /^"\?$/!p }' "$log" | tail -n 5)
  [[ -z $output ]] || echo "$chaincode does not build: ${output//$'\n'/ }" >&2
  return 1
}

# Like `peer_at`, with the first peer of `org`. Usage: own_peer ARGUMENT...
own_peer() {
  peer_at '' "$@"
}

# Like `own_peer`, with the options for one of the channel's orderers. Usage: at_orderer INDEX
# ARGUMENT...
at_orderer() {
  local options=("--orderer=$(fact "channel.orderers.$1.address")" "--cafile=$files/$(fact "channel.orderers.$1.root")")
  append_facts options org.tls_options
  own_peer "${@:2}" --channelID "$channel" "${options[@]}"
}

# Like `at_orderer`, with the first orderer that answers. After a failure, `error` has the reason.
at_any_orderer() {
  local index
  error="the files name no orderer"
  for index in ${only_orderer:-$(fact channel.orderers)}; do
    error=$(at_orderer "$index" "$@" 2>&1) && return
    # The others would say the same about a transaction, but may still deliver a block.
    [[ $error != *@(status: BAD_REQUEST|FORBIDDEN|proposal|endorse|invalidated)* ]] || break
  done
  echo "$error" >&2
  return 1
}

# Sends a chaincode's transaction with the first group of peers that endorses it.
# Usage: transact PATH_OF_GROUPS ARGUMENT...
transact() {
  local index group
  for index in $(fact "$1"); do
    group=()
    append_facts group "$1.$index"
    if at_any_orderer "${@:2}" --waitForEvent "${group[@]}"; then return; fi
  done
  return 1
}

# Prints a heading, and a line for each channel of a peer. Usage: joined_channels ADDRESS
joined_channels() {
  reuse_list "$1" channels peer_at "$1" channel list
}

# Prints the height in a node's answer, or fails. It must be a number, because bash executes text in
# arithmetic. Usage: height_in JSON
height_in() {
  [[ $1 =~ \"height\":\ *([1-9][0-9]*) ]] && echo "${BASH_REMATCH[1]}"
}

# Calls the channel participation API. Usage: ask_orderer ADDRESS PATH [CURL_OPTION...]
ask_orderer() {
  local tls
  tls=$(fact org.folder)/tls
  http "https://$1/participation/v1/channels$2" \
    --cacert "$tls/ca.crt" --cert "$tls/tls.crt" --key "$tls/tls.key" "${@:3}"
}

# Fetches a block as any org that may read the channel. Usage: fetch_block WHICH FILE [INDEX_OF_ORDERER]
fetch_block() {
  local org='' error only_orderer=${3:-}
  for org in $(fact channel.orgs); do
    if at_any_orderer channel fetch "$1" "$2"; then return; fi
    [[ $error == *FORBIDDEN* ]] || return
  done
  # The Job of another namespace may be adding the org.
  ((waited < 30)) || refuse "no organization of this namespace may read the running channel"
  return 1
}

# Prints the digest of some JSON, as the record has it.
digest() {
  if [[ $1 == null ]]; then echo none; else printf '%s' "$1" | sha256sum | cut -c -20; fi
}

# Stops unless the channel has a value that fabkube has set. Usage: check_origin SUBJECT JSON
check_origin() {
  local recorded
  recorded=$(with_record 'recorded($record; "value of \($subject)")[]' --arg subject "$1")
  grep --quiet "$(digest "$2")" <<<"$recorded" ||
    refuse "${1/#chaincode */the definition} differs from your files, and somebody else may have changed it"
}
