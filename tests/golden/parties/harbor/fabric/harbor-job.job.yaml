---
# Source: job/job.yaml.j2
apiVersion: batch/v1
kind: Job
metadata:
  name: harbor-job-cf192c910b
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: harbor
    fabkube/job: harbor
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
        app.kubernetes.io/instance: harbor
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-flow
        app.kubernetes.io/part-of: harbor
        fabkube/job: harbor
      annotations:
        linkerd.io/inject: disabled
        sidecar.istio.io/inject: "false"
    spec:
      restartPolicy: Never
      serviceAccountName: harbor-job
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
              value: harbor
            - name: JOB
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['job-name']
            - name: CHECKSUM
              value: "f6933130fcde010f5b0c0f8c22128470ac8c65e80de9f0a8b6a76208bf5a5b1a"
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
              mountPath: /etc/fabkube/harbororderer-msp/msp
            - name: tls-1
              mountPath: /etc/fabkube/harbororderer-msp/tls
            - name: msp-2
              mountPath: /etc/fabkube/harbor-msp/msp
            - name: tls-2
              mountPath: /etc/fabkube/harbor-msp/tls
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
            secretName: harbororderer-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.orderers.harbor.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.orderers.harbor.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@orderers.harbor.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls-1
          secret:
            secretName: harbororderer-admin-tls
            defaultMode: 288
        - name: msp-2
          secret:
            secretName: harbor-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.harbor.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.harbor.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@harbor.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls-2
          secret:
            secretName: harbor-admin-tls
            defaultMode: 288
        - name: scripts
          configMap:
            name: harbor-job-scripts
        - name: files
          projected:
            sources:
              - {configMap: {name: harbor-job-channel-trade}}
              - {configMap: {name: harbor-job-document}}
              - {configMap: {name: harbor-job-network}}
        - name: certificates
          projected:
            sources:
              - {secret: {name: harbor-peer0-msp, items: [{key: cacert.pem, path: harbor-peer0-msp.cacert.pem}, {key: cert.pem, path: harbor-peer0-msp.cert.pem}, {key: config.yaml, path: harbor-peer0-msp.config.yaml}, {key: tlscacert.pem, path: harbor-peer0-msp.tlscacert.pem}]}}
              - {secret: {name: harbor-peer0-tls, items: [{key: ca.crt, path: harbor-peer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".harbor-peer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: harbor-peer0-tls.tls.crt}]}}
              - {secret: {name: harbor-peer1-msp, items: [{key: cacert.pem, path: harbor-peer1-msp.cacert.pem}, {key: cert.pem, path: harbor-peer1-msp.cert.pem}, {key: config.yaml, path: harbor-peer1-msp.config.yaml}, {key: tlscacert.pem, path: harbor-peer1-msp.tlscacert.pem}]}}
              - {secret: {name: harbor-peer1-tls, items: [{key: ca.crt, path: harbor-peer1-tls.ca.crt}, {key: prometheus-ca.crt, path: ".harbor-peer1-tls.prometheus-ca.crt"}, {key: tls.crt, path: harbor-peer1-tls.tls.crt}]}}
              - {secret: {name: harbororderer-orderer0-msp, items: [{key: cacert.pem, path: harbororderer-orderer0-msp.cacert.pem}, {key: cert.pem, path: harbororderer-orderer0-msp.cert.pem}, {key: config.yaml, path: harbororderer-orderer0-msp.config.yaml}, {key: tlscacert.pem, path: harbororderer-orderer0-msp.tlscacert.pem}]}}
              - {secret: {name: harbororderer-orderer0-tls, items: [{key: admins.crt, path: harbororderer-orderer0-tls.admins.crt}, {key: ca.crt, path: harbororderer-orderer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".harbororderer-orderer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: harbororderer-orderer0-tls.tls.crt}]}}
              - {secret: {name: harbororderer-orderer1-msp, items: [{key: cacert.pem, path: harbororderer-orderer1-msp.cacert.pem}, {key: cert.pem, path: harbororderer-orderer1-msp.cert.pem}, {key: config.yaml, path: harbororderer-orderer1-msp.config.yaml}, {key: tlscacert.pem, path: harbororderer-orderer1-msp.tlscacert.pem}]}}
              - {secret: {name: harbororderer-orderer1-tls, items: [{key: admins.crt, path: harbororderer-orderer1-tls.admins.crt}, {key: ca.crt, path: harbororderer-orderer1-tls.ca.crt}, {key: prometheus-ca.crt, path: ".harbororderer-orderer1-tls.prometheus-ca.crt"}, {key: tls.crt, path: harbororderer-orderer1-tls.tls.crt}]}}
              - {secret: {name: harbororderer-orderer2-msp, items: [{key: cacert.pem, path: harbororderer-orderer2-msp.cacert.pem}, {key: cert.pem, path: harbororderer-orderer2-msp.cert.pem}, {key: config.yaml, path: harbororderer-orderer2-msp.config.yaml}, {key: tlscacert.pem, path: harbororderer-orderer2-msp.tlscacert.pem}]}}
              - {secret: {name: harbororderer-orderer2-tls, items: [{key: admins.crt, path: harbororderer-orderer2-tls.admins.crt}, {key: ca.crt, path: harbororderer-orderer2-tls.ca.crt}, {key: prometheus-ca.crt, path: ".harbororderer-orderer2-tls.prometheus-ca.crt"}, {key: tls.crt, path: harbororderer-orderer2-tls.tls.crt}]}}
