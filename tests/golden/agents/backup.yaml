# Source: agent/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: apart-backup
  namespace: ord
  labels:
    app.kubernetes.io/component: backup
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-e6b20738cabb99ac257a
automountServiceAccountToken: false
---
# Source: network/secret-backup.yaml.j2
apiVersion: v1
kind: Secret
metadata:
  name: apart-backup
  namespace: ord
  labels:
    app.kubernetes.io/component: backup
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
data:
  recipient: YWdlMWxoa3p0bXp0YzM2dmE5cTR6cHZhOW51M3ByNjZ3dWs0eThsYWU1OXg5Z3luOTA5M3U1bnMyaDR0bXU=
  hmacKey: NDk2MWI0NzFmZDE5MDM0ZjYwMTE5NGUzYjM5Y2E0ZjExZWViMGNjNTQ2ODA4NDM5NWY5MGIzZmFiYTdhODdjOQ==
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: apart-backup
  namespace: ord
  labels:
    app.kubernetes.io/component: backup
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-477a6b05085e196b3dc5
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
      - apart-backup
    verbs:
      - get
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - apart-stopped
    verbs:
      - create
      - patch
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - get
      - create
      - delete
  - apiGroups:
      - ""
    resources:
      - pods/exec
    verbs:
      - get
      - create
  - apiGroups:
      - apps
    resources:
      - statefulsets
    verbs:
      - get
  - apiGroups:
      - apps
    resources:
      - statefulsets/scale
    verbs:
      - patch
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: apart-backup
  namespace: org1
  labels:
    app.kubernetes.io/component: backup
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-6dd4c8494b00d8451e11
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
    verbs:
      - get
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - apart-stopped
    verbs:
      - create
      - patch
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - get
      - create
      - delete
  - apiGroups:
      - ""
    resources:
      - pods/exec
    verbs:
      - get
      - create
  - apiGroups:
      - apps
    resources:
      - statefulsets
    verbs:
      - get
  - apiGroups:
      - apps
    resources:
      - statefulsets/scale
    verbs:
      - patch
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: apart-backup
  namespace: ord
  labels:
    app.kubernetes.io/component: backup
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-43b631db3c017ba83136
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: apart-backup
subjects:
  - kind: ServiceAccount
    name: apart-backup
    namespace: ord
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: apart-backup
  namespace: org1
  labels:
    app.kubernetes.io/component: backup
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-fcf313a97480bde7948b
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: apart-backup
subjects:
  - kind: ServiceAccount
    name: apart-backup
    namespace: ord
---
# Source: agent/cronjob.yaml.j2
apiVersion: batch/v1
kind: CronJob
metadata:
  name: apart-backup
  namespace: ord
  labels:
    app.kubernetes.io/component: backup
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-95b2c8295547fa1b53e1
spec:
  schedule: "@daily"
  concurrencyPolicy: Forbid
  jobTemplate:
    metadata:
      labels:
        app.kubernetes.io/component: backup
        app.kubernetes.io/instance: apart
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-flow
        app.kubernetes.io/part-of: apart
    spec:
      backoffLimit: 2
      podFailurePolicy:
        rules:
          - action: FailJob
            onExitCodes:
              operator: In
              values:
                - 1
      template:
        metadata:
          labels:
            app.kubernetes.io/component: backup
            app.kubernetes.io/instance: apart
            app.kubernetes.io/managed-by: fabkube
            app.kubernetes.io/name: fabric-flow
            app.kubernetes.io/part-of: apart
          annotations:
            linkerd.io/inject: disabled
            sidecar.istio.io/inject: "false"
        spec:
          restartPolicy: Never
          serviceAccountName: apart-backup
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
                - --bundle=ord/apart-backup
                - --checksum=CHECKSUM
                - backup
                - --keep=7
                - --store={"kind":"folder","path":"/backups"}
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
                - name: backups
                  mountPath: /backups
          volumes:
            - name: backups
              persistentVolumeClaim:
                claimName: backups
