---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: sample-channel-mychannel-config
  namespace: fabric
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: sample
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: sample
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-1c9ab9f408f01802c0ad
data:
  mychannel.yaml: |
    FirstBlock: sha256:451412f8610573649bbe55e2ce3e13fb1e20b98fbfb55ae9f9009a29f167d407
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
              - org1-peer0.fabric.svc.cluster.local:7051
            MSP:
              - ID Org1MSP
              - NodeOUs client, peer, admin, orderer issued by ca.org1.example.com (expires 2036-11-17, sha256:bfa28aa2b2ba66531546ac7898f00f58…, checksum 8dbe715cf782dfa6c78365ba378daca6)
              - cacerts ca.org1.example.com (expires 2036-11-17, sha256:bfa28aa2b2ba66531546ac7898f00f58…, checksum 8dbe715cf782dfa6c78365ba378daca6)
              - tlscacerts tlsca.org1.example.com (expires 2036-11-17, sha256:81431bdbcf3d20192e1b126579b33708…, checksum 8f238bf1221bfd7f6924fa407cd9456b)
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
              - NodeOUs client, peer, admin, orderer issued by ca.org2.example.com (expires 2036-11-17, sha256:8ae54f49109a209967d4db54025a3481…, checksum 6a9da3ae6495e45a469484211c5c201a)
              - cacerts ca.org2.example.com (expires 2036-11-17, sha256:8ae54f49109a209967d4db54025a3481…, checksum 6a9da3ae6495e45a469484211c5c201a)
              - tlscacerts tlsca.org2.example.com (expires 2036-11-17, sha256:58e4cf119303e0a29ff6e552febadfb5…, checksum f3fd610868244f54df3b2c91a12f0ed4)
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
            - orderer0.example.com (expires 2036-11-17, sha256:1200415ac91ad6212a16e386f7a924b5…, checksum cbdf7ec423aab8d8a72013ba5c87ee52)
          consenter orderer-orderer1.fabric.svc.cluster.local:7050:
            - orderer1.example.com (expires 2036-11-17, sha256:3eb5b906ffd356e82236145a75a5cbfa…, checksum 201abe58a8872d0ef54fcb6fbb86c089)
          consenter orderer-orderer2.fabric.svc.cluster.local:7050:
            - orderer2.example.com (expires 2036-11-17, sha256:a4dd24df032365f2f1a98b53a8022e76…, checksum 9fa94bdbc94c2154e9bb1cd618986302)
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
              - orderer-orderer1.fabric.svc.cluster.local:7050
              - orderer-orderer2.fabric.svc.cluster.local:7050
            MSP:
              - ID OrdererMSP
              - NodeOUs client, peer, admin, orderer issued by ca.example.com (expires 2036-11-17, sha256:454849462d8590370b6f3eb8aa1d0e68…, checksum 6db42230a2a99bdaa22465e85e934746)
              - cacerts ca.example.com (expires 2036-11-17, sha256:454849462d8590370b6f3eb8aa1d0e68…, checksum 6db42230a2a99bdaa22465e85e934746)
              - tlscacerts tlsca.example.com (expires 2036-11-17, sha256:9831a3389029e1e0da29549eaa4a21e7…, checksum 42d483ca1b647428ad44b57f9bbcd180)
            Policies:
              /Channel/Orderer/OrdererOrg/Admins: OR('OrdererMSP.admin')
              /Channel/Orderer/OrdererOrg/Readers: OR('OrdererMSP.member')
              /Channel/Orderer/OrdererOrg/Writers: OR('OrdererMSP.member')
