
# Installs chaincodes on an org's peers, approves new definitions, and commits those that this org
# must commit.
# INSTALLS: a line for each package and peer, `id file host:port`.
# SERVERS: a line for each chaincode server, `name version host:port`.
# PEERS: a line for each org, `org MSP-ID root host:port...`.
# DEFINITIONS: a line for each definition, with the fields of the loop at the end. Among them:
#   init: the orgs that endorse the first call, if there is one, and the condition for it.
#   approvers: the condition for this org's approval, if one peer is not enough.
#   endorsers: the condition for the commit, if this org commits; `others` if the known peers are
#     too few.
# A condition is 1 if enough peers endorse. In it, `@MSP-ID ` stands for their number in an org.
# If one more endorser can hurt, it has alternatives with exact numbers, separated by `;`.

installs() {
  by_peer "$address" lifecycle chaincode queryinstalled || return 1
  grep -q "Package ID: $id," "$work/said" || by_peer "$address" lifecycle chaincode install "$files/$package"
}

# Runs a query, with its JSON in `found`: ask OPTION...
ask() { by_peer "$PEER" "$@" --output json && found=$(tr -d ' \t\n' <"$work/said"); }
says() { case $found in *"$1"*) ;; *) return 1 ;; esac; }

# Runs a command with the options of the definition: with ask|by_orderer COMMAND OPTION...
with() {
  how=$1
  shift
  [ -z "$kind" ] || set -- "$@" "$kind" "$policy"
  [ -z "$init" ] || set -- "$@" --init-required
  [ -z "$endorsement" ] || set -- "$@" -E "$endorsement"
  [ -z "$validation" ] || set -- "$@" -V "$validation"
  [ -z "$file" ] || set -- "$@" --collections-config "$files/$file"
  "$how" lifecycle chaincode "$@" -C "$channel" -n "$name" -v "$version" --sequence "$next"
}

# Sets `committed` to the sequence of the channel's definition, or to 0.
look() {
  committed=0
  if ask lifecycle chaincode querycommitted -C "$channel" -n "$name"; then
    committed=$(printf '%s' "$found" | sed 's/.*"sequence":\([0-9]*\).*/\1/')
    says "\"version\":\"$version\"" || refuse "$what: the channel has another version"
  else case $why in *"is not defined"*) ;; *) return 1 ;; esac; fi
}

# After the commit, peers call the server. Some images have bash, others nc.
is_served() {
  for address in $(printf '%s\n' "$SERVERS" | grep -F "$name $version " | grep "^$name " | cut -d ' ' -f 3); do
    why="no chaincode server accepts connections at $address yet"
    host=$(echo "$address" | sed 's/:[^:]*$//') port=$(echo "$address" | sed 's/.*://')
    # shellcheck disable=SC2016 # bash expands its own arguments.
    timeout 5 bash -c ': <"/dev/tcp/$0/$1"' "$host" "$port" 2>"$work/log" ||
      nc -z -w 5 "$host" "$port" 2>"$work/log" || return 1
  done
}

# Also approves a committed definition that has no digest in the record, because peers then compare
# all of it with the files.
approves() {
  look || return 1
  [ "$next" -ge "$committed" ] || return 0
  waits=true
  if [ "$next" != "$committed" ]; then :
  elif ask lifecycle chaincode queryapproved -C "$channel" -n "$name" --sequence "$next"; then
    if [ -n "$package" ]; then expected=$package; else expected=Unavailable; fi
    says "\"$expected\"" || refuse "$what: the organization runs another package"
    if grep -qs " chaincode $name\$" "$SHARED/$channel.applied"; then return 0; fi
    # The same approval writes nothing, so its transaction is invalid. Only the endorsement matters.
    waits=false
  else case $why in *"could not fetch approved"* | *"public hash"*) ;; *) return 1 ;; esac; fi
  set -- --waitForEvent=$waits
  [ -z "$package" ] || set -- "$@" --package-id "$package"
  if [ -n "$approvers" ]; then
    choose "$approvers" has_channel || return 1
    set -- "$@" $endorsing
  fi
  with by_orderer approveformyorg "$@" && return 0
  case $why in
    *"different parameters"* | *"existing collection"*) refuse "$what: the channel has another definition" ;;
    *"unchanged content"* | *"redefine the current committed sequence"*) ;;
    *) return 1 ;;
  esac
}

# Sets `endorsing` to peers for which a command succeeds: one of each org in $1, or as many as the
# condition asks for. Sets `chosen` to their orgs. Fails if they are too few:
# choose CONDITION COMMAND
choose() {
  while read -r alternative; do choose_for "$alternative" "$2" && return 0; done <<END
$(printf '%s' "$1" | tr ';' '\n')
END
  return 1
}
choose_for() {
  endorsing='' chosen='' sum=$1
  while read -r org msp root addresses; do
    case " $1 " in *" $org "* | *"@$msp "*) ;; *) continue ;; esac
    ready=0
    for address in $addresses; do
      options="--peerAddresses $address"
      if [ "$TLS" = true ]; then options="$options --tlsRootCertFiles $files/$root"; fi
      "$2" || continue
      endorsing="$endorsing $options" ready=$((ready + 1))
      case $1 in *"@$msp ==$ready)"*) break ;; *"@$msp =="* | *"@$msp >"[1-9]*) ;; *) break ;; esac
    done
    [ "$ready" != 0 ] || continue
    chosen="$chosen $msp" sum=$(printf '%s' "$sum" | sed "s/@$msp /$ready/g")
  done <<END
$PEERS
END
  why="too few peers are ready for the endorsement policy"
  [ $(($(printf '%s' "$sum" | sed 's/^[^(]*//; s/@[^ ]* /0/g'))) = 1 ]
}
has_channel() { ask lifecycle chaincode querycommitted -C "$channel" $options; }
has_approval() { with ask checkcommitreadiness $options && says "\"$msp\":true"; }
has_definition() { ask lifecycle chaincode querycommitted -C "$channel" -n "$name" $options; }

# A commit reads every approval, so it becomes invalid if a late one arrives in the same block.
all_have_approved() {
  with ask checkcommitreadiness || return 1
  for msp in $(printf '%s\n' "$PEERS" | cut -d ' ' -f 2); do
    why="$msp has not approved it yet"
    ! says "\"$msp\":false" || return 1
  done
}

commits() {
  look || return 1
  [ "$committed" = "$next" ] && says "\"$MSP_ID\":true" && return 0
  # Another company may have committed something else meanwhile.
  [ "$committed" -lt "$next" ] || { next=$committed; approves; return; }
  why="no organization has committed it yet"
  [ -n "$endorsers" ] || return 1
  [ "$endorsers" != others ] || refuse "$what: only other companies can commit it"
  [ "$(since "$first_try")" -ge $((TIMEOUT / 10)) ] || all_have_approved || return 1
  if ! choose "$endorsers" has_approval; then
    why="too few organizations have approved it:$chosen"
    [ -n "$chosen" ] || why="$why none"
    return 1
  fi
  with by_orderer commit $endorsing
}

# Sets `initialized` if a peer passes a query on to the chaincode, whatever that answers.
reaches_chaincode() {
  has_definition || return 1
  by_peer "$PEER" chaincode query -C "$channel" -n "$name" -c "$arguments" $options || case $why in
    *"error in simulation"* | *"make sure the chaincode"*) return 1 ;;
    *"endorsement failure"*) ;;
    *) return 1 ;;
  esac
  initialized=true
}

# Peers refuse a second initialization before they call the chaincode.
initializes() {
  if ! choose "$init" has_definition; then
    # The transaction would be invalid, but an earlier Job or another company may have sent it.
    initialized=false
    choose "$init" reaches_chaincode || "$initialized"
    return
  fi
  by_orderer chaincode invoke -C "$channel" -n "$name" --isInit -c "$arguments" --waitForEvent $endorsing ||
    case $why in *"already initialized"*) ;; *) return 1 ;; esac
}

set_up_chaincodes() {
  while IFS='|' read -r channel name version sequence init arguments \
    endorsement validation file package approvers endorsers kind policy; do
    [ -n "$channel" ] || continue
    [ -n "$sequence" ] || sequence=0
    what="$channel: $name $version"
    await "$what: no peer returned the channel's definition" look
    [ "$committed" != 0 ] || await "$what: did not start" is_served
    # Sequences have no gaps, so a new definition with `sequence: 2` takes two commits.
    next=$((committed > 0 ? committed - 1 : 0))
    while next=$((next + 1)); do
      await "$what: could not approve it" approves
      await "$what: was not committed" commits
      [ "$next" -lt "$sequence" ] || break
    done
    [ -z "$init" ] || [ -z "$endorsers" ] || await "$what: could not initialize it" initializes
    say "$what is ready (sequence $next)"
  done <<END
$DEFINITIONS
END
}
