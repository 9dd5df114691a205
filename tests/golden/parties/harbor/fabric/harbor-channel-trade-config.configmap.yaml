---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: harbor-channel-trade-config
  namespace: fabric
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: harbor
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: harbor
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-e86d91c58868ec5324d9
data:
  trade.yaml: |
    FirstBlock: sha256:352dc37f46b96136c517628dcca32ba106e1897360068e7caeeec4ab5905e346
    JoinedBy:
      - orderer0.orderers.harbor.example.com
      - orderer1.orderers.harbor.example.com
      - orderer2.orderers.harbor.example.com
      - the peers of HarborMSP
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
          HarborMSP:
            AnchorPeers:
              - harbor-peer0.harbor.example.com:7051
            MSP:
              - ID HarborMSP
              - NodeOUs client, peer, admin, orderer issued by ca.harbor.example.com (expires 2036-12-15, sha256:b5514ab1c2d1d7fbf4e40526fad10211…, checksum 393b700ece49fd420984a0e0e0471cc1)
              - cacerts ca.harbor.example.com (expires 2036-12-15, sha256:b5514ab1c2d1d7fbf4e40526fad10211…, checksum 393b700ece49fd420984a0e0e0471cc1)
              - tlscacerts tlsca.harbor.example.com (expires 2036-12-15, sha256:5f01ad9acca8d20529e78fa87bdf82ae…, checksum 26687a78a3a6368eef56c01c99470259)
            Policies:
              /Channel/Application/HarborMSP/Admins: OR('HarborMSP.admin')
              /Channel/Application/HarborMSP/Endorsement: OR('HarborMSP.peer')
              /Channel/Application/HarborMSP/Readers: OR('HarborMSP.admin', 'HarborMSP.peer', 'HarborMSP.client')
              /Channel/Application/HarborMSP/Writers: OR('HarborMSP.admin', 'HarborMSP.client')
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
          consenter harbororderer-orderer0.harbor.example.com:7050:
            - orderer0.orderers.harbor.example.com (expires 2036-12-15, sha256:81132cc19d29d1a05cf61625119e4182…, checksum 661d21109c0581c808f380b32fbccb34)
          consenter harbororderer-orderer1.harbor.example.com:7050:
            - orderer1.orderers.harbor.example.com (expires 2036-12-15, sha256:1d241f7c04a35f6f262540f3705982c6…, checksum 8f71c0a7d3360268a82bc5a76e97f730)
          consenter harbororderer-orderer2.harbor.example.com:7050:
            - orderer2.orderers.harbor.example.com (expires 2036-12-15, sha256:2ffb2d55ee2c8d68baa3db24ca0936d5…, checksum fb6eaaa45fbe7a45a8c4d4e86fdb8039)
          state: NORMAL
          type: etcdraft
        Policies:
          /Channel/Orderer/Admins: MAJORITY Admins
          /Channel/Orderer/BlockValidation: ANY Writers
          /Channel/Orderer/Readers: ANY Readers
          /Channel/Orderer/Writers: ANY Writers
        Members:
          HarborOrdererMSP:
            Endpoints:
              - harbororderer-orderer0.harbor.example.com:7050
              - harbororderer-orderer1.harbor.example.com:7050
              - harbororderer-orderer2.harbor.example.com:7050
            MSP:
              - ID HarborOrdererMSP
              - NodeOUs client, peer, admin, orderer issued by ca.orderers.harbor.example.com (expires 2036-12-15, sha256:ad529fc55744c5677b7b1815c39ca946…, checksum 5001d43c0b322a14fef3d068572eafa0)
              - cacerts ca.orderers.harbor.example.com (expires 2036-12-15, sha256:ad529fc55744c5677b7b1815c39ca946…, checksum 5001d43c0b322a14fef3d068572eafa0)
              - tlscacerts tlsca.orderers.harbor.example.com (expires 2036-12-15, sha256:b2d027ccf9b53b5cdb1d04b72a59c88f…, checksum 27d741c886aa95eedbd8c532a07624a0)
            Policies:
              /Channel/Orderer/HarborOrdererMSP/Admins: OR('HarborOrdererMSP.admin')
              /Channel/Orderer/HarborOrdererMSP/Readers: OR('HarborOrdererMSP.member')
              /Channel/Orderer/HarborOrdererMSP/Writers: OR('HarborOrdererMSP.member')
