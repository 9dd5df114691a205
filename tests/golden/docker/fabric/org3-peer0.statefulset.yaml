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
    checksum/manifest: sha256-ae5d23c0db9bf4e120ac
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
        checksum/config: "969403d96514a49fb7c892ccfc32ba15bb30fec65efdcbbca555fdc7c5b5e135"
        checksum/material: "4f951d7a1c95a10302d6e4d748b799e330778667c29b0feae707c0f41d91b6c3"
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
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: peer
                    org: org3
                topologyKey: topology.kubernetes.io/zone
      dnsConfig:
        options:
          - name: ndots
            value: "4"
      initContainers:
        - name: dind
          restartPolicy: Always
          image: docker.io/library/docker:28.5.1-dind
          imagePullPolicy: IfNotPresent
          args:
            - dockerd
            - --host=unix:///var/run/dind/docker.sock
            - --group=7051
          securityContext:
            privileged: true
            runAsNonRoot: false
            runAsUser: 0
            runAsGroup: 0
          startupProbe:
            exec:
              command:
                - docker
                - --host
                - unix:///var/run/dind/docker.sock
                - version
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:
            exec:
              command:
                - docker
                - --host
                - unix:///var/run/dind/docker.sock
                - version
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts:
            - name: dind
              mountPath: /var/run/dind
            - name: dind-data
              mountPath: /var/lib/docker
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
            - leveldb
            - rebuild
            - unjoin
            - catch-up
          env:
            - name: FABRIC_CFG_PATH
              value: /etc/hyperledger/config
            - name: FABRIC_LOGGING_SPEC
              value: info:grpc,comm.grpc.server,endorser,gateway=warning
            - name: CORE_PEER_ID
              value: peer0.org3.example.com
            - name: CORE_PEER_NETWORKID
              value: workshop
            - name: CORE_PEER_ADDRESS
              value: org3-peer0.fabric.svc.cluster.local:7051
            - name: CORE_PEER_LISTENADDRESS
              value: "0.0.0.0:7051"
            - name: CORE_PEER_CHAINCODEADDRESS
              value: org3-peer0.fabric.svc.cluster.local:7052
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
                  masked _run.sh
                - /opt/fabkube/scripts/startup-probe.sh
                - "9498fb712f517ff38e8a428470641ce42d0293deb309ded68f6f35e49feaf312"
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
            - name: dind
              mountPath: /var/run/dind
      volumes:
        - name: config
          configMap:
            name: org3-peer-config
            items:
              - key: core.yaml
                path: core.yaml
              - key: awaited
                path: awaited
        - name: fabkube-scripts
          configMap:
            name: org3-peer-scripts-5d676df1d5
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
        - name: dind
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        - name: dind-data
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
