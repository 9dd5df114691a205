# Source: agent/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: contracts-job
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
    fabkube/job: contracts
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-58f807bb3605fd44d551
automountServiceAccountToken: false
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: contracts-job
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
    fabkube/job: contracts
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-c7790c99a4a9b3dfdd79
rules:
  - apiGroups:
      - ""
    resources:
      - configmaps
    verbs:
      - get
      - list
  - apiGroups:
      - ""
    resources:
      - pods
      - persistentvolumeclaims
      - events
    verbs:
      - list
  - apiGroups:
      - ""
    resources:
      - pods/log
    verbs:
      - get
  - apiGroups:
      - apps
    resources:
      - statefulsets
      - deployments
    verbs:
      - list
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - create
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    resourceNames:
      - fabkube
    verbs:
      - get
      - update
      - delete
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - orderer-msp
      - orderer-prometheus
      - org1-msp
      - org1-prometheus
      - org2-msp
      - org2-prometheus
      - org3-msp
      - org3-prometheus
      - orderer-orderer0-msp
      - orderer-orderer0-tls
      - org1-peer0-msp
      - org1-peer0-tls
      - org1-peer1-msp
      - org1-peer1-tls
      - org2-peer0-msp
      - org2-peer0-tls
      - org3-peer0-msp
      - org3-peer0-tls
    verbs:
      - get
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - contracts-record-276446ba01
      - contracts-record-87afb3f7f3
      - contracts-record-276446ba01-signatures
      - contracts-record-87afb3f7f3-signatures
      - contracts-record-276446ba01-digests
      - contracts-record-87afb3f7f3-digests
      - contracts-history
    verbs:
      - create
      - patch
  - apiGroups:
      - apps
    resources:
      - statefulsets/scale
    resourceNames:
      - orderer-orderer0
      - org1-peer0
      - org1-peer1
      - org2-peer0
      - org3-peer0
    verbs:
      - patch
  - apiGroups:
      - ""
    resources:
      - pods
    resourceNames:
      - orderer-orderer0-0
      - org1-peer0-0
      - org1-peer1-0
      - org2-peer0-0
      - org3-peer0-0
    verbs:
      - delete
  - apiGroups:
      - batch
    resources:
      - jobs
    verbs:
      - list
      - delete
  - apiGroups:
      - ""
    resources:
      - persistentvolumeclaims
    resourceNames:
      - data-orderer-orderer0-0
      - data-org1-peer0-0
      - couchdb-org1-peer0-0
      - data-org1-peer1-0
      - couchdb-org1-peer1-0
      - data-org2-peer0-0
      - couchdb-org2-peer0-0
      - data-org3-peer0-0
      - couchdb-org3-peer0-0
    verbs:
      - patch
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - contracts-operator-files-0
    verbs:
      - delete
  - apiGroups:
      - apps
    resources:
      - deployments
    resourceNames:
      - contracts-operator
    verbs:
      - delete
  - apiGroups:
      - ""
    resources:
      - services
    resourceNames:
      - orderer-orderer0-external
      - orderer-ca-external
      - org1-peer0-external
      - org1-peer1-external
      - org1-peer-gateway-svc-external
      - org1-ca-external
      - org2-peer0-external
      - org2-peer-gateway-svc-external
      - org2-ca-external
      - org3-peer0-external
      - org3-peer-gateway-svc-external
      - org3-ca-external
    verbs:
      - get
      - delete
  - apiGroups:
      - apps
    resources:
      - deployments
    verbs:
      - list
      - delete
  - apiGroups:
      - ""
    resources:
      - services
    verbs:
      - delete
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: contracts-job
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
    fabkube/job: contracts
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-6286e67480211c58779f
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: contracts-job
subjects:
  - kind: ServiceAccount
    name: contracts-job
    namespace: fabric
---
# Source: job/job.yaml.j2
apiVersion: batch/v1
kind: Job
metadata:
  name: job-with-digest
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
    fabkube/job: contracts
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
        app.kubernetes.io/instance: contracts
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-flow
        app.kubernetes.io/part-of: contracts
        fabkube/job: contracts
      annotations:
        linkerd.io/inject: disabled
        sidecar.istio.io/inject: "false"
    spec:
      restartPolicy: Never
      serviceAccountName: contracts-job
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
        - name: fabkube
          image: docker.io/fabkube:dev
          imagePullPolicy: IfNotPresent
          command:
            - fabkube
            - agent
          args:
            - --bundle=fabric/contracts-job
            - --checksum=CHECKSUM
            - job
          env:
            - name: JOB
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['job-name']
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
            - name: msp-4
              mountPath: /etc/fabkube/org3-msp/msp
            - name: tls-4
              mountPath: /etc/fabkube/org3-msp/tls
      volumes:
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
        - name: msp-4
          secret:
            secretName: org3-admin-msp
            defaultMode: 288
            items:
              - key: cacert.pem
                path: cacerts/ca.org3.example.com-cert.pem
              - key: tlscacert.pem
                path: tlscacerts/tlsca.org3.example.com-cert.pem
              - key: cert.pem
                path: signcerts/Admin@org3.example.com-cert.pem
              - key: config.yaml
                path: config.yaml
              - key: key.pem
                path: keystore/key.pem
        - name: tls-4
          secret:
            secretName: org3-admin-tls
            defaultMode: 288
