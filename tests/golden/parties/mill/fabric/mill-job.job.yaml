---
# Source: job/job.yaml.j2
apiVersion: batch/v1
kind: Job
metadata:
  name: mill-job-58b4a9b8d3
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: mill
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: mill
    fabkube/job: mill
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
        app.kubernetes.io/instance: mill
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-flow
        app.kubernetes.io/part-of: mill
        fabkube/job: mill
      annotations:
        linkerd.io/inject: disabled
        sidecar.istio.io/inject: "false"
    spec:
      restartPolicy: Never
      serviceAccountName: mill-job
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
              value: mill
            - name: JOB
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['job-name']
            - name: CHECKSUM
              value: "005e07496bfe0d14f47210214bd550bbf9418d088b6e41cebf0f0fc13f765d50"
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
              mountPath: /etc/fabkube/mill-msp/msp
            - name: tls-1
              mountPath: /etc/fabkube/mill-msp/tls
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
            secretName: mill-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.mill.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.mill.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@mill.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls-1
          secret:
            secretName: mill-admin-tls
            defaultMode: 288
        - name: scripts
          configMap:
            name: mill-job-scripts
        - name: files
          projected:
            sources:
              - {configMap: {name: mill-job-channel-trade}}
              - {configMap: {name: mill-job-document}}
              - {configMap: {name: mill-job-network}}
        - name: certificates
          projected:
            sources:
              - {secret: {name: mill-peer0-msp, items: [{key: cacert.pem, path: mill-peer0-msp.cacert.pem}, {key: cert.pem, path: mill-peer0-msp.cert.pem}, {key: config.yaml, path: mill-peer0-msp.config.yaml}, {key: tlscacert.pem, path: mill-peer0-msp.tlscacert.pem}]}}
              - {secret: {name: mill-peer0-tls, items: [{key: ca.crt, path: mill-peer0-tls.ca.crt}, {key: prometheus-ca.crt, path: ".mill-peer0-tls.prometheus-ca.crt"}, {key: tls.crt, path: mill-peer0-tls.tls.crt}]}}
              - {secret: {name: mill-peer1-msp, items: [{key: cacert.pem, path: mill-peer1-msp.cacert.pem}, {key: cert.pem, path: mill-peer1-msp.cert.pem}, {key: config.yaml, path: mill-peer1-msp.config.yaml}, {key: tlscacert.pem, path: mill-peer1-msp.tlscacert.pem}]}}
              - {secret: {name: mill-peer1-tls, items: [{key: ca.crt, path: mill-peer1-tls.ca.crt}, {key: prometheus-ca.crt, path: ".mill-peer1-tls.prometheus-ca.crt"}, {key: tls.crt, path: mill-peer1-tls.tls.crt}]}}
