# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: apart-operator
  namespace: ord
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-e78e852709cacd96db92
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: operator
      app.kubernetes.io/instance: apart
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 9443
          protocol: TCP
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
---
# Source: namespace/networkpolicy.yaml.j2
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: apart-operator
  namespace: org1
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-81cece2d4cd7fba800fb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: operator
      app.kubernetes.io/instance: apart
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 9443
          protocol: TCP
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
---
# Source: agent/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: apart-operator
  namespace: ord
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-d3b09a2f53514e9ea95a
automountServiceAccountToken: false
---
# Source: agent/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: apart-operator
  namespace: org1
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-7fd56e084c136501c0ef
automountServiceAccountToken: false
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: apart-operator
  namespace: ord
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-4e01e69ce2c2806e569b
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
      - orderer-orderer0-msp
      - orderer-orderer0-tls
      - orderer-orderer1-msp
      - orderer-orderer1-tls
      - orderer-orderer2-msp
      - orderer-orderer2-tls
    verbs:
      - get
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - apart-record-6c1a493db1
      - apart-record-6c1a493db1-signatures
      - apart-record-6c1a493db1-digests
      - apart-history
    verbs:
      - create
      - patch
  - apiGroups:
      - apps
    resources:
      - statefulsets/scale
    resourceNames:
      - orderer-orderer0
      - orderer-orderer1
      - orderer-orderer2
    verbs:
      - patch
  - apiGroups:
      - ""
    resources:
      - pods
    resourceNames:
      - orderer-orderer0-0
      - orderer-orderer1-0
      - orderer-orderer2-0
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
      - data-orderer-orderer1-0
      - data-orderer-orderer2-0
    verbs:
      - patch
  - apiGroups:
      - ""
    resources:
      - events
    verbs:
      - create
  - apiGroups:
      - apps
    resources:
      - deployments
    resourceNames:
      - apart-operator
    verbs:
      - get
  - apiGroups:
      - ""
    resources:
      - services
    resourceNames:
      - orderer-orderer0-external
      - orderer-orderer1-external
      - orderer-orderer2-external
      - orderer-ca-external
    verbs:
      - get
      - delete
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: apart-operator-partners
  namespace: ord
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-f65822679af90eb03a8b
rules:
  - apiGroups:
      - ""
    resources:
      - configmaps
    verbs:
      - get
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
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: apart-operator
  namespace: org1
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-e8cb1e6b66543c21555e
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
      - org1-msp
      - org1-prometheus
      - org1-peer0-msp
      - org1-peer0-tls
      - org1-peer1-msp
      - org1-peer1-tls
    verbs:
      - get
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - apart-record-6c1a493db1
      - apart-record-6c1a493db1-signatures
      - apart-record-6c1a493db1-digests
      - apart-history
    verbs:
      - create
      - patch
  - apiGroups:
      - apps
    resources:
      - statefulsets/scale
    resourceNames:
      - org1-peer0
      - org1-peer1
    verbs:
      - patch
  - apiGroups:
      - ""
    resources:
      - pods
    resourceNames:
      - org1-peer0-0
      - org1-peer1-0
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
      - data-org1-peer0-0
      - couchdb-org1-peer0-0
      - data-org1-peer1-0
      - couchdb-org1-peer1-0
    verbs:
      - patch
  - apiGroups:
      - ""
    resources:
      - events
    verbs:
      - create
  - apiGroups:
      - apps
    resources:
      - deployments
    resourceNames:
      - apart-operator
    verbs:
      - get
  - apiGroups:
      - ""
    resources:
      - services
    resourceNames:
      - org1-peer0-external
      - org1-peer1-external
      - org1-peer-gateway-svc-external
      - org1-ca-external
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
kind: Role
metadata:
  name: apart-operator-partners
  namespace: org1
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-8af0e3fe175c8739983f
rules:
  - apiGroups:
      - ""
    resources:
      - configmaps
    verbs:
      - get
      - list
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: apart-operator
  namespace: ord
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-d9d189bc9565aa63dff7
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: apart-operator
subjects:
  - kind: ServiceAccount
    name: apart-operator
    namespace: ord
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: apart-operator-partners
  namespace: ord
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-f11e70b39318a26889a8
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: apart-operator-partners
subjects:
  - kind: ServiceAccount
    name: apart-operator
    namespace: org1
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: apart-operator
  namespace: org1
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-e1b4415130cb72de1e25
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: apart-operator
subjects:
  - kind: ServiceAccount
    name: apart-operator
    namespace: org1
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: apart-operator-partners
  namespace: org1
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-d79009a8f77e40158970
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: apart-operator-partners
subjects:
  - kind: ServiceAccount
    name: apart-operator
    namespace: ord
---
# Source: agent/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: apart-operator
  namespace: ord
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-319d46170afa2a7db246
spec:
  type: ClusterIP
  publishNotReadyAddresses: true
  selector:
    app: apart-operator
  ports:
    - name: operations
      port: 9443
      protocol: TCP
      appProtocol: http
      targetPort: operations
---
# Source: agent/service.yaml.j2
apiVersion: v1
kind: Service
metadata:
  name: apart-operator
  namespace: org1
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-f52c0afbaa40505f0ca1
spec:
  type: ClusterIP
  publishNotReadyAddresses: true
  selector:
    app: apart-operator
  ports:
    - name: operations
      port: 9443
      protocol: TCP
      appProtocol: http
      targetPort: operations
---
# Source: agent/deployment.yaml.j2
apiVersion: apps/v1
kind: Deployment
metadata:
  name: apart-operator
  namespace: ord
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-41cb571ee61bb7f2743d
spec:
  replicas: 1
  strategy:
    type: Recreate
  progressDeadlineSeconds: 21600
  selector:
    matchLabels:
      app: apart-operator
  template:
    metadata:
      labels:
        app: apart-operator
        app.kubernetes.io/component: operator
        app.kubernetes.io/instance: apart
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabkube
        app.kubernetes.io/part-of: apart
    spec:
      restartPolicy: Always
      serviceAccountName: apart-operator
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
            - --bundle=ord/apart-operator
            - --checksum=CHECKSUM
            - operator
          resources:
            requests:
              cpu: 20m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          terminationMessagePolicy: FallbackToLogsOnError
          ports:
            - name: operations
              containerPort: 9443
              protocol: TCP
          readinessProbe:
            httpGet:
              path: /readyz
              port: operations
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet:
              path: /healthz
              port: operations
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          volumeMounts:
            - name: msp-1
              mountPath: /etc/fabkube/orderer-msp/msp
            - name: tls-1
              mountPath: /etc/fabkube/orderer-msp/tls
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
---
# Source: agent/deployment.yaml.j2
apiVersion: apps/v1
kind: Deployment
metadata:
  name: apart-operator
  namespace: org1
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-299f5682e4b01b9aefbf
spec:
  replicas: 1
  strategy:
    type: Recreate
  progressDeadlineSeconds: 21600
  selector:
    matchLabels:
      app: apart-operator
  template:
    metadata:
      labels:
        app: apart-operator
        app.kubernetes.io/component: operator
        app.kubernetes.io/instance: apart
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabkube
        app.kubernetes.io/part-of: apart
    spec:
      restartPolicy: Always
      serviceAccountName: apart-operator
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
            - --bundle=org1/apart-operator
            - --checksum=CHECKSUM
            - operator
          resources:
            requests:
              cpu: 20m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          terminationMessagePolicy: FallbackToLogsOnError
          ports:
            - name: operations
              containerPort: 9443
              protocol: TCP
          readinessProbe:
            httpGet:
              path: /readyz
              port: operations
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet:
              path: /healthz
              port: operations
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          volumeMounts:
            - name: msp-1
              mountPath: /etc/fabkube/org1-msp/msp
            - name: tls-1
              mountPath: /etc/fabkube/org1-msp/tls
      volumes:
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
---
# Source: agent/prometheusrule.yaml.j2
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: apart-operator
  namespace: ord
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-1b0851a3a283bec3b1dd
spec:
  groups:
    - name: ord/apart-operator
      rules:
        - alert: FabkubeLedgerDamaged
          expr: max_over_time(fabkube_operator_damaged_ledgers{network="apart",namespace="ord"}[1m]) > 0
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: A ledger has forked, is damaged, or has lost blocks
            description: "`fabkube status` names the node and the remedy."
        - alert: FabkubeActionBlocked
          expr: fabkube_operator_blocked_actions{network="apart",namespace="ord"} > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The operator needs a person
            description: Its log and its Events say what to do.
        - alert: FabkubeNetworkDrifts
          expr: fabkube_operator_pending_steps{network="apart",namespace="ord"} > 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: The network has differed from its files for 30 minutes
            description: "`fabkube plan` shows the differences."
        - alert: FabkubeNodeLags
          expr: fabkube_operator_lag_blocks{network="apart",namespace="ord"} > 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.member }} lacks {{ $value }} blocks of {{ $labels.channel }}"
            description: "`fabkube status` shows the cause."
        - alert: FabkubeOperatorDown
          expr: absent(fabkube_operator_last_plan_timestamp_seconds{network="apart",namespace="ord"}) or time() - fabkube_operator_last_plan_timestamp_seconds{network="apart",namespace="ord"} > 600
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The operator does not observe the network
            description: Nothing is repaired until it works again.
---
# Source: agent/servicemonitor.yaml.j2
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: apart-operator
  namespace: ord
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-f487be4350de49fb47a2
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app.kubernetes.io/component: operator
      app.kubernetes.io/part-of: apart
    matchExpressions:
      - key: app
        operator: Exists
  endpoints:
    - port: operations
      path: /metrics
      scheme: http
      relabelings:
        - sourceLabels:
            - __meta_kubernetes_service_label_app_kubernetes_io_part_of
          targetLabel: network
        - sourceLabels:
            - __meta_kubernetes_service_label_org
          targetLabel: org
        - sourceLabels:
            - __meta_kubernetes_service_label_app
          targetLabel: node
        - sourceLabels:
            - __meta_kubernetes_service_label_app_kubernetes_io_component
          targetLabel: role
---
# Source: agent/prometheusrule.yaml.j2
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: apart-operator
  namespace: org1
  labels:
    app: apart-operator
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-0cc4eef5fc1c7b5bab6f
spec:
  groups:
    - name: org1/apart-operator
      rules:
        - alert: FabkubeLedgerDamaged
          expr: max_over_time(fabkube_operator_damaged_ledgers{network="apart",namespace="org1"}[1m]) > 0
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: A ledger has forked, is damaged, or has lost blocks
            description: "`fabkube status` names the node and the remedy."
        - alert: FabkubeActionBlocked
          expr: fabkube_operator_blocked_actions{network="apart",namespace="org1"} > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The operator needs a person
            description: Its log and its Events say what to do.
        - alert: FabkubeNetworkDrifts
          expr: fabkube_operator_pending_steps{network="apart",namespace="org1"} > 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: The network has differed from its files for 30 minutes
            description: "`fabkube plan` shows the differences."
        - alert: FabkubeNodeLags
          expr: fabkube_operator_lag_blocks{network="apart",namespace="org1"} > 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.member }} lacks {{ $value }} blocks of {{ $labels.channel }}"
            description: "`fabkube status` shows the cause."
        - alert: FabkubeOperatorDown
          expr: absent(fabkube_operator_last_plan_timestamp_seconds{network="apart",namespace="org1"}) or time() - fabkube_operator_last_plan_timestamp_seconds{network="apart",namespace="org1"} > 600
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The operator does not observe the network
            description: Nothing is repaired until it works again.
---
# Source: agent/servicemonitor.yaml.j2
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: apart-operator
  namespace: org1
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabkube
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-805f5110373029a6b033
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app.kubernetes.io/component: operator
      app.kubernetes.io/part-of: apart
    matchExpressions:
      - key: app
        operator: Exists
  endpoints:
    - port: operations
      path: /metrics
      scheme: http
      relabelings:
        - sourceLabels:
            - __meta_kubernetes_service_label_app_kubernetes_io_part_of
          targetLabel: network
        - sourceLabels:
            - __meta_kubernetes_service_label_org
          targetLabel: org
        - sourceLabels:
            - __meta_kubernetes_service_label_app
          targetLabel: node
        - sourceLabels:
            - __meta_kubernetes_service_label_app_kubernetes_io_component
          targetLabel: role
