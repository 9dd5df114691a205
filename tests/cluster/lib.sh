# Shared by the cluster tests. They define the function `fabkube`, and set $sample, $project, $selector, $namespace, $org and $domain.
# shellcheck shell=bash
set -Eeuo pipefail

[ -n "${KUBECONFIG:-}" ] || { echo "KUBECONFIG is not set; set it to the kubeconfig of a test cluster" >&2; exit 2; }
[ $# -gt 0 ] || { sed -n '2,/^[^#]/s/^# \?//p' "$0"; exit 2; }

# The options of `peer` for an orderer, in a CLI pod.
orderer_tls='--tls --cafile $ORDERER_CA --clientauth --certfile $CORE_PEER_TLS_CLIENTCERT_FILE --keyfile $CORE_PEER_TLS_CLIENTKEY_FILE'
here=$(cd "$(dirname "$0")" && pwd)
work=${WORK:-$(mktemp -d)}
[ -n "${WORK:-}" ] || trap 'rm -rf "$work"' EXIT
trap 'fail "line $LINENO: $BASH_COMMAND"' ERR

# Runs a function and prints one line about it.
step() {
    local begin=$SECONDS
    "$1"
    echo "$sample: $1: ok ($((SECONDS - begin)) s)"
}

# Applies what fabkube prints, and waits until all Jobs are done and the network is healthy.
kubectl_apply() {
    fabkube "$@" >"$work/manifests.yaml"
    kubectl apply -f "$work/manifests.yaml" >/dev/null
    wait_for_jobs
    fabkube status --wait --timeout 2m >"$work/status" || fail "$(cat "$work/status")"
}

wait_for_jobs() {
    local jobs
    for _ in {1..450}; do
        jobs=$(kubectl get jobs -A -l "$selector" --no-headers -o custom-columns=:.status.conditions[*].type)
        case $jobs in
        *none*) sleep 2 ;;
        *Failed*) fail "a Job failed" ;;
        *) break ;;
        esac
    done
    case $jobs in *none*) fail "a Job is not done after 15 minutes" ;; esac
    kubectl wait pod -A -l "$selector,app.kubernetes.io/component!=flow" --for=condition=Ready --timeout=5m >/dev/null
}

# Starts a pod with the client of samples/app and the keys of $domain.
start_client() {
    [ -e "$work/client" ] || CGO_ENABLED=0 go build -C "$here/../../samples/app/client" -o "$work/client" .
    kubectl apply -n "$namespace" -f "$here/client.yaml" >/dev/null
    kubectl wait -n "$namespace" pod/client --for=condition=Ready --timeout=2m >/dev/null
    tar -c -C "$work" client -C "$project/crypto-config/peerOrganizations" "$domain" | in_client 60 tar -x -C /tmp
}

# Runs a command in the client's pod, for at most so many seconds.
in_client() {
    timeout "$1" kubectl exec -i -n "$namespace" client -- "${@:2}"
}

# Sets the array $client to the command that calls through a Service of the organization. CHANNEL_NAME and CHAINCODE_NAME are passed on.
client_for() {
    local user=/tmp/$domain/users/User1@$domain
    client=(env "PEER_ENDPOINT=$1:7051" "PEER_HOST_ALIAS=$1" "TLS_CERT_PATH=$user/tls/ca.crt" "MSP_ID=${org^}MSP"
        "CERT_DIRECTORY_PATH=$user/msp/signcerts" "KEY_DIRECTORY_PATH=$user/msp/keystore"
        "CORE_PEER_TLS_CLIENTCERT_FILE=$user/tls/client.crt" "CORE_PEER_TLS_CLIENTKEY_FILE=$user/tls/client.key"
        "CHANNEL_NAME=${CHANNEL_NAME:-}" "CHAINCODE_NAME=${CHAINCODE_NAME:-}" /tmp/client)
}

# Calls the chaincode at a Service of the organization. $call_seconds can change the time limit.
client() {
    client_for "$1"
    in_client "${call_seconds:-120}" "${client[@]}" "${@:2}" >"$work/answer" 2>&1 || fail "$1: ${*:2}: exit code $?: $(cat "$work/answer")"
}

pods() {
    kubectl get pods -A -l "$selector,app.kubernetes.io/component!=flow" --no-headers \
        -o custom-columns=:.metadata.name,:.metadata.uid,:.status.containerStatuses[*].restartCount
}

same_pods() {
    pods >"$work/after"
    local gone
    gone=$(grep -vxFf <(tr -s ' ' <"$work/after") <(tr -s ' ' <"$work/before")) || return 0
    fail "restarted: $gone"
}

remove() {
    kubectl delete namespace -l "$selector" --timeout=5m >/dev/null
}

# Prints the reason and what the cluster says about it. The network stays, to be looked at.
fail() {
    trap - ERR
    exec >&2
    echo "$sample: failed: $1"
    kubectl get pods -A -l "$selector" --no-headers | awk '{split($3, ready, "/")} ready[1] != ready[2] && $4 != "Completed"' |
        while read -r namespace pod state; do
            echo "--- $pod $state"
            timeout 20 kubectl logs -n "$namespace" "$pod" --all-containers --tail 10 </dev/null || true
        done
    exit 1
}
