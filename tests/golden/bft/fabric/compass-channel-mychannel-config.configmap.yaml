---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: compass-channel-mychannel-config
  namespace: fabric
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: compass
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: compass
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-eb94dba5d1c6d9d6497d
data:
  mychannel.yaml: |
    FirstBlock: sha256:b626134523a6c75631c76f2634fdea3bd637adb86c2c4572b8ef3babdbccb817
    JoinedBy:
      - orderer.north.example.com
      - orderer.east.example.com
      - orderer.south.example.com
      - orderer.west.example.com
      - the peers of RedMSP
      - the peers of BlueMSP
    Channel:
      BlockDataHashingStructure: 4294967295
      Capabilities:
        - V3_0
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
          BlueMSP:
            AnchorPeers:
              - blue-peer0.fabric.svc.cluster.local:7051
            MSP:
              - ID BlueMSP
              - NodeOUs client, peer, admin, orderer issued by ca.blue.example.com (expires 2036-11-17, sha256:3e353b1bcfc5f1203cb6855292272ae9…, checksum 0fccd281270171223f5f5cd53af11371)
              - cacerts ca.blue.example.com (expires 2036-11-17, sha256:3e353b1bcfc5f1203cb6855292272ae9…, checksum 0fccd281270171223f5f5cd53af11371)
              - tlscacerts tlsca.blue.example.com (expires 2036-11-17, sha256:aa24e75d3a1c7f544b1628648f1c8692…, checksum d54f1b29918c1bbb94c222f03adf2d7c)
            Policies:
              /Channel/Application/BlueMSP/Admins: OR('BlueMSP.admin')
              /Channel/Application/BlueMSP/Endorsement: OR('BlueMSP.peer')
              /Channel/Application/BlueMSP/Readers: OR('BlueMSP.admin', 'BlueMSP.peer', 'BlueMSP.client')
              /Channel/Application/BlueMSP/Writers: OR('BlueMSP.admin', 'BlueMSP.client')
          RedMSP:
            AnchorPeers:
              - red-peer0.fabric.svc.cluster.local:7051
            MSP:
              - ID RedMSP
              - NodeOUs client, peer, admin, orderer issued by ca.red.example.com (expires 2036-11-17, sha256:4dcd27bb0e8b862b0afbd6363a25d298…, checksum 6be2d3eb0647c8402f066c23b0f9d526)
              - cacerts ca.red.example.com (expires 2036-11-17, sha256:4dcd27bb0e8b862b0afbd6363a25d298…, checksum 6be2d3eb0647c8402f066c23b0f9d526)
              - tlscacerts tlsca.red.example.com (expires 2036-11-17, sha256:1502071782234769bd2dcba9ffe05d0e…, checksum 26b6e0e3a4450b63c095781a9e301adc)
            Policies:
              /Channel/Application/RedMSP/Admins: OR('RedMSP.admin')
              /Channel/Application/RedMSP/Endorsement: OR('RedMSP.peer')
              /Channel/Application/RedMSP/Readers: OR('RedMSP.admin', 'RedMSP.peer', 'RedMSP.client')
              /Channel/Application/RedMSP/Writers: OR('RedMSP.admin', 'RedMSP.client')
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
          CollectTimeout: 1s
          DecisionsPerLeader: 0
          IncomingMessageBufferSize: 200
          LeaderHeartbeatCount: 10
          LeaderHeartbeatTimeout: 1m0s
          LeaderRotation: ROTATION_UNSPECIFIED
          RequestAutoRemoveTimeout: 3m0s
          RequestBatchMaxBytes: 10485760
          RequestBatchMaxCount: 100
          RequestBatchMaxInterval: 50ms
          RequestComplainTimeout: 20s
          RequestForwardTimeout: 2s
          RequestMaxBytes: 0
          RequestPoolSize: 400
          SpeedUpViewChange: "false"
          SyncOnStart: "false"
          ViewChangeResendInterval: 5s
          ViewChangeTimeout: 20s
          state: NORMAL
          type: BFT
        Orderers:
          consenter 1:
            - north-orderer.fabric.svc.cluster.local:7050, NorthMSP, identity orderer.north.example.com (expires 2036-11-17, sha256:27540c992b77fa60be2221f014767bb6…, checksum 4853829a9291a23c9e093e4c124f1111)
            - TLS orderer.north.example.com (expires 2036-11-17, sha256:04f36e4de2751c4d8ff10f281340ef0a…, checksum 279980513a3ec5f27fddee2b879cbb5f)
          consenter 2:
            - east-orderer.fabric.svc.cluster.local:7050, EastMSP, identity orderer.east.example.com (expires 2036-11-17, sha256:6cd606973d1c90046d1ae9b905e9bded…, checksum 33ba0ff5b0f5a6bed4d9613cc16e34a8)
            - TLS orderer.east.example.com (expires 2036-11-17, sha256:892b24b7a2c1346f1202498dd4894ce0…, checksum 2d125cdb236bc73868122994ca6623bd)
          consenter 3:
            - south-orderer.fabric.svc.cluster.local:7050, SouthMSP, identity orderer.south.example.com (expires 2036-11-17, sha256:90fa8e7c729ecc8ef17019dd87ef9540…, checksum 838407bcef800bc42ca635b1ad392e04)
            - TLS orderer.south.example.com (expires 2036-11-17, sha256:55e501fb38512ad3bed9ac790ee90151…, checksum fbcb47ac45db1c3d53888da107a8d4e9)
          consenter 4:
            - west-orderer.fabric.svc.cluster.local:7050, WestMSP, identity orderer.west.example.com (expires 2036-11-17, sha256:620efbf693b4c3064961b7dad336dba4…, checksum cef6e0abdee38ee02f7a7228d98f3472)
            - TLS orderer.west.example.com (expires 2036-11-17, sha256:e7bbf526bd117e23bd8e2750b78908bb…, checksum ce6b34027c7bd5db8a63488ba8861de0)
        Policies:
          /Channel/Orderer/Admins: MAJORITY Admins
          /Channel/Orderer/BlockValidation: |
            OutOf(3,
            'NorthMSP orderer.north.example.com (sha256:27540c992b77fa60be2221f014767bb6…, checksum 4853829a9291a23c9e093e4c124f1111)',
            'EastMSP orderer.east.example.com (sha256:6cd606973d1c90046d1ae9b905e9bded…, checksum 33ba0ff5b0f5a6bed4d9613cc16e34a8)',
            'SouthMSP orderer.south.example.com (sha256:90fa8e7c729ecc8ef17019dd87ef9540…, checksum 838407bcef800bc42ca635b1ad392e04)',
            'WestMSP orderer.west.example.com (sha256:620efbf693b4c3064961b7dad336dba4…, checksum cef6e0abdee38ee02f7a7228d98f3472)')
          /Channel/Orderer/Readers: ANY Readers
          /Channel/Orderer/Writers: ANY Writers
        Members:
          EastMSP:
            Endpoints:
              - east-orderer.fabric.svc.cluster.local:7050
            MSP:
              - ID EastMSP
              - NodeOUs client, peer, admin, orderer issued by ca.east.example.com (expires 2036-11-17, sha256:42a374da95670b967892688c1bd7b445…, checksum ea1416cd285b3900191700abb870fd3c)
              - cacerts ca.east.example.com (expires 2036-11-17, sha256:42a374da95670b967892688c1bd7b445…, checksum ea1416cd285b3900191700abb870fd3c)
              - tlscacerts tlsca.east.example.com (expires 2036-11-17, sha256:2294f35fc9c0c2967f708c65d2f9c49f…, checksum 5ddb4370ff04f12a5fcaeb83c8580bea)
            Policies:
              /Channel/Orderer/EastMSP/Admins: OR('EastMSP.admin')
              /Channel/Orderer/EastMSP/Readers: OR('EastMSP.member')
              /Channel/Orderer/EastMSP/Writers: OR('EastMSP.member')
          NorthMSP:
            Endpoints:
              - north-orderer.fabric.svc.cluster.local:7050
            MSP:
              - ID NorthMSP
              - NodeOUs client, peer, admin, orderer issued by ca.north.example.com (expires 2036-11-17, sha256:d2afcdcf5198d5447cc662dba2bb00fb…, checksum f577c0b6d6fcef11afc4f2eefad633fc)
              - cacerts ca.north.example.com (expires 2036-11-17, sha256:d2afcdcf5198d5447cc662dba2bb00fb…, checksum f577c0b6d6fcef11afc4f2eefad633fc)
              - tlscacerts tlsca.north.example.com (expires 2036-11-17, sha256:f391041b1313ec07f2ec48b9876cb327…, checksum 1a019f74c6196a1a7868310f01c737e7)
            Policies:
              /Channel/Orderer/NorthMSP/Admins: OR('NorthMSP.admin')
              /Channel/Orderer/NorthMSP/Readers: OR('NorthMSP.member')
              /Channel/Orderer/NorthMSP/Writers: OR('NorthMSP.member')
          SouthMSP:
            Endpoints:
              - south-orderer.fabric.svc.cluster.local:7050
            MSP:
              - ID SouthMSP
              - NodeOUs client, peer, admin, orderer issued by ca.south.example.com (expires 2036-11-17, sha256:a03fe5dda6c564dfae86605e9b7771c7…, checksum 8e78282e32f039974d37f3b15c9214c3)
              - cacerts ca.south.example.com (expires 2036-11-17, sha256:a03fe5dda6c564dfae86605e9b7771c7…, checksum 8e78282e32f039974d37f3b15c9214c3)
              - tlscacerts tlsca.south.example.com (expires 2036-11-17, sha256:aaa4c0c59726f42cd180b4843237351b…, checksum 95e1dfc7677093f39593d31beca3e4f5)
            Policies:
              /Channel/Orderer/SouthMSP/Admins: OR('SouthMSP.admin')
              /Channel/Orderer/SouthMSP/Readers: OR('SouthMSP.member')
              /Channel/Orderer/SouthMSP/Writers: OR('SouthMSP.member')
          WestMSP:
            Endpoints:
              - west-orderer.fabric.svc.cluster.local:7050
            MSP:
              - ID WestMSP
              - NodeOUs client, peer, admin, orderer issued by ca.west.example.com (expires 2036-11-17, sha256:36bd7cb93f6aa3bc29177aee6e482625…, checksum 44da060a5ded6982599e1f7f28734942)
              - cacerts ca.west.example.com (expires 2036-11-17, sha256:36bd7cb93f6aa3bc29177aee6e482625…, checksum 44da060a5ded6982599e1f7f28734942)
              - tlscacerts tlsca.west.example.com (expires 2036-11-17, sha256:6f26bb7fa30d7a63a2951dab51b558eb…, checksum dbba09ecfc0262086ef1922c0ffd11f9)
            Policies:
              /Channel/Orderer/WestMSP/Admins: OR('WestMSP.admin')
              /Channel/Orderer/WestMSP/Readers: OR('WestMSP.member')
              /Channel/Orderer/WestMSP/Writers: OR('WestMSP.member')
