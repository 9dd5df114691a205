---
# Source: peer/statefulset.yaml.j2
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: org3-peer0
  namespace: fabric
  labels:
    app: org3-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: workshop
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: workshop
    org: org3
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-4c392df2ba9905779d02
spec:
  replicas: 1
  podManagementPolicy: Parallel
  serviceName: org3-peer0
  selector:
    matchLabels:
      app: org3-peer0
  updateStrategy:
    type: OnDelete
  template:
    metadata:
      labels:
        app: org3-peer0
        app.kubernetes.io/component: peer
        app.kubernetes.io/instance: workshop
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-peer
        app.kubernetes.io/part-of: workshop
        org: org3
      annotations:
        checksum/config: "be6352c990fb9d9a8ba3e4a2180ea04320ed49f973ef7f54d750ac356d50ce46"
        checksum/material: "cfdf4a93a5f368c504da6b9697c1fa9c695604c9b47b30d0c70b7a6844882091"
    spec:
      serviceAccountName: org3-peer0
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 7051
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 7051
        runAsNonRoot: true
        runAsUser: 7051
        seccompProfile:
          type: RuntimeDefault
        supplementalGroups:
          - 999
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: peer
                    org: org3
                topologyKey: kubernetes.io/hostname
      containers:
        - name: peer
          image: docker.io/hyperledger/fabric-peer:2.5.16
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              ledgers=$1/ledgersData marker=$1/state-database rebuild_file=$2 unjoin_folder=$3 database=$4
              catching_up=$1/catching-up
              shift 4

              has_blocks() { ls -d "$ledgers"/chains/chains/* >/dev/null 2>&1; }
              rebuild() { mkdir -p "$ledgers/chains/chains"; peer node rebuild-dbs || exit; previous=$database; }

              previous=$database
              if has_blocks; then
                if [ -s "$marker" ]; then
                  read -r previous <"$marker"
                elif [ ! -d "$ledgers/couchdbRedoLogs" ]; then
                  [ ! -d "$ledgers/stateLeveldb" ] || previous=leveldb
                elif [ "$database" = leveldb ] && [ ! -d "$ledgers/stateLeveldb" ]; then
                  previous=couchdb
                fi
              fi

              remedy='restore its stateDatabase'
              if [ "$1" = rebuild ]; then
                case $database in
                  leveldb) [ "$previous" = leveldb ] || rebuild ;;
                  couchdb) if [ "$previous" != couchdb ] || ! has_blocks; then rebuild; fi ;;
                  external)
                    if [ -e "$rebuild_file" ]; then rebuild; rm "$rebuild_file"; fi
                    remedy="$remedy, or empty the external CouchDB and rebuild the state with \`fabkube repair NODE\`" ;;
                esac
              fi
              if [ "$previous" != "$database" ]; then
                echo "the state database of this peer has changed from $previous to $database: $remedy"
                exit 1
              fi
              echo "$database" >"$marker"

              for step; do
                case $step in
                  catch-up) has_blocks || { rm -rf "$catching_up"; mkdir "$catching_up"; } ;;
                  upgrade) peer node upgrade-dbs ;;
                  unjoin)
                    find "$unjoin_folder" -type f -mmin +3 -delete 2>/dev/null
                    for file in "$unjoin_folder"/*; do
                      [ -e "$file" ] || continue
                      peer node unjoin -c "$(basename "$file")"
                      rm "$file"
                    done ;;
                esac
              done
              exec peer node start
            - sh
            - /var/hyperledger/production
            - /var/hyperledger/production/rebuild
            - /var/hyperledger/production/unjoin
            - leveldb
            - rebuild
            - unjoin
            - catch-up
          env:
            - name: FABRIC_CFG_PATH
              value: /etc/hyperledger/config
            - name: FABRIC_LOGGING_SPEC
              value: info:comm.grpc.server,endorser,gateway=warning
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: CORE_PEER_ID
              value: peer0.org3.example.com
            - name: CORE_PEER_NETWORKID
              value: workshop
            - name: CORE_PEER_ADDRESS
              value: org3-peer0.fabric.svc.cluster.local:7051
            - name: CORE_PEER_LISTENADDRESS
              value: "0.0.0.0:7051"
            - name: CORE_PEER_CHAINCODEADDRESS
              value: $(POD_IP):7052
            - name: CORE_PEER_CHAINCODELISTENADDRESS
              value: "0.0.0.0:7052"
            - name: CORE_PEER_GOSSIP_BOOTSTRAP
              value: org3-peer0.fabric.svc.cluster.local:7051
            - name: CORE_PEER_GOSSIP_EXTERNALENDPOINT
              value: org3-peer0.fabric.svc.cluster.local:7051
            - name: CORE_PEER_LOCALMSPID
              value: Org3MSP
            - name: CORE_PEER_MSPCONFIGPATH
              value: /etc/hyperledger/msp
            - name: CORE_PEER_TLS_ENABLED
              value: "true"
            - name: CORE_PEER_TLS_CERT_FILE
              value: /etc/hyperledger/tls/tls.crt
            - name: CORE_PEER_TLS_KEY_FILE
              value: /etc/hyperledger/tls/tls.key
            - name: CORE_PEER_TLS_ROOTCERT_FILE
              value: /etc/hyperledger/tls/ca.crt
            - name: CORE_PEER_FILESYSTEMPATH
              value: /var/hyperledger/production
            - name: CORE_LEDGER_SNAPSHOTS_ROOTDIR
              value: /var/hyperledger/production/snapshots
            - name: CORE_LEDGER_STATE_STATEDATABASE
              value: goleveldb
            - name: CORE_OPERATIONS_LISTENADDRESS
              value: "0.0.0.0:9443"
            - name: CORE_METRICS_PROVIDER
              value: prometheus
            - name: CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG
              value: '{"peername":"org3-peer0"}'
            - name: CORE_VM_ENDPOINT
              value: unix:///var/run/dind/docker.sock
            - name: NO_PROXY
              value: "*"
          ports:
            - name: grpc
              containerPort: 7051
              protocol: TCP
            - name: chaincode
              containerPort: 7052
              protocol: TCP
            - name: operations
              containerPort: 9443
              protocol: TCP
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          startupProbe:
            exec:
              command:
                - sh
                - -c
                - |
                  host=$1 port=$2 data=$3 awaited=$4
                  if [ -e "$awaited" ]; then
                    while read -r folder; do ls -d "$data/$folder"/* >/dev/null 2>&1 || exit 1; done <"$awaited"
                  fi
                  export CORE_PEER_ADDRESS="127.0.0.1:$port" CORE_PEER_TLS_SERVERHOSTOVERRIDE="$host"
                  export CORE_PEER_TLS_CLIENTCERT_FILE="$CORE_PEER_TLS_CERT_FILE"
                  export CORE_PEER_TLS_CLIENTKEY_FILE="$CORE_PEER_TLS_KEY_FILE"
                  export CORE_PEER_CLIENT_CONNTIMEOUT=30s FABRIC_LOGGING_SPEC=error
                  peer channel list >/dev/null || exit
                  progress=$data/catching-up
                  [ -d "$progress" ] || exit 0

                  read_config() {
                    peer chaincode query -C "$channel" -n cscc -c "{\"Args\":[\"GetChannelConfig\",\"$channel\"]}" 2>"$progress/.error" |
                      LC_ALL=C tr -c ' -~' '\n' | sed -E 's/.*(-----[A-Z]+ CERTIFICATE-----).*/\1/' >"$progress/.config"
                  }

                  orderers() {
                    sed -En '/^.{33,127}$/s/.//; /^[][A-Za-z0-9_.:-]+:[0-9]+$/p' "$progress/.config"
                    grep -Eo '\bto"?: *[^,} ]+' "$FABRIC_CFG_PATH/core.yaml" | tr -d '" ' | cut -c 4-
                  }

                  fetch_newest() {
                    [ "$CORE_PEER_TLS_ENABLED" != true ] || set -- "$1" --tls --cafile "$progress/.config" \
                      --clientauth --certfile "$CORE_PEER_TLS_CERT_FILE" --keyfile "$CORE_PEER_TLS_KEY_FILE"
                    FABRIC_LOGGING_SPEC=info peer channel fetch newest /dev/null -c "$channel" -o "$@" 2>&1
                  }

                  has_caught_up() {
                    read_config
                    ! grep -q 'access denied for' "$progress/.error" || return 0
                    for address in $(orderers | sort -u | shuf); do
                      newest=$(fetch_newest "$address" | sed -n 's/.*Received block: \([0-9]*\).*/\1/p')
                      [ -n "$newest" ] || continue
                      for pause in 0 1 2; do
                        sleep "$pause"
                        answer=$(peer channel getinfo -c "$channel" 2>&1)
                        case $answer in *'access denied for'*) return 0 ;; esac
                        height=$(echo "$answer" | sed -n 's/.*"height":\([0-9]*\).*/\1/p')
                        [ "0$height" -le "$newest" ] || return 0
                      done
                      break
                    done
                    return 1
                  }

                  for folder in "$data"/ledgersData/chains/chains/*; do
                    [ -d "$folder" ] || continue
                    channel=$(basename "$folder")
                    [ -e "$progress/$channel" ] || has_caught_up || { echo "the peer has not caught up with the orderers of $channel"; exit 1; }
                    touch "$progress/$channel"
                  done
                  rm -r "$progress"
                - sh
                - org3-peer0.fabric.svc.cluster.local
                - "7051"
                - /var/hyperledger/production
                - /etc/hyperledger/config/awaited
            periodSeconds: 2
            timeoutSeconds: 90
            failureThreshold: 1000000000
          readinessProbe:
            httpGet:
              path: /healthz
              port: operations
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet:
              path: /version
              port: operations
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              exec:
                command:
                  - sleep
                  - "10"
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts:
            - name: data
              mountPath: /var/hyperledger/production
            - name: config
              mountPath: /etc/hyperledger/config
              readOnly: true
            - name: msp
              mountPath: /etc/hyperledger/msp
              readOnly: true
            - name: tls
              mountPath: /etc/hyperledger/tls
              readOnly: true
            - name: tmp
              mountPath: /tmp
            - name: docker-socket
              mountPath: /var/run/dind/docker.sock
      volumes:
        - name: config
          configMap:
            name: org3-peer0
            items:
              - key: core.yaml
                path: core.yaml
              - key: awaited
                path: awaited
        - name: msp
          secret:
            secretName: org3-peer0-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.org3.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.org3.example.com-cert.pem
              - key: cert.pem
                path: signcerts/peer0.org3.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls
          secret:
            secretName: org3-peer0-tls
            defaultMode: 288
        - name: tmp
          emptyDir: {}
        - name: docker-socket
          hostPath:
            path: /var/run/docker.sock
            type: Socket
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 10Gi
        volumeMode: Filesystem
      status:
        phase: Pending
