---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: trade-channel-mychannel-config
  namespace: ord
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: trade
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: trade
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-9b0f7e3b90e4a1c96ff8
data:
  mychannel.yaml: |
    FirstBlock: sha256:5f977260477b4a64bad3d3a6d7c8a922ea0cc5a56693762e0e2094aedf41ec7b
    JoinedBy:
      - orderer0.example.com
      - orderer1.example.com
      - orderer2.example.com
      - the peers of Org1MSP
      - the peers of Org2MSP
    Channel:
      BlockDataHashingStructure: 4294967295
      Capabilities:
        - V2_0
      HashingAlgorithm: SHA256
      Policies:
        /Channel/Admins: MAJORITY Admins
        /Channel/Readers: ANY Readers
        /Channel/Writers: ANY Writers
      Application:
        Capabilities:
          - V2_5
        Policies:
          /Channel/Application/Admins: MAJORITY Admins
          /Channel/Application/Endorsement: MAJORITY Endorsement
          /Channel/Application/LifecycleEndorsement: MAJORITY Endorsement
          /Channel/Application/Readers: ANY Readers
          /Channel/Application/Writers: ANY Writers
        Members:
          Org1MSP:
            AnchorPeers:
              - org1-peer0.trade.example.org:7051
            MSP:
              - ID Org1MSP
              - NodeOUs client, peer, admin, orderer issued by ca.org1.example.com (expires 2036-11-17, sha256:6fbcbca0adc4b4ec953e6ced6101023b…, checksum 9a5dfea55cef2f901ae8f20ca0da5e11)
              - cacerts ca.org1.example.com (expires 2036-11-17, sha256:6fbcbca0adc4b4ec953e6ced6101023b…, checksum 9a5dfea55cef2f901ae8f20ca0da5e11)
              - tlscacerts tlsca.org1.example.com (expires 2036-11-17, sha256:8675f0d81ea2116f22c1f06d12bdff87…, checksum 7ba4abc12a59c50b5b1ab9c57a0bc537)
            Policies:
              /Channel/Application/Org1MSP/Admins: OR('Org1MSP.admin')
              /Channel/Application/Org1MSP/Endorsement: OR('Org1MSP.peer')
              /Channel/Application/Org1MSP/Readers: OR('Org1MSP.admin', 'Org1MSP.peer', 'Org1MSP.client')
              /Channel/Application/Org1MSP/Writers: OR('Org1MSP.admin', 'Org1MSP.client')
          Org2MSP:
            AnchorPeers:
              - org2-peer0.trade.example.org:443
            MSP:
              - ID Org2MSP
              - NodeOUs client, peer, admin, orderer issued by ca.org2.example.com (expires 2036-11-17, sha256:b8c93216a266b0d1471d8e992909b169…, checksum de0e8e0d572943d1d13b2343e96e1d4b)
              - cacerts ca.org2.example.com (expires 2036-11-17, sha256:b8c93216a266b0d1471d8e992909b169…, checksum de0e8e0d572943d1d13b2343e96e1d4b)
              - tlscacerts tlsca.org2.example.com (expires 2036-11-17, sha256:d60739bd25e5c45a0c026a1f25364720…, checksum e379464436703879df89c664333c52aa)
            Policies:
              /Channel/Application/Org2MSP/Admins: OR('Org2MSP.admin')
              /Channel/Application/Org2MSP/Endorsement: OR('Org2MSP.peer')
              /Channel/Application/Org2MSP/Readers: OR('Org2MSP.admin', 'Org2MSP.peer', 'Org2MSP.client')
              /Channel/Application/Org2MSP/Writers: OR('Org2MSP.admin', 'Org2MSP.client')
      Orderer:
        BatchSize:
          AbsoluteMaxBytes: 10485760
          MaxMessageCount: 500
          PreferredMaxBytes: 2097152
        BatchTimeout: 2s
        Capabilities:
          - V2_0
        ChannelRestrictions: any number of channels
        ConsensusType:
          ElectionTick: 10
          HeartbeatTick: 1
          MaxInflightBlocks: 5
          SnapshotIntervalSize: 16777216
          TickInterval: 500ms
          consenter orderer-orderer0.trade.example.org:31050:
            - orderer0.example.com (expires 2036-11-17, sha256:3d3a9600fffd231f33edbf931fd9b2d1…, checksum 50b6bf0bb09909e568ce31c7bbaeba3d)
          consenter orderer-orderer1.trade.example.org:31000:
            - orderer1.example.com (expires 2036-11-17, sha256:ea2b2220d8f77123c277c1346ee32381…, checksum 78e2be40c4fecb3957f7adba8d6b38c4)
          consenter orderer-orderer2.trade.example.org:31001:
            - orderer2.example.com (expires 2036-11-17, sha256:4fc23897d0ecac76ff4c923b235c51a5…, checksum 0cb37c80d6e73deb517add9f6b7d24fc)
          state: NORMAL
          type: etcdraft
        Policies:
          /Channel/Orderer/Admins: MAJORITY Admins
          /Channel/Orderer/BlockValidation: ANY Writers
          /Channel/Orderer/Readers: ANY Readers
          /Channel/Orderer/Writers: ANY Writers
        Members:
          OrdererOrg:
            Endpoints:
              - orderer-orderer0.trade.example.org:31050
              - orderer-orderer1.trade.example.org:31000
              - orderer-orderer2.trade.example.org:31001
            MSP:
              - ID OrdererMSP
              - NodeOUs client, peer, admin, orderer issued by ca.example.com (expires 2036-11-17, sha256:26723c5dc66b5c55df09f9b8e12e6c81…, checksum 4013331d8fcaf3843142e4c8faa217db)
              - cacerts ca.example.com (expires 2036-11-17, sha256:26723c5dc66b5c55df09f9b8e12e6c81…, checksum 4013331d8fcaf3843142e4c8faa217db)
              - tlscacerts tlsca.example.com (expires 2036-11-17, sha256:7bdb602b498bcbbaabe1aebb1172a056…, checksum caa9fa9ae13bb28d39f20a29672b83ee)
            Policies:
              /Channel/Orderer/OrdererOrg/Admins: OR('OrdererMSP.admin')
              /Channel/Orderer/OrdererOrg/Readers: OR('OrdererMSP.member')
              /Channel/Orderer/OrdererOrg/Writers: OR('OrdererMSP.member')
