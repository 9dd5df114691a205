---
# Source: peer/statefulset.yaml.j2
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: org1-peer1
  namespace: fabric
  labels:
    app: org1-peer1
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: sample
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-26d175961516a0ad611b
spec:
  replicas: 1
  podManagementPolicy: Parallel
  serviceName: org1-peer1
  selector:
    matchLabels:
      app: org1-peer1
  updateStrategy:
    type: OnDelete
  template:
    metadata:
      labels:
        app: org1-peer1
        app.kubernetes.io/component: peer
        app.kubernetes.io/instance: sample
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-peer
        app.kubernetes.io/part-of: sample
        org: org1
      annotations:
        checksum/config: "eedffb9e7eaee962b33a870979406968d08a1306518cc37d2c9c743a0cbc7616"
        checksum/material: "32addd48a7ed7b62f42f65bcb3737a1c43c8eb0d3dc179fcda23f96698c52db2"
    spec:
      serviceAccountName: org1-peer1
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
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: peer
                    org: org1
                topologyKey: kubernetes.io/hostname
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: peer
                    org: org1
                topologyKey: topology.kubernetes.io/zone
      dnsConfig:
        options:
          - name: ndots
            value: "4"
      initContainers:
        - name: couchdb
          restartPolicy: Always
          image: docker.io/library/couchdb:3.4.2
          imagePullPolicy: IfNotPresent
          args:
            - sh
            - -c
            - |
              if [ "$(ulimit -Sn)" -lt 65536 ]; then
                ulimit -Sn 65536 || ulimit -Sn "$(ulimit -Hn)"
              fi 2>/dev/null

              exec /docker-entrypoint.sh couchdb
          env:
            - name: COUCHDB_USER
              valueFrom:
                secretKeyRef:
                  name: org1-peer1-couchdb
                  key: username
            - name: COUCHDB_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: org1-peer1-couchdb
                  key: password
            - name: ERL_FLAGS
              value: "+Q 65536 +sbwt none +sbwtdcpu none +sbwtdio none"
          securityContext:
            runAsUser: 5984
            runAsGroup: 5984
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          startupProbe:
            exec:
              command:
                - /bin/bash
                - -c
                - |
                  exec 3<>"/dev/tcp/127.0.0.1/$1" || exit
                  printf 'GET /_up HTTP/1.0\r\n\r\n' >&3
                  read -t 3 -r _ status _ <&3 && [ "$status" = 200 ]
                - bash
                - "5984"
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:
            exec:
              command:
                - /bin/bash
                - -c
                - |
                  exec 3<>"/dev/tcp/127.0.0.1/$1" || exit
                  printf 'GET /_up HTTP/1.0\r\n\r\n' >&3
                  read -t 3 -r _ status _ <&3 && [ "$status" = 200 ]
                - bash
                - "5984"
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests:
              cpu: 50m
              memory: 128Mi
          volumeMounts:
            - name: couchdb
              mountPath: /opt/couchdb/data
            - name: couchdb-local
              mountPath: /opt/couchdb/etc/local.d
            - name: config
              mountPath: /opt/couchdb/etc/default.d/20-local.ini
              subPath: 20-local.ini
              readOnly: true
      containers:
        - name: peer
          image: docker.io/hyperledger/fabric-peer:2.5.16
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              text=$(cat "$0")
              [ "$(printf %s "$text" | sha256sum)" = "$1  -" ] || { echo "$0 has another digest"; exit 1; }
              shift; eval "$text"
            - /opt/fabkube/scripts/start.sh
            - "7ef245549e0c6be892e53817547c5077a0e59b59963533523360f5aaeb1c3319"
            - /var/hyperledger/production
            - /var/hyperledger/production/rebuild
            - /var/hyperledger/production/unjoin
            - couchdb
            - rebuild
            - unjoin
            - catch-up
          env:
            - name: FABRIC_CFG_PATH
              value: /etc/hyperledger/config
            - name: FABRIC_LOGGING_SPEC
              value: info:grpc,comm.grpc.server,endorser,gateway=warning
            - name: CORE_PEER_ID
              value: peer1.org1.example.com
            - name: CORE_PEER_NETWORKID
              value: sample
            - name: CORE_PEER_ADDRESS
              value: org1-peer1.fabric.svc.cluster.local:7051
            - name: CORE_PEER_LISTENADDRESS
              value: "0.0.0.0:7051"
            - name: CORE_PEER_CHAINCODEADDRESS
              value: org1-peer1.fabric.svc.cluster.local:7052
            - name: CORE_PEER_CHAINCODELISTENADDRESS
              value: "0.0.0.0:7052"
            - name: CORE_PEER_GOSSIP_BOOTSTRAP
              value: org1-peer0.fabric.svc.cluster.local:7051
            - name: CORE_PEER_GOSSIP_EXTERNALENDPOINT
              value: org1-peer1.fabric.svc.cluster.local:7051
            - name: CORE_PEER_LOCALMSPID
              value: Org1MSP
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
              value: CouchDB
            - name: CORE_LEDGER_STATE_COUCHDBCONFIG_COUCHDBADDRESS
              value: "127.0.0.1:5984"
            - name: CORE_OPERATIONS_LISTENADDRESS
              value: "0.0.0.0:9443"
            - name: CORE_OPERATIONS_TLS_ENABLED
              value: "true"
            - name: CORE_OPERATIONS_TLS_CLIENTAUTHREQUIRED
              value: "false"
            - name: CORE_OPERATIONS_TLS_CERT_FILE
              value: /etc/hyperledger/tls/tls.crt
            - name: CORE_OPERATIONS_TLS_KEY_FILE
              value: /etc/hyperledger/tls/tls.key
            - name: CORE_OPERATIONS_TLS_CLIENTROOTCAS_FILES
              value: /etc/hyperledger/tls/prometheus-ca.crt
            - name: CORE_METRICS_PROVIDER
              value: prometheus
            - name: CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG
              value: '{"peername":"org1-peer1"}'
            - name: CORE_LEDGER_STATE_COUCHDBCONFIG_USERNAME
              valueFrom:
                secretKeyRef:
                  name: org1-peer1-couchdb
                  key: username
            - name: CORE_LEDGER_STATE_COUCHDBCONFIG_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: org1-peer1-couchdb
                  key: password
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
                  text=$(cat "$0")
                  [ "$(printf %s "$text" | sha256sum)" = "$1  -" ] || { echo "$0 has another digest"; exit 1; }
                  shift; eval "$text"
                - /opt/fabkube/scripts/startup-probe.sh
                - "2affc5650fe00c88f6c1c852c08d28574ece70113bd92d5cdec1418a3f7e097e"
                - org1-peer1.fabric.svc.cluster.local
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
              scheme: HTTPS
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet:
              path: /version
              port: operations
              scheme: HTTPS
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
              cpu: 50m
              memory: 256Mi
          volumeMounts:
            - name: data
              mountPath: /var/hyperledger/production
            - name: config
              mountPath: /etc/hyperledger/config
              readOnly: true
            - name: fabkube-scripts
              mountPath: /opt/fabkube/scripts
            - name: msp
              mountPath: /etc/hyperledger/msp
              readOnly: true
            - name: tls
              mountPath: /etc/hyperledger/tls
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: org1-peer-config
            items:
              - key: core.yaml
                path: core.yaml
              - key: 20-local.ini
                path: 20-local.ini
              - key: awaited
                path: awaited
        - name: fabkube-scripts
          configMap:
            name: org1-peer-scripts-ead460a882
        - name: msp
          secret:
            secretName: org1-peer1-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.org1.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.org1.example.com-cert.pem
              - key: cert.pem
                path: signcerts/peer1.org1.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls
          secret:
            secretName: org1-peer1-tls
            defaultMode: 288
        - name: tmp
          emptyDir: {}
        - name: couchdb-local
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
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
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: couchdb
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 10Gi
        volumeMode: Filesystem
      status:
        phase: Pending
