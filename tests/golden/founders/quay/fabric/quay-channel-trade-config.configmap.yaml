---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: quay-channel-trade-config
  namespace: fabric
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: quay
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: quay
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-6b02ed0c31233eb66d04
data:
  trade.yaml: |
    FirstBlock: sha256:e0407cbf0d9e77c50112615dc7a61d0a5989682ae6a370a4613084464de91360
    JoinedBy:
      - orderer.orderers.quay.example.com
      - the peers of QuayMSP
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
              - NodeOUs client, peer, admin, orderer issued by ca.harbor.example.com (expires 2036-12-15, sha256:c292999680b8d97819f82cf7dcd179e1…, checksum 8545e986c31b344880986fd7b8ba8fbd)
              - cacerts ca.harbor.example.com (expires 2036-12-15, sha256:c292999680b8d97819f82cf7dcd179e1…, checksum 8545e986c31b344880986fd7b8ba8fbd)
              - tlscacerts tlsca.harbor.example.com (expires 2036-12-15, sha256:a95915f6b2e82f87db2d495dbd97cc6c…, checksum c1968212da1592eaa9a4fbedd764695b)
            Policies:
              /Channel/Application/HarborMSP/Admins: OR('HarborMSP.admin')
              /Channel/Application/HarborMSP/Endorsement: OR('HarborMSP.peer')
              /Channel/Application/HarborMSP/Readers: OR('HarborMSP.admin', 'HarborMSP.peer', 'HarborMSP.client')
              /Channel/Application/HarborMSP/Writers: OR('HarborMSP.admin', 'HarborMSP.client')
          MillMSP:
            AnchorPeers:
              - mill-peer0.mill.example.com:7051
            MSP:
              - ID MillMSP
              - NodeOUs client, peer, admin, orderer issued by ca.mill.example.com (expires 2036-12-15, sha256:e5e6e6227b1e9d8d14bd68ae79f47cb7…, checksum 7a4f40a3e456024ab6a03c2fcc1f737c)
              - cacerts ca.mill.example.com (expires 2036-12-15, sha256:e5e6e6227b1e9d8d14bd68ae79f47cb7…, checksum 7a4f40a3e456024ab6a03c2fcc1f737c)
              - tlscacerts tlsca.mill.example.com (expires 2036-12-15, sha256:226ff7a2c5096bf02a3c8b2a00e0a1f3…, checksum 16d392b74567e8dbb6d45ae3eda83204)
            Policies:
              /Channel/Application/MillMSP/Admins: OR('MillMSP.admin')
              /Channel/Application/MillMSP/Endorsement: OR('MillMSP.peer')
              /Channel/Application/MillMSP/Readers: OR('MillMSP.admin', 'MillMSP.peer', 'MillMSP.client')
              /Channel/Application/MillMSP/Writers: OR('MillMSP.admin', 'MillMSP.client')
          QuayMSP:
            AnchorPeers:
              - quay-peer0.quay.example.com:7051
            MSP:
              - ID QuayMSP
              - NodeOUs client, peer, admin, orderer issued by ca.quay.example.com (expires 2036-12-15, sha256:a7f20682b1e0f2a378899285b6749a9b…, checksum 31daf162e5d5d17059fe4253af763990)
              - cacerts ca.quay.example.com (expires 2036-12-15, sha256:a7f20682b1e0f2a378899285b6749a9b…, checksum 31daf162e5d5d17059fe4253af763990)
              - tlscacerts tlsca.quay.example.com (expires 2036-12-15, sha256:92ea8b1437c9d16e923c1519d6991b97…, checksum 4f3f6f5a808f251f91dd5e990b5e31b5)
            Policies:
              /Channel/Application/QuayMSP/Admins: OR('QuayMSP.admin')
              /Channel/Application/QuayMSP/Endorsement: OR('QuayMSP.peer')
              /Channel/Application/QuayMSP/Readers: OR('QuayMSP.admin', 'QuayMSP.peer', 'QuayMSP.client')
              /Channel/Application/QuayMSP/Writers: OR('QuayMSP.admin', 'QuayMSP.client')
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
          consenter harbororderer-orderer.harbor.example.com:7050:
            - orderer.orderers.harbor.example.com (expires 2036-12-15, sha256:ad78df6b9609318eeda64417149756be…, checksum 96b3a27ba05c559d3f7b006a4055c54b)
          consenter millorderer-orderer.mill.example.com:7050:
            - orderer.orderers.mill.example.com (expires 2036-12-15, sha256:64d6c5658265f0ec934b5d562d76d499…, checksum db5c401b095e83b57cb96608826af7e8)
          consenter quayorderer-orderer.quay.example.com:7050:
            - orderer.orderers.quay.example.com (expires 2036-12-15, sha256:28edf7f13bbdfc20d4c29e9f7ae667da…, checksum d8b9aa16e812570df17d96bf03e8c4d1)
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
              - harbororderer-orderer.harbor.example.com:7050
            MSP:
              - ID HarborOrdererMSP
              - NodeOUs client, peer, admin, orderer issued by ca.orderers.harbor.example.com (expires 2036-12-15, sha256:8f79d80047cfb58133d9123ff2fd24e9…, checksum da079ec6624a8c68954e1f7b27057ac3)
              - cacerts ca.orderers.harbor.example.com (expires 2036-12-15, sha256:8f79d80047cfb58133d9123ff2fd24e9…, checksum da079ec6624a8c68954e1f7b27057ac3)
              - tlscacerts tlsca.orderers.harbor.example.com (expires 2036-12-15, sha256:3333d3709ecfdea3d9d573add5d5d3be…, checksum 3eafda27df97702b44d3247882cecf84)
            Policies:
              /Channel/Orderer/HarborOrdererMSP/Admins: OR('HarborOrdererMSP.admin')
              /Channel/Orderer/HarborOrdererMSP/Readers: OR('HarborOrdererMSP.member')
              /Channel/Orderer/HarborOrdererMSP/Writers: OR('HarborOrdererMSP.member')
          MillOrdererMSP:
            Endpoints:
              - millorderer-orderer.mill.example.com:7050
            MSP:
              - ID MillOrdererMSP
              - NodeOUs client, peer, admin, orderer issued by ca.orderers.mill.example.com (expires 2036-12-15, sha256:1be315318b811c015a4843c60177301c…, checksum a4a2dd620b37834fd36962ad7fa0563f)
              - cacerts ca.orderers.mill.example.com (expires 2036-12-15, sha256:1be315318b811c015a4843c60177301c…, checksum a4a2dd620b37834fd36962ad7fa0563f)
              - tlscacerts tlsca.orderers.mill.example.com (expires 2036-12-15, sha256:6a0fa01704c954b845ac1bcd7d18d671…, checksum d095396554a8d0407a2ec0ab0ed5d23c)
            Policies:
              /Channel/Orderer/MillOrdererMSP/Admins: OR('MillOrdererMSP.admin')
              /Channel/Orderer/MillOrdererMSP/Readers: OR('MillOrdererMSP.member')
              /Channel/Orderer/MillOrdererMSP/Writers: OR('MillOrdererMSP.member')
          QuayOrdererMSP:
            Endpoints:
              - quayorderer-orderer.quay.example.com:7050
            MSP:
              - ID QuayOrdererMSP
              - NodeOUs client, peer, admin, orderer issued by ca.orderers.quay.example.com (expires 2036-12-15, sha256:3c572d03f95a3b38575956019965628b…, checksum 8a143d8874aac7b9b5cbc89523fce6e1)
              - cacerts ca.orderers.quay.example.com (expires 2036-12-15, sha256:3c572d03f95a3b38575956019965628b…, checksum 8a143d8874aac7b9b5cbc89523fce6e1)
              - tlscacerts tlsca.orderers.quay.example.com (expires 2036-12-15, sha256:a05bff5928014363571b4949b060a254…, checksum 9ccb8781553c72d3306b7f578e496da5)
            Policies:
              /Channel/Orderer/QuayOrdererMSP/Admins: OR('QuayOrdererMSP.admin')
              /Channel/Orderer/QuayOrdererMSP/Readers: OR('QuayOrdererMSP.member')
              /Channel/Orderer/QuayOrdererMSP/Writers: OR('QuayOrdererMSP.member')
