---
# Source: job/job.yaml.j2
apiVersion: batch/v1
kind: Job
metadata:
  name: ordered-by-kafka-job-c2e353c491
  namespace: ord
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: ordered-by-kafka
    fabkube/job: ordered-by-kafka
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
        app.kubernetes.io/instance: ordered-by-kafka
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-flow
        app.kubernetes.io/part-of: ordered-by-kafka
        fabkube/job: ordered-by-kafka
      annotations:
        linkerd.io/inject: disabled
        sidecar.istio.io/inject: "false"
    spec:
      restartPolicy: Never
      serviceAccountName: ordered-by-kafka-job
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
              value: ord
            - name: NETWORK
              value: ordered-by-kafka
            - name: JOB
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['job-name']
            - name: CHECKSUM
              value: "57148af4a13a7c91a58970bd21ce575b06dd9a291feefda07071a1b6c5544b56"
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
        - name: scripts
          configMap:
            name: ordered-by-kafka-job-scripts
        - name: files
          projected:
            sources:
              - {configMap: {name: ordered-by-kafka-job-channel-mychannel}}
              - {configMap: {name: ordered-by-kafka-job-document}}
              - {configMap: {name: ordered-by-kafka-job-network}}
        - name: certificates
          projected:
            sources:
              - {secret: {name: orderer-orderer0-msp, items: [{key: cacert.pem, path: orderer-orderer0-msp.cacert.pem}, {key: cert.pem, path: orderer-orderer0-msp.cert.pem}, {key: config.yaml, path: orderer-orderer0-msp.config.yaml}, {key: tlscacert.pem, path: orderer-orderer0-msp.tlscacert.pem}]}}
              - {secret: {name: orderer-orderer0-tls, items: [{key: ca.crt, path: orderer-orderer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".orderer-orderer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: orderer-orderer0-tls.tls.crt}]}}
              - {secret: {name: orderer-orderer1-msp, items: [{key: cacert.pem, path: orderer-orderer1-msp.cacert.pem}, {key: cert.pem, path: orderer-orderer1-msp.cert.pem}, {key: config.yaml, path: orderer-orderer1-msp.config.yaml}, {key: tlscacert.pem, path: orderer-orderer1-msp.tlscacert.pem}]}}
              - {secret: {name: orderer-orderer1-tls, items: [{key: ca.crt, path: orderer-orderer1-tls.ca.crt}, {key: prometheus-ca.crt, path: ".orderer-orderer1-tls.prometheus-ca.crt"}, {key: tls.crt, path: orderer-orderer1-tls.tls.crt}]}}
