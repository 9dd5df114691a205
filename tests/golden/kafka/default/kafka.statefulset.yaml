---
# Source: kafka/statefulset.yaml.j2
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka
  namespace: default
  labels:
    app: kafka
    app.kubernetes.io/component: kafka
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: ordered-by-kafka
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-c04cd5dc3ef1afadfc86
spec:
  replicas: 3
  serviceName: kafka-headless
  podManagementPolicy: Parallel
  minReadySeconds: 30
  selector:
    matchLabels:
      app: kafka
  updateStrategy:
    type: RollingUpdate
  template:
    metadata:
      labels:
        app: kafka
        app.kubernetes.io/component: kafka
        app.kubernetes.io/instance: ordered-by-kafka
        app.kubernetes.io/managed-by: fabkube
        app.kubernetes.io/name: kafka
        app.kubernetes.io/part-of: ordered-by-kafka
      annotations:
        checksum/config: "370504ce24f8feaf1e15cfe2112d20bf50d6d3e83c00d5758273119403ec5b38"
    spec:
      serviceAccountName: kafka
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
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
                    app: kafka
                topologyKey: kubernetes.io/hostname
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app: kafka
                topologyKey: topology.kubernetes.io/zone
      dnsConfig:
        options:
          - name: ndots
            value: "4"
      containers:
        - name: kafka
          image: docker.io/apache/kafka:3.9.1
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -c
          args:
            - |
              config=$1 domain=$2 port=$3
              ordinal=$(echo "$POD_NAME" | sed 's/.*-//')
              exec /opt/kafka/bin/kafka-server-start.sh "$config/server.properties" \
                --override "broker.id=$ordinal" \
                --override "advertised.listeners=PLAINTEXT://$POD_NAME.$domain:$port"
            - sh
            - /etc/kafka-config
            - kafka-headless.default
            - "9092"
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: KAFKA_HEAP_OPTS
              value: -Xms512m -Xmx512m
            - name: KAFKA_LOG4J_OPTS
              value: -Dlog4j.configuration=file:/etc/kafka-config/log4j.properties
            - name: EXTRA_ARGS
              value: -name kafka
            - name: LOG_DIR
              value: /tmp
          ports:
            - name: kafka
              containerPort: 9092
              protocol: TCP
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          startupProbe:
            tcpSocket:
              port: kafka
            periodSeconds: 2
            failureThreshold: 300
          readinessProbe:
            tcpSocket:
              port: kafka
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            tcpSocket:
              port: kafka
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests:
              cpu: 100m
              memory: 1Gi
          volumeMounts:
            - name: data
              mountPath: /var/lib/kafka/data
            - name: config
              mountPath: /etc/kafka-config
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: kafka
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
            storage: 10Gi
        volumeMode: Filesystem
      status:
        phase: Pending
