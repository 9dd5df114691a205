---
# Source: job/job.yaml.j2
apiVersion: batch/v1
kind: Job
metadata:
  name: sample-job-f96fd5846f
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: sample
    fabkube/job: sample
  annotations:
    argocd.argoproj.io/sync-options: Force=true,ServerSideApply=false
    kustomize.toolkit.fluxcd.io/force: enabled
spec:
  backoffLimit: 6
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
      - action: FailJob
        onExitCodes:
          operator: In
          values:
            - 1
            - 2
            - 3
  template:
    metadata:
      labels:
        app.kubernetes.io/component: flow
        app.kubernetes.io/instance: sample
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-flow
        app.kubernetes.io/part-of: sample
        fabkube/job: sample
      annotations:
        linkerd.io/inject: disabled
        sidecar.istio.io/inject: "false"
    spec:
      restartPolicy: Never
      serviceAccountName: sample-job
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext:
        fsGroup: 7051
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 7051
        runAsNonRoot: true
        runAsUser: 7051
        seccompProfile:
          type: RuntimeDefault
      dnsConfig:
        options:
          - name: ndots
            value: "4"
      containers:
        - name: main
          image: docker.io/hyperledger/fabric-tools:2.5.16
          imagePullPolicy: IfNotPresent
          command:
            - bash
            - -c
            - |
              mkdir /tmp/scripts && cp /scripts/* /tmp/scripts && cd /tmp/scripts || exit 4
              [[ $(sha256sum -- * | LC_ALL=C sort | sha256sum) == "$0  -" ]] || { echo "the scripts differ from those of this Job"; exit 4; }
              PATH=/tmp/bin:$PATH exec bash -c 'source /tmp/scripts/_main.sh; main'
            - "a6245996e3f5255fd509d05607a8c19ba167de500f4ed46320607186b487d551"
          env:
            - name: NAMESPACE
              value: fabric
            - name: NETWORK
              value: sample
            - name: JOB
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['job-name']
            - name: CHECKSUM
              value: "e8793772f00e78343b95df5a5961d941cdb4f16eb59d1e213c211e77df5f099c"
          resources:
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: tmp
              mountPath: /tmp
            - name: msp-1
              mountPath: /etc/fabkube/orderer-msp/msp
            - name: tls-1
              mountPath: /etc/fabkube/orderer-msp/tls
            - name: msp-2
              mountPath: /etc/fabkube/org1-msp/msp
            - name: tls-2
              mountPath: /etc/fabkube/org1-msp/tls
            - name: msp-3
              mountPath: /etc/fabkube/org2-msp/msp
            - name: tls-3
              mountPath: /etc/fabkube/org2-msp/tls
            - name: scripts
              mountPath: /scripts
            - name: files
              mountPath: /files
            - name: certificates
              mountPath: /certificates
      volumes:
        - name: tmp
          emptyDir: {}
        - name: msp-1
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
        - name: tls-1
          secret:
            secretName: orderer-admin-tls
            defaultMode: 288
        - name: msp-2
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
        - name: tls-2
          secret:
            secretName: org1-admin-tls
            defaultMode: 288
        - name: msp-3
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
        - name: tls-3
          secret:
            secretName: org2-admin-tls
            defaultMode: 288
        - name: scripts
          configMap:
            name: sample-job-scripts
        - name: files
          projected:
            sources:
              - {configMap: {name: sample-job-channel-mychannel}}
              - {configMap: {name: sample-job-document}}
              - {configMap: {name: sample-job-network}}
        - name: certificates
          projected:
            sources:
              - {secret: {name: orderer-orderer0-msp, items: [{key: cacert.pem, path: orderer-orderer0-msp.cacert.pem}, {key: cert.pem, path: orderer-orderer0-msp.cert.pem}, {key: config.yaml, path: orderer-orderer0-msp.config.yaml}, {key: tlscacert.pem, path: orderer-orderer0-msp.tlscacert.pem}]}}
              - {secret: {name: orderer-orderer0-tls, items: [{key: admins.crt, path: orderer-orderer0-tls.admins.crt}, {key: ca.crt, path: orderer-orderer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".orderer-orderer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: orderer-orderer0-tls.tls.crt}]}}
              - {secret: {name: orderer-orderer1-msp, items: [{key: cacert.pem, path: orderer-orderer1-msp.cacert.pem}, {key: cert.pem, path: orderer-orderer1-msp.cert.pem}, {key: config.yaml, path: orderer-orderer1-msp.config.yaml}, {key: tlscacert.pem, path: orderer-orderer1-msp.tlscacert.pem}]}}
              - {secret: {name: orderer-orderer1-tls, items: [{key: admins.crt, path: orderer-orderer1-tls.admins.crt}, {key: ca.crt, path: orderer-orderer1-tls.ca.crt}, {key: prometheus-ca.crt, path: ".orderer-orderer1-tls.prometheus-ca.crt"}, {key: tls.crt, path: orderer-orderer1-tls.tls.crt}]}}
              - {secret: {name: orderer-orderer2-msp, items: [{key: cacert.pem, path: orderer-orderer2-msp.cacert.pem}, {key: cert.pem, path: orderer-orderer2-msp.cert.pem}, {key: config.yaml, path: orderer-orderer2-msp.config.yaml}, {key: tlscacert.pem, path: orderer-orderer2-msp.tlscacert.pem}]}}
              - {secret: {name: orderer-orderer2-tls, items: [{key: admins.crt, path: orderer-orderer2-tls.admins.crt}, {key: ca.crt, path: orderer-orderer2-tls.ca.crt}, {key: prometheus-ca.crt, path: ".orderer-orderer2-tls.prometheus-ca.crt"}, {key: tls.crt, path: orderer-orderer2-tls.tls.crt}]}}
              - {secret: {name: org1-peer0-msp, items: [{key: cacert.pem, path: org1-peer0-msp.cacert.pem}, {key: cert.pem, path: org1-peer0-msp.cert.pem}, {key: config.yaml, path: org1-peer0-msp.config.yaml}, {key: tlscacert.pem, path: org1-peer0-msp.tlscacert.pem}]}}
              - {secret: {name: org1-peer0-tls, items: [{key: ca.crt, path: org1-peer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".org1-peer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: org1-peer0-tls.tls.crt}]}}
              - {secret: {name: org1-peer1-msp, items: [{key: cacert.pem, path: org1-peer1-msp.cacert.pem}, {key: cert.pem, path: org1-peer1-msp.cert.pem}, {key: config.yaml, path: org1-peer1-msp.config.yaml}, {key: tlscacert.pem, path: org1-peer1-msp.tlscacert.pem}]}}
              - {secret: {name: org1-peer1-tls, items: [{key: ca.crt, path: org1-peer1-tls.ca.crt}, {key: prometheus-ca.crt, path: ".org1-peer1-tls.prometheus-ca.crt"}, {key: tls.crt, path: org1-peer1-tls.tls.crt}]}}
              - {secret: {name: org2-peer0-msp, items: [{key: cacert.pem, path: org2-peer0-msp.cacert.pem}, {key: cert.pem, path: org2-peer0-msp.cert.pem}, {key: config.yaml, path: org2-peer0-msp.config.yaml}, {key: tlscacert.pem, path: org2-peer0-msp.tlscacert.pem}]}}
              - {secret: {name: org2-peer0-tls, items: [{key: ca.crt, path: org2-peer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".org2-peer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: org2-peer0-tls.tls.crt}]}}
              - {secret: {name: org2-peer1-msp, items: [{key: cacert.pem, path: org2-peer1-msp.cacert.pem}, {key: cert.pem, path: org2-peer1-msp.cert.pem}, {key: config.yaml, path: org2-peer1-msp.config.yaml}, {key: tlscacert.pem, path: org2-peer1-msp.tlscacert.pem}]}}
              - {secret: {name: org2-peer1-tls, items: [{key: ca.crt, path: org2-peer1-tls.ca.crt}, {key: prometheus-ca.crt, path: ".org2-peer1-tls.prometheus-ca.crt"}, {key: tls.crt, path: org2-peer1-tls.tls.crt}]}}
