---
# Source: job/job.yaml.j2
apiVersion: batch/v1
kind: Job
metadata:
  name: trade-job-e7b7acf498
  namespace: ord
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
              value: ord
            - name: NETWORK
              value: trade
            - name: JOB
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['job-name']
            - name: CHECKSUM
              value: "8bc2134f54f79c972903d1a509a62aec3c0e12e4c03a721ddb774c983c843b91"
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
            - name: clients-1
              mountPath: /etc/fabkube/orderer-msp/clients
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
              - {secret: {name: orderer-orderer0-msp, items: [{key: cacert.pem, path: orderer-orderer0-msp.cacert.pem}, {key: cert.pem, path: orderer-orderer0-msp.cert.pem}, {key: config.yaml, path: orderer-orderer0-msp.config.yaml}, {key: tlscacert.pem, path: orderer-orderer0-msp.tlscacert.pem}]}}
              - {secret: {name: orderer-orderer0-tls, items: [{key: admins.crt, path: orderer-orderer0-tls.admins.crt}, {key: ca.crt, path: orderer-orderer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".orderer-orderer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: orderer-orderer0-tls.tls.crt}]}}
              - {secret: {name: orderer-orderer1-msp, items: [{key: cacert.pem, path: orderer-orderer1-msp.cacert.pem}, {key: cert.pem, path: orderer-orderer1-msp.cert.pem}, {key: config.yaml, path: orderer-orderer1-msp.config.yaml}, {key: tlscacert.pem, path: orderer-orderer1-msp.tlscacert.pem}]}}
              - {secret: {name: orderer-orderer1-tls, items: [{key: admins.crt, path: orderer-orderer1-tls.admins.crt}, {key: ca.crt, path: orderer-orderer1-tls.ca.crt}, {key: prometheus-ca.crt, path: ".orderer-orderer1-tls.prometheus-ca.crt"}, {key: tls.crt, path: orderer-orderer1-tls.tls.crt}]}}
              - {secret: {name: orderer-orderer2-msp, items: [{key: cacert.pem, path: orderer-orderer2-msp.cacert.pem}, {key: cert.pem, path: orderer-orderer2-msp.cert.pem}, {key: config.yaml, path: orderer-orderer2-msp.config.yaml}, {key: tlscacert.pem, path: orderer-orderer2-msp.tlscacert.pem}]}}
              - {secret: {name: orderer-orderer2-tls, items: [{key: admins.crt, path: orderer-orderer2-tls.admins.crt}, {key: ca.crt, path: orderer-orderer2-tls.ca.crt}, {key: prometheus-ca.crt, path: ".orderer-orderer2-tls.prometheus-ca.crt"}, {key: tls.crt, path: orderer-orderer2-tls.tls.crt}]}}
