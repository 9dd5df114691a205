---
# Source: chaincode/deployment.yaml.j2
apiVersion: apps/v1
kind: Deployment
metadata:
  name: org2-cc-audit-1-0
  namespace: fabric
  labels:
    app: org2-cc-audit-1-0
    app.kubernetes.io/component: chaincode
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-chaincode
    app.kubernetes.io/part-of: contracts
    org: org2
  annotations:
    fabkube/server: contracts/org2-cc-audit-1-0
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-9b1f90668d9bdcc85ec0
spec:
  replicas: 1
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      app: org2-cc-audit-1-0
  template:
    metadata:
      labels:
        app: org2-cc-audit-1-0
        app.kubernetes.io/component: chaincode
        app.kubernetes.io/instance: contracts
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-chaincode
        app.kubernetes.io/part-of: contracts
        org: org2
      annotations:
        checksum/material: "bef646e538dfaf79dbfcaef3006ed38f8ea00cc2c8813de434222e14b94bb9cb"
    spec:
      serviceAccountName: org2-chaincodes
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 4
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
                    app: org2-cc-audit-1-0
                topologyKey: kubernetes.io/hostname
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app: org2-cc-audit-1-0
                topologyKey: topology.kubernetes.io/zone
      dnsConfig:
        options:
          - name: ndots
            value: "4"
      containers:
        - name: chaincode
          image: registry.example.com/contracts/audit:3.2
          imagePullPolicy: IfNotPresent
          env:
            - name: CHAINCODE_ID
              value: audit_1.0:be7db23235696e162e16edbc6009c523a2cb7925122fcaacaf6d505a501ad1f6
            - name: CORE_CHAINCODE_ID_NAME
              value: audit_1.0:be7db23235696e162e16edbc6009c523a2cb7925122fcaacaf6d505a501ad1f6
            - name: CORE_CHAINCODE_ID
              value: audit_1.0:be7db23235696e162e16edbc6009c523a2cb7925122fcaacaf6d505a501ad1f6
            - name: CHAINCODE_SERVER_ADDRESS
              value: "0.0.0.0:9999"
            - name: CORE_CHAINCODE_ADDRESS
              value: "0.0.0.0:9999"
            - name: CHAINCODE_TLS_DISABLED
              value: "false"
            - name: CORE_PEER_TLS_ENABLED
              value: "true"
            - name: CHAINCODE_TLS_KEY
              value: /etc/hyperledger/tls/tls.key
            - name: CORE_TLS_CLIENT_KEY_FILE
              value: /etc/hyperledger/tls/tls.key
            - name: CORE_TLS_CLIENT_KEY_PATH
              value: /etc/hyperledger/tls/tls.key
            - name: CORE_CHAINCODE_TLS_KEY_FILE
              value: /etc/hyperledger/tls/tls.key
            - name: CHAINCODE_TLS_CERT
              value: /etc/hyperledger/tls/tls.crt
            - name: CORE_TLS_CLIENT_CERT_FILE
              value: /etc/hyperledger/tls/tls.crt
            - name: CORE_TLS_CLIENT_CERT_PATH
              value: /etc/hyperledger/tls/tls.crt
            - name: CORE_CHAINCODE_TLS_CERT_FILE
              value: /etc/hyperledger/tls/tls.crt
            - name: CORE_PEER_TLS_ROOTCERT_FILE
            - name: CORE_PEER_LOCALMSPID
              value: Org2MSP
            - name: CORE_CHAINCODE_LOGGING_LEVEL
              value: info
            - name: CORE_CHAINCODE_LOGGING_SHIM
              value: warning
            - name: CORE_CHAINCODE_LOGGING_FORMAT
              value: "%{color}%{time:2006-01-02 15:04:05.000 MST} [%{module}] %{shortfunc} -> %{level:.4s} %{id:03x}%{color:reset} %{message}"
          ports:
            - name: chaincode
              containerPort: 9999
              protocol: TCP
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
          lifecycle:
            preStop:
              sleep:
                seconds: 2
          startupProbe:
            tcpSocket:
              port: chaincode
            periodSeconds: 1
            failureThreshold: 300
          readinessProbe:
            tcpSocket:
              port: chaincode
            periodSeconds: 5
          livenessProbe:
            tcpSocket:
              port: chaincode
            periodSeconds: 10
            failureThreshold: 6
          resources:
            requests:
              cpu: 50m
              memory: 64Mi
            limits:
              memory: 256Mi
          volumeMounts:
            - name: tls
              mountPath: /etc/hyperledger/tls
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tls
          secret:
            secretName: org2-cc-audit-1-0-tls
            defaultMode: 288
        - name: tmp
          emptyDir: {}
