#!/usr/bin/env bash
# What the administrators of the old network do, with Fabric's programs only. It runs in the pod `tools`.
# Usage: admin.sh FUNCTION [ARGUMENT...]
set -euo pipefail
cd /old

orderer_org=/old/crypto-config/ordererOrganizations/example.com
orderer_tls=$orderer_org/orderers/orderer0.example.com/tls
org_folder() { echo "/old/crypto-config/peerOrganizations/org$1.example.com"; }
tls_root() { echo "$(org_folder "$1")/tlsca/tlsca.org$1.example.com-cert.pem"; }

# The nodes in use: an orderer, a peer of Org1, and a peer of Org2.
read -ra addresses <<<"${ADDRESSES:?}"
to_orderer=(-o "${addresses[0]}" --tls --cafile "$orderer_tls/ca.crt")
to_endorsers=()
for org in 1 2; do
    to_endorsers+=(--peerAddresses "${addresses[org]}" --tlsRootCertFiles "$(tls_root $org)")
done

retry() {
    local deadline=$((SECONDS + 150))
    until "$@" 2>error.log; do
        ((SECONDS < deadline)) || { cat error.log >&2 && return 1; }
        sleep 2
    done
}

# Runs `peer` as the administrator of Org1 or Org2, or with 0 as that of the orderers.
peer_as() {
    local id=Org$1MSP msp
    msp=$(org_folder "$1")/users/Admin@org$1.example.com/msp
    [[ $1 != 0 ]] || id=OrdererMSP msp=$orderer_org/users/Admin@example.com/msp
    CORE_PEER_LOCALMSPID=$id CORE_PEER_MSPCONFIGPATH=$msp CORE_PEER_ADDRESS=${addresses[$1]} \
        CORE_PEER_TLS_ENABLED=true CORE_PEER_TLS_ROOTCERT_FILE=$(tls_root "$1") \
        CORE_PEER_CLIENT_CONNTIMEOUT=15s FABRIC_LOGGING_SPEC=error peer "${@:2}"
}

generate_files() {
    echo 'PeerOrgs: [{Name: Org3, Domain: org3.example.com, EnableNodeOUs: true}]' >partner.yaml
    cryptogen generate --config partner.yaml --output partner
    cryptogen generate --config crypto-config.yaml
    configtxgen -configPath /old -profile Trade -channelID mychannel -outputBlock genesis.block
    cp "$orderer_tls/ca.crt" tlsca.pem
    mkdir channel-artifacts

    # Only the old peers can reach this server.
    echo '{"address": "127.0.0.1:9999", "dial_timeout": "10s"}' >connection.json
    echo '{"type": "ccaas", "label": "store_1"}' >metadata.json
    tar -czf code.tar.gz connection.json
    tar -czf store.tgz metadata.json code.tar.gz
}

package_id() { echo "store_1:$(sha256sum <store.tgz | cut -c -64)"; }

create_channel() {
    local number org
    for number in 0 1 2; do
        retry osnadmin channel join -c mychannel -b genesis.block -o "orderer$number.example.com:$((7 + number))053" \
            --ca-file tlsca.pem --client-cert "$orderer_tls/server.crt" --client-key "$orderer_tls/server.key"
    done
    config >/dev/null
    for org in 1 2; do
        retry peer_as $org channel join -b genesis.block
        peer_as $org lifecycle chaincode install store.tgz
    done
}

# Gives the channel a past that configtx.yaml does not show.
age_channel() {
    update_config 'def anchor(host; port): {mod_policy: "Admins", value: {anchor_peers: [{host: host, port: port}]}};
        .Application.groups.Org1.values.AnchorPeers = anchor("peer0.org1.example.com"; 7051)
        | .Application.groups.Org2.values.AnchorPeers = anchor("peer0.org2.example.com"; 9051)'
    define --sequence 1 --version 1.0
    write first

    update_config 'del(.Application.groups.Org3) | .Orderer.values.BatchSize.value.max_message_count = 50'
    with_second_definition define
    invoke '"init"' --isInit
    write second
}

config() {
    retry peer_as 1 channel fetch config config.block -c mychannel "${to_orderer[@]}"
    configtxlator proto_decode --type common.Block <config.block | jq '.data.data[0].payload.data.config'
}

# Changes the channel's groups by a jq filter, with the signatures of all administrators.
update_config() {
    config >config.json
    configtxlator proto_encode --type common.Config <config.json >before.pb
    jq ".channel_group.groups |= ($1)" config.json | configtxlator proto_encode --type common.Config >after.pb
    configtxlator compute_update --channel_id mychannel --original before.pb --updated after.pb |
        configtxlator proto_decode --type common.ConfigUpdate |
        jq '{payload: {header: {channel_header: {channel_id, type: 2}}, data: {config_update: .}}}' |
        configtxlator proto_encode --type common.Envelope >update.tx

    peer_as 0 channel signconfigtx -f update.tx
    peer_as 2 channel signconfigtx -f update.tx
    retry peer_as 1 channel update -c mychannel -f update.tx "${to_orderer[@]}"
}

with_second_definition() {
    "$1" --sequence 2 --version 1.1 --init-required --signature-policy "AND('Org1MSP.peer','Org2MSP.peer')"
}

lifecycle() {
    retry peer_as "$1" lifecycle chaincode "${@:2}" -C mychannel -n store --collections-config collections.json "${to_orderer[@]}"
}

approve() {
    lifecycle 1 approveformyorg --package-id "$(package_id)" "$@"
    lifecycle 2 approveformyorg --package-id "$(package_id)" "$@"
}

define() {
    approve "$@"
    lifecycle 1 commit "${to_endorsers[@]}" "$@"
}

definition() { peer_as 1 lifecycle chaincode querycommitted -C mychannel -n store -O json; }

invoke() {
    retry peer_as 1 chaincode invoke -C mychannel -n store -c "{\"Args\":[$1]}" --waitForEvent \
        "${to_orderer[@]}" "${to_endorsers[@]}" "${@:2}"
}

# Writes a key to the public state and to the collection.
write() {
    invoke "\"put\",\"$1\",\"public $1\""
    invoke "\"hide\",\"deals\",\"$1\",\"private $1\""
    echo "$1" >>keys
}

# Usage: answers ORG ARGUMENTS EXPECTED
answers() {
    local answer
    answer=$(peer_as "$1" chaincode query -C mychannel -n store -c "{\"Args\":[$2]}")
    [[ $answer == "$3" ]] || { echo "${addresses[$1]} answers $2 with '$answer'" >&2 && return 1; }
}

# Fails unless both peers have everything that `write` has written.
read_all() {
    local key org
    while read -r key; do
        for org in 1 2; do
            retry answers $org "\"get\",\"$key\"" "public $key"
            retry answers $org "\"reveal\",\"deals\",\"$key\"" "private $key"
        done
    done <keys
}

# Prints how many transactions of the ledger call `Init`, valid or not.
count_inits() {
    local height number
    height=$(peer_as 1 channel getinfo -c mychannel | cut -d ' ' -f 3 | jq .height)
    for ((number = 1; number < height; number++)); do
        peer_as 1 channel fetch $number one.block -c mychannel
        configtxlator proto_decode --type common.Block <one.block
    done | jq -s '[.. | select(.is_init? == true)] | length'
}

"$@"
