---
# Source: job/job.yaml.j2
apiVersion: batch/v1
kind: Job
metadata:
  name: compass-job-a442a83d46
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: compass
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: compass
    fabkube/job: compass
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
        app.kubernetes.io/instance: compass
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-flow
        app.kubernetes.io/part-of: compass
        fabkube/job: compass
      annotations:
        linkerd.io/inject: disabled
        sidecar.istio.io/inject: "false"
    spec:
      restartPolicy: Never
      serviceAccountName: compass-job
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
              value: compass
            - name: JOB
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['job-name']
            - name: CHECKSUM
              value: "31abc5e7b02f2a13096dd31a25b58f41cc12db8d19582cdb76ae5bc89c42570b"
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
              mountPath: /etc/fabkube/north-msp/msp
            - name: tls-1
              mountPath: /etc/fabkube/north-msp/tls
            - name: msp-2
              mountPath: /etc/fabkube/east-msp/msp
            - name: tls-2
              mountPath: /etc/fabkube/east-msp/tls
            - name: msp-3
              mountPath: /etc/fabkube/south-msp/msp
            - name: tls-3
              mountPath: /etc/fabkube/south-msp/tls
            - name: msp-4
              mountPath: /etc/fabkube/west-msp/msp
            - name: tls-4
              mountPath: /etc/fabkube/west-msp/tls
            - name: msp-5
              mountPath: /etc/fabkube/red-msp/msp
            - name: tls-5
              mountPath: /etc/fabkube/red-msp/tls
            - name: msp-6
              mountPath: /etc/fabkube/blue-msp/msp
            - name: tls-6
              mountPath: /etc/fabkube/blue-msp/tls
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
            secretName: north-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.north.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.north.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@north.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls-1
          secret:
            secretName: north-admin-tls
            defaultMode: 288
        - name: msp-2
          secret:
            secretName: east-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.east.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.east.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@east.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls-2
          secret:
            secretName: east-admin-tls
            defaultMode: 288
        - name: msp-3
          secret:
            secretName: south-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.south.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.south.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@south.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls-3
          secret:
            secretName: south-admin-tls
            defaultMode: 288
        - name: msp-4
          secret:
            secretName: west-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.west.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.west.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@west.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls-4
          secret:
            secretName: west-admin-tls
            defaultMode: 288
        - name: msp-5
          secret:
            secretName: red-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.red.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.red.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@red.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls-5
          secret:
            secretName: red-admin-tls
            defaultMode: 288
        - name: msp-6
          secret:
            secretName: blue-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.blue.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.blue.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@blue.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls-6
          secret:
            secretName: blue-admin-tls
            defaultMode: 288
        - name: scripts
          configMap:
            name: compass-job-scripts
        - name: files
          projected:
            sources:
              - {configMap: {name: compass-job-channel-mychannel}}
              - {configMap: {name: compass-job-document}}
              - {configMap: {name: compass-job-network}}
        - name: certificates
          projected:
            sources:
              - {secret: {name: blue-peer0-msp, items: [{key: cacert.pem, path: blue-peer0-msp.cacert.pem}, {key: cert.pem, path: blue-peer0-msp.cert.pem}, {key: config.yaml, path: blue-peer0-msp.config.yaml}, {key: tlscacert.pem, path: blue-peer0-msp.tlscacert.pem}]}}
              - {secret: {name: blue-peer0-tls, items: [{key: ca.crt, path: blue-peer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".blue-peer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: blue-peer0-tls.tls.crt}]}}
              - {secret: {name: east-orderer-msp, items: [{key: cacert.pem, path: east-orderer-msp.cacert.pem}, {key: cert.pem, path: east-orderer-msp.cert.pem}, {key: config.yaml, path: east-orderer-msp.config.yaml}, {key: tlscacert.pem, path: east-orderer-msp.tlscacert.pem}]}}
              - {secret: {name: east-orderer-tls, items: [{key: admins.crt, path: east-orderer-tls.admins.crt}, {key: ca.crt, path: east-orderer-tls.ca.crt}, {key: prometheus-ca.crt, path: ".east-orderer-tls.prometheus-ca.crt"}, {key: tls.crt, path: east-orderer-tls.tls.crt}]}}
              - {secret: {name: north-orderer-msp, items: [{key: cacert.pem, path: north-orderer-msp.cacert.pem}, {key: cert.pem, path: north-orderer-msp.cert.pem}, {key: config.yaml, path: north-orderer-msp.config.yaml}, {key: tlscacert.pem, path: north-orderer-msp.tlscacert.pem}]}}
              - {secret: {name: north-orderer-tls, items: [{key: admins.crt, path: north-orderer-tls.admins.crt}, {key: ca.crt, path: north-orderer-tls.ca.crt}, {key: prometheus-ca.crt, path: ".north-orderer-tls.prometheus-ca.crt"}, {key: tls.crt, path: north-orderer-tls.tls.crt}]}}
              - {secret: {name: red-peer0-msp, items: [{key: cacert.pem, path: red-peer0-msp.cacert.pem}, {key: cert.pem, path: red-peer0-msp.cert.pem}, {key: config.yaml, path: red-peer0-msp.config.yaml}, {key: tlscacert.pem, path: red-peer0-msp.tlscacert.pem}]}}
              - {secret: {name: red-peer0-tls, items: [{key: ca.crt, path: red-peer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".red-peer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: red-peer0-tls.tls.crt}]}}
              - {secret: {name: red-peer1-msp, items: [{key: cacert.pem, path: red-peer1-msp.cacert.pem}, {key: cert.pem, path: red-peer1-msp.cert.pem}, {key: config.yaml, path: red-peer1-msp.config.yaml}, {key: tlscacert.pem, path: red-peer1-msp.tlscacert.pem}]}}
              - {secret: {name: red-peer1-tls, items: [{key: ca.crt, path: red-peer1-tls.ca.crt}, {key: prometheus-ca.crt, path: ".red-peer1-tls.prometheus-ca.crt"}, {key: tls.crt, path: red-peer1-tls.tls.crt}]}}
              - {secret: {name: south-orderer-msp, items: [{key: cacert.pem, path: south-orderer-msp.cacert.pem}, {key: cert.pem, path: south-orderer-msp.cert.pem}, {key: config.yaml, path: south-orderer-msp.config.yaml}, {key: tlscacert.pem, path: south-orderer-msp.tlscacert.pem}]}}
              - {secret: {name: south-orderer-tls, items: [{key: admins.crt, path: south-orderer-tls.admins.crt}, {key: ca.crt, path: south-orderer-tls.ca.crt}, {key: prometheus-ca.crt, path: ".south-orderer-tls.prometheus-ca.crt"}, {key: tls.crt, path: south-orderer-tls.tls.crt}]}}
              - {secret: {name: west-orderer-msp, items: [{key: cacert.pem, path: west-orderer-msp.cacert.pem}, {key: cert.pem, path: west-orderer-msp.cert.pem}, {key: config.yaml, path: west-orderer-msp.config.yaml}, {key: tlscacert.pem, path: west-orderer-msp.tlscacert.pem}]}}
              - {secret: {name: west-orderer-tls, items: [{key: admins.crt, path: west-orderer-tls.admins.crt}, {key: ca.crt, path: west-orderer-tls.ca.crt}, {key: prometheus-ca.crt, path: ".west-orderer-tls.prometheus-ca.crt"}, {key: tls.crt, path: west-orderer-tls.tls.crt}]}}
