---
# Source: orderer/statefulset.yaml.j2
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: harbororderer-orderer0
  namespace: fabric
  labels:
    app: harbororderer-orderer0
    app.kubernetes.io/component: orderer
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-orderer
    app.kubernetes.io/part-of: harbor
    org: harbororderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-dea7e05afa30cda42411
spec:
  replicas: 1
  podManagementPolicy: Parallel
  serviceName: harbororderer-orderer0
  selector:
    matchLabels:
      app: harbororderer-orderer0
  updateStrategy:
    type: OnDelete
  template:
    metadata:
      labels:
        app: harbororderer-orderer0
        app.kubernetes.io/component: orderer
        app.kubernetes.io/instance: harbor
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-orderer
        app.kubernetes.io/part-of: harbor
        org: harbororderer
      annotations:
        config/orderer.yaml: |
          General:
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
            MaxRecvMsgSize: 104857600
            MaxSendMsgSize: 104857600
            Cluster:
              SendBufferSize: 100
              ClientCertificate: null
              ClientPrivateKey: null
              ListenPort: null
              ListenAddress: null
              ServerCertificate: null
              ServerPrivateKey: null
            BootstrapMethod: none
            BootstrapFile: null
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
          Admin:
            ListenAddress: "0.0.0.0:7053"
            TLS:
              Enabled: true
              Certificate: null
              PrivateKey: null
              ClientAuthRequired: true
              ClientRootCAs: []
          ChannelParticipation:
            Enabled: true
            MaxRequestBodySize: 100 MB
          Consensus:
            WALDir: /var/hyperledger/production/orderer/etcdraft/wal
            SnapDir: /var/hyperledger/production/orderer/etcdraft/snapshot
        checksum/material: "3da0b6c3475f3d0567bff2857f9a6ff770b195b7fc9ad3e06a12573f86a00b9c"
    spec:
      serviceAccountName: harbororderer-orderer0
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
                    app.kubernetes.io/component: orderer
                    app.kubernetes.io/instance: harbor
                topologyKey: kubernetes.io/hostname
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: orderer
                    app.kubernetes.io/instance: harbor
                topologyKey: topology.kubernetes.io/zone
      dnsConfig:
        options:
          - name: ndots
            value: "4"
      containers:
        - name: orderer
          image: docker.io/hyperledger/fabric-orderer:2.5.16
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              masked _run.sh
            - /opt/fabkube/scripts/start.sh
            - "512b2c8ccc663ea5308096c992c4d291cc33039ddb666faec0fa75a42a7f8942"
            - /var/hyperledger/production/orderer
            - remove-old-logs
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
              value: HarborOrdererMSP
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
            - name: ORDERER_GENERAL_BOOTSTRAPMETHOD
              value: none
            - name: ORDERER_CHANNELPARTICIPATION_ENABLED
              value: "true"
            - name: ORDERER_ADMIN_LISTENADDRESS
              value: "0.0.0.0:7053"
            - name: ORDERER_ADMIN_TLS_ENABLED
              value: "true"
            - name: ORDERER_ADMIN_TLS_CERTIFICATE
              value: /etc/hyperledger/tls/tls.crt
            - name: ORDERER_ADMIN_TLS_PRIVATEKEY
              value: /etc/hyperledger/tls/tls.key
            - name: ORDERER_ADMIN_TLS_CLIENTAUTHREQUIRED
              value: "true"
            - name: ORDERER_ADMIN_TLS_CLIENTROOTCAS
              value: "[/etc/hyperledger/tls/admins.crt]"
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
            - name: admin
              containerPort: 7053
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
              path: /healthz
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
            name: harbororderer-orderer-scripts-68146ba88e
        - name: msp
          secret:
            secretName: harbororderer-orderer0-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.orderers.harbor.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.orderers.harbor.example.com-cert.pem
              - key: cert.pem
                path: signcerts/orderer0.orderers.harbor.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls
          secret:
            secretName: harbororderer-orderer0-tls
            defaultMode: 288
        - name: tmp
          emptyDir: {}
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
