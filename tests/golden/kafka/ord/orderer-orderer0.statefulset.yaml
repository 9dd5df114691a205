---
# Source: orderer/statefulset.yaml.j2
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orderer-orderer0
  namespace: ord
  labels:
    app: orderer-orderer0
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: ordered-by-kafka
    org: orderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-5e1edce8edd07b640c49
spec:
  replicas: 1
  podManagementPolicy: Parallel
  serviceName: orderer-orderer0
  selector:
    matchLabels:
      app: orderer-orderer0
  updateStrategy:
    type: OnDelete
  template:
    metadata:
      labels:
        app: orderer-orderer0
        app.kubernetes.io/component: orderer
        app.kubernetes.io/instance: ordered-by-kafka
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-orderer
        app.kubernetes.io/part-of: ordered-by-kafka
        org: orderer
      annotations:
        config/orderer.yaml: |
          General:
            LedgerType: file
            ListenAddress: "0.0.0.0"
            ListenPort: 7050
            TLS:
              Enabled: true
              PrivateKey: null
              Certificate: null
              RootCAs: []
              ClientAuthRequired: false
              ClientRootCAs: null
            Keepalive:
              ServerMinInterval: 60s
              ServerInterval: 7200s
              ServerTimeout: 20s
            Cluster:
              SendBufferSize: 100
              ClientCertificate: null
              ClientPrivateKey: null
              RootCAs: []
              ListenPort: null
              ListenAddress: null
              ServerCertificate: null
              ServerPrivateKey: null
            GenesisMethod: file
            GenesisFile: null
            LocalMSPDir: msp
            LocalMSPID: null
            Profile:
              Enabled: false
              Address: "127.0.0.1:6060"
            BCCSP:
              Default: SW
              SW:
                Hash: SHA2
                Security: 256
                FileKeyStore:
                  KeyStore: null
            Authentication:
              TimeWindow: 15m
          Kafka:
            Retry:
              ShortInterval: 5s
              ShortTotal: 10m
              LongInterval: 10s
              LongTotal: 25h
              NetworkTimeouts:
                DialTimeout: 10s
                ReadTimeout: 10s
                WriteTimeout: 10s
              Metadata:
                RetryBackoff: 250ms
                RetryMax: 3
              Producer:
                RetryBackoff: 100ms
                RetryMax: 3
              Consumer:
                RetryBackoff: 2s
            Topic:
              ReplicationFactor: 3
            Verbose: false
            TLS:
              Enabled: false
              PrivateKey: null
              Certificate: null
              RootCAs: null
            SASLPlain:
              Enabled: false
              User: null
              Password: null
            Version: null
          FileLedger:
            Location: /var/hyperledger/production/orderer
          Debug:
            BroadcastTraceDir: null
            DeliverTraceDir: null
          Operations:
            ListenAddress: "0.0.0.0:9443"
            TLS:
              Enabled: false
              Certificate: null
              PrivateKey: null
              ClientAuthRequired: false
              ClientRootCAs: []
          Metrics:
            Provider: prometheus
            Statsd:
              Network: udp
              Address: "127.0.0.1:8125"
              WriteInterval: 30s
              Prefix: null
          Consensus:
            WALDir: /var/hyperledger/production/orderer/etcdraft/wal
            SnapDir: /var/hyperledger/production/orderer/etcdraft/snapshot
        checksum/material: "57b1cc94cbaf3d47f37185f2fb61d75132b3fb905038900c426a3b49849c388d"
    spec:
      serviceAccountName: orderer-orderer0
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
      nodeSelector:
        type: hw2
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: orderer
                    app.kubernetes.io/instance: ordered-by-kafka
                namespaceSelector: {}
                topologyKey: kubernetes.io/hostname
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: orderer
                    app.kubernetes.io/instance: ordered-by-kafka
                namespaceSelector: {}
                topologyKey: topology.kubernetes.io/zone
      dnsConfig:
        options:
          - name: ndots
            value: "4"
      containers:
        - name: orderer
          image: docker.io/hyperledger/fabric-orderer:1.4.12
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              masked _run.sh
            - /opt/fabkube/scripts/start.sh
            - "512b2c8ccc663ea5308096c992c4d291cc33039ddb666faec0fa75a42a7f8942"
            - /var/hyperledger/production/orderer
            - no-repair
          env:
            - name: FABRIC_CFG_PATH
              value: /etc/hyperledger/config
            - name: FABRIC_LOGGING_SPEC
              value: info:grpc,comm.grpc.server=warning
            - name: ORDERER_GENERAL_LISTENADDRESS
              value: "0.0.0.0"
            - name: ORDERER_GENERAL_LISTENPORT
              value: "7050"
            - name: ORDERER_GENERAL_LOCALMSPID
              value: OrdererMSP
            - name: ORDERER_GENERAL_LOCALMSPDIR
              value: /etc/hyperledger/msp
            - name: ORDERER_GENERAL_TLS_ENABLED
              value: "true"
            - name: ORDERER_GENERAL_TLS_CERTIFICATE
              value: /etc/hyperledger/tls/tls.crt
            - name: ORDERER_GENERAL_TLS_PRIVATEKEY
              value: /etc/hyperledger/tls/tls.key
            - name: ORDERER_GENERAL_TLS_ROOTCAS
              value: "[/etc/hyperledger/tls/ca.crt]"
            - name: ORDERER_GENERAL_GENESISMETHOD
              value: file
            - name: ORDERER_GENERAL_GENESISFILE
              value: /etc/hyperledger/genesis/genesis.block
            - name: ORDERER_OPERATIONS_LISTENADDRESS
              value: "0.0.0.0:9443"
            - name: ORDERER_OPERATIONS_TLS_ENABLED
              value: "true"
            - name: ORDERER_OPERATIONS_TLS_CLIENTAUTHREQUIRED
              value: "false"
            - name: ORDERER_OPERATIONS_TLS_CERTIFICATE
              value: /etc/hyperledger/tls/tls.crt
            - name: ORDERER_OPERATIONS_TLS_PRIVATEKEY
              value: /etc/hyperledger/tls/tls.key
            - name: ORDERER_OPERATIONS_TLS_CLIENTROOTCAS
              value: "[/etc/hyperledger/tls/prometheus-ca.crt]"
            - name: ORDERER_METRICS_PROVIDER
              value: prometheus
            - name: ORDERER_FILELEDGER_LOCATION
              value: /var/hyperledger/production/orderer
            - name: ORDERER_CONSENSUS_WALDIR
              value: /var/hyperledger/production/orderer/etcdraft/wal
            - name: ORDERER_CONSENSUS_SNAPDIR
              value: /var/hyperledger/production/orderer/etcdraft/snapshot
            - name: NO_PROXY
              value: "*"
          ports:
            - name: grpc
              containerPort: 7050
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
            tcpSocket:
              port: grpc
            periodSeconds: 2
            failureThreshold: 150
          readinessProbe:
            httpGet:
              path: /version
              port: operations
              scheme: HTTPS
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          livenessProbe:
            httpGet:
              path: /version
              port: operations
              scheme: HTTPS
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests:
              cpu: 50m
              memory: 256Mi
          volumeMounts:
            - name: data
              mountPath: /var/hyperledger/production/orderer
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
            - name: genesis
              mountPath: /etc/hyperledger/genesis
              readOnly: true
      volumes:
        - name: config
          downwardAPI:
            items:
              - path: orderer.yaml
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.annotations['config/orderer.yaml']
        - name: fabkube-scripts
          configMap:
            name: orderer-orderer-scripts-68146ba88e
        - name: msp
          secret:
            secretName: orderer-orderer0-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.example.com-cert.pem
              - key: cert.pem
                path: signcerts/orderer0.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls
          secret:
            secretName: orderer-orderer0-tls
            defaultMode: 288
        - name: tmp
          emptyDir: {}
        - name: genesis
          secret:
            secretName: ordered-by-kafka-genesis
            defaultMode: 288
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
