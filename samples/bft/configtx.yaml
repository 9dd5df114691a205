# The configuration of a BFT channel (Fabric 3.0 and later), which works even if one of its four orderers is malicious.
Organizations:
  - &North
    Name: NorthMSP
    ID: NorthMSP
    MSPDir: crypto-config/ordererOrganizations/north.example.com/msp
    Policies:
      Readers: {Type: Signature, Rule: "OR('NorthMSP.member')"}
      Writers: {Type: Signature, Rule: "OR('NorthMSP.member')"}
      Admins: {Type: Signature, Rule: "OR('NorthMSP.admin')"}
    OrdererEndpoints:
      - orderer.north.example.com:7050

  - &East
    Name: EastMSP
    ID: EastMSP
    MSPDir: crypto-config/ordererOrganizations/east.example.com/msp
    Policies:
      Readers: {Type: Signature, Rule: "OR('EastMSP.member')"}
      Writers: {Type: Signature, Rule: "OR('EastMSP.member')"}
      Admins: {Type: Signature, Rule: "OR('EastMSP.admin')"}
    OrdererEndpoints:
      - orderer.east.example.com:7050

  - &South
    Name: SouthMSP
    ID: SouthMSP
    MSPDir: crypto-config/ordererOrganizations/south.example.com/msp
    Policies:
      Readers: {Type: Signature, Rule: "OR('SouthMSP.member')"}
      Writers: {Type: Signature, Rule: "OR('SouthMSP.member')"}
      Admins: {Type: Signature, Rule: "OR('SouthMSP.admin')"}
    OrdererEndpoints:
      - orderer.south.example.com:7050

  - &West
    Name: WestMSP
    ID: WestMSP
    MSPDir: crypto-config/ordererOrganizations/west.example.com/msp
    Policies:
      Readers: {Type: Signature, Rule: "OR('WestMSP.member')"}
      Writers: {Type: Signature, Rule: "OR('WestMSP.member')"}
      Admins: {Type: Signature, Rule: "OR('WestMSP.admin')"}
    OrdererEndpoints:
      - orderer.west.example.com:7050

  - &Red
    Name: RedMSP
    ID: RedMSP
    MSPDir: crypto-config/peerOrganizations/red.example.com/msp
    Policies:
      Readers: {Type: Signature, Rule: "OR('RedMSP.admin', 'RedMSP.peer', 'RedMSP.client')"}
      Writers: {Type: Signature, Rule: "OR('RedMSP.admin', 'RedMSP.client')"}
      Admins: {Type: Signature, Rule: "OR('RedMSP.admin')"}
      Endorsement: {Type: Signature, Rule: "OR('RedMSP.peer')"}
    AnchorPeers:
      - Host: peer0.red.example.com
        Port: 7051

  - &Blue
    Name: BlueMSP
    ID: BlueMSP
    MSPDir: crypto-config/peerOrganizations/blue.example.com/msp
    Policies:
      Readers: {Type: Signature, Rule: "OR('BlueMSP.admin', 'BlueMSP.peer', 'BlueMSP.client')"}
      Writers: {Type: Signature, Rule: "OR('BlueMSP.admin', 'BlueMSP.client')"}
      Admins: {Type: Signature, Rule: "OR('BlueMSP.admin')"}
      Endorsement: {Type: Signature, Rule: "OR('BlueMSP.peer')"}
    AnchorPeers:
      - Host: peer0.blue.example.com
        Port: 7051

Application: &ApplicationDefaults
  Organizations:
  Policies:
    LifecycleEndorsement: {Type: ImplicitMeta, Rule: "MAJORITY Endorsement"}
    Endorsement: {Type: ImplicitMeta, Rule: "MAJORITY Endorsement"}
    Readers: {Type: ImplicitMeta, Rule: "ANY Readers"}
    Writers: {Type: ImplicitMeta, Rule: "ANY Writers"}
    Admins: {Type: ImplicitMeta, Rule: "MAJORITY Admins"}
  Capabilities:
    V2_5: true

Orderer: &OrdererDefaults
  OrdererType: BFT
  BatchTimeout: 2s # BFT ignores it
  BatchSize:
    MaxMessageCount: 500
    AbsoluteMaxBytes: 10 MB
    PreferredMaxBytes: 2 MB
  # BFT identifies each consenter by its signing certificate and its TLS certificate.
  ConsenterMapping:
    - ID: 1
      Host: orderer.north.example.com
      Port: 7050
      MSPID: NorthMSP
      Identity: crypto-config/ordererOrganizations/north.example.com/orderers/orderer.north.example.com/msp/signcerts/orderer.north.example.com-cert.pem
      ClientTLSCert: crypto-config/ordererOrganizations/north.example.com/orderers/orderer.north.example.com/tls/server.crt
      ServerTLSCert: crypto-config/ordererOrganizations/north.example.com/orderers/orderer.north.example.com/tls/server.crt
    - ID: 2
      Host: orderer.east.example.com
      Port: 7050
      MSPID: EastMSP
      Identity: crypto-config/ordererOrganizations/east.example.com/orderers/orderer.east.example.com/msp/signcerts/orderer.east.example.com-cert.pem
      ClientTLSCert: crypto-config/ordererOrganizations/east.example.com/orderers/orderer.east.example.com/tls/server.crt
      ServerTLSCert: crypto-config/ordererOrganizations/east.example.com/orderers/orderer.east.example.com/tls/server.crt
    - ID: 3
      Host: orderer.south.example.com
      Port: 7050
      MSPID: SouthMSP
      Identity: crypto-config/ordererOrganizations/south.example.com/orderers/orderer.south.example.com/msp/signcerts/orderer.south.example.com-cert.pem
      ClientTLSCert: crypto-config/ordererOrganizations/south.example.com/orderers/orderer.south.example.com/tls/server.crt
      ServerTLSCert: crypto-config/ordererOrganizations/south.example.com/orderers/orderer.south.example.com/tls/server.crt
    - ID: 4
      Host: orderer.west.example.com
      Port: 7050
      MSPID: WestMSP
      Identity: crypto-config/ordererOrganizations/west.example.com/orderers/orderer.west.example.com/msp/signcerts/orderer.west.example.com-cert.pem
      ClientTLSCert: crypto-config/ordererOrganizations/west.example.com/orderers/orderer.west.example.com/tls/server.crt
      ServerTLSCert: crypto-config/ordererOrganizations/west.example.com/orderers/orderer.west.example.com/tls/server.crt
  Organizations:
  Policies:
    Readers: {Type: ImplicitMeta, Rule: "ANY Readers"}
    Writers: {Type: ImplicitMeta, Rule: "ANY Writers"}
    Admins: {Type: ImplicitMeta, Rule: "MAJORITY Admins"}
    # Fabric requires this policy here, but ignores it: with BFT, most consenters must sign a block.
    BlockValidation: {Type: ImplicitMeta, Rule: "ANY Writers"}
  Capabilities:
    V2_0: true

Channel: &ChannelDefaults
  Policies:
    Readers: {Type: ImplicitMeta, Rule: "ANY Readers"}
    Writers: {Type: ImplicitMeta, Rule: "ANY Writers"}
    Admins: {Type: ImplicitMeta, Rule: "MAJORITY Admins"}
  Capabilities:
    V3_0: true

Profiles:
  mychannel:
    <<: *ChannelDefaults
    Orderer:
      <<: *OrdererDefaults
      Organizations:
        - *North
        - *East
        - *South
        - *West
    Application:
      <<: *ApplicationDefaults
      Organizations:
        - *Red
        - *Blue
