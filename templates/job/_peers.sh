
# The container with Fabric's command line.

install_chaincodes() {
  while read -r id package address; do
    [ -z "$id" ] || await "the peer at $address did not install the package $id" installs
  done <<END
$INSTALLS
END
}

set_up() {
  export CORE_PEER_LOCALMSPID="$MSP_ID" CORE_PEER_MSPCONFIGPATH="$ADMIN/msp"
  # Nodes without mutual TLS ignore the client's certificate.
  export CORE_PEER_TLS_ENABLED="$TLS" CORE_PEER_TLS_CLIENTAUTHREQUIRED="$TLS"
  export CORE_PEER_TLS_ROOTCERT_FILE="$ADMIN/tls/ca.crt"
  export CORE_PEER_TLS_CLIENTCERT_FILE="$ADMIN/tls/tls.crt" CORE_PEER_TLS_CLIENTKEY_FILE="$ADMIN/tls/tls.key"
  join_peers
  install_chaincodes
  set_up_chaincodes
  await_blocks
}

trap 'exit 143' TERM
until [ -p "$SHARED/pipe" ]; do sleep 0.2; done
# If the main container has already ended, opening the pipe only for reading would block.
# shellcheck disable=SC2094
exec 4<>"$SHARED/pipe" 3<"$SHARED/pipe" 4>&-
read -r _ <&3 || exit 0
. "$files/network.sh"
for_orgs peers set_up >>"$SHARED/log" 2>&1 &
read -r _ <&3 || true
