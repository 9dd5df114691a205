---
# Source: flow/steps/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: contracts-flow
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
automountServiceAccountToken: false
---
# Source: flow/steps/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: contracts-flow
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
rules:
  - apiGroups:
      - argoproj.io
    resources:
      - workflowtaskresults
    verbs:
      - create
      - patch
---
# Source: flow/steps/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: contracts-flow
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: contracts-flow
subjects:
  - kind: ServiceAccount
    name: contracts-flow
    namespace: fabric
---
# Source: flow/steps/workflow.yaml.j2
apiVersion: argoproj.io/v1alpha1
kind: Workflow
metadata:
  name: contracts-chaincodes-1
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
spec:
  entrypoint: all
  serviceAccountName: contracts-flow
  automountServiceAccountToken: true
  securityContext:
    fsGroup: 7051
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 7051
    runAsNonRoot: true
    runAsUser: 7051
    seccompProfile:
      type: RuntimeDefault
  podSpecPatch: '{"automountServiceAccountToken": true, "initContainers": [{"name": "init", "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}}}], "containers": [{"name": "wait", "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}}}]}'
  ttlStrategy:
    secondsAfterCompletion: 86400
  podMetadata:
    labels:
      app.kubernetes.io/component: flow
      app.kubernetes.io/instance: contracts
      app.kubernetes.io/managed-by: fabkube
      app.kubernetes.io/name: fabric-flow
      app.kubernetes.io/part-of: contracts
  templates:
    - name: all
      steps:
        - - name: org1-define-chaincodes
            template: org1-define-chaincodes
          - name: org2-define-chaincodes
            template: org2-define-chaincodes
    - name: org1-define-chaincodes
      retryStrategy:
        limit: 3
      container:
        name: step
        image: docker.io/hyperledger/fabric-peer:2.5.16
        imagePullPolicy: IfNotPresent
        command:
          - sh
          - -c
          - |
            # Installs chaincodes on an org's peers, approves their definitions for the org, and commits those that this org must commit. Variables:
            # INSTALLS: a line for each package and peer, `id file host:port`.
            # DEFINITIONS: a line for each chaincode and channel, with fields separated by `|` (see the loop at the end). `init`: the orgs that initialize
            #   the chaincode, if it needs that. `endorsers`: only if this org commits the definition, an expression that is 1 if enough orgs endorse
            #   the commit; `@MSP-ID ` stands for 1 if that org endorses it, else for 0.
            # SERVERS: a line for each chaincode server that the peers connect to, `name version host:port`.
            # PEERS: the peers of all orgs. ORDERERS: all orderers, `host:port root`.
            # FILES: the folder with packages and root certificates.
            # TIMEOUT: how many seconds to wait for nodes and other orgs.
            set -eu
            work=$(mktemp -d)
            trap 'rm -rf "$work"' EXIT
            trap 'stop "received SIGTERM"' TERM

            say() { printf '%s %s\n' "$(date -u +%H:%M:%S)" "$*"; }
            stop() { say "stopped: $*"; exit 1; }

            # Prints why the script waits: after ten seconds, and when the reason changes: tell SINCE
            tell() {
              if [ $(($(date +%s) - $1)) -ge 10 ] && [ "${why:-}" != "${told:-}" ]; then
                told=$why
                say "waiting: $why"
              fi
            }

            # Repeats a command until it succeeds or the time is over; the reason is then in `why`: await SECONDS COMMAND...
            await() {
              begun=$(date +%s)
              end=$((begun + $1))
              shift
              until "$@"; do
                [ "$(date +%s)" -lt "$end" ] || return 1
                tell "$begun"
                sleep "${PAUSE:-2}"
              done
            }
            # Usage information may follow the error.
            reason() { grep '^Error' "$work/log" || grep . "$work/log" | tail -n 1; }

            # by_peer ADDRESS ARGUMENT...
            by_peer() {
              at=$1
              shift
              CORE_PEER_ADDRESS=$at peer "$@" >"$work/said" 2>"$work/log" </dev/null && return 0
              why=$(reason)
              return 1
            }

            # With one orderer: by_this_orderer ADDRESS ROOT ARGUMENT...
            by_this_orderer() {
              at_orderer=$1
              tls=''
              if [ "$CORE_PEER_TLS_ENABLED" = true ]; then tls="--tls --cafile $FILES/$2"; fi
              shift 2
              # shellcheck disable=SC2086
              peer "$@" -o "$at_orderer" $tls >"$work/said" 2>"$work/log" </dev/null && return 0
              why=$(reason)
              return 1
            }

            # With the first orderer that accepts it, because some may be down: by_orderer ARGUMENT...
            by_orderer() {
              while read -r each root; do
                by_this_orderer "$each" "$root" "$@" && return 0
              done <<END
            $ORDERERS
            END
              return 1
            }
            # The options of `peer` for an endorsing peer: peer_at ADDRESS ROOT
            peer_at() {
              printf '%s' "--peerAddresses $1"
              if [ "$CORE_PEER_TLS_ENABLED" = true ]; then printf ' %s' "--tlsRootCertFiles $FILES/$2"; fi
            }

            # Sets `endorsing` to the options of `peer` for one peer of each org: choose ORG... It chooses other peers each time, because some may be
            # down. PEERS has a line for each org, `org MSP-ID root host:port...`.
            turn=0
            choose() {
              wanted=" $* "
              endorsing=''
              while read -r org _ root addresses; do
                case $wanted in *" $org "*) ;; *) continue ;; esac
                # shellcheck disable=SC2086
                set -- $addresses
                shift $((turn % $#))
                endorsing="$endorsing $(peer_at "$1" "$root")"
              done <<END
            $PEERS
            END
              turn=$((turn + 1))
            }

            # Installs a package on a peer, unless it is installed already: has ID FILE ADDRESS
            has() {
              by_peer "$3" lifecycle chaincode queryinstalled || return 1
              if grep -q "Package ID: $1," "$work/said"; then did="already has"; return 0; fi
              by_peer "$3" lifecycle chaincode install "$FILES/$2" || return 1
              did="has installed"
            }

            # Sets `committed` to the sequence of the channel's definition (0 if there is none), and `same` to `yes` if it matches the files. Peers print
            # the definition as JSON.
            look() {
              committed=0
              same=no
              if ! by_peer "$CORE_PEER_ADDRESS" lifecycle chaincode querycommitted -C "$channel" -n "$name" --output json; then
                case $why in *"is not defined"*) return 0 ;; *) return 1 ;; esac
              fi
              found=$(tr -d ' \t\n' <"$work/said")
              committed=$(printf '%s' "$found" | sed 's/.*"sequence":\([0-9]*\).*/\1/')
              # Only the names of collections are compared. Other changes need a higher `sequence`.
              if [ "$committed" -lt "${sequence:-0}" ]; then return 0; fi
              says "\"version\":\"$version\"" && says "\"validation_parameter\":\"$parameter\"" || return 0
              says "\"endorsement_plugin\":\"${endorsement:-escc}\"" && says "\"validation_plugin\":\"${validation:-vscc}\"" || return 0
              if says '"init_required":true'; then [ -n "$init" ] || return 0; else [ -z "$init" ] || return 0; fi
              number=0
              for collection in $collections; do
                says "\"StaticCollectionConfig\":{\"name\":\"$collection\"" || return 0
                number=$((number + 1))
              done
              [ "$number" = "$(printf '%s' "$found" | sed 's/"StaticCollectionConfig"/\n&/g' | grep -c '^"StaticCollectionConfig"')" ] || return 0
              same=yes
            }
            says() { case $found in *"$1"*) return 0 ;; *) return 1 ;; esac; }

            # Runs a lifecycle command with the options of the definition: run COMMAND SEQUENCE OPTION...
            run() {
              command=$1
              number=$2
              shift 2
              if [ -n "$kind" ]; then set -- "$@" "$kind" "$policy"; fi
              if [ -n "$init" ]; then set -- "$@" --init-required; fi
              if [ -n "$endorsement" ]; then set -- "$@" --endorsement-plugin "$endorsement"; fi
              if [ -n "$validation" ]; then set -- "$@" --validation-plugin "$validation"; fi
              if [ -n "$file" ]; then set -- "$@" --collections-config "$FILES/$file"; fi
              set -- lifecycle chaincode "$command" --channelID "$channel" --name "$name" --version "$version" --sequence "$number" "$@"
              if [ "$command" = checkcommitreadiness ]; then by_peer "$CORE_PEER_ADDRESS" "$@" --output json; else by_orderer "$@"; fi
            }

            # Asks a peer which orgs have approved the definition: ask SEQUENCE OPTION...
            ask() { run checkcommitreadiness "$@" && found=$(tr -d ' \t\n' <"$work/said"); }

            # Whether a port accepts connections: is_open HOST:PORT. Some images have bash, others nc.
            is_open() {
              if command -v bash >"$work/said"; then timeout 5 bash -c ': <"/dev/tcp/$0/$1"' "${1%:*}" "${1##*:}" 2>"$work/log"
              elif command -v nc >"$work/said"; then nc -z -w 5 "${1%:*}" "${1##*:}" 2>"$work/log"
              fi
            }

            # Whether the chaincode's server runs, if it has one. After the approval or the commit, peers no longer call the old package.
            is_served() {
              while read -r server number address; do
                [ "$server $number" = "$name $version" ] || continue
                why="no chaincode server accepts connections at $address yet"
                is_open "$address" || return 1
              done <<END
            $SERVERS
            END
            }

            # Approves the definition with the org's package, unless it has done so already: is_approved SEQUENCE
            is_approved() {
              # Another org may have committed it already. Older definitions need no approval.
              look || return 1
              if [ "$1" -lt "$committed" ]; then return 0; fi
              if by_peer "$CORE_PEER_ADDRESS" lifecycle chaincode queryapproved -C "$channel" -n "$name" --sequence "$1" --output json &&
                grep -q "\"${package:-Unavailable}\"" "$work/said"; then
                # Before the commit, the org may have approved a different definition.
                if [ "$1" -le "$committed" ]; then return 0; fi
                ask "$1" || return 1
                if says "\"$CORE_PEER_LOCALMSPID\":true"; then return 0; fi
              fi
              if [ -n "$package" ]; then set -- "$1" --package-id "$package"; fi
              run approveformyorg "$@" || return 1
              say "$channel: $name $version is approved (sequence $1)"
            }

            # Whether enough orgs endorse the commit, with a peer of each in `endorsing`: is_endorsed SEQUENCE. The commit fails if one of these peers is
            # down, or if its org has not approved the definition.
            is_endorsed() {
              ask "$1" || return 1
              approvals=$found sum=$endorsers endorsing='' missing=''
              while read -r _ msp root addresses; do
                case $sum in *"@$msp "*) ;; *) continue ;; esac
                case $approvals in *"\"$msp\":true"*) ;; *) missing="$missing, $msp has not approved it"; continue ;; esac
                for address in $addresses; do
                  options=$(peer_at "$address" "$root")
                  # shellcheck disable=SC2086
                  ask "$1" $options || continue
                  why="$address has not received the approval of $msp yet"
                  says "\"$msp\":true" || continue
                  endorsing="$endorsing $options"
                  sum=$(printf '%s' "$sum" | sed "s/@$msp /1/g")
                  continue 2
                done
                missing="$missing, $why"
              done <<END
            $PEERS
            END
              why="too few organizations endorse it: ${missing#, }"
              [ $(($(printf '%s' "$sum" | sed 's/@[^ ]* /0/g'))) = 1 ]
            }

            # Commits the definition, unless the channel has it already: is_committed SEQUENCE
            is_committed() {
              look || return 1
              if [ "$committed" -ge "$1" ]; then return 0; fi
              why="no organization has committed it yet"
              [ -n "$endorsers" ] || return 1
              is_endorsed "$1" || return 1
              # shellcheck disable=SC2086
              run commit "$1" $endorsing && say "$channel: $name $version is committed (sequence $1)"
            }

            # Initializes a chaincode, unless it is initialized already: is_initialized ORG...
            is_initialized() {
              choose "$1"
              # shellcheck disable=SC2086
              by_peer "$CORE_PEER_ADDRESS" chaincode query -C "$channel" -n "$name" -c "$arguments" $endorsing && return 0
              case $why in
                *"must call as init first"*) ;;
                # The chaincode itself returned the error, so it is initialized. An error in simulation means that the peer could not call it.
                *"error in simulation"*) return 1 ;;
                *"endorsement failure during query"*) return 0 ;;
                *) return 1 ;;
              esac
              choose "$@"
              # shellcheck disable=SC2086
              by_orderer chaincode invoke -C "$channel" -n "$name" --isInit -c "$arguments" --waitForEvent $endorsing &&
                say "$channel: $name $version is initialized"
            }

            while read -r id package address; do
              [ -n "$id" ] || continue
              await "$TIMEOUT" has "$id" "$package" "$address" || stop "the peer at $address did not install the package $id within $TIMEOUT seconds: $why"
              say "the peer at $address $did the package $id"
            done <<END
            $INSTALLS
            END
            while IFS='|' read -r channel name version sequence init arguments endorsement validation parameter collections file package endorsers kind policy; do
              [ -n "$channel" ] || continue
              what="$channel: $name $version"
              # Sequence numbers have no gaps, so a new definition with `sequence: 2` takes two commits.
              next=0
              while [ "$next" = 0 ] || [ "$next" -lt "${sequence:-0}" ]; do
                await "$TIMEOUT" look || stop "$what: no peer returned the channel's definition within $TIMEOUT seconds: $why"
                next=$committed
                if [ "$same" = no ]; then
                  next=$((committed + 1))
                  [ "$next" -le "${sequence:-$next}" ] ||
                    stop "$what: the channel's definition (sequence $committed) differs from your files: if your files are newer, write \`sequence: $next\` in network.yaml, else change them to match the channel"
                fi
                await "$TIMEOUT" is_served || stop "$what: did not start within $TIMEOUT seconds: $why"
                await "$TIMEOUT" is_approved "$next" || stop "$what: could not approve it within $TIMEOUT seconds: $why"
                await "$TIMEOUT" is_committed "$next" || stop "$what: was not committed within $TIMEOUT seconds: $why"
              done
              if [ -n "$init" ] && [ -n "$endorsers" ]; then
                # shellcheck disable=SC2086
                await "$TIMEOUT" is_initialized $init || stop "$what: could not initialize it within $TIMEOUT seconds: $why"
              fi
              say "$what is ready (sequence $next)"
            done <<END
            $DEFINITIONS
            END
            say "done"
        workingDir: /tmp
        env:
          - name: HOME
            value: /tmp
          - name: FILES
            value: /flow
          - name: TIMEOUT
            value: "600"
          - name: CORE_PEER_LOCALMSPID
            value: Org1MSP
          - name: CORE_PEER_MSPCONFIGPATH
            value: /etc/hyperledger/msp
          - name: CORE_PEER_TLS_ENABLED
            value: "true"
          - name: CORE_PEER_TLS_ROOTCERT_FILE
            value: /etc/hyperledger/tls/ca.crt
          - name: CORE_PEER_TLS_CLIENTCERT_FILE
            value: /etc/hyperledger/tls/tls.crt
          - name: CORE_PEER_TLS_CLIENTKEY_FILE
            value: /etc/hyperledger/tls/tls.key
          - name: INSTALLS
            value: |-
              assets_1.0:a417a37d06fc5d4153c6ab964cb5f06845e975d7c6f5f72d60a67a40287d8432 Org1MSP.assets_1.0.tgz org1-peer0.fabric.svc.cluster.local:7051
              assets_1.0:a417a37d06fc5d4153c6ab964cb5f06845e975d7c6f5f72d60a67a40287d8432 Org1MSP.assets_1.0.tgz org1-peer1.fabric.svc.cluster.local:7051
              assets_1.1:1eaf3c578cd40dbc11048b43797010d7d945513db542a5fd8c90c8b58f9c2c80 Org1MSP.assets_1.1.tgz org1-peer0.fabric.svc.cluster.local:7051
              assets_1.1:1eaf3c578cd40dbc11048b43797010d7d945513db542a5fd8c90c8b58f9c2c80 Org1MSP.assets_1.1.tgz org1-peer1.fabric.svc.cluster.local:7051
          - name: DEFINITIONS
            value: |-
              mychannel|assets|1.1|||{"Args":["init"]}|||CiwSDBIKCAISAggAEgIIARoNEgsKB09yZzFNU1AQAxoNEgsKB09yZzJNU1AQAw==|prices|assets_1.1.collections.json|assets_1.1:1eaf3c578cd40dbc11048b43797010d7d945513db542a5fd8c90c8b58f9c2c80|(@Org1MSP +@Org2MSP >=2)|--signature-policy|AND('Org1MSP.peer', 'Org2MSP.peer')
              mychannel|audit|1.0|||{"Args":["init"]}|||ChkSCBIGCAESAggAGg0SCwoHT3JnMk1TUBAD||||(@Org1MSP +@Org2MSP >=2)|--signature-policy|OR('Org2MSP.peer')
          - name: SERVERS
            value: |-
              assets 1.0 org1-peer0-cc-assets-1-0.fabric.svc.cluster.local:9999
              assets 1.0 org1-peer1-cc-assets-1-0.fabric.svc.cluster.local:9999
              assets 1.1 org1-peer0-cc-assets-1-1.fabric.svc.cluster.local:9999
              assets 1.1 org1-peer1-cc-assets-1-1.fabric.svc.cluster.local:9999
          - name: PEERS
            value: |-
              org1 Org1MSP org1.fabric.pem org1-peer0.fabric.svc.cluster.local:7051 org1-peer1.fabric.svc.cluster.local:7051
              org2 Org2MSP org2.fabric.pem org2-peer0.fabric.svc.cluster.local:7051
          - name: ORDERERS
            value: orderer-orderer0.fabric.svc.cluster.local:7050 orderer.fabric.pem
          - name: CORE_PEER_ADDRESS
            value: org1-peer0.fabric.svc.cluster.local:7051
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
          - name: msp
            mountPath: /etc/hyperledger/msp
            readOnly: true
          - name: tls
            mountPath: /etc/hyperledger/tls
            readOnly: true
          - name: files
            mountPath: /flow
            readOnly: true
      volumes:
        - name: tmp
          emptyDir: {}
        - name: msp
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
        - name: tls
          secret:
            secretName: org1-admin-tls
            defaultMode: 288
        - name: files
          projected:
            sources:
              - configMap:
                  name: contracts-flow-collections
              - configMap:
                  name: contracts-flow-orderers
              - configMap:
                  name: contracts-flow-peers
              - configMap:
                  name: org1-cc-assets-1-0-package
              - configMap:
                  name: org1-cc-assets-1-1-package
    - name: org2-define-chaincodes
      retryStrategy:
        limit: 3
      container:
        name: step
        image: docker.io/hyperledger/fabric-peer:2.5.16
        imagePullPolicy: IfNotPresent
        command:
          - sh
          - -c
          - |
            # Installs chaincodes on an org's peers, approves their definitions for the org, and commits those that this org must commit. Variables:
            # INSTALLS: a line for each package and peer, `id file host:port`.
            # DEFINITIONS: a line for each chaincode and channel, with fields separated by `|` (see the loop at the end). `init`: the orgs that initialize
            #   the chaincode, if it needs that. `endorsers`: only if this org commits the definition, an expression that is 1 if enough orgs endorse
            #   the commit; `@MSP-ID ` stands for 1 if that org endorses it, else for 0.
            # SERVERS: a line for each chaincode server that the peers connect to, `name version host:port`.
            # PEERS: the peers of all orgs. ORDERERS: all orderers, `host:port root`.
            # FILES: the folder with packages and root certificates.
            # TIMEOUT: how many seconds to wait for nodes and other orgs.
            set -eu
            work=$(mktemp -d)
            trap 'rm -rf "$work"' EXIT
            trap 'stop "received SIGTERM"' TERM

            say() { printf '%s %s\n' "$(date -u +%H:%M:%S)" "$*"; }
            stop() { say "stopped: $*"; exit 1; }

            # Prints why the script waits: after ten seconds, and when the reason changes: tell SINCE
            tell() {
              if [ $(($(date +%s) - $1)) -ge 10 ] && [ "${why:-}" != "${told:-}" ]; then
                told=$why
                say "waiting: $why"
              fi
            }

            # Repeats a command until it succeeds or the time is over; the reason is then in `why`: await SECONDS COMMAND...
            await() {
              begun=$(date +%s)
              end=$((begun + $1))
              shift
              until "$@"; do
                [ "$(date +%s)" -lt "$end" ] || return 1
                tell "$begun"
                sleep "${PAUSE:-2}"
              done
            }
            # Usage information may follow the error.
            reason() { grep '^Error' "$work/log" || grep . "$work/log" | tail -n 1; }

            # by_peer ADDRESS ARGUMENT...
            by_peer() {
              at=$1
              shift
              CORE_PEER_ADDRESS=$at peer "$@" >"$work/said" 2>"$work/log" </dev/null && return 0
              why=$(reason)
              return 1
            }

            # With one orderer: by_this_orderer ADDRESS ROOT ARGUMENT...
            by_this_orderer() {
              at_orderer=$1
              tls=''
              if [ "$CORE_PEER_TLS_ENABLED" = true ]; then tls="--tls --cafile $FILES/$2"; fi
              shift 2
              # shellcheck disable=SC2086
              peer "$@" -o "$at_orderer" $tls >"$work/said" 2>"$work/log" </dev/null && return 0
              why=$(reason)
              return 1
            }

            # With the first orderer that accepts it, because some may be down: by_orderer ARGUMENT...
            by_orderer() {
              while read -r each root; do
                by_this_orderer "$each" "$root" "$@" && return 0
              done <<END
            $ORDERERS
            END
              return 1
            }
            # The options of `peer` for an endorsing peer: peer_at ADDRESS ROOT
            peer_at() {
              printf '%s' "--peerAddresses $1"
              if [ "$CORE_PEER_TLS_ENABLED" = true ]; then printf ' %s' "--tlsRootCertFiles $FILES/$2"; fi
            }

            # Sets `endorsing` to the options of `peer` for one peer of each org: choose ORG... It chooses other peers each time, because some may be
            # down. PEERS has a line for each org, `org MSP-ID root host:port...`.
            turn=0
            choose() {
              wanted=" $* "
              endorsing=''
              while read -r org _ root addresses; do
                case $wanted in *" $org "*) ;; *) continue ;; esac
                # shellcheck disable=SC2086
                set -- $addresses
                shift $((turn % $#))
                endorsing="$endorsing $(peer_at "$1" "$root")"
              done <<END
            $PEERS
            END
              turn=$((turn + 1))
            }

            # Installs a package on a peer, unless it is installed already: has ID FILE ADDRESS
            has() {
              by_peer "$3" lifecycle chaincode queryinstalled || return 1
              if grep -q "Package ID: $1," "$work/said"; then did="already has"; return 0; fi
              by_peer "$3" lifecycle chaincode install "$FILES/$2" || return 1
              did="has installed"
            }

            # Sets `committed` to the sequence of the channel's definition (0 if there is none), and `same` to `yes` if it matches the files. Peers print
            # the definition as JSON.
            look() {
              committed=0
              same=no
              if ! by_peer "$CORE_PEER_ADDRESS" lifecycle chaincode querycommitted -C "$channel" -n "$name" --output json; then
                case $why in *"is not defined"*) return 0 ;; *) return 1 ;; esac
              fi
              found=$(tr -d ' \t\n' <"$work/said")
              committed=$(printf '%s' "$found" | sed 's/.*"sequence":\([0-9]*\).*/\1/')
              # Only the names of collections are compared. Other changes need a higher `sequence`.
              if [ "$committed" -lt "${sequence:-0}" ]; then return 0; fi
              says "\"version\":\"$version\"" && says "\"validation_parameter\":\"$parameter\"" || return 0
              says "\"endorsement_plugin\":\"${endorsement:-escc}\"" && says "\"validation_plugin\":\"${validation:-vscc}\"" || return 0
              if says '"init_required":true'; then [ -n "$init" ] || return 0; else [ -z "$init" ] || return 0; fi
              number=0
              for collection in $collections; do
                says "\"StaticCollectionConfig\":{\"name\":\"$collection\"" || return 0
                number=$((number + 1))
              done
              [ "$number" = "$(printf '%s' "$found" | sed 's/"StaticCollectionConfig"/\n&/g' | grep -c '^"StaticCollectionConfig"')" ] || return 0
              same=yes
            }
            says() { case $found in *"$1"*) return 0 ;; *) return 1 ;; esac; }

            # Runs a lifecycle command with the options of the definition: run COMMAND SEQUENCE OPTION...
            run() {
              command=$1
              number=$2
              shift 2
              if [ -n "$kind" ]; then set -- "$@" "$kind" "$policy"; fi
              if [ -n "$init" ]; then set -- "$@" --init-required; fi
              if [ -n "$endorsement" ]; then set -- "$@" --endorsement-plugin "$endorsement"; fi
              if [ -n "$validation" ]; then set -- "$@" --validation-plugin "$validation"; fi
              if [ -n "$file" ]; then set -- "$@" --collections-config "$FILES/$file"; fi
              set -- lifecycle chaincode "$command" --channelID "$channel" --name "$name" --version "$version" --sequence "$number" "$@"
              if [ "$command" = checkcommitreadiness ]; then by_peer "$CORE_PEER_ADDRESS" "$@" --output json; else by_orderer "$@"; fi
            }

            # Asks a peer which orgs have approved the definition: ask SEQUENCE OPTION...
            ask() { run checkcommitreadiness "$@" && found=$(tr -d ' \t\n' <"$work/said"); }

            # Whether a port accepts connections: is_open HOST:PORT. Some images have bash, others nc.
            is_open() {
              if command -v bash >"$work/said"; then timeout 5 bash -c ': <"/dev/tcp/$0/$1"' "${1%:*}" "${1##*:}" 2>"$work/log"
              elif command -v nc >"$work/said"; then nc -z -w 5 "${1%:*}" "${1##*:}" 2>"$work/log"
              fi
            }

            # Whether the chaincode's server runs, if it has one. After the approval or the commit, peers no longer call the old package.
            is_served() {
              while read -r server number address; do
                [ "$server $number" = "$name $version" ] || continue
                why="no chaincode server accepts connections at $address yet"
                is_open "$address" || return 1
              done <<END
            $SERVERS
            END
            }

            # Approves the definition with the org's package, unless it has done so already: is_approved SEQUENCE
            is_approved() {
              # Another org may have committed it already. Older definitions need no approval.
              look || return 1
              if [ "$1" -lt "$committed" ]; then return 0; fi
              if by_peer "$CORE_PEER_ADDRESS" lifecycle chaincode queryapproved -C "$channel" -n "$name" --sequence "$1" --output json &&
                grep -q "\"${package:-Unavailable}\"" "$work/said"; then
                # Before the commit, the org may have approved a different definition.
                if [ "$1" -le "$committed" ]; then return 0; fi
                ask "$1" || return 1
                if says "\"$CORE_PEER_LOCALMSPID\":true"; then return 0; fi
              fi
              if [ -n "$package" ]; then set -- "$1" --package-id "$package"; fi
              run approveformyorg "$@" || return 1
              say "$channel: $name $version is approved (sequence $1)"
            }

            # Whether enough orgs endorse the commit, with a peer of each in `endorsing`: is_endorsed SEQUENCE. The commit fails if one of these peers is
            # down, or if its org has not approved the definition.
            is_endorsed() {
              ask "$1" || return 1
              approvals=$found sum=$endorsers endorsing='' missing=''
              while read -r _ msp root addresses; do
                case $sum in *"@$msp "*) ;; *) continue ;; esac
                case $approvals in *"\"$msp\":true"*) ;; *) missing="$missing, $msp has not approved it"; continue ;; esac
                for address in $addresses; do
                  options=$(peer_at "$address" "$root")
                  # shellcheck disable=SC2086
                  ask "$1" $options || continue
                  why="$address has not received the approval of $msp yet"
                  says "\"$msp\":true" || continue
                  endorsing="$endorsing $options"
                  sum=$(printf '%s' "$sum" | sed "s/@$msp /1/g")
                  continue 2
                done
                missing="$missing, $why"
              done <<END
            $PEERS
            END
              why="too few organizations endorse it: ${missing#, }"
              [ $(($(printf '%s' "$sum" | sed 's/@[^ ]* /0/g'))) = 1 ]
            }

            # Commits the definition, unless the channel has it already: is_committed SEQUENCE
            is_committed() {
              look || return 1
              if [ "$committed" -ge "$1" ]; then return 0; fi
              why="no organization has committed it yet"
              [ -n "$endorsers" ] || return 1
              is_endorsed "$1" || return 1
              # shellcheck disable=SC2086
              run commit "$1" $endorsing && say "$channel: $name $version is committed (sequence $1)"
            }

            # Initializes a chaincode, unless it is initialized already: is_initialized ORG...
            is_initialized() {
              choose "$1"
              # shellcheck disable=SC2086
              by_peer "$CORE_PEER_ADDRESS" chaincode query -C "$channel" -n "$name" -c "$arguments" $endorsing && return 0
              case $why in
                *"must call as init first"*) ;;
                # The chaincode itself returned the error, so it is initialized. An error in simulation means that the peer could not call it.
                *"error in simulation"*) return 1 ;;
                *"endorsement failure during query"*) return 0 ;;
                *) return 1 ;;
              esac
              choose "$@"
              # shellcheck disable=SC2086
              by_orderer chaincode invoke -C "$channel" -n "$name" --isInit -c "$arguments" --waitForEvent $endorsing &&
                say "$channel: $name $version is initialized"
            }

            while read -r id package address; do
              [ -n "$id" ] || continue
              await "$TIMEOUT" has "$id" "$package" "$address" || stop "the peer at $address did not install the package $id within $TIMEOUT seconds: $why"
              say "the peer at $address $did the package $id"
            done <<END
            $INSTALLS
            END
            while IFS='|' read -r channel name version sequence init arguments endorsement validation parameter collections file package endorsers kind policy; do
              [ -n "$channel" ] || continue
              what="$channel: $name $version"
              # Sequence numbers have no gaps, so a new definition with `sequence: 2` takes two commits.
              next=0
              while [ "$next" = 0 ] || [ "$next" -lt "${sequence:-0}" ]; do
                await "$TIMEOUT" look || stop "$what: no peer returned the channel's definition within $TIMEOUT seconds: $why"
                next=$committed
                if [ "$same" = no ]; then
                  next=$((committed + 1))
                  [ "$next" -le "${sequence:-$next}" ] ||
                    stop "$what: the channel's definition (sequence $committed) differs from your files: if your files are newer, write \`sequence: $next\` in network.yaml, else change them to match the channel"
                fi
                await "$TIMEOUT" is_served || stop "$what: did not start within $TIMEOUT seconds: $why"
                await "$TIMEOUT" is_approved "$next" || stop "$what: could not approve it within $TIMEOUT seconds: $why"
                await "$TIMEOUT" is_committed "$next" || stop "$what: was not committed within $TIMEOUT seconds: $why"
              done
              if [ -n "$init" ] && [ -n "$endorsers" ]; then
                # shellcheck disable=SC2086
                await "$TIMEOUT" is_initialized $init || stop "$what: could not initialize it within $TIMEOUT seconds: $why"
              fi
              say "$what is ready (sequence $next)"
            done <<END
            $DEFINITIONS
            END
            say "done"
        workingDir: /tmp
        env:
          - name: HOME
            value: /tmp
          - name: FILES
            value: /flow
          - name: TIMEOUT
            value: "600"
          - name: CORE_PEER_LOCALMSPID
            value: Org2MSP
          - name: CORE_PEER_MSPCONFIGPATH
            value: /etc/hyperledger/msp
          - name: CORE_PEER_TLS_ENABLED
            value: "true"
          - name: CORE_PEER_TLS_ROOTCERT_FILE
            value: /etc/hyperledger/tls/ca.crt
          - name: CORE_PEER_TLS_CLIENTCERT_FILE
            value: /etc/hyperledger/tls/tls.crt
          - name: CORE_PEER_TLS_CLIENTKEY_FILE
            value: /etc/hyperledger/tls/tls.key
          - name: INSTALLS
            value: |-
              assets_1.0:2aa0ff747a0258903e8d56d8e09568a0ef36fabaf59cd0cff69579211c47ceac Org2MSP.assets_1.0.tgz org2-peer0.fabric.svc.cluster.local:7051
              assets_1.1:ab1ee8177f7f62f0a54f5a5d7a114eb963161f587ebbd4e5f3fac2a147d8dea1 Org2MSP.assets_1.1.tgz org2-peer0.fabric.svc.cluster.local:7051
              audit_1.0:be7db23235696e162e16edbc6009c523a2cb7925122fcaacaf6d505a501ad1f6 Org2MSP.audit_1.0.tgz org2-peer0.fabric.svc.cluster.local:7051
          - name: DEFINITIONS
            value: |-
              mychannel|assets|1.1|||{"Args":["init"]}|||CiwSDBIKCAISAggAEgIIARoNEgsKB09yZzFNU1AQAxoNEgsKB09yZzJNU1AQAw==|prices|assets_1.1.collections.json|assets_1.1:ab1ee8177f7f62f0a54f5a5d7a114eb963161f587ebbd4e5f3fac2a147d8dea1||--signature-policy|AND('Org1MSP.peer', 'Org2MSP.peer')
              mychannel|audit|1.0|||{"Args":["init"]}|||ChkSCBIGCAESAggAGg0SCwoHT3JnMk1TUBAD|||audit_1.0:be7db23235696e162e16edbc6009c523a2cb7925122fcaacaf6d505a501ad1f6||--signature-policy|OR('Org2MSP.peer')
          - name: SERVERS
            value: |-
              assets 1.0 org2-cc-assets-1-0.fabric.svc.cluster.local:9999
              assets 1.1 org2-cc-assets-1-1.fabric.svc.cluster.local:9999
              audit 1.0 org2-cc-audit-1-0.fabric.svc.cluster.local:9999
          - name: PEERS
            value: |-
              org1 Org1MSP org1.fabric.pem org1-peer0.fabric.svc.cluster.local:7051 org1-peer1.fabric.svc.cluster.local:7051
              org2 Org2MSP org2.fabric.pem org2-peer0.fabric.svc.cluster.local:7051
          - name: ORDERERS
            value: orderer-orderer0.fabric.svc.cluster.local:7050 orderer.fabric.pem
          - name: CORE_PEER_ADDRESS
            value: org2-peer0.fabric.svc.cluster.local:7051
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
          - name: msp
            mountPath: /etc/hyperledger/msp
            readOnly: true
          - name: tls
            mountPath: /etc/hyperledger/tls
            readOnly: true
          - name: files
            mountPath: /flow
            readOnly: true
      volumes:
        - name: tmp
          emptyDir: {}
        - name: msp
          secret:
            secretName: org2-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.org2.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.org2.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@org2.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls
          secret:
            secretName: org2-admin-tls
            defaultMode: 288
        - name: files
          projected:
            sources:
              - configMap:
                  name: contracts-flow-collections
              - configMap:
                  name: contracts-flow-orderers
              - configMap:
                  name: contracts-flow-peers
              - configMap:
                  name: org2-cc-assets-1-0-package
              - configMap:
                  name: org2-cc-assets-1-1-package
              - configMap:
                  name: org2-cc-audit-1-0-package
