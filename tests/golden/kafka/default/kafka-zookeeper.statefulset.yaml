---
# Source: zookeeper/statefulset.yaml.j2
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka-zookeeper
  namespace: default
  labels:
    app: kafka-zookeeper
    app.kubernetes.io/component: zookeeper
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: zookeeper
    app.kubernetes.io/part-of: ordered-by-kafka
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-dff16c664fe065832ae6
spec:
  replicas: 3
  serviceName: kafka-zookeeper-headless
  podManagementPolicy: Parallel
  minReadySeconds: 30
  selector:
    matchLabels:
      app: kafka-zookeeper
  updateStrategy:
    type: RollingUpdate
  template:
    metadata:
      labels:
        app: kafka-zookeeper
        app.kubernetes.io/component: zookeeper
        app.kubernetes.io/instance: ordered-by-kafka
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: zookeeper
        app.kubernetes.io/part-of: ordered-by-kafka
      annotations:
        checksum/config: "f201eca9e9b504fc72d36bb0a49d0a8ddd238e9f2e9abb36ead8ab5ba04bf141"
    spec:
      serviceAccountName: kafka-zookeeper
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      nodeSelector:
        type: hw1
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app: kafka-zookeeper
                topologyKey: kubernetes.io/hostname
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app: kafka-zookeeper
                topologyKey: topology.kubernetes.io/zone
      dnsConfig:
        options:
          - name: ndots
            value: "4"
      containers:
        - name: zookeeper
          image: docker.io/apache/kafka:3.9.1
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -c
          args:
            - |
              set -e
              config=$1 data=$2
              ordinal=$(echo "$POD_NAME" | sed 's/.*-//')
              mkdir -p "$data"
              echo $((ordinal + 1)) >"$data/myid"
              exec /opt/kafka/bin/zookeeper-server-start.sh "$config/zookeeper.properties"
            - sh
            - /etc/zookeeper-config
            - /var/lib/zookeeper/data
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: KAFKA_HEAP_OPTS
              value: -Xms256m -Xmx256m
            - name: KAFKA_LOG4J_OPTS
              value: -Dlog4j.configuration=file:/etc/zookeeper-config/log4j.properties
            - name: EXTRA_ARGS
              value: -name zookeeper
            - name: LOG_DIR
              value: /tmp
          ports:
            - name: client
              containerPort: 2181
              protocol: TCP
            - name: peer
              containerPort: 2888
              protocol: TCP
            - name: election
              containerPort: 3888
              protocol: TCP
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          startupProbe:
            tcpSocket:
              port: client
            periodSeconds: 2
            failureThreshold: 150
          readinessProbe:
            tcpSocket:
              port: client
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            tcpSocket:
              port: client
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests:
              cpu: 50m
              memory: 512Mi
          volumeMounts:
            - name: data
              mountPath: /var/lib/zookeeper
            - name: config
              mountPath: /etc/zookeeper-config
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: kafka-zookeeper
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
            storage: 2Gi
        volumeMode: Filesystem
      status:
        phase: Pending
