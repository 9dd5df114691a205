---
# Source: kafka/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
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
    checksum/manifest: sha256-4f9216e4375f963fc0f6
data:
  log4j.properties: |
    log4j.rootLogger=INFO, stdout
    # Otherwise, brokers log each request of Fabric's older Kafka client.
    log4j.logger.kafka.request.logger=WARN
    # Otherwise, ZooKeeper logs each probe.
    log4j.logger.org.apache.zookeeper.server.NIOServerCnxn=WARN
    log4j.appender.stdout=org.apache.log4j.ConsoleAppender
    log4j.appender.stdout.layout=org.apache.log4j.PatternLayout
    log4j.appender.stdout.layout.ConversionPattern=[%d] %p %m (%c)%n
  server.properties: |
    auto.create.topics.enable=true
    default.replication.factor=3
    listeners=PLAINTEXT://:9092
    log.dirs=/var/lib/kafka/data/log
    log.retention.bytes=-1
    log.retention.ms=-1
    message.max.bytes=103809024
    min.insync.replicas=2
    offsets.topic.replication.factor=3
    replica.fetch.max.bytes=103809024
    socket.request.max.bytes=104857600
    transaction.state.log.min.isr=2
    transaction.state.log.replication.factor=3
    unclean.leader.election.enable=false
    zookeeper.connect=kafka-zookeeper-0.kafka-zookeeper-headless.default.svc.cluster.local:2181,kafka-zookeeper-1.kafka-zookeeper-headless.default.svc.cluster.local:2181,kafka-zookeeper-2.kafka-zookeeper-headless.default.svc.cluster.local:2181
    zookeeper.connection.timeout.ms=60000
