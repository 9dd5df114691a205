# Joins an org's peers to channels.
# JOINS: a line for each channel and peer, `channel host:port`.
# CONSENTERS: a line for each channel and consenter, `channel host:port root`.
# CREATED: a line for each channel that a transaction creates, `channel makes|waits host,host`:
#   whether this org creates it, and its anchor peers.

# Commands for orderers need no peer.
CORE_PEER_ADDRESS=''

# A new channel must stay unused until all its consenters have joined.
is_founded() {
  if by_orderer channel fetch newest "$work/block" -c "$channel" && ! grep -q 'block: 0$' "$work/log"; then
    return 0
  fi
  case $why in *FORBIDDEN*) refuse "$channel: the organization is not a member of the running channel" ;; esac
  while read -r of consenter; do
    [ "$of" != "$channel" ] || by_one_of "$consenter" channel fetch 0 "$work/block" -c "$channel" || return 1
  done <<END
$CONSENTERS
END
}

joins() {
  by_peer "$address" channel list || return 1
  if ! grep -qxF "$channel" "$work/said"; then
    if printf '%s\n' "$CONSENTERS" | grep -q "^$channel "; then is_founded || return 1; fi
    by_peer "$address" channel join -b "$block"
  elif by_peer "$address" channel fetch 0 "$work/block" -c "$channel"; then
    # The first bytes of a block contain its hash.
    [ "$(head -c 36 "$work/block" | sha256sum)" = "$(head -c 36 "$block" | sha256sum)" ] && return 0
    why="the peer at $address has joined another channel with the same name"
    stop "$channel: $why: see \`fabkube explain FK0915\`" 3
  else
    # A peer that joined from a snapshot has no first block, and a peer rejects orgs that have
    # left the channel.
    case $why in *"can't read the block"*) ;; *) return 1 ;; esac
  fi
}

exists() {
  by_orderer channel fetch 0 "$work/$channel.block" -c "$channel" && return 0
  [ "$role" = makes ] || return 1
  by_orderer channel create -c "$channel" -f "$FILES/$channel.tx" --outputBlock "$work/$channel.block"
}

# In the block, the byte 16 follows each host.
has_anchors() {
  by_orderer channel fetch config "$work/block" -c "$channel" || return 1
  for host in $(printf '%s' "$anchors" | tr , ' '); do grep -qF "$host$(printf '\020')" "$work/block" || return 2; done
}
sets_anchors() {
  has_anchors && return 0
  by_orderer channel update -c "$channel" -f "$FILES/$CORE_PEER_LOCALMSPID.$channel.anchors.tx" && return 0
  # The org has anchor peers already, perhaps from a request whose answer was lost.
  case $why in *"currently at version"*) ;; *) return 1 ;; esac
  has_anchors || { [ $? = 2 ] && refuse "$channel: the channel has other anchor peers than $anchors"; }
}

while read -r channel role anchors; do
  [ -z "$channel" ] || await "$channel: the channel was not created" exists
  [ -z "$anchors" ] || await "$channel: could not set the anchor peers" sets_anchors
done <<END
$CREATED
END
while read -r channel address; do
  block=$FILES/$channel.block
  [ -f "$block" ] || block=$work/$channel.block
  await "$channel: the peer at $address did not join" joins
  say "$channel: the peer at $address is in the channel"
done <<END
$JOINS
END
say "done"
