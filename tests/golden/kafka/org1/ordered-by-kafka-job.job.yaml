---
# Source: job/job.yaml.j2
apiVersion: batch/v1
kind: Job
metadata:
  name: ordered-by-kafka-job-ce0289bd87
  namespace: org1
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: ordered-by-kafka
    fabkube/job: ordered-by-kafka
spec:
  backoffLimit: 6
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
      - action: FailJob
        onExitCodes:
          operator: In
          values:
            - 1
            - 2
            - 3
  template:
    metadata:
      labels:
        app.kubernetes.io/component: flow
        app.kubernetes.io/instance: ordered-by-kafka
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-flow
        app.kubernetes.io/part-of: ordered-by-kafka
        fabkube/job: ordered-by-kafka
      annotations:
        kubectl.kubernetes.io/default-container: main
    spec:
      restartPolicy: Never
      serviceAccountName: ordered-by-kafka-job
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext:
        fsGroup: 7051
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 7051
        runAsNonRoot: true
        runAsUser: 7051
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: main
          image: docker.io/curlimages/curl:8.16.0
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              set -eu
              work=$(mktemp -d) files=$SHARED/files why='' reported=''
              say() { printf '%s %s\n' "$(date -u +%H:%M:%S)" "$*"; }

              stop() {
                printf '%s\n' "$(printf '%s' "$1" | tr '\n' ' ')" >>"$SHARED/failed"
                exit 3
              }
              refuse() { stop "$1: run \`fabkube apply\`"; }
              give_up() {
                stop "$1. See \`fabkube status\`. Correct your files and apply them, or retry with the same files after \
              \`kubectl -n $NAMESPACE delete job $JOB\`"
              }

              await() {
                problem=$1 first_try=$(date +%s)
                shift
                progress
                until "$@"; do
                  [ "$(date +%s)" -lt "$deadline" ] || give_up "$problem within $TIMEOUT seconds: $why"
                  if [ "$(since "$first_try")" -ge 10 ] && [ "$why" != "$reported" ]; then
                    reported=$why
                    say "waiting: $why"
                  fi
                  sleep "$PAUSE"
                done
              }
              progress() { deadline=$(($(date +%s) + TIMEOUT)); }
              since() { echo $(($(date +%s) - $1)); }

              for_orgs() {
                workers=''
                for variables in "$files"/*."$1".sh; do
                  [ -e "$variables" ] || continue
                  (
                    work=$(mktemp -d)
                    . "$variables"
                    "$2"
                  ) &
                  workers="$workers $!"
                done
                for worker in $workers; do wait "$worker" || give_up "the script for the $1 has failed"; done
                touch "$SHARED/$1.done"
              }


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

              field() { sed -n "s/^ *\"$1\": \"\(.*\)\",*\$/\1/p" "$work/answer" | head -n 1; }

              config_maps=/api/v1/namespaces/$NAMESPACE/configmaps
              jobs=/apis/batch/v1/namespaces/$NAMESPACE/jobs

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
                delete "/apis/apps/v1/namespaces/$NAMESPACE/deployments/$NETWORK-operator" &&
                  delete "$config_maps/$NETWORK-operator-files-0"
              }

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
                  send DELETE "/apis/coordination.k8s.io/v1/namespaces/$place/leases/fabkube" \
                    "{\"preconditions\": {\"resourceVersion\": \"$(cat "$work/lease-$place")\"}}" || true
                  rm "$work/lease-$place"
                done
              }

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


              check_age() {
                api GET "$config_maps/$applied" || return 1
                older=$(printf '%b' "$(field digests)" | awk '
                  $2 != "retired" { next }
                  FILENAME == ARGV[1] { own[$5] = $1; next }
                  ($5 in own) && own[$5] + 0 < $1 + 0 { print $5; exit }' "$files/$channel.digests" -)
                [ -z "$older" ] || stop "these files are older than the network, which has revoked or replaced keys of $older \
              since: get the newest files, or undo the \`git revert\`, and run \`fabkube apply\` with those"
              }

              check_channel() {
                api GET "$config_maps/$applied" || return 1
                if [ "$status" = 404 ]; then
                  api GET "$config_maps/$record" || return 1
                  [ "$status" = 404 ] || refuse "$channel: no record says that your files were carried out"
                  [ ! -e "$files/$channel.stale" ] || stop "$channel: $(cat "$files/$channel.stale")"
                  return 0
                fi

                printf '%b' "$(field digests)" >"$SHARED/$channel.applied"
                edits=$(awk '
                  $2 == "retired" { next }
                  { subject = substr($0, length($1) + 2); sides[subject]++ }
                  FILENAME == ARGV[1] { old[subject] = $1; next }
                  { new[subject] = $1 }
                  END {
                    for (subject in sides)
                      if (old[subject] "" != new[subject] "" && (sides[subject] == 2 || subject !~ /^chaincode /)) print subject
                  }' "$SHARED/$channel.applied" "$files/$channel.digests" | sort)
                [ -n "$edits" ] || return 0
                [ "$edits" != unfinished ] ||
                  stop "$channel: an earlier change of this channel is unfinished: run \`fabkube apply\` with the newest files"
                edits=$(printf '%s\n' "$edits" | grep -vx unfinished |
                  awk 'NR <= 4 { printf "%s%s", (NR > 1 ? ", " : ""), $0 } END { if (NR > 4) printf " and %d more", NR - 4 }')
                refuse "$channel: your files change $edits, which this Job cannot do"
              }

              write_digests() {
                {
                  printf 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: "%s", labels: %s}\n' \
                    "$applied" "$(printf '%s' "$RECORD_LABELS" | tr -d '\n')"
                  printf 'data:\n  format: "1"\n  digests: |\n'
                  sed 's/^/    /'
                } >"$work/record"
                renew_leases && api PATCH "$config_maps/$applied?fieldManager=fabkube&force=true" --max-time 5 \
                  --header 'Content-Type: application/apply-patch+yaml' --data-binary "@$work/record"
              }

              record_beginning() {
                check_channel || return 1
                [ ! -e "$SHARED/$channel.applied" ] || return 0
                grep -v '^[^ ]* chaincode ' "$files/$channel.digests" >"$work/digests"
                write_digests <"$work/digests"
              }
              record_end() { check_channel && write_digests <"$files/$channel.digests"; }

              for_channels() {
                while read -r channel record applied; do
                  [ -z "$channel" ] || "$1" || return 1
                done <<END
              $CHANNELS
              END
              }


              look() {
                selector='labelSelector=app.kubernetes.io/component+in+(peer,orderer)'
                : >"$work/objects"
                for place in "$@"; do
                  for list in "/apis/apps/v1/namespaces/$place/statefulsets" "/api/v1/namespaces/$place/pods"; do
                    api GET "$list?$selector" || return 1
                    cat "$work/answer" >>"$work/objects"
                  done
                done
                awk -F '"' '
                  FILENAME == ARGV[1] {
                    depth = length($1)
                    if (depth == 2 && $2 == "kind") kind = $4
                    else if (depth == 8 && $2 == "name") name = $4
                    else if (depth == 8 && $2 == "namespace") object = kind " " $4 " " name
                    else if (depth == 8 || depth == 10) value[object, $2] = (NF > 3 ? $4 : substr($3, 3) + 0)
                    else if (depth == 12 && $2 == "type") condition = $4
                    else if (depth == 12 && $2 == "status" && condition == "Ready") ready[object] = ($4 == "True")
                    else if ($2 == "restartCount" && substr($3, 3) + 0 >= 2) failing[object] = 1
                    else if ($2 == "reason" && $4 ~ /InvalidImageName|NeverPull/) failing[object] = 1
                    else if ($2 == "message" && /pull.*(not found|manifest unknown|denied|nauthorized|no match)/) failing[object] = 1
                    next
                  }
                  {
                    split($0, node, " ")
                    set = "StatefulSetList " node[1] " " node[2]
                    pod = "PodList " node[1] " " node[2] "-0"
                    is_old = value[pod, "controller-revision-hash"] != value[set, "updateRevision"]
                    if (node[4] != "" && value[set, "checksum/manifest"] "" != node[4] "") state = "unapplied"
                    else if (value[set, "generation"] != value[set, "observedGeneration"]) state = "starting"
                    else if (value[pod, "uid"] == "" || value[pod, "deletionTimestamp"] != "") state = "starting"
                    else if (ready[pod]) state = is_old ? "outdated" : "current"
                    else if (is_old) state = "stuck"
                    else state = failing[pod] ? "failing" : "starting"
                    print state, node[3], node[1], node[2], value[pod, "uid"]
                  }' "$work/objects" "$files/nodes" >"$work/states"
              }

              find_node() {
                grep -E "^($1) ($2) ($3) " "$work/states" >"$work/found" && read -r state role where name uid <"$work/found"
              }

              has_manifests() {
                if find_node unapplied '.*' "$NAMESPACE"; then
                  why="the StatefulSet $name differs from the manifests of this Job"
                  return 1
                fi
                why="the Secrets of the nodes have other certificates than your files"
                [ "$(checksum "$CERTIFICATES")" = "$CERTIFICATES_CHECKSUM" ]
              }

              choose_node() {
                look $NAMESPACES && has_manifests || return 1
                if find_node stuck '.*' "$NAMESPACE"; then return 0; fi

                why="the nodes are starting"
                find_node outdated '.*' "$NAMESPACE" || return 1
                why="the orderers have not confirmed their channels yet"
                [ -e "$SHARED/orderers.done" ] || return 1
                if find_node 'starting|stuck|failing' "orderer|$role" '.*' ||
                  { [ "$role" = peer ] && find_node outdated orderer '.*'; }; then
                  why="$name is $state" disturbed=$(date +%s)
                  return 1
                fi
                why="the last node has only just become ready"
                [ "$(since "$disturbed")" -ge "$SETTLE" ]
              }

              restart_node() {
                choose_node && renew_leases || return 1
                say "restarting $name, which has old settings or certificates"
                disturbed=$(date +%s)
                send DELETE "/api/v1/namespaces/$NAMESPACE/pods/$name-0" "{\"preconditions\": {\"uid\": \"$uid\"}}"
              }

              check_failures() {
                if find_node failing '.*' '.*'; then
                  [ "$(since "$last_healthy")" -lt 60 ] ||
                    give_up "$name does not start (\`kubectl -n $where describe pod $name-0\`, \`fabkube logs $name\`)"
                else
                  last_healthy=$(date +%s)
                fi
              }

              roll_out() {
                look "$NAMESPACE" && has_manifests || return 1
                if find_node 'outdated|stuck' '.*' "$NAMESPACE"; then
                  if choose_node; then exclusively restart_node; fi
                  left=$(grep -c '^outdated ' "$work/states")
                  [ "$left" = "$left_before" ] || { left_before=$left && progress; }
                elif find_node 'starting|failing' '.*' "$NAMESPACE"; then
                  why="$name is $state"
                else
                  last_healthy=$(date +%s)
                  return 0
                fi
                check_failures
                return 1
              }


              ask() {
                url=https://$1/participation/v1/channels$2
                shift 2
                status=$(curl --silent --show-error --connect-timeout 3 --max-time 60 --output "$work/answer" --write-out '%{http_code}' \
                  --cacert "$ADMIN/tls/ca.crt" --cert "$ADMIN/tls/tls.crt" \
                  --key "$ADMIN/tls/tls.key" "$@" "$url" 2>"$work/log") ||
                  { why=$(cat "$work/log"); return 1; }
                why="it responded with HTTP $status: $(cat "$work/answer")"
              }
              answers() { ask "$address" "/$channel" && { [ "$status" = 200 ] || [ "$status" = 404 ]; }; }

              joins() {
                ask "$address" '' --form "config-block=@$files/$channel.block" || return 1
                case $status in 201) return 0 ;; 4*) refusal=$why ;; *) return 1 ;; esac
                answers || return 1
                [ "$status" = 200 ] || refuse "$channel: the orderer at $address rejects the genesis block: $refusal"
              }

              has_metrics() { why=$(curl --silent --show-error --connect-timeout 3 --fail --max-time 10 --output "$work/answer" "$url" 2>&1); }

              join_orderers() {
                touch "$work/empty" "$work/used"
                while read -r channel address; do
                  [ -n "$channel" ] || continue
                  await "$channel: the orderer at $address did not respond" answers
                  if [ "$status" = 404 ]; then echo "$channel $address" >>"$work/empty"
                  elif ! grep -q '"height":[01][,}]' "$work/answer"; then echo "$channel" >>"$work/used"; fi
                done <<END
              $JOINS
              END
                for url in $METRICS; do
                  [ -s "$work/empty" ] || break
                  await "cannot read $url" has_metrics
                  sed -n '/ [01]$/!s/^ledger_blockchain_height{channel="\(.*\)"}.*/\1/p' "$work/answer" >>"$work/used"
                done
                while read -r channel address; do
                  if [ -e "$SHARED/$channel.applied" ] || grep -qxF "$channel" "$work/used"; then
                    refuse "$channel: the channel is in use, but the orderer at $address lacks it"
                  fi
                done <"$work/empty"

                while read -r channel address; do
                  await "$channel: the orderer at $address did not join" joins
                  say "$channel: the orderer at $address has joined the channel"
                done <"$work/empty"
              }


              checksum() { (cd "$1" && for file in *; do [ ! -f "$file" ] || sha256sum -- "$file"; done) | sort | sha256sum | cut -c -64; }

              copy_files() {
                why="they differ from those of this Job"
                rm -rf "$files" && mkdir "$files" && cp "$FILES"/* "$files" && [ "$(checksum "$files")" = "$CHECKSUM" ]
              }

              may_begin() { look "$NAMESPACE" && has_manifests && exclusively for_channels check_channel; }

              is_done() {
                cat <&4
                [ ! -e "$SHARED/failed" ] || exit 3
                if [ -e "$SHARED/orderers.done" ] && [ ! -e "$SHARED/peers.alive" ]; then
                  exclusively for_channels record_beginning || return 1
                  touch "$SHARED/peers.alive"
                  if ls "$files"/*.peers.sh >/dev/null 2>&1; then echo >&3; else touch "$SHARED/peers.done"; fi
                fi
                has_no_restore && roll_out || return 1

                why="channels and chaincodes are being set up"
                [ -z "$(find "$SHARED" -name peers.alive -mmin -1)" ] || progress
                [ -e "$SHARED/peers.done" ] && exclusively for_channels record_end
              }

              finish() {
                release_leases
                cat <&4
                [ ! -e "$SHARED/failed" ] || say "stopped: $(head -n 1 "$SHARED/failed" | tee "$TERMINATION_LOG")"
              }

              mkfifo "$work/pipe"
              touch "$SHARED/log"
              exec 3<>"$work/pipe" 4<"$SHARED/log"
              mv "$work/pipe" "$SHARED/pipe"
              LEASES=''
              trap finish EXIT
              trap 'exit 143' TERM

              await "the earlier Jobs were not replaced" replace_jobs
              await "the ConfigMaps did not get the right files" copy_files
              . "$files/network.sh"
              await "the records could not be read" for_channels check_age
              [ -z "$OBSTACLE" ] || stop "$OBSTACLE"
              await "the manifests were not applied" may_begin

              for_orgs orderers join_orderers >>"$SHARED/log" 2>&1 3>&- &
              disturbed=$(date +%s) last_healthy=$(date +%s) left_before=''
              await "the network did not become ready" is_done
              cat <&4
              say "done"
          env:
            - name: HOME
              value: /tmp
            - name: SHARED
              value: /tmp
            - name: NAMESPACE
              value: org1
            - name: JOB
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['job-name']
            - name: TIMEOUT
              value: "600"
            - name: PAUSE
              value: "1"
            - name: NETWORK
              value: ordered-by-kafka
            - name: SETTLE
              value: "6"
            - name: ACCOUNT
              value: /var/run/secrets/kubernetes.io/serviceaccount
            - name: TERMINATION_LOG
              value: /dev/termination-log
            - name: CERTIFICATES
              value: /certificates
            - name: FILES
              value: /files
            - name: CHECKSUM
              value: "8ba683880ab38904373896429ea0293afc4329dd1b61d3f4de3d40d0bcab5edb"
          resources:
            requests:
              cpu: 50m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: tmp
              mountPath: /tmp
            - name: msp-1
              mountPath: /etc/fabkube/org1-msp/msp
              readOnly: true
            - name: tls-1
              mountPath: /etc/fabkube/org1-msp/tls
              readOnly: true
            - name: files
              mountPath: /files
              readOnly: true
            - name: certificates
              mountPath: /certificates
              readOnly: true
        - name: peers
          image: docker.io/hyperledger/fabric-peer:1.4.12
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              set -eu
              work=$(mktemp -d) files=$SHARED/files why='' reported=''
              say() { printf '%s %s\n' "$(date -u +%H:%M:%S)" "$*"; }

              stop() {
                printf '%s\n' "$(printf '%s' "$1" | tr '\n' ' ')" >>"$SHARED/failed"
                exit 3
              }
              refuse() { stop "$1: run \`fabkube apply\`"; }
              give_up() {
                stop "$1. See \`fabkube status\`. Correct your files and apply them, or retry with the same files after \
              \`kubectl -n $NAMESPACE delete job $JOB\`"
              }

              await() {
                problem=$1 first_try=$(date +%s)
                shift
                progress
                until "$@"; do
                  [ "$(date +%s)" -lt "$deadline" ] || give_up "$problem within $TIMEOUT seconds: $why"
                  if [ "$(since "$first_try")" -ge 10 ] && [ "$why" != "$reported" ]; then
                    reported=$why
                    say "waiting: $why"
                  fi
                  sleep "$PAUSE"
                done
              }
              progress() { deadline=$(($(date +%s) + TIMEOUT)); }
              since() { echo $(($(date +%s) - $1)); }

              for_orgs() {
                workers=''
                for variables in "$files"/*."$1".sh; do
                  [ -e "$variables" ] || continue
                  (
                    work=$(mktemp -d)
                    . "$variables"
                    "$2"
                  ) &
                  workers="$workers $!"
                done
                for worker in $workers; do wait "$worker" || give_up "the script for the $1 has failed"; done
                touch "$SHARED/$1.done"
              }

              by_peer() {
                at=$1
                shift
                touch "$SHARED/peers.alive"
                CORE_PEER_ADDRESS=$at peer "$@" >"$work/said" 2>"$work/log" </dev/null && return 0
                why=$(grep '^Error' "$work/log" || grep . "$work/log" | tail -n 1)
                return 1
              }

              by_one_of() {
                candidates=$1
                shift
                while read -r orderer root; do
                  tls=''
                  if [ "$TLS" = true ]; then
                    tls="--tls --cafile $files/$root --clientauth"
                    tls="$tls --certfile $CORE_PEER_TLS_CLIENTCERT_FILE --keyfile $CORE_PEER_TLS_CLIENTKEY_FILE"
                  fi
                  by_peer "$PEER" "$@" -o "$orderer" $tls && return 0
                done <<END
              $candidates
              END
                return 1
              }
              by_orderer() { by_one_of "$ORDERERS" "$@"; }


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
                  [ "$(head -c 36 "$work/block" | sha256sum)" = "$(head -c 36 "$block" | sha256sum)" ] && return 0
                  why="the peer at $address has joined another channel with the same name"
                  stop "$channel: $why: see \`fabkube explain FK0915\`"
                else
                  case $why in *"can't read the block"*) ;; *) return 1 ;; esac
                fi
              }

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

              has_anchors() {
                by_orderer channel fetch config "$work/block" -c "$channel" || return 1
                for host in $(printf '%s' "$anchors" | tr , ' '); do
                  tr '\000' ' ' <"$work/block" | LC_ALL=C grep -qE "^.?$host$(printf '\020')" || return 1
                done
              }

              sets_anchors() {
                has_anchors && return 0
                submits "set the anchor peers" update -f "$files/$MSP_ID.$channel.anchors.tx" || return 1
                why="the update is not in the channel yet"
                has_anchors
              }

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

              await_blocks() {
                asked=''
                for_lines "$JOINS" await_peer
              }


              installs() {
                by_peer "$address" lifecycle chaincode queryinstalled || return 1
                grep -q "Package ID: $id," "$work/said" || by_peer "$address" lifecycle chaincode install "$files/$package"
              }

              ask() { by_peer "$PEER" "$@" --output json && found=$(tr -d ' \t\n' <"$work/said"); }
              says() { case $found in *"$1"*) ;; *) return 1 ;; esac; }

              with() {
                how=$1
                shift
                [ -z "$kind" ] || set -- "$@" "$kind" "$policy"
                [ -z "$init" ] || set -- "$@" --init-required
                [ -z "$endorsement" ] || set -- "$@" -E "$endorsement"
                [ -z "$validation" ] || set -- "$@" -V "$validation"
                [ -z "$file" ] || set -- "$@" --collections-config "$files/$file"
                "$how" lifecycle chaincode "$@" -C "$channel" -n "$name" -v "$version" --sequence "$next"
              }

              look() {
                committed=0
                if ask lifecycle chaincode querycommitted -C "$channel" -n "$name"; then
                  committed=$(printf '%s' "$found" | sed 's/.*"sequence":\([0-9]*\).*/\1/')
                  says "\"version\":\"$version\"" || refuse "$what: the channel has another version"
                else case $why in *"is not defined"*) ;; *) return 1 ;; esac; fi
              }

              is_served() {
                for address in $(printf '%s\n' "$SERVERS" | grep -F "$name $version " | grep "^$name " | cut -d ' ' -f 3); do
                  why="no chaincode server accepts connections at $address yet"
                  host=$(echo "$address" | sed 's/:[^:]*$//') port=$(echo "$address" | sed 's/.*://')
                  timeout 5 bash -c ': <"/dev/tcp/$0/$1"' "$host" "$port" 2>"$work/log" ||
                    nc -z -w 5 "$host" "$port" 2>"$work/log" || return 1
                done
              }

              approves() {
                look || return 1
                [ "$next" -ge "$committed" ] || return 0
                waits=true
                if [ "$next" != "$committed" ]; then :
                elif ask lifecycle chaincode queryapproved -C "$channel" -n "$name" --sequence "$next"; then
                  if [ -n "$package" ]; then expected=$package; else expected=Unavailable; fi
                  says "\"$expected\"" || refuse "$what: the organization runs another package"
                  if grep -qs " chaincode $name\$" "$SHARED/$channel.applied"; then return 0; fi
                  waits=false
                else case $why in *"could not fetch approved"* | *"public hash"*) ;; *) return 1 ;; esac; fi
                set -- --waitForEvent=$waits
                [ -z "$package" ] || set -- "$@" --package-id "$package"
                if [ -n "$approvers" ]; then
                  choose "$approvers" has_channel || return 1
                  set -- "$@" $endorsing
                fi
                with by_orderer approveformyorg "$@" && return 0
                case $why in
                  *"different parameters"* | *"existing collection"*) refuse "$what: the channel has another definition" ;;
                  *"unchanged content"* | *"redefine the current committed sequence"*) ;;
                  *) return 1 ;;
                esac
              }

              choose() {
                while read -r alternative; do choose_for "$alternative" "$2" && return 0; done <<END
              $(printf '%s' "$1" | tr ';' '\n')
              END
                return 1
              }
              choose_for() {
                endorsing='' chosen='' sum=$1
                while read -r org msp root addresses; do
                  case " $1 " in *" $org "* | *"@$msp "*) ;; *) continue ;; esac
                  ready=0
                  for address in $addresses; do
                    options="--peerAddresses $address"
                    if [ "$TLS" = true ]; then options="$options --tlsRootCertFiles $files/$root"; fi
                    "$2" || continue
                    endorsing="$endorsing $options" ready=$((ready + 1))
                    case $1 in *"@$msp ==$ready)"*) break ;; *"@$msp =="* | *"@$msp >"[1-9]*) ;; *) break ;; esac
                  done
                  [ "$ready" != 0 ] || continue
                  chosen="$chosen $msp" sum=$(printf '%s' "$sum" | sed "s/@$msp /$ready/g")
                done <<END
              $PEERS
              END
                why="too few peers are ready for the endorsement policy"
                [ $(($(printf '%s' "$sum" | sed 's/^[^(]*//; s/@[^ ]* /0/g'))) = 1 ]
              }
              has_channel() { ask lifecycle chaincode querycommitted -C "$channel" $options; }
              has_approval() { with ask checkcommitreadiness $options && says "\"$msp\":true"; }
              has_definition() { ask lifecycle chaincode querycommitted -C "$channel" -n "$name" $options; }

              all_have_approved() {
                with ask checkcommitreadiness || return 1
                for msp in $(printf '%s\n' "$PEERS" | cut -d ' ' -f 2); do
                  why="$msp has not approved it yet"
                  ! says "\"$msp\":false" || return 1
                done
              }

              commits() {
                look || return 1
                [ "$committed" = "$next" ] && says "\"$MSP_ID\":true" && return 0
                [ "$committed" -lt "$next" ] || { next=$committed; approves; return; }
                why="no organization has committed it yet"
                [ -n "$endorsers" ] || return 1
                [ "$endorsers" != others ] || refuse "$what: only other companies can commit it"
                [ "$(since "$first_try")" -ge $((TIMEOUT / 10)) ] || all_have_approved || return 1
                if ! choose "$endorsers" has_approval; then
                  why="too few organizations have approved it:$chosen"
                  [ -n "$chosen" ] || why="$why none"
                  return 1
                fi
                with by_orderer commit $endorsing
              }

              reaches_chaincode() {
                has_definition || return 1
                by_peer "$PEER" chaincode query -C "$channel" -n "$name" -c "$arguments" $options || case $why in
                  *"error in simulation"* | *"make sure the chaincode"*) return 1 ;;
                  *"endorsement failure"*) ;;
                  *) return 1 ;;
                esac
                initialized=true
              }

              initializes() {
                if ! choose "$init" has_definition; then
                  initialized=false
                  choose "$init" reaches_chaincode || "$initialized"
                  return
                fi
                by_orderer chaincode invoke -C "$channel" -n "$name" --isInit -c "$arguments" --waitForEvent $endorsing ||
                  case $why in *"already initialized"*) ;; *) return 1 ;; esac
              }

              set_up_chaincodes() {
                while IFS='|' read -r channel name version sequence init arguments \
                  endorsement validation file package approvers endorsers kind policy; do
                  [ -n "$channel" ] || continue
                  [ -n "$sequence" ] || sequence=0
                  what="$channel: $name $version"
                  await "$what: no peer returned the channel's definition" look
                  [ "$committed" != 0 ] || await "$what: did not start" is_served
                  next=$((committed > 0 ? committed - 1 : 0))
                  while next=$((next + 1)); do
                    await "$what: could not approve it" approves
                    await "$what: was not committed" commits
                    [ "$next" -lt "$sequence" ] || break
                  done
                  [ -z "$init" ] || [ -z "$endorsers" ] || await "$what: could not initialize it" initializes
                  say "$what is ready (sequence $next)"
                done <<END
              $DEFINITIONS
              END
              }


              install_chaincodes() {
                while read -r id package address; do
                  [ -z "$id" ] || await "the peer at $address did not install the package $id" installs
                done <<END
              $INSTALLS
              END
              }

              set_up() {
                export CORE_PEER_LOCALMSPID="$MSP_ID" CORE_PEER_MSPCONFIGPATH="$ADMIN/msp"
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
              exec 4<>"$SHARED/pipe" 3<"$SHARED/pipe" 4>&-
              read -r _ <&3 || exit 0
              . "$files/network.sh"
              for_orgs peers set_up >>"$SHARED/log" 2>&1 &
              read -r _ <&3 || true
          workingDir: /tmp
          env:
            - name: HOME
              value: /tmp
            - name: SHARED
              value: /tmp
            - name: NAMESPACE
              value: org1
            - name: JOB
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['job-name']
            - name: TIMEOUT
              value: "600"
            - name: PAUSE
              value: "1"
          resources:
            requests:
              cpu: 50m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: tmp
              mountPath: /tmp
            - name: msp-1
              mountPath: /etc/fabkube/org1-msp/msp
              readOnly: true
            - name: tls-1
              mountPath: /etc/fabkube/org1-msp/tls
              readOnly: true
      volumes:
        - name: tmp
          emptyDir: {}
        - name: msp-1
          secret:
            secretName: org1-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.org1.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.org1.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@org1.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls-1
          secret:
            secretName: org1-admin-tls
            defaultMode: 288
        - name: files
          projected:
            sources:
              - configMap:
                  name: ordered-by-kafka-job-channel-mychannel
              - configMap:
                  name: ordered-by-kafka-job-network
              - configMap:
                  name: ordered-by-kafka-job-org-org1
        - name: certificates
          projected:
            sources:
              - secret:
                  name: org1-peer0-msp
                  items:
                    - key: cert.pem
                      path: org1-peer0-msp
              - secret:
                  name: org1-peer0-tls
                  items:
                    - key: tls.crt
                      path: org1-peer0-tls
              - secret:
                  name: org1-peer1-msp
                  items:
                    - key: cert.pem
                      path: org1-peer1-msp
              - secret:
                  name: org1-peer1-tls
                  items:
                    - key: tls.crt
                      path: org1-peer1-tls
