# Source: agent/serviceaccount.yaml.j2
apiVersion: v1
kind: ServiceAccount
metadata:
  name: contracts-flow
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-0d9cab430a0ffadc59a1
automountServiceAccountToken: false
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: contracts-flow
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-3f0ad6f722cc7088ea25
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
      - argoproj.io
    resources:
      - workflowtaskresults
    verbs:
      - create
      - patch
---
# Source: agent/role.yaml.j2
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: contracts-flow
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-8b6300f975ebf5af37ce
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: contracts-flow
subjects:
  - kind: ServiceAccount
    name: contracts-flow
    namespace: fabric
---
# Source: agent/workflow.yaml.j2
apiVersion: argoproj.io/v1alpha1
kind: Workflow
metadata:
  name: contracts-chaincodes-1
  namespace: fabric
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: contracts
  annotations:
    checksum/manifest: sha256-d667bd0302b66bac1d7f
spec:
  entrypoint: fabkube
  serviceAccountName: contracts-flow
  automountServiceAccountToken: true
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
  podSpecPatch: '{"automountServiceAccountToken": true, "initContainers": [{"name": "init", "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}}}], "containers": [{"name": "wait", "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}}}]}'
  ttlStrategy:
    secondsAfterCompletion: 86400
  podMetadata:
    labels:
      app.kubernetes.io/component: flow
      app.kubernetes.io/instance: contracts
      app.kubernetes.io/managed-by: fabkube
      app.kubernetes.io/name: fabric-flow
      app.kubernetes.io/part-of: contracts
    annotations:
      linkerd.io/inject: disabled
      sidecar.istio.io/inject: "false"
  templates:
    - name: fabkube
      retryStrategy:
        limit: 3
        retryPolicy: OnError
      container:
        name: main
        image: docker.io/fabkube:dev
        imagePullPolicy: IfNotPresent
        command:
          - fabkube
          - agent
        args:
          - --bundle=fabric/contracts-flow
          - --checksum=CHECKSUM
          - flow
          - --timeout=600s
          - --chaincode=audit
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
