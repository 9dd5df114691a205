---
# Source: peer/statefulset.yaml.j2
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: harbor-peer0
  namespace: fabric
  labels:
    app: harbor-peer0
    app.kubernetes.io/component: peer
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-peer
    app.kubernetes.io/part-of: harbor
    org: harbor
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-2f714ef63aeb09a42cd8
spec:
  replicas: 1
  podManagementPolicy: Parallel
  serviceName: harbor-peer0
  selector:
    matchLabels:
      app: harbor-peer0
  updateStrategy:
    type: OnDelete
  template:
    metadata:
      labels:
        app: harbor-peer0
        app.kubernetes.io/component: peer
        app.kubernetes.io/instance: harbor
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-peer
        app.kubernetes.io/part-of: harbor
        org: harbor
      annotations:
        checksum/config: "eedffb9e7eaee962b33a870979406968d08a1306518cc37d2c9c743a0cbc7616"
        checksum/material: "7fe44f44188ee2c560eb207fdbde78c659c5093b5ba3c913645a4f5f0170844c"
    spec:
      serviceAccountName: harbor-peer0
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
                    org: harbor
                topologyKey: kubernetes.io/hostname
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: peer
                    org: harbor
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
              masked peer/_couchdb-start.sh
          env:
            - name: COUCHDB_USER
              valueFrom:
                secretKeyRef:
                  name: harbor-peer0-couchdb
                  key: username
            - name: COUCHDB_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: harbor-peer0-couchdb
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
                  masked peer/_couchdb-probe.sh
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
                  masked peer/_couchdb-probe.sh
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
              masked _run.sh
            - /opt/fabkube/scripts/start.sh
            - "9d51f52bbf2eb718245d6a28caa9176b7a9879b9346bc38eeab971c401605bec"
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
              value: peer0.harbor.example.com
            - name: CORE_PEER_NETWORKID
              value: harbor
            - name: CORE_PEER_ADDRESS
              value: harbor-peer0.fabric.svc.cluster.local:7051
            - name: CORE_PEER_LISTENADDRESS
              value: "0.0.0.0:7051"
            - name: CORE_PEER_CHAINCODEADDRESS
              value: harbor-peer0.fabric.svc.cluster.local:7052
            - name: CORE_PEER_CHAINCODELISTENADDRESS
              value: "0.0.0.0:7052"
            - name: CORE_PEER_GOSSIP_BOOTSTRAP
              value: harbor-peer0.fabric.svc.cluster.local:7051
            - name: CORE_PEER_GOSSIP_EXTERNALENDPOINT
              value: harbor-peer0.harbor.example.com:7051
            - name: CORE_PEER_LOCALMSPID
              value: HarborMSP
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
              value: '{"peername":"harbor-peer0"}'
            - name: CORE_LEDGER_STATE_COUCHDBCONFIG_USERNAME
              valueFrom:
                secretKeyRef:
                  name: harbor-peer0-couchdb
                  key: username
            - name: CORE_LEDGER_STATE_COUCHDBCONFIG_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: harbor-peer0-couchdb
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
                  masked _run.sh
                - /opt/fabkube/scripts/startup-probe.sh
                - "9498fb712f517ff38e8a428470641ce42d0293deb309ded68f6f35e49feaf312"
                - harbor-peer0.fabric.svc.cluster.local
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
            name: harbor-peer-config
            items:
              - key: core.yaml
                path: core.yaml
              - key: 20-local.ini
                path: 20-local.ini
              - key: awaited
                path: awaited
        - name: fabkube-scripts
          configMap:
            name: harbor-peer-scripts-5d676df1d5
        - name: msp
          secret:
            secretName: harbor-peer0-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.harbor.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.harbor.example.com-cert.pem
              - key: cert.pem
                path: signcerts/peer0.harbor.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls
          secret:
            secretName: harbor-peer0-tls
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
