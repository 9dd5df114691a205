# A project that tests change, and a client that calls its network all the time.
#
#     NAME            the name of the network and its namespace (default: test-apply)
#     PER_ORG=yes     gives each organization its own namespace
#     OPERATOR=yes    deploys with `render | kubectl apply -f -` and the operator; needs the image `fabkube:dev`
#     PIPE=scripts    deploys with that pipe and its Jobs, and with `apply` only where they ask for it; PIPE=image needs that image
#     BFT=yes         has four BFT orderers of Fabric 3.1; needs the image `hyperledger/fabric-tools:3.1.5`, which you must build
#     MUTUAL_TLS=yes  sets `mutualTls`
#     NODE_OUS=false  lists the administrators in each MSP
#     WORK=FOLDER     keeps the project, fabkube's output (`log`) and the network; the next run continues with them
#
# The cluster needs the image `assets:1.0` of samples/app/chaincode. fabkube, kubectl, jq and Go must be in PATH.
# shellcheck shell=bash
. "$(dirname "$0")/lib.sh"

sample=${0##*/} network=${NAME:-test-apply} project=$work/project org=org1 domain=org1.example.com
selector=app.kubernetes.io/part-of=$network
binary=$(command -v fabkube)

# The namespace of an organization, or of a node such as `org1-peer0`.
ns() {
    echo "$network${PER_ORG:+-${1%%-*}}"
}
namespace=$(ns org1)

# The project

clean() {
    remove
    rm -rf "$project" "$work/state"
}

# Starts a project. Rows change these variables, and `write` turns them into files.
start() {
    clean
    mkdir -p "$project"
    orderers=(0 1 2) peers=([1]=2 [2]=2) channels=(mychannel) anchors=yes batch=500
    version=1.0 image=assets:1.0 collection="'Org1MSP.member', 'Org2MSP.member'" settings='' storage='' database=leveldb values='' chaincodes='' of_org1=''
    [ -z "${BFT:-}" ] || orderers+=(3)
}

write() {
    local n tls folder file=$here/../../samples/configtx.yaml
    local namespaces="name: $network" org2=
    [ -z "${peers[2]:-}" ] || org2="org2.example.com: {peer: {storage: {$storage}, ${of_org2:-}}}"
    [ -z "${PER_ORG:-}" ] || namespaces="mode: per-org, of: {Orderer: $(ns orderer)$(for n in "${!peers[@]}"; do printf ', Org%s: %s' "$n" "$(ns "org$n")"; done)}"
    declare -p orderers peers channels anchors batch version image collection settings storage database values chaincodes of_org1 | sed 's/^declare/& -g/' >"$work/state"
    cat >"$project/values.yaml" <<END
network: {name: $network}
namespaces: {$namespaces}
$([ "${PIPE:-}" = scripts ] || echo 'fabkube: {image: {repository: fabkube, tag: dev}}')
operator: {enabled: $([ -n "${OPERATOR:-}" ] && echo true || echo false), allow: [${allow:-}]}
cli: {enabled: true, image: {repository: hyperledger/fabric-tools}}
${BFT:+fabric: {version: 3.1.5\}}
${MUTUAL_TLS:+mutualTls: true}
peer: {stateDatabase: $database, $settings}
$values
orgs: {org1.example.com: {${of_org1:-}}, $org2}
END
    cat >"$project/network.yaml" <<END
network:
  channels: [$(printf '{name: %s, profile: TwoOrgs}, ' "${channels[@]}")]
  chaincodes:
    - name: assets
      version: "$version"
      image: $image
      channels: [$(printf '{name: %s}, ' "${channels[@]}")]
      collections: [{name: prices, policy: "OR($collection)", memberOnlyRead: true}]
${chaincodes:-}
END
    {
        echo "OrdererOrgs: [{Name: Orderer, Domain: example.com, EnableNodeOUs: ${NODE_OUS:-true}, Specs: [$(printf '{Hostname: orderer%s}, ' "${orderers[@]}")]}]"
        echo PeerOrgs:
        for n in "${!peers[@]}"; do
            echo "  - {Name: Org$n, Domain: org$n.example.com, EnableNodeOUs: ${NODE_OUS:-true}, Template: {Count: ${peers[n]}}, Users: {Count: 1}}"
        done
    } >"$project/crypto-config.yaml"
    # The sample's configtx.yaml, with other orderers and organizations.
    {
        sed '/OrdererEndpoints:/q' "$file"
        printf '      - orderer%s.example.com:7050\n' "${orderers[@]}"
        for n in "${!peers[@]}"; do
            sed -n "/- &Org1/,/^\$/{s/\([Oo]rg\)1/\1$n/g;p}" "$file" | if [ $anchors = yes ]; then cat; else sed '/AnchorPeers:/,$d'; fi
        done
        sed -n "/^Application:/,/Consenters:/{s/Count: 500/Count: $batch/;s/Timeout: 2s/Timeout: 500ms/;p}" "$file"
        for n in "${orderers[@]}"; do
            folder=crypto-config/ordererOrganizations/example.com/orderers/orderer$n.example.com tls=$folder/tls/server.crt
            echo "      - {Host: orderer$n.example.com, Port: 7050, ClientTLSCert: $tls, ServerTLSCert: $tls${BFT:+,
                ID: $((n + 1)), MSPID: OrdererMSP, Identity: $folder/msp/signcerts/orderer$n.example.com-cert.pem}}"
        done
        sed -n '1,/Consenters:/d; /- \*Org[12]/d; /^  Organizations:/,$p' "$file"
        printf '        - *Org%s\n' "${!peers[@]}"
    } >"$project/configtx.yaml"
    [ -z "${BFT:-}" ] || sed -i 's/etcdraft/BFT/; /EtcdRaft:/d; s/^    Consenters:/  ConsenterMapping:/; /^Channel:/,$s/V2_0/V3_0/' "$project/configtx.yaml"
    [ "${NODE_OUS:-true}" = true ] || sed -i -E "s/MSP\.(peer|client)'/MSP.member'/g" "$project/configtx.yaml"
}

# fabkube and Fabric

fabkube() {
    "$binary" -C "$project" "$@"
}

# Runs fabkube and expects this exit code.
exits() {
    local code=0
    fabkube "${@:2}" >"$work/output" 2>&1 || code=$?
    { echo "=== $(date +%T) fabkube ${*:2}: $code"; cat "$work/output"; } >>"$work/log"
    [ "$code" = "$1" ] || fail "\`fabkube ${*:2}\` exits with $code: $(cat "$work/output")"
}

says() {
    grep -qE "$1" "$work/output" || fail "fabkube does not say \`$1\`: $(cat "$work/output")"
}

# Repeats a command for at most so many seconds.
within() {
    local end=$((SECONDS + $1))
    until "${@:2}" >"$work/attempt" 2>&1; do
        [ $SECONDS -lt $end ] || fail "\`${*:2}\` fails for $1 s: $(cat "$work/attempt")"
        sleep 2
    done
}

apply() {
    if [ -n "${PIPE:-}" ]; then pipe_or_apply; return; fi
    if [ -z "${OPERATOR:-}" ]; then apply_by_hand; return; fi
    local name before
    before=$(operators)
    render
    for name in $(operators | cut -d ' ' -f 1); do
        kubectl rollout status -n "$name" "deployment/$network-operator" --timeout 8m >/dev/null || fail "$(operator_log)"
    done
    # After a change of the files, `rollout status` must tell the truth.
    if [ "$before" = "$(operators)" ]; then within 480 fabkube plan --check --skip-manifests; else exits 0 plan --check --skip-manifests; fi
}

# Runs the pipe, and sets $colour when its Jobs have ended.
pipe() {
    render
    within 660 jobs_have_ended
}

# The last lines of failed Jobs are in $work/output.
jobs_have_ended() {
    local states
    states=$(kubectl get jobs -A -l "fabkube/job=$network" -o json |
        jq -r '.items[] | [.status.conditions[]?.type | select(. == "Complete" or . == "Failed")][0] // "Running"')
    case $states in '' | *Running*) return 1 ;; *Failed*) colour=red ;; *) colour=green ;; esac
    kubectl get pods -A -l "$selector,job-name" -o json |
        jq -r '.items[].status.containerStatuses[]?.state.terminated.message // empty | rtrimstr("\n") | split("\n")[-1]' >"$work/output"
    { echo "=== $(date +%T) the pipe is $colour"; cat "$work/output"; } >>"$work/log"
}

# Green means done: the plan only removes what kubectl leaves behind.
is_green() {
    [ "$colour" = green ] || fail "the pipe is red: $(cat "$work/output")"
    kubectl wait deployment -A -l "$selector" --for=condition=Available --timeout=2m >/dev/null
    exits 0 plan
    says 'no changes|^0 to add, 0 to change'
}

is_red() {
    is "$colour" red
    says "$1"
    echo "    red: $(head -n 1 "$work/output" | cut -c -220)"
}

node_pods() {
    pods | grep -e -peer -e '-orderer[0-9]' || true
}

# Follows the advice of a failed Job. The arguments are for `apply`.
pipe_or_apply() {
    local before
    before=$(node_pods)
    pipe
    if [ "$colour" = red ]; then
        is_red 'run `fabkube apply( --allow-destructive)?`'
        if [ "$PIPE" = scripts ]; then echo "$before" >"$work/before"; same_pods; fi
        apply_by_hand "$@"
        pipe
    fi
    is_green
    fabkube status --wait >>"$work/log" 2>&1 || fail "$(tail "$work/log")"
}

apply_by_hand() {
    write
    exits 0 apply --yes --timeout 8m "$@"
}

render() {
    write
    fabkube render 2>>"$work/log" | kubectl apply -f - >/dev/null 2>>"$work/log"
}

# Prints the namespace and the arguments of each.
operators() {
    kubectl get deployment -A -l "$selector,app.kubernetes.io/component=operator" --no-headers \
        -o custom-columns=:.metadata.namespace,:.spec.template.spec.containers[0].args
}

operator_log() {
    local name
    for name in $(operators | cut -d ' ' -f 1); do timeout 20 kubectl logs -n "$name" "deployment/$network-operator" --tail 20 || true; done
}

# Waits until an operator has written a warning, in its log and as an Event.
operator_warns() {
    within 120 warned "$1"
}

warned() {
    operator_log | grep " WARN .*$1" &&
        kubectl get events -A --field-selector "type=Warning,involvedObject.name=$network-operator" | grep "$1"
}

# Expects that `apply` stops with this problem code, and changes nothing.
refused() {
    write
    objects >"$work/objects"
    exits 1 apply --yes "${@:2}"
    says "$1"
    objects | diff "$work/objects" - || fail "a refused run has changed objects"
}

apply_destructive() {
    if [ -n "${PIPE:-}" ]; then pipe_or_apply --allow-destructive; else refused FK0928; fi
    apply_by_hand --allow-destructive
    apply
}

# The history is left out, because it also records refused runs.
objects() {
    kubectl get -n "$namespace" statefulset,deployment,service,secret,configmap,pvc --field-selector "metadata.name!=$network-history" -o json |
        jq -c '.items[] | [.kind, .metadata.name, .metadata.uid, ([.spec, .data] | tojson | explode | add)]'
}

# A second run changes nothing, and no pod restarts.
settled() {
    if [ -n "${PIPE:-}" ]; then
        pipe
        is "$colour" green
        return
    fi
    exits 0 plan --check ${OPERATOR:+--skip-manifests}
    # Pods of deleted workloads may still be stopping.
    pods | grep -vFf <(kubectl get pods -A -l "$selector" -o json | jq -r '.items[].metadata | select(.deletionTimestamp).uid') >"$work/before"
    apply
    says 'no changes'
    same_pods
}

# Runs `peer` against a peer such as `org1-peer0`, as its administrator.
peer() {
    timeout 60 kubectl exec -n "$(ns "$1")" "deploy/${1%-*}-cli" -- \
        env FABRIC_LOGGING_SPEC=error CORE_PEER_ADDRESS="$(address "$1"):7051" peer "${@:2}"
}

address() {
    echo "$1.$(ns "$1").svc.cluster.local"
}

is() {
    [ "$1" = "$2" ] || fail "expected \`$2\`, found \`$1\` (line ${BASH_LINENO[0]})"
}

# Reads a value from the configuration of `mychannel`, which the peer has, or the orderer with this number.
config() {
    local from=${2:+-o $(address "orderer-orderer$2"):7050 $orderer_tls}
    timeout 60 kubectl exec -n "$namespace" deploy/org1-cli -- sh -c "
        FABRIC_LOGGING_SPEC=error peer channel fetch config block -c mychannel $from && configtxlator proto_decode --type common.Block --input block" |
        jq -r ".data.data[0].payload.data.config.channel_group.groups | $1"
}

definition() {
    peer "$1" lifecycle chaincode querycommitted -C mychannel -n assets -O json | jq -r "$2"
}

# Each of these peers has the first transaction.
has_data() {
    local name
    for name; do is "$(peer "$name" chaincode query -C mychannel -n assets -c '{"Args": ["Read", "car"]}' | jq -r .owner)" Ada; done
}

# Each of these orderers serves a configuration with exactly the project's consenters.
orders() {
    local n
    for n; do
        is "$(config '[.Orderer.values.ConsensusType.value.metadata.consenters[].host | scan("[0-9]+")] | sort | join(" ")' "$n")" "${orderers[*]}"
    done
}

# A peer has the private data of the chaincode `store`.
reveals() {
    [ "$(peer "$1" chaincode query -C mychannel -n store -c '{"Args": ["reveal", "deals", "price"]}')" = 42 ]
}

submit() {
    client org1-peer-gateway-svc submit Create "$1" Ada
}

delete_volume() {
    kubectl delete pvc -n "$(ns "$1")" -l "app=$1" --wait=false >/dev/null
    kubectl delete pod -n "$(ns "$1")" "$1-0" >/dev/null
}

# Deletes one claim of a node: `data` or `couchdb`.
delete_claim() {
    kubectl delete -n "$(ns "$2")" "pvc/$1-$2-0" "pod/$2-0" >/dev/null
}

# Stops some nodes, runs a script in one volume of each, and starts them again.
offline() {
    local name where pod
    for name in $1; do kubectl scale -n "$(ns "$name")" "statefulset/$name" --replicas 0 >/dev/null; done
    for name in $1; do
        where=$(ns "$name")
        kubectl delete pod -n "$where" "$name-0" --grace-period 1 --ignore-not-found >/dev/null
        pod=$(kubectl get -n "$where" "statefulset/$name" -o json | jq --arg volume "$2" --arg script "$3" '.spec.template.spec as $pod |
            first($pod.containers[], $pod.initContainers[]? | select(any(.volumeMounts[]; .name == $volume))) as $owner |
            {apiVersion: "v1", kind: "Pod", metadata: {generateName: "vandal-"}, spec: {
                restartPolicy: "Never", securityContext: $pod.securityContext,
                volumes: [{name: "volume", persistentVolumeClaim: {claimName: "\($volume)-\(.metadata.name)-0"}}],
                containers: [$owner | {name, image, imagePullPolicy, securityContext, command: ["sh", "-ec", $script], workingDir: "/volume",
                    volumeMounts: [{name: "volume", mountPath: "/volume"}]}]}}' | kubectl create -n "$where" -f - -o name)
        kubectl wait -n "$where" "$pod" --for=jsonpath='{.status.phase}'=Succeeded --timeout=1m >/dev/null
        kubectl delete -n "$where" "$pod" >/dev/null
    done
    for name in $1; do kubectl scale -n "$(ns "$name")" "statefulset/$name" --replicas 1 >/dev/null; done
}

# Prints the header and the commit hash of a peer's newest block, or of the one with this number.
hashes() {
    timeout 60 kubectl exec -n "$(ns "$1")" "deploy/${1%-*}-cli" -- sh -c "FABRIC_LOGGING_SPEC=error CORE_PEER_ADDRESS=$(address "$1"):7051 \
        peer channel fetch ${2:-newest} block-$1 -c mychannel && configtxlator proto_decode --type common.Block --input block-$1" |
        jq -ce '[.header, .metadata.metadata[4]]'
}

have_same_hashes() {
    local name first
    first=$(hashes "$1") || return
    for name in "${@:2}"; do [ "$(hashes "$name")" = "$first" ] || return; done
}

# A peer has each asset that the input names.
has_assets() {
    timeout 900 kubectl exec -i -n "$(ns "$1")" "deploy/${1%-*}-cli" -- env FABRIC_LOGGING_SPEC=error CORE_PEER_ADDRESS="$(address "$1"):7051" \
        sh -ec 'while read -r id; do peer chaincode query -C mychannel -n assets -c "{\"Args\": [\"Read\", \"$id\"]}" >/dev/null; done'
}

first_transaction() {
    start_client
    submit car
}

# The client that calls all the time

# Prints `ok|failed|lost TIME CALL [ERROR]` for each attempt. At the end, it reads what it has written.
start_calls() {
    local script
    script=$(cat <<'END'
say() { echo "$1 $(cut -d ' ' -f 1 /proc/uptime) $id $(tr '\n' ' ' </tmp/answer$$)"; }
# Retries for a minute or more. An attempt can commit although it fails.
retry() {
    for try in $(seq 60); do
        timeout 30 "$@" >/tmp/answer$$ 2>&1 && return
        [ "$try" -gt 1 ] && grep -q 'already exists' /tmp/answer$$ && return
        say failed
        sleep 1
    done
    say lost
    false
}
echo $$ >/tmp/caller
n=0
while [ "$(cat /tmp/caller)" = $$ ]; do
    n=$((n + 1)) id=call-$$-$n
    retry "$@" submit Create "$id" Ada && say ok
    sleep 0.3
done
for n in $(seq "$n"); do
    id=call-$$-$n
    retry "$@" evaluate Read "$id"
done
echo end
END
    )
    client_for org1-peer-gateway-svc
    in_client 20 sh -c 'rm -f /tmp/calls; sh -c "$0" sh "$@" >/tmp/calls 2>&1 </dev/null &' "$script" "${client[@]}" </dev/null
}

stop_calls() {
    in_client 900 sh -c 'echo >/tmp/caller; until grep -qx end /tmp/calls; do sleep 0.5; done; cat /tmp/calls' </dev/null >"$work/calls"
}

report_calls() {
    awk '$1 == "ok" {calls++; if (last && $2 - last > pause) pause = $2 - last; last = $2}
        $1 == "failed" {retries++; failed += !seen[$3]++}
        !last {last = $2}
        END {printf "    %d calls, %d failed at first, %d retries, longest pause %.1f s\n", calls, failed, retries, pause}' "$work/calls"
    awk '$1 == "failed" && !seen[$3]++' "$work/calls" | cut -d ' ' -f 4- | cut -c -600 | sort | uniq -c
    ! grep ^lost "$work/calls" || fail "a call is lost"
    grep -q ^ok "$work/calls"
}
