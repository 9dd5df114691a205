---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: jobs-channel-mychannel-config
  namespace: fabric
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: jobs
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: jobs
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-cf1f8be8ba15b6e985e2
data:
  mychannel.yaml: |
    FirstBlock: sha256:17957fc071d16fea527763c6fe84605f7b64e64ae219496acbc819456b5f8e19
    JoinedBy:
      - orderer0.example.com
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
              - org1-peer0.fabric.svc.cluster.local:7051
            MSP:
              - ID Org1MSP
              - NodeOUs client, peer, admin, orderer issued by ca.org1.example.com (expires 2036-12-14, sha256:6f3c2d68a492d113a6a3cb246bf5a69d…, checksum fbafd1ae2922493729f033743f14467f)
              - cacerts ca.org1.example.com (expires 2036-12-14, sha256:6f3c2d68a492d113a6a3cb246bf5a69d…, checksum fbafd1ae2922493729f033743f14467f)
              - tlscacerts tlsca.org1.example.com (expires 2036-12-14, sha256:c26391202b1b0d0eb2396cd64b4a0b94…, checksum d65936556b04fa3abbb9235cebb85d33)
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
          consenter orderer-orderer0.fabric.svc.cluster.local:7050:
            - orderer0.example.com (expires 2036-12-14, sha256:80f87501a4b247e7168afe3087cbb89e…, checksum c5d2e689fee2645068fc864a0621c880)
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
              - orderer-orderer0.fabric.svc.cluster.local:7050
            MSP:
              - ID OrdererMSP
              - NodeOUs client, peer, admin, orderer issued by ca.example.com (expires 2036-12-14, sha256:d0abaa5019774cf8232b3e31ee9fac5b…, checksum 13e10d51b54040b82a5bee2712f35630)
              - cacerts ca.example.com (expires 2036-12-14, sha256:d0abaa5019774cf8232b3e31ee9fac5b…, checksum 13e10d51b54040b82a5bee2712f35630)
              - tlscacerts tlsca.example.com (expires 2036-12-14, sha256:672def73009f48dfc7fb9ce6ed376622…, checksum 4295acf17e33c67c4f168b1b50fd8197)
            Policies:
              /Channel/Orderer/OrdererOrg/Admins: OR('OrdererMSP.admin')
              /Channel/Orderer/OrdererOrg/Readers: OR('OrdererMSP.member')
              /Channel/Orderer/OrdererOrg/Writers: OR('OrdererMSP.member')
