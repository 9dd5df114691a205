---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: workshop-channel-mychannel-config
  namespace: fabric
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: workshop
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: workshop
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-16e9d72b759a239211df
data:
  mychannel.yaml: |
    FirstBlock: sha256:571d3ba29bedbf1cf00b58b8632a3ee0aa2136b8edacb4ff834a2f5d37b0e5db
    JoinedBy:
      - orderer0.example.com
      - the peers of Org1MSP
      - the peers of Org2MSP
      - the peers of Org3MSP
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
              - NodeOUs client, peer, admin, orderer issued by ca.org1.example.com (expires 2036-12-14, sha256:01ba4e29f72757d90ef9b6bc8b9a92ad…, checksum 390e58b8b17e31bb87e16502e15d53b1)
              - cacerts ca.org1.example.com (expires 2036-12-14, sha256:01ba4e29f72757d90ef9b6bc8b9a92ad…, checksum 390e58b8b17e31bb87e16502e15d53b1)
              - tlscacerts tlsca.org1.example.com (expires 2036-12-14, sha256:a6a1cb15704d1cfa04d4d46793df2c84…, checksum 3f5bc17aa70b2d1b88b955df26491602)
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
              - NodeOUs client, peer, admin, orderer issued by ca.org2.example.com (expires 2036-12-14, sha256:376016f0809b15374da09bd10ee09f04…, checksum 6081a9df7f0b9b690c9da6003de37b08)
              - cacerts ca.org2.example.com (expires 2036-12-14, sha256:376016f0809b15374da09bd10ee09f04…, checksum 6081a9df7f0b9b690c9da6003de37b08)
              - tlscacerts tlsca.org2.example.com (expires 2036-12-14, sha256:caab0c83363061e3a23b5247db511876…, checksum c1f98929cf67078692318fb189502432)
            Policies:
              /Channel/Application/Org2MSP/Admins: OR('Org2MSP.admin')
              /Channel/Application/Org2MSP/Endorsement: OR('Org2MSP.peer')
              /Channel/Application/Org2MSP/Readers: OR('Org2MSP.admin', 'Org2MSP.peer', 'Org2MSP.client')
              /Channel/Application/Org2MSP/Writers: OR('Org2MSP.admin', 'Org2MSP.client')
          Org3MSP:
            AnchorPeers:
              - org3-peer0.fabric.svc.cluster.local:7051
            MSP:
              - ID Org3MSP
              - NodeOUs client, peer, admin, orderer issued by ca.org3.example.com (expires 2036-12-14, sha256:ed5d1dd6ec9d7f52266de532b6287482…, checksum ab5e1b7cfab996a60314f11170342995)
              - cacerts ca.org3.example.com (expires 2036-12-14, sha256:ed5d1dd6ec9d7f52266de532b6287482…, checksum ab5e1b7cfab996a60314f11170342995)
              - tlscacerts tlsca.org3.example.com (expires 2036-12-14, sha256:39462f222c961adf45570426d231f372…, checksum 7ccd982bbea341c56315868f0e03d425)
            Policies:
              /Channel/Application/Org3MSP/Admins: OR('Org3MSP.admin')
              /Channel/Application/Org3MSP/Endorsement: OR('Org3MSP.peer')
              /Channel/Application/Org3MSP/Readers: OR('Org3MSP.admin', 'Org3MSP.peer', 'Org3MSP.client')
              /Channel/Application/Org3MSP/Writers: OR('Org3MSP.admin', 'Org3MSP.client')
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
            - orderer0.example.com (expires 2036-12-14, sha256:09373166d2f219aaafaf3c5476a6054e…, checksum 441ef2c80e119b62a8b0f89405ca3446)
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
              - NodeOUs client, peer, admin, orderer issued by ca.example.com (expires 2036-12-14, sha256:7a79f23f2ef5ac86188a8637b7d240c3…, checksum e88968ac9b63a9de2adb7dbcd64c82ed)
              - cacerts ca.example.com (expires 2036-12-14, sha256:7a79f23f2ef5ac86188a8637b7d240c3…, checksum e88968ac9b63a9de2adb7dbcd64c82ed)
              - tlscacerts tlsca.example.com (expires 2036-12-14, sha256:eb8173fe9af7d99acb06ab4d1cc27c9b…, checksum 2613206e499e4b7fcc58f053988bdca2)
            Policies:
              /Channel/Orderer/OrdererOrg/Admins: OR('OrdererMSP.admin')
              /Channel/Orderer/OrdererOrg/Readers: OR('OrdererMSP.member')
              /Channel/Orderer/OrdererOrg/Writers: OR('OrdererMSP.member')
