---
# Source: zookeeper/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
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
    checksum/manifest: sha256-cd0038b340dac15f486a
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
  zookeeper.properties: |
    admin.enableServer=false
    autopurge.purgeInterval=24
    autopurge.snapRetainCount=3
    clientPort=2181
    dataDir=/var/lib/zookeeper/data
    initLimit=10
    quorumListenOnAllIPs=true
    server.1=kafka-zookeeper-0.kafka-zookeeper-headless.default.svc.cluster.local:2888:3888
    server.2=kafka-zookeeper-1.kafka-zookeeper-headless.default.svc.cluster.local:2888:3888
    server.3=kafka-zookeeper-2.kafka-zookeeper-headless.default.svc.cluster.local:2888:3888
    syncLimit=5
    tickTime=2000
