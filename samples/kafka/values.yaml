# Kafka and ZooKeeper run on machines with the label `type: hw1`, and Fabric on machines with the label `type: hw2`.
network:
  name: ordered-by-kafka

fabric:
  version: 1.4.12

# Orderers run in the namespace `ord`, and peers in `org1`. Kafka runs in `default`, because the brokers' names in configtx.yaml contain it.
namespaces:
  mode: per-org
  of: {Orderer: ord}
  create: true # no other application runs in these namespaces

orderer:
  nodeSelector: {type: hw2}
peer:
  nodeSelector: {type: hw2}

kafka:
  nodeSelector: {type: hw1}
zookeeper:
  nodeSelector: {type: hw1}
