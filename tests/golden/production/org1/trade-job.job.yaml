---
# Source: job/job.yaml.j2
apiVersion: batch/v1
kind: Job
metadata:
  name: trade-job-0816bcfadf
  namespace: org1
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: trade
    fabkube/job: trade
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
        app.kubernetes.io/instance: trade
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-flow
        app.kubernetes.io/part-of: trade
        example.com/team: blockchain
        fabkube/job: trade
      annotations:
        example.com/runbook: https://wiki.example.com/fabric
        linkerd.io/inject: disabled
        sidecar.istio.io/inject: "false"
    spec:
      restartPolicy: Never
      serviceAccountName: trade-job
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
        - name: main
          image: registry.example.com/hyperledger/fabric-tools:2.5.16
          imagePullPolicy: IfNotPresent
          command:
            - bash
            - -c
            - |
              masked job/_start.sh
            - "c004c06ad9b5c042715a310a8fbb4a48b2aabd8f4b1bf3f0df5b7e2217fe96b1"
          env:
            - name: NAMESPACE
              value: org1
            - name: NETWORK
              value: trade
            - name: JOB
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['job-name']
            - name: CHECKSUM
              value: "882bfa95e330087dbdc4ca895ac71fba82e37d3796c627a34ec69d1c893bfd92"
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
              mountPath: /etc/fabkube/org1-msp/msp
            - name: tls-1
              mountPath: /etc/fabkube/org1-msp/tls
            - name: clients-1
              mountPath: /etc/fabkube/org1-msp/clients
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
        - name: tls-1
          secret:
            secretName: org1-admin-tls
            defaultMode: 288
        - name: clients-1
          projected:
            sources:
              - {secret: {name: prometheus-client, items: [{key: ca.crt, path: prometheus-client}]}}
        - name: scripts
          configMap:
            name: trade-job-scripts
        - name: files
          projected:
            sources:
              - {configMap: {name: trade-job-channel-mychannel}}
              - {configMap: {name: trade-job-document}}
              - {configMap: {name: trade-job-network}}
        - name: certificates
          projected:
            sources:
              - {secret: {name: org1-peer0-msp, items: [{key: cacert.pem, path: org1-peer0-msp.cacert.pem}, {key: cert.pem, path: org1-peer0-msp.cert.pem}, {key: config.yaml, path: org1-peer0-msp.config.yaml}, {key: tlscacert.pem, path: org1-peer0-msp.tlscacert.pem}]}}
              - {secret: {name: org1-peer0-tls, items: [{key: ca.crt, path: org1-peer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".org1-peer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: org1-peer0-tls.tls.crt}]}}
              - {secret: {name: org1-peer1-msp, items: [{key: cacert.pem, path: org1-peer1-msp.cacert.pem}, {key: cert.pem, path: org1-peer1-msp.cert.pem}, {key: config.yaml, path: org1-peer1-msp.config.yaml}, {key: tlscacert.pem, path: org1-peer1-msp.tlscacert.pem}]}}
              - {secret: {name: org1-peer1-tls, items: [{key: ca.crt, path: org1-peer1-tls.ca.crt}, {key: prometheus-ca.crt, path: ".org1-peer1-tls.prometheus-ca.crt"}, {key: tls.crt, path: org1-peer1-tls.tls.crt}]}}
