# The channel that Harbor created and Mill joins. `fabkube import` adds Mill's certificates.
Organizations:
  - &HarborOrderer
    Name: HarborOrdererMSP
    ID: HarborOrdererMSP
    MSPDir: crypto-config/ordererOrganizations/orderers.harbor.example.com/msp
    Policies:
      Readers: {Type: Signature, Rule: "OR('HarborOrdererMSP.member')"}
      Writers: {Type: Signature, Rule: "OR('HarborOrdererMSP.member')"}
      Admins: {Type: Signature, Rule: "OR('HarborOrdererMSP.admin')"}
    OrdererEndpoints:
      - harbororderer-orderer0.harbor.example.com:7050
      - harbororderer-orderer1.harbor.example.com:7050
      - harbororderer-orderer2.harbor.example.com:7050

  - &Harbor
    Name: HarborMSP
    ID: HarborMSP
    MSPDir: crypto-config/peerOrganizations/harbor.example.com/msp
    Policies:
      Readers: {Type: Signature, Rule: "OR('HarborMSP.admin', 'HarborMSP.peer', 'HarborMSP.client')"}
      Writers: {Type: Signature, Rule: "OR('HarborMSP.admin', 'HarborMSP.client')"}
      Admins: {Type: Signature, Rule: "OR('HarborMSP.admin')"}
      Endorsement: {Type: Signature, Rule: "OR('HarborMSP.peer')"}
    AnchorPeers:
      - {Host: harbor-peer0.harbor.example.com, Port: 7051}

  - &Mill
    Name: MillMSP
    ID: MillMSP
    MSPDir: crypto-config/peerOrganizations/mill.example.com/msp
    Policies:
      Readers: {Type: Signature, Rule: "OR('MillMSP.admin', 'MillMSP.peer', 'MillMSP.client')"}
      Writers: {Type: Signature, Rule: "OR('MillMSP.admin', 'MillMSP.client')"}
      Admins: {Type: Signature, Rule: "OR('MillMSP.admin')"}
      Endorsement: {Type: Signature, Rule: "OR('MillMSP.peer')"}
    AnchorPeers:
      - {Host: mill-peer0.mill.example.com, Port: 7051}

Profiles:
  trade:
    Policies: &Anybody
      Readers: {Type: ImplicitMeta, Rule: "ANY Readers"}
      Writers: {Type: ImplicitMeta, Rule: "ANY Writers"}
      Admins: {Type: ImplicitMeta, Rule: "MAJORITY Admins"}
    Capabilities: {V2_0: true}
    Orderer:
      OrdererType: etcdraft
      EtcdRaft:
        Consenters:
          - Host: harbororderer-orderer0.harbor.example.com
            Port: 7050
            ClientTLSCert: crypto-config/ordererOrganizations/orderers.harbor.example.com/orderers/orderer0.orderers.harbor.example.com/tls/server.crt
            ServerTLSCert: crypto-config/ordererOrganizations/orderers.harbor.example.com/orderers/orderer0.orderers.harbor.example.com/tls/server.crt
          - Host: harbororderer-orderer1.harbor.example.com
            Port: 7050
            ClientTLSCert: crypto-config/ordererOrganizations/orderers.harbor.example.com/orderers/orderer1.orderers.harbor.example.com/tls/server.crt
            ServerTLSCert: crypto-config/ordererOrganizations/orderers.harbor.example.com/orderers/orderer1.orderers.harbor.example.com/tls/server.crt
          - Host: harbororderer-orderer2.harbor.example.com
            Port: 7050
            ClientTLSCert: crypto-config/ordererOrganizations/orderers.harbor.example.com/orderers/orderer2.orderers.harbor.example.com/tls/server.crt
            ServerTLSCert: crypto-config/ordererOrganizations/orderers.harbor.example.com/orderers/orderer2.orderers.harbor.example.com/tls/server.crt
      BatchTimeout: 2s
      BatchSize: {MaxMessageCount: 500, AbsoluteMaxBytes: 10 MB, PreferredMaxBytes: 2 MB}
      Policies:
        <<: *Anybody
        BlockValidation: {Type: ImplicitMeta, Rule: "ANY Writers"}
      Capabilities: {V2_0: true}
      Organizations: [*HarborOrderer]
    Application:
      Policies:
        <<: *Anybody
        LifecycleEndorsement: {Type: ImplicitMeta, Rule: "MAJORITY Endorsement"}
        Endorsement: {Type: ImplicitMeta, Rule: "MAJORITY Endorsement"}
      Capabilities: {V2_5: true}
      Organizations: [*Harbor] # to add Mill: [*Harbor, *Mill], then run `fabkube apply`
