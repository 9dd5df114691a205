# Succeeds once the peer answers, has joined a channel, and has a chaincode if its org uses any.
# Arguments: HOST PORT DATA_FOLDER AWAITED_FILE
# The file lists the folders that must not be empty. A peer without channels does not have it.
host=$1 port=$2 data=$3 awaited=$4
if [ -e "$awaited" ]; then
  while read -r folder; do ls -d "$data/$folder"/* >/dev/null 2>&1 || exit 1; done <"$awaited"
fi
export CORE_PEER_ADDRESS="127.0.0.1:$port" CORE_PEER_TLS_SERVERHOSTOVERRIDE="$host"
export CORE_PEER_TLS_CLIENTCERT_FILE="$CORE_PEER_TLS_CERT_FILE"
export CORE_PEER_TLS_CLIENTKEY_FILE="$CORE_PEER_TLS_KEY_FILE"
export CORE_PEER_CLIENT_CONNTIMEOUT=30s FABRIC_LOGGING_SPEC=error
exec peer channel list
