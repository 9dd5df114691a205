
# Installs chaincodes on an org's peers of Fabric 1.4, and instantiates new ones.
# INSTALLS: a line for each package and peer, `name:version file host:port`.
# DEFINITIONS: see the loop at the end.

installs() {
  by_peer "$address" chaincode list --installed || return 1
  listed="Name: $(echo "$id" | sed 's/:/, Version: /'), "
  grep -qF "$listed" "$work/said" || by_peer "$address" chaincode install "$files/$package"
}

# Sends the transaction again after 60 seconds, because peers may have rejected it.
runs() {
  by_peer "$PEER" chaincode list --instantiated -C "$channel" || return 1
  if grep -qF "Name: $name, Version: $version, " "$work/said"; then return 0; fi
  if grep -qF "Name: $name, " "$work/said"; then refuse "$channel: the channel has another version of $name"; fi
  why="the transaction is not in the channel yet"
  [ "$role" = instantiates ] && [ $(($(date +%s) - sent)) -ge 60 ] || return 1
  set -- -C "$channel" -n "$name" -v "$version" -l "$language" -c "$arguments"
  [ -z "$policy" ] || set -- "$@" -P "$policy"
  [ -z "$endorsement" ] || set -- "$@" -E "$endorsement"
  [ -z "$validation" ] || set -- "$@" -V "$validation"
  [ -z "$file" ] || set -- "$@" --collections-config "$files/$file"
  by_orderer chaincode instantiate "$@" && sent=$(date +%s)
  return 1
}

set_up_chaincodes() {
  while IFS='|' read -r channel name version language arguments endorsement validation file role policy; do
    [ -n "$channel" ] || continue
    sent=0
    await "$channel: $name $version was not instantiated" runs
    say "$channel: $name $version is ready"
  done <<END
$DEFINITIONS
END
}
