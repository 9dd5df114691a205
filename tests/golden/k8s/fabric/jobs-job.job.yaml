---
# Source: job/job.yaml.j2
apiVersion: batch/v1
kind: Job
metadata:
  name: jobs-job-d34b48921a
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: jobs
    fabkube/job: jobs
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
        app.kubernetes.io/instance: jobs
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-flow
        app.kubernetes.io/part-of: jobs
        fabkube/job: jobs
      annotations:
        linkerd.io/inject: disabled
        sidecar.istio.io/inject: "false"
    spec:
      restartPolicy: Never
      serviceAccountName: jobs-job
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
              masked job/_start.sh
            - "c004c06ad9b5c042715a310a8fbb4a48b2aabd8f4b1bf3f0df5b7e2217fe96b1"
          env:
            - name: NAMESPACE
              value: fabric
            - name: NETWORK
              value: jobs
            - name: JOB
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['job-name']
            - name: CHECKSUM
              value: "37d6082ba779018714ba128be760452385282ff020190efae406cee43ec8e911"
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
        - name: scripts
          configMap:
            name: jobs-job-scripts
        - name: files
          projected:
            sources:
              - {configMap: {name: jobs-job-channel-mychannel}}
              - {configMap: {name: jobs-job-document}}
              - {configMap: {name: jobs-job-network}}
              - {configMap: {name: org1-cc-assets-package}}
        - name: certificates
          projected:
            sources:
              - {secret: {name: orderer-orderer0-msp, items: [{key: cacert.pem, path: orderer-orderer0-msp.cacert.pem}, {key: cert.pem, path: orderer-orderer0-msp.cert.pem}, {key: config.yaml, path: orderer-orderer0-msp.config.yaml}, {key: tlscacert.pem, path: orderer-orderer0-msp.tlscacert.pem}]}}
              - {secret: {name: orderer-orderer0-tls, items: [{key: admins.crt, path: orderer-orderer0-tls.admins.crt}, {key: ca.crt, path: orderer-orderer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".orderer-orderer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: orderer-orderer0-tls.tls.crt}]}}
              - {secret: {name: org1-peer0-msp, items: [{key: cacert.pem, path: org1-peer0-msp.cacert.pem}, {key: cert.pem, path: org1-peer0-msp.cert.pem}, {key: config.yaml, path: org1-peer0-msp.config.yaml}, {key: tlscacert.pem, path: org1-peer0-msp.tlscacert.pem}]}}
              - {secret: {name: org1-peer0-tls, items: [{key: ca.crt, path: org1-peer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".org1-peer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: org1-peer0-tls.tls.crt}]}}
              - {secret: {name: org1-peer1-msp, items: [{key: cacert.pem, path: org1-peer1-msp.cacert.pem}, {key: cert.pem, path: org1-peer1-msp.cert.pem}, {key: config.yaml, path: org1-peer1-msp.config.yaml}, {key: tlscacert.pem, path: org1-peer1-msp.tlscacert.pem}]}}
              - {secret: {name: org1-peer1-tls, items: [{key: ca.crt, path: org1-peer1-tls.ca.crt}, {key: prometheus-ca.crt, path: ".org1-peer1-tls.prometheus-ca.crt"}, {key: tls.crt, path: org1-peer1-tls.tls.crt}]}}
