---
# Source: descriptions/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: solo-channel-mychannel-config
  namespace: fabric
  labels:
    app.kubernetes.io/component: description
    app.kubernetes.io/instance: solo
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric
    app.kubernetes.io/part-of: solo
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    checksum/manifest: sha256-ea300107471e01efbb40
data:
  mychannel.yaml: |
    FirstBlock: created by the orderers
    JoinedBy:
      - orderer.example.com
      - the peers of Org1MSP
      - the peers of Org2MSP
    Channel:
      BlockDataHashingStructure: 4294967295
      Capabilities:
        - V1_4_3
      HashingAlgorithm: SHA256
      OrdererAddresses:
        - orderer-orderer.fabric.svc.cluster.local:7050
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
              - org1-peer0.fabric.svc.cluster.local:7051
            MSP:
              - ID Org1MSP
              - NodeOUs client, peer, admin, orderer issued by ca.org1.example.com (expires 2036-11-17, sha256:f5d40697ddcf8ede80ca303caf2a0034…, checksum e93c64fcde39492cdc86fd012d55b6e5)
              - cacerts ca.org1.example.com (expires 2036-11-17, sha256:f5d40697ddcf8ede80ca303caf2a0034…, checksum e93c64fcde39492cdc86fd012d55b6e5)
              - tlscacerts tlsca.org1.example.com (expires 2036-11-17, sha256:6170bd99fb04df0d8e638058bd9f9b24…, checksum 6c77244af4c025ab3755473cc69f1b45)
            Policies:
              /Channel/Application/Org1MSP/Admins: OR('Org1MSP.admin')
              /Channel/Application/Org1MSP/Readers: OR('Org1MSP.admin', 'Org1MSP.peer', 'Org1MSP.client')
              /Channel/Application/Org1MSP/Writers: OR('Org1MSP.admin', 'Org1MSP.client')
          Org2MSP:
            AnchorPeers:
              - org2-peer0.fabric.svc.cluster.local:7051
            MSP:
              - ID Org2MSP
              - NodeOUs client, peer, admin, orderer issued by ca.org2.example.com (expires 2036-11-17, sha256:60d838c621548b9880e540c9b3a3c6ee…, checksum 1c0a35cf415ce06ed8f1becd128a0a82)
              - cacerts ca.org2.example.com (expires 2036-11-17, sha256:60d838c621548b9880e540c9b3a3c6ee…, checksum 1c0a35cf415ce06ed8f1becd128a0a82)
              - tlscacerts tlsca.org2.example.com (expires 2036-11-17, sha256:fc3a51ba06c6191927b0384b12e6bcc9…, checksum c241081f344b4920f92befcd951a0e02)
            Policies:
              /Channel/Application/Org2MSP/Admins: OR('Org2MSP.admin')
              /Channel/Application/Org2MSP/Readers: OR('Org2MSP.admin', 'Org2MSP.peer', 'Org2MSP.client')
              /Channel/Application/Org2MSP/Writers: OR('Org2MSP.admin', 'Org2MSP.client')
      Orderer:
        BatchSize:
          AbsoluteMaxBytes: 10485760
          MaxMessageCount: 500
          PreferredMaxBytes: 2097152
        BatchTimeout: 2s
        Capabilities:
          - V1_4_2
        ChannelRestrictions: any number of channels
        ConsensusType:
          state: NORMAL
          type: solo
        Policies:
          /Channel/Orderer/Admins: MAJORITY Admins
          /Channel/Orderer/BlockValidation: ANY Writers
          /Channel/Orderer/Readers: ANY Readers
          /Channel/Orderer/Writers: ANY Writers
        Members:
          OrdererMSP:
            MSP:
              - ID OrdererMSP
              - NodeOUs client, peer, admin, orderer issued by ca.example.com (expires 2036-11-17, sha256:1582d77c175f16a0b2c1798034499baa…, checksum 5a897d460a09175a14415cd590f9205d)
              - cacerts ca.example.com (expires 2036-11-17, sha256:1582d77c175f16a0b2c1798034499baa…, checksum 5a897d460a09175a14415cd590f9205d)
              - tlscacerts tlsca.example.com (expires 2036-11-17, sha256:e2b305d50de5152461075e799671775e…, checksum 50e4f415759559e89c11cd8363f7fca6)
            Policies:
              /Channel/Orderer/OrdererMSP/Admins: OR('OrdererMSP.admin')
              /Channel/Orderer/OrdererMSP/Readers: OR('OrdererMSP.member')
              /Channel/Orderer/OrdererMSP/Writers: OR('OrdererMSP.member')
