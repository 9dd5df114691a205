# Calls Fabric's nodes as the administrator of `org`.

# Runs Fabric's `peer`, and prints only its error on stderr. Usage: peer_at ADDRESS ARGUMENT...
peer_at() {
  local variables output log=${peer_log:-$work/log.$BASHPID} program=(peer)
  # It would wait for a block without any limit.
  [[ $3 != fetch ]] || program=(timeout 60 peer)
  mapfile -t variables < <(get 'org.environment[]')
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
  local options
  mapfile -t options < <(get 'channel.orderers[$index]
    | "--orderer=\(.address)", "--cafile=\($files)/\(.root)", org.tls_options[]' --argjson index "$1")
  own_peer "${@:2}" --channelID "$channel" "${options[@]}"
}

# Like `at_orderer`, with the first orderer that answers. After a failure, `error` has the reason.
at_any_orderer() {
  local index
  error="the files name no orderer"
  for index in ${only_orderer:-$(get 'channel.orderers | keys[]')}; do
    error=$(at_orderer "$index" "$@" 2>&1) && return
    # The others would say the same about a transaction, but may still deliver a block.
    [[ $error != *@(status: BAD_REQUEST|FORBIDDEN|proposal|endorse|invalidated)* ]] || break
  done
  echo "$error" >&2
  return 1
}

# Sends a chaincode's transaction with the first group of peers that endorses it.
# Usage: transact FILTER_FOR_GROUPS ARGUMENT...
transact() {
  local group
  while read -r -a group; do
    if at_any_orderer "${@:2}" --waitForEvent "${group[@]}"; then return; fi
  done < <(get "$1"' | map("--peerAddresses=\(.address) --tlsRootCertFiles=\($files)/\(.root)") | join(" ")')
  return 1
}

# Calls the channel participation API. Usage: ask_orderer ADDRESS PATH [CURL_OPTION...]
ask_orderer() {
  local tls
  tls=$(get org.folder)/tls
  http "https://$1/participation/v1/channels$2" \
    --cacert "$tls/ca.crt" --cert "$tls/tls.crt" --key "$tls/tls.key" "${@:3}"
}

# Fetches a block as any org that may read the channel. Usage: fetch_block WHICH FILE [INDEX_OF_ORDERER]
fetch_block() {
  local org='' error only_orderer=${3:-}
  for org in $(get 'channel.orgs[]'); do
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
