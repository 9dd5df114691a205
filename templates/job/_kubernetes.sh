
# Calls Kubernetes. The image has no parser for JSON, so the scripts read the indented form that
# the API server prints on request, with one field on each line.

# Sets `status`, and writes the body to $work/answer. Fails unless the status is 2xx or 404.
# Usage: api METHOD PATH [CURL_OPTION...]
api() {
  method=$1 path=$2 status=''
  shift 2
  case $path in *\?*) url="$path&pretty=true" ;; *) url="$path?pretty=true" ;; esac
  case $KUBERNETES_SERVICE_HOST in *:*) host="[$KUBERNETES_SERVICE_HOST]" ;; *) host=$KUBERNETES_SERVICE_HOST ;; esac
  printf 'Authorization: Bearer %s\n' "$(cat "$ACCOUNT/token")" >"$work/header"
  status=$(curl --silent --show-error --noproxy '*' --max-time 60 --request "$method" --header "@$work/header" \
    --cacert "$ACCOUNT/ca.crt" --output "$work/answer" --write-out '%{http_code}' "$@" \
    "https://$host:$KUBERNETES_SERVICE_PORT$url" 2>"$work/log") || { why=$(cat "$work/log"); return 1; }
  case $status in 2* | 404) return 0 ;; esac
  why="Kubernetes answers $method $path with $status: $(field message)"
  return 1
}
send() { api "$1" "$2" --max-time 5 --header 'Content-Type: application/json' --data "$3"; }
delete() { api DELETE "$1?propagationPolicy=Background"; }

# Prints the first text with this name in the last answer.
field() { sed -n "s/^ *\"$1\": \"\(.*\)\",*\$/\1/p" "$work/answer" | head -n 1; }

config_maps=/api/v1/namespaces/$NAMESPACE/configmaps
jobs=/apis/batch/v1/namespaces/$NAMESPACE/jobs

# kubectl never runs a Job twice. So each Job deletes the others, which then run again after an undo.
# The list comes first: a newer Job is created only after the ConfigMap has its name.
replace_jobs() {
  api GET "$jobs?labelSelector=fabkube/job%3D$NETWORK" || return 1
  others=$(sed -n 's/^        "name": "\(.*\)",$/\1/p' "$work/answer")
  api GET "$config_maps/$NETWORK-job" || return 1
  if [ "$(field current)" != "$JOB" ]; then
    why="other manifests were applied after those of this Job"
    [ "$(since "$first_try")" -lt 15 ] || delete "$jobs/$JOB"
    return 1
  fi
  for other in $others; do [ "$other" = "$JOB" ] || delete "$jobs/$other" || return 1; done
  # kubectl leaves an operator behind, which would hold the network to its old files.
  delete "/apis/apps/v1/namespaces/$NAMESPACE/deployments/$NETWORK-operator" &&
    delete "$config_maps/$NETWORK-operator-files-0"
}

# Takes or renews the Lease of a namespace, by the rules of `cluster/lease.rs`.
take_lease() {
  leases=/apis/coordination.k8s.io/v1/namespaces/$1/leases
  api GET "$leases/fabkube" || return 1
  holder=$(field holderIdentity) version=$(field resourceVersion)
  if [ -n "$holder" ] && [ "$holder" != "$identity" ]; then
    why="$holder is changing the network"
    [ "$version" = "$seen_version" ] || { seen_version=$version seen_at=$(date +%s) && progress; }
    [ "$(since "$seen_at")" -gt 15 ] || return 1
  fi
  lease=$(printf '{"metadata": {"name": "fabkube", "resourceVersion": "%s"},
    "spec": {"holderIdentity": "%s", "leaseDurationSeconds": 15, "renewTime": "%s.000000Z"}}' \
    "$version" "$identity" "$(date -u +%Y-%m-%dT%H:%M:%S)")
  if [ -z "$version" ]; then send POST "$leases" "$lease"; else send PUT "$leases/fabkube" "$lease"; fi &&
    field resourceVersion >"$work/lease-$1"
}
identity="the pod $NAMESPACE/$(uname -n)" seen_version=''

# Nothing renews the Leases in the background. So each write first renews them, and fails if
# somebody else has had one meanwhile.
renew_leases() {
  for place in $LEASES; do
    held=$(cat "$work/lease-$place")
    take_lease "$place" || return 1
    [ "$version" = "$held" ] || { why="the Lease has expired"; return 1; }
  done
}

release_leases() {
  for place in $LEASES; do
    [ -e "$work/lease-$place" ] || continue
    # After a failure, the Lease expires.
    send DELETE "/apis/coordination.k8s.io/v1/namespaces/$place/leases/fabkube" \
      "{\"preconditions\": {\"resourceVersion\": \"$(cat "$work/lease-$place")\"}}" || true
    rm "$work/lease-$place"
  done
}

# Runs a command while no `apply`, backup, restore or other Job is at work.
exclusively() {
  result=0
  for place in $LEASES; do take_lease "$place" || { result=1 && break; }; done
  { [ $result = 0 ] && has_no_restore && "$@"; } || result=1
  release_leases
  return $result
}

has_no_restore() {
  api GET "$config_maps/$NETWORK-restore" || return 1
  [ "$status" = 404 ] || stop "a restore is unfinished: complete it with \`fabkube backup restore\`"
}
