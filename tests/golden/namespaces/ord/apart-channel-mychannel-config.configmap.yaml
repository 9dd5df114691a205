---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: apart-channel-mychannel-config
  namespace: ord
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: apart
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: apart
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-bdf38bf8ff9d51de8856
data:
  mychannel.yaml: |
    FirstBlock: sha256:231af82c0c133e1f3d5189b2b9ba0c8df114ea25cf091759066af61f69c8a047
    JoinedBy:
      - orderer0.example.com
      - orderer1.example.com
      - orderer2.example.com
      - the peers of Org1MSP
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
              - org1-peer0.org1.svc.cluster.local:7051
            MSP:
              - ID Org1MSP
              - NodeOUs client, peer, admin, orderer issued by ca.org1.example.com (expires 2036-11-17, sha256:464245257b693bce965ac6f6a0800b1b…, checksum 4db1e8a6b1307708a410718b93671b54)
              - cacerts ca.org1.example.com (expires 2036-11-17, sha256:464245257b693bce965ac6f6a0800b1b…, checksum 4db1e8a6b1307708a410718b93671b54)
              - tlscacerts tlsca.org1.example.com (expires 2036-11-17, sha256:76a06116a965adfdb2c6b9ccc83b186b…, checksum 079d7f8dc4f4fde3fa593f5610f3aa58)
            Policies:
              /Channel/Application/Org1MSP/Admins: OR('Org1MSP.admin')
              /Channel/Application/Org1MSP/Endorsement: OR('Org1MSP.peer')
              /Channel/Application/Org1MSP/Readers: OR('Org1MSP.admin', 'Org1MSP.peer', 'Org1MSP.client')
              /Channel/Application/Org1MSP/Writers: OR('Org1MSP.admin', 'Org1MSP.client')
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
          consenter orderer-orderer0.ord.svc.cluster.local:7050:
            - orderer0.example.com (expires 2036-11-17, sha256:3bf5893dd676ab8b4a66cc28134e0c38…, checksum 9f99c8455d3375ed5f3efe5d70ed9637)
          consenter orderer-orderer1.ord.svc.cluster.local:7050:
            - orderer1.example.com (expires 2036-11-17, sha256:8b5fe166b8c1c73df4976f424b6e8c06…, checksum 8f3e5e38fcf9c4b31756e62c8cac11ce)
          consenter orderer-orderer2.ord.svc.cluster.local:7050:
            - orderer2.example.com (expires 2036-11-17, sha256:13631bd679e1c75b8981d6c262bb2957…, checksum 929428bb614a7b6c1b374c95eae8759f)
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
              - orderer-orderer0.ord.svc.cluster.local:7050
              - orderer-orderer1.ord.svc.cluster.local:7050
              - orderer-orderer2.ord.svc.cluster.local:7050
            MSP:
              - ID OrdererMSP
              - NodeOUs client, peer, admin, orderer issued by ca.example.com (expires 2036-11-17, sha256:58d93486fabe2d4efc69a25b0156cecb…, checksum ca765de77a344348f49f0dca43bf5999)
              - cacerts ca.example.com (expires 2036-11-17, sha256:58d93486fabe2d4efc69a25b0156cecb…, checksum ca765de77a344348f49f0dca43bf5999)
              - tlscacerts tlsca.example.com (expires 2036-11-17, sha256:01635ee616459e761d1d90998ea0549f…, checksum f5b26e20f0900d923a449707588a94d1)
            Policies:
              /Channel/Orderer/OrdererOrg/Admins: OR('OrdererMSP.admin')
              /Channel/Orderer/OrdererOrg/Readers: OR('OrdererMSP.member')
              /Channel/Orderer/OrdererOrg/Writers: OR('OrdererMSP.member')
