
# Joins an org's peers to channels.
# JOINS: a line for each channel and peer, `channel host:port`.
# CONSENTERS: a line for each channel and consenter, `channel host:port root`.
# CREATED: a line for each channel that a transaction creates, `channel makes|waits`.
# ANCHORS: a line for each channel that begins without this org's anchor peers, `channel host,host`.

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
    stop "$channel: $why: see \`fabkube explain FK0915\`"
  else
    # A peer that joined from a snapshot has no first block, and a peer rejects orgs that have
    # left the channel.
    case $why in *"can't read the block"*) ;; *) return 1 ;; esac
  fi
}

# Sends a config update, which only this org's `Admin` signs: submits PURPOSE ARGUMENT...
submits() {
  purpose=$1
  shift
  by_orderer channel "$@" -c "$channel" && return 0
  case $why in
    *"policy for "*" not satisfied"*) refuse "$channel: one administrator of $MSP_ID is not enough to $purpose" ;;
  esac
  return 1
}

exists() {
  by_orderer channel fetch 0 "$work/$channel.block" -c "$channel" && return 0
  [ "$role" = makes ] || return 1
  submits "create the channel" create -f "$files/$channel.tx" --outputBlock "$work/$channel.block"
}

# In the block, a line feed and its length come before each host, and the byte 16 after it.
has_anchors() {
  by_orderer channel fetch config "$work/block" -c "$channel" || return 1
  for host in $(printf '%s' "$anchors" | tr , ' '); do
    tr '\000' ' ' <"$work/block" | LC_ALL=C grep -qE "^.?$host$(printf '\020')" || return 1
  done
}

# Orderers can drop an update that arrives together with that of another org.
sets_anchors() {
  has_anchors && return 0
  submits "set the anchor peers" update -f "$files/$MSP_ID.$channel.anchors.tx" || return 1
  why="the update is not in the channel yet"
  has_anchors
}

# Calls a function with the fields of each line: for_lines LINES FUNCTION
for_lines() {
  while read -r channel value; do [ -z "$channel" ] || "$2" "$value"; done <<END
$1
END
}

create_channel() {
  role=$1
  await "$channel: the channel was not created" exists
}
join_peer() {
  address=$1 block=$files/$channel.block
  [ -f "$block" ] || block=$work/$channel.block
  await "$channel: the peer at $address did not join" joins
  say "$channel: the peer at $address is in the channel"
}
set_anchors() {
  anchors=$1
  await "$channel: could not set the anchor peers" sets_anchors
}

join_peers() {
  for_lines "$CREATED" create_channel
  for_lines "$JOINS" join_peer
  for_lines "$ANCHORS" set_anchors
}

has_newest_block() {
  by_orderer channel fetch newest "$work/block" -c "$channel" &&
    newest=$(sed -n 's/.*block: \([0-9]*\)$/\1/p' "$work/log" | head -n 1)
}
has_blocks() {
  by_peer "$1" channel getinfo -c "$channel" || return 1
  before=$height height=$(sed -n 's/.*"height":\([0-9]*\).*/\1/p' "$work/said")
  [ "$height" = "$before" ] || progress
  why="the peer at $1 is fetching blocks"
  [ "$height" -gt "$newest" ]
}
await_peer() {
  [ "$channel" = "$asked" ] || await "$channel: no orderer returned its newest block" has_newest_block
  asked=$channel height=''
  await "$channel: a peer got no block" has_blocks "$1"
}

# A new peer is ready before it can endorse.
await_blocks() {
  asked=''
  for_lines "$JOINS" await_peer
}
