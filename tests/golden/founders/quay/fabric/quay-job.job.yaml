---
# Source: job/job.yaml.j2
apiVersion: batch/v1
kind: Job
metadata:
  name: quay-job-24d8f8d9e1
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: quay
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: quay
    fabkube/job: quay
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
        app.kubernetes.io/instance: quay
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-flow
        app.kubernetes.io/part-of: quay
        fabkube/job: quay
      annotations:
        linkerd.io/inject: disabled
        sidecar.istio.io/inject: "false"
    spec:
      restartPolicy: Never
      serviceAccountName: quay-job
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
              value: quay
            - name: JOB
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['job-name']
            - name: CHECKSUM
              value: "8dcfd58c5c1fc27fdc822c0507deccd16a8e4d3a1296229fb600f23d7a824887"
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
              mountPath: /etc/fabkube/quayorderer-msp/msp
            - name: tls-1
              mountPath: /etc/fabkube/quayorderer-msp/tls
            - name: msp-2
              mountPath: /etc/fabkube/quay-msp/msp
            - name: tls-2
              mountPath: /etc/fabkube/quay-msp/tls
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
            secretName: quayorderer-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.orderers.quay.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.orderers.quay.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@orderers.quay.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls-1
          secret:
            secretName: quayorderer-admin-tls
            defaultMode: 288
        - name: msp-2
          secret:
            secretName: quay-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.quay.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.quay.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@quay.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls-2
          secret:
            secretName: quay-admin-tls
            defaultMode: 288
        - name: scripts
          configMap:
            name: quay-job-scripts
        - name: files
          projected:
            sources:
              - {configMap: {name: quay-job-channel-trade}}
              - {configMap: {name: quay-job-document}}
              - {configMap: {name: quay-job-network}}
        - name: certificates
          projected:
            sources:
              - {secret: {name: quay-peer0-msp, items: [{key: cacert.pem, path: quay-peer0-msp.cacert.pem}, {key: cert.pem, path: quay-peer0-msp.cert.pem}, {key: config.yaml, path: quay-peer0-msp.config.yaml}, {key: tlscacert.pem, path: quay-peer0-msp.tlscacert.pem}]}}
              - {secret: {name: quay-peer0-tls, items: [{key: ca.crt, path: quay-peer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".quay-peer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: quay-peer0-tls.tls.crt}]}}
              - {secret: {name: quay-peer1-msp, items: [{key: cacert.pem, path: quay-peer1-msp.cacert.pem}, {key: cert.pem, path: quay-peer1-msp.cert.pem}, {key: config.yaml, path: quay-peer1-msp.config.yaml}, {key: tlscacert.pem, path: quay-peer1-msp.tlscacert.pem}]}}
              - {secret: {name: quay-peer1-tls, items: [{key: ca.crt, path: quay-peer1-tls.ca.crt}, {key: prometheus-ca.crt, path: ".quay-peer1-tls.prometheus-ca.crt"}, {key: tls.crt, path: quay-peer1-tls.tls.crt}]}}
              - {secret: {name: quayorderer-orderer-msp, items: [{key: cacert.pem, path: quayorderer-orderer-msp.cacert.pem}, {key: cert.pem, path: quayorderer-orderer-msp.cert.pem}, {key: config.yaml, path: quayorderer-orderer-msp.config.yaml}, {key: tlscacert.pem, path: quayorderer-orderer-msp.tlscacert.pem}]}}
              - {secret: {name: quayorderer-orderer-tls, items: [{key: admins.crt, path: quayorderer-orderer-tls.admins.crt}, {key: ca.crt, path: quayorderer-orderer-tls.ca.crt}, {key: prometheus-ca.crt, path: ".quayorderer-orderer-tls.prometheus-ca.crt"}, {key: tls.crt, path: quayorderer-orderer-tls.tls.crt}]}}
