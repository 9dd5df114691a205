# shellcheck shell=bash
# What the reader of docs/guides/migrate.md does between its commands. Source it in the project's folder.
# The old network runs in the namespace $NS-old, with the state database $DATABASE.

FIXTURE=$(dirname "${BASH_SOURCE[0]}")
OLD_HOSTS=$(echo orderer{0,1,2}.example.com peer0.org{1,2}.example.com)
ADDRESSES='none none none'

old_kubectl() { timeout 8m kubectl -n "$NS-old" "$@"; }
in_tools() { old_kubectl exec tools -- "$@"; }
upload() { tar -cz "$@" | old_kubectl exec -i tools -- tar -xzo; }
download() { in_tools tar -cz "$@" | tar -xzo; }
admin() { in_tools env ADDRESSES="$ADDRESSES" bash admin.sh "$@"; }

# The old hosts resolve only in the pod `tools`, so the reader's `peer` runs there.
peer() {
    admin peer_as 1 "${@/#$PWD//old}"
    [[ $2 != fetch ]] || download "$4"
}

create_old_network() {
    old_kubectl create -f "$FIXTURE/tools.yaml"
    old_kubectl wait pod/tools --for condition=Ready --timeout 5m
    upload -C "$FIXTURE" admin.sh collections.json configtx.yaml crypto-config.yaml
    admin generate_files
    start_old_nodes
    admin create_channel
    admin age_channel
}

start_old_nodes() {
    jq -n -f "$FIXTURE/nodes.jq" --arg database "$DATABASE" --arg hosts "$OLD_HOSTS" --arg package "$(admin package_id)" \
        --arg machine "$(old_kubectl get pod tools -o 'jsonpath={.spec.nodeName}')" | old_kubectl create -f -
    old_kubectl wait pod/nodes --for condition=Ready --timeout 5m

    OLD_IP=$(old_kubectl get pod nodes -o 'jsonpath={.status.podIP}')
    ADDRESSES='orderer0.example.com:7050 peer0.org1.example.com:7051 peer0.org2.example.com:9051'
    old_kubectl exec -i tools -- tee /etc/hosts <<<"$OLD_IP $OLD_HOSTS"
}

stop_old_nodes() { old_kubectl delete pod nodes; }

# Lets `admin` use fabkube's nodes. Usage: use_new_nodes ORDERER PEER
use_new_nodes() {
    local node service hosts=
    ADDRESSES=
    for node in "orderer-$1=$1.example.com" "org1-$2=$2.org1.example.com" "org2-$2=$2.org2.example.com"; do
        service=$(kubectl -n "$NS" get service "${node%=*}" -o 'jsonpath={.spec.clusterIP}:{.spec.ports[?(@.name=="grpc")].port}')
        hosts+="${service%:*} ${node#*=}"$'\n'
        ADDRESSES+="${node#*=}:${service#*:} "
    done
    old_kubectl exec -i tools -- tee /etc/hosts <<<"$hosts"
}

create_project() {
    download crypto-config.yaml configtx.yaml collections.json crypto-config partner/peerOrganizations/org3.example.com/msp
    printf '%s\n' "network: {name: $NS}" "namespaces: {name: $NS, create: true}" 'peer: {stateDatabase: leveldb}' \
        "orgs: {org1.example.com: {peer: {stateDatabase: $DATABASE}}}" 'allow: [FK1160]' >values.yaml
    printf '%s\n' 'network:' '  channels: [{name: mychannel, profile: Trade}]' >network.yaml
}

correct_anchor_peers() {
    sed -i -e '/ID: Org1MSP/a\    AnchorPeers: [{Host: peer0.org1.example.com, Port: 7051}]' \
        -e '/ID: Org2MSP/a\    AnchorPeers: [{Host: peer0.org2.example.com, Port: 9051}]' configtx.yaml
}

correct_members_and_batch_size() {
    sed -i 's/, \*Org3//; s/MaxMessageCount: 10/MaxMessageCount: 50/' configtx.yaml
}

list_new_nodes() {
    local host certificate
    sed -i '/Name: Orderer/s/Start: 0/Start: 3/; s/Start: 0/Start: 1/' crypto-config.yaml
    for host in orderer{5,4,3}.example.com; do
        certificate=crypto-config/ordererOrganizations/example.com/orderers/$host/tls/server.crt
        sed -i -e "/- orderer2/a\      - $host:7050" \
            -e "/ServerTLSCert.*orderer2/a\          - {Host: $host, Port: 7050, ClientTLSCert: $certificate, ServerTLSCert: $certificate}" \
            configtx.yaml
    done
}

# Prints the settings with which old and new nodes reach each other. Usage: exposure ADDRESS_OF_NODE_PORTS
exposure() {
    printf '%s\n' "defaults: {hostAliases: [{ip: $OLD_IP, hostnames: [${OLD_HOSTS// /, }]}]}" \
        'nodePorts: {range: 30070-30079}' {peer,orderer}": {expose: {type: nodePort, host: $1}}"
}

call_new_gateway() { fabkube chaincode invoke store put gateway new; }

unlist_old_nodes() {
    sed -i '/- orderer[012]/d; /- Host: orderer[012]/,+3d; /AnchorPeers/{s/peer0/peer1/; s/9051/7051/}' configtx.yaml
}

# Replaces the data of the stopped old nodes with the copies in the folder `exported`.
install_exported_data() {
    in_tools rm -r ledgers
    upload exported --transform 's,^exported/orderer-[^/]*,&/orderer,;s,^exported,ledgers,'
}
