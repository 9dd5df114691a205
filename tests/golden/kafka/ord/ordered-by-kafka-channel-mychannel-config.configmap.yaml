---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: ordered-by-kafka-channel-mychannel-config
  namespace: ord
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: ordered-by-kafka
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-841dfb5d31ca6287b87b
data:
  mychannel.yaml: |
    FirstBlock: created by the orderers
    JoinedBy:
      - orderer0.example.com
      - orderer1.example.com
      - the peers of Org1MSP
    Channel:
      BlockDataHashingStructure: 4294967295
      Capabilities:
        - V1_4_3
      HashingAlgorithm: SHA256
      OrdererAddresses:
        - orderer-orderer0.ord.svc.cluster.local:7050
        - orderer-orderer1.ord.svc.cluster.local:7050
      Policies:
        /Channel/Admins: MAJORITY Admins
        /Channel/Readers: ANY Readers
        /Channel/Writers: ANY Writers
      Application:
        Capabilities:
          - V1_4_2
        Policies:
          /Channel/Application/Admins: MAJORITY Admins
          /Channel/Application/Readers: ANY Readers
          /Channel/Application/Writers: ANY Writers
        Members:
          Org1MSP:
            AnchorPeers:
              - org1-peer0.org1.svc.cluster.local:7051
            MSP:
              - ID Org1MSP
              - NodeOUs client, peer, admin, orderer issued by ca.org1.example.com (expires 2036-11-17, sha256:32ff5fcd2169b2bc889c9c81ccea0ff5…, checksum c55031f703b7ad9003719ffaf417d9e8)
              - cacerts ca.org1.example.com (expires 2036-11-17, sha256:32ff5fcd2169b2bc889c9c81ccea0ff5…, checksum c55031f703b7ad9003719ffaf417d9e8)
              - tlscacerts tlsca.org1.example.com (expires 2036-11-17, sha256:aefcab8bda6474c536125a229d428c3c…, checksum 3fd4827b05431152d1afb4d96d60ad74)
            Policies:
              /Channel/Application/Org1MSP/Admins: OR('Org1MSP.admin')
              /Channel/Application/Org1MSP/Readers: OR('Org1MSP.admin', 'Org1MSP.peer', 'Org1MSP.client')
              /Channel/Application/Org1MSP/Writers: OR('Org1MSP.admin', 'Org1MSP.client')
      Orderer:
        BatchSize:
          AbsoluteMaxBytes: 102760448
          MaxMessageCount: 10
          PreferredMaxBytes: 524288
        BatchTimeout: 2s
        Capabilities:
          - V1_4_2
        ChannelRestrictions: any number of channels
        ConsensusType:
          state: NORMAL
          type: kafka
        KafkaBrokers:
          - kafka-0.kafka-headless.default:9092
          - kafka-1.kafka-headless.default:9092
          - kafka-2.kafka-headless.default:9092
        Policies:
          /Channel/Orderer/Admins: MAJORITY Admins
          /Channel/Orderer/BlockValidation: ANY Writers
          /Channel/Orderer/Readers: ANY Readers
          /Channel/Orderer/Writers: ANY Writers
        Members:
          OrdererOrg:
            MSP:
              - ID OrdererMSP
              - NodeOUs client, peer, admin, orderer issued by ca.example.com (expires 2036-11-17, sha256:662cac56ea53d58485024cdf276b8f39…, checksum 6929b73acb7c27ea76706ea12aa9c796)
              - cacerts ca.example.com (expires 2036-11-17, sha256:662cac56ea53d58485024cdf276b8f39…, checksum 6929b73acb7c27ea76706ea12aa9c796)
              - tlscacerts tlsca.example.com (expires 2036-11-17, sha256:00fd2b6b1171b2882a6a24cd8fe7afd8…, checksum 3f1efdd71aef8580c4ada7ef2e604ba4)
            Policies:
              /Channel/Orderer/OrdererOrg/Admins: OR('OrdererMSP.admin')
              /Channel/Orderer/OrdererOrg/Readers: OR('OrdererMSP.member')
              /Channel/Orderer/OrdererOrg/Writers: OR('OrdererMSP.member')
