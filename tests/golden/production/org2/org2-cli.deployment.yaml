---
# Source: cli/deployment.yaml.j2
apiVersion: apps/v1
kind: Deployment
metadata:
  name: org2-cli
  namespace: org2
  labels:
    app: org2-cli
    app.kubernetes.io/component: cli
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-cli
    app.kubernetes.io/part-of: trade
    org: org2
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-f6553b8fa64a4688080e
spec:
  replicas: 1
  selector:
    matchLabels:
      app: org2-cli
  template:
    metadata:
      labels:
        app: org2-cli
        app.kubernetes.io/component: cli
        app.kubernetes.io/instance: trade
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-cli
        app.kubernetes.io/part-of: trade
        example.com/team: blockchain
        org: org2
      annotations:
        example.com/runbook: https://wiki.example.com/fabric
    spec:
      serviceAccountName: org2-cli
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
              value: Org2MSP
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
            - name: CORE_PEER_ADDRESS
              value: org2-peer0.org2.svc.cluster.local:7051
            - name: ORDERER_ADDRESS
              value: orderer-orderer0.ord.svc.cluster.local:7050
            - name: ORDERER_CA
              value: /etc/hyperledger/roots/orderer.ord.pem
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
            name: org2-cli
            items:
              - key: core.yaml
                path: core.yaml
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
        - name: roots
          secret:
            secretName: org2-cli-roots
            defaultMode: 288
        - name: work
          emptyDir: {}
        - name: tmp
          emptyDir: {}
