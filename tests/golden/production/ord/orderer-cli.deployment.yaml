---
# Source: cli/deployment.yaml.j2
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orderer-cli
  namespace: ord
  labels:
    app: orderer-cli
    app.kubernetes.io/component: cli
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-cli
    app.kubernetes.io/part-of: trade
    org: orderer
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-f1e508c07fa75ad7f478
spec:
  replicas: 1
  selector:
    matchLabels:
      app: orderer-cli
  template:
    metadata:
      labels:
        app: orderer-cli
        app.kubernetes.io/component: cli
        app.kubernetes.io/instance: trade
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-cli
        app.kubernetes.io/part-of: trade
        example.com/team: blockchain
        org: orderer
      annotations:
        example.com/runbook: https://wiki.example.com/fabric
    spec:
      serviceAccountName: orderer-cli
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
      imagePullSecrets:
        - name: registry
      priorityClassName: fabric
      nodeSelector:
        workload: fabric
      tolerations:
        - key: workload
          operator: Equal
          value: fabric
          effect: NoSchedule
      dnsConfig:
        options:
          - name: ndots
            value: "4"
      hostAliases:
        - ip: "203.0.113.7"
          hostnames:
            - orderer0.partner.example.net
      containers:
        - name: cli
          image: registry.example.com/hyperledger/fabric-tools:2.5.16
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -c
          args:
            - |
              trap 'exit 0' TERM INT
              while :; do
                sleep 3600 &
                wait $!
              done
          workingDir: /work
          env:
            - name: FABRIC_CFG_PATH
              value: /etc/hyperledger/config
            - name: FABRIC_LOGGING_SPEC
              value: info
            - name: ENDPOINTS
              value: /etc/hyperledger/roots/endpoints.sh
            - name: NO_PROXY
              value: "*"
            - name: HOME
              value: /work
            - name: CORE_PEER_LOCALMSPID
              value: OrdererMSP
            - name: CORE_PEER_MSPCONFIGPATH
              value: /etc/hyperledger/msp
            - name: CORE_PEER_TLS_ENABLED
              value: "true"
            - name: CORE_PEER_TLS_CLIENTAUTHREQUIRED
              value: "true"
            - name: CORE_PEER_TLS_ROOTCERT_FILE
              value: /etc/hyperledger/tls/ca.crt
            - name: CORE_PEER_TLS_CLIENTCERT_FILE
              value: /etc/hyperledger/tls/tls.crt
            - name: CORE_PEER_TLS_CLIENTKEY_FILE
              value: /etc/hyperledger/tls/tls.key
            - name: ORDERER_ADDRESS
              value: orderer-orderer0.ord.svc.cluster.local:7050
            - name: ORDERER_CA
              value: /etc/hyperledger/roots/orderer.ord.pem
            - name: ORDERER_ADMIN_ADDRESS
              value: orderer-orderer0.ord.svc.cluster.local:7053
            - name: ORDERER_ADMIN_TLS_SIGN_CERT
              value: /etc/hyperledger/tls/tls.crt
            - name: ORDERER_ADMIN_TLS_PRIVATE_KEY
              value: /etc/hyperledger/tls/tls.key
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          resources:
            requests:
              cpu: 10m
              memory: 64Mi
          volumeMounts:
            - name: config
              mountPath: /etc/hyperledger/config
              readOnly: true
            - name: msp
              mountPath: /etc/hyperledger/msp
              readOnly: true
            - name: tls
              mountPath: /etc/hyperledger/tls
              readOnly: true
            - name: roots
              mountPath: /etc/hyperledger/roots
              readOnly: true
            - name: work
              mountPath: /work
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: orderer-cli
            items:
              - key: core.yaml
                path: core.yaml
        - name: msp
          secret:
            secretName: orderer-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls
          secret:
            secretName: orderer-admin-tls
            defaultMode: 288
        - name: roots
          secret:
            secretName: orderer-cli-roots
            defaultMode: 288
        - name: work
          emptyDir: {}
        - name: tmp
          emptyDir: {}
