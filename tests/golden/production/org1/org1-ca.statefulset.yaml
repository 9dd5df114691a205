---
# Source: ca/statefulset.yaml.j2
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: org1-ca
  namespace: org1
  labels:
    app: org1-ca
    app.kubernetes.io/component: ca
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-ca
    app.kubernetes.io/part-of: trade
    org: org1
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-cbf86597b76cd3f2276f
spec:
  replicas: 1
  podManagementPolicy: Parallel
  serviceName: org1-ca
  selector:
    matchLabels:
      app: org1-ca
  updateStrategy:
    type: RollingUpdate
  template:
    metadata:
      labels:
        app: org1-ca
        app.kubernetes.io/component: ca
        app.kubernetes.io/instance: trade
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: fabric-ca
        app.kubernetes.io/part-of: trade
        example.com/team: blockchain
        org: org1
      annotations:
        checksum/config: "7998c5ca52e8654fd8c3ec2199d2f49e9c0588a4eb0fa5099c65bc35b3289b11"
        checksum/material: "3bb1d86220e674f6b1bd41a7b0a77f51d0632efbca7aad12fd900901eff6d57c"
        example.com/runbook: https://wiki.example.com/fabric
    spec:
      serviceAccountName: org1-ca
      automountServiceAccountToken: false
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
        - name: ca
          image: registry.example.com/hyperledger/fabric-ca:1.5.21
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -c
          args:
            - |
              for ca in ca tlsca; do
                mkdir -p "$DATA/$ca/msp/keystore" || exit
                ln -sf "$CONFIG/$ca.yaml" "$DATA/$ca/fabric-ca-server-config.yaml" || exit
              done
              exec fabric-ca-server start --home "$DATA/ca"
          env:
            - name: CONFIG
              value: /etc/hyperledger/config
            - name: DATA
              value: /var/hyperledger/fabric-ca
          ports:
            - name: https
              containerPort: 7054
              protocol: TCP
            - name: operations
              containerPort: 9443
              protocol: TCP
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          startupProbe:
            tcpSocket:
              port: https
            periodSeconds: 2
            failureThreshold: 150
          readinessProbe:
            httpGet:
              path: /healthz
              port: operations
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet:
              path: /version
              port: operations
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests:
              cpu: 50m
              memory: 64Mi
            limits:
              memory: 256Mi
          volumeMounts:
            - name: data
              mountPath: /var/hyperledger/fabric-ca
            - name: config
              mountPath: /etc/hyperledger/config
              readOnly: true
            - name: keys
              mountPath: /etc/hyperledger/ca
              readOnly: true
            - name: tls
              mountPath: /etc/hyperledger/tls
              readOnly: true
            - name: keystore
              mountPath: /var/run/keystore
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          secret:
            secretName: org1-ca-config
            defaultMode: 288
        - name: keys
          secret:
            secretName: org1-ca
            defaultMode: 288
        - name: tls
          secret:
            secretName: org1-ca-tls
            defaultMode: 288
        - name: keystore
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 1Gi
        storageClassName: fast
        volumeMode: Filesystem
      status:
        phase: Pending
