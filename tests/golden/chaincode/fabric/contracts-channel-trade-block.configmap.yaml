---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: contracts-channel-trade-block
  namespace: fabric
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: contracts
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: contracts
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-8b6cdd6d88b8bcbb5393
data:
  trade.yaml: |
    Name: trade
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
              - NodeOUs client, peer, admin, orderer issued by ca.org1.example.com (expires 2036-11-26, sha256:af524dbd49a69458eabcc0eb89e95150…, checksum a249f9592b8093170e4572a620c0721f)
              - cacerts ca.org1.example.com (expires 2036-11-26, sha256:af524dbd49a69458eabcc0eb89e95150…, checksum a249f9592b8093170e4572a620c0721f)
              - tlscacerts tlsca.org1.example.com (expires 2036-11-26, sha256:d090cbe47c9600305811568840eaa51e…, checksum 989310f2334fa7920a83a84121e47277)
            Policies:
              /Channel/Application/Org1MSP/Admins: OR('Org1MSP.admin')
              /Channel/Application/Org1MSP/Endorsement: OR('Org1MSP.peer')
              /Channel/Application/Org1MSP/Readers: OR('Org1MSP.admin', 'Org1MSP.peer', 'Org1MSP.client')
              /Channel/Application/Org1MSP/Writers: OR('Org1MSP.admin', 'Org1MSP.client')
          Org2MSP:
            AnchorPeers:
              - org2-peer0.fabric.svc.cluster.local:7051
            MSP:
              - ID Org2MSP
              - NodeOUs client, peer, admin, orderer issued by ca.org2.example.com (expires 2036-11-26, sha256:65138ba3accfdae6166ce88af0b46f72…, checksum 345d22eadd04e2bd011ca3bbe45614aa)
              - cacerts ca.org2.example.com (expires 2036-11-26, sha256:65138ba3accfdae6166ce88af0b46f72…, checksum 345d22eadd04e2bd011ca3bbe45614aa)
              - tlscacerts tlsca.org2.example.com (expires 2036-11-26, sha256:884e8c4b80514e66a9aefb403b68f421…, checksum 6d55f4a04ff22a53dbb7b814f8e34a32)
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
          consenter orderer-orderer0.fabric.svc.cluster.local:7050:
            - orderer0.example.com (expires 2036-11-26, sha256:f0f5de92b1b1c2605918b596a9f23164…, checksum d86245d447cf603881f4bf660b3e022b)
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
              - NodeOUs client, peer, admin, orderer issued by ca.example.com (expires 2036-11-26, sha256:6a8e1bc07416a789b5bd1ea18bfd5210…, checksum ba8073508b4cb2a1d842be5bd3bc03dd)
              - cacerts ca.example.com (expires 2036-11-26, sha256:6a8e1bc07416a789b5bd1ea18bfd5210…, checksum ba8073508b4cb2a1d842be5bd3bc03dd)
              - tlscacerts tlsca.example.com (expires 2036-11-26, sha256:8101c50e6cdea05cad4a38a8e2d7ec6c…, checksum 3400694907ddfb99cce778a27b4be482)
            Policies:
              /Channel/Orderer/OrdererOrg/Admins: OR('OrdererMSP.admin')
              /Channel/Orderer/OrdererOrg/Readers: OR('OrdererMSP.member')
              /Channel/Orderer/OrdererOrg/Writers: OR('OrdererMSP.member')
