---
# Source: job/configmap.yaml.j2
apiVersion: v1
kind: ConfigMap
metadata:
  name: ordered-by-kafka-job-channel-testchainid
  namespace: ord
  labels:
    app.kubernetes.io/component: flow
    app.kubernetes.io/instance: ordered-by-kafka
    app.kubernetes.io/managed-by: fabkube
    app.kubernetes.io/name: fabric-flow
    app.kubernetes.io/part-of: ordered-by-kafka
    fabkube/job: ordered-by-kafka
data:
  testchainid.digests: |
    36dcb3fe9b9f2f4a0a37 /Channel
    747f73396d85a938cd00 /Channel BlockDataHashingStructure
    8c534eea64e8f10414f2 /Channel Capabilities
    2679f7a31cced691914b /Channel HashingAlgorithm
    4ef329ccc074e7a83dd2 /Channel OrdererAddresses
    3d62bf60298cfca12e1a /Channel policy Admins
    8b5625af5ffb86801b94 /Channel policy Readers
    067a24741c2075d6839b /Channel policy Writers
    36dcb3fe9b9f2f4a0a37 /Channel/Consortiums
    18a97a7d7856badef87f /Channel/Consortiums policy Admins
    36dcb3fe9b9f2f4a0a37 /Channel/Consortiums/SampleConsortium
    80d02716a3149f2cf49a /Channel/Consortiums/SampleConsortium ChannelCreationPolicy
    36dcb3fe9b9f2f4a0a37 /Channel/Consortiums/SampleConsortium/Org1MSP
    ff2a23144e0434ad463e /Channel/Consortiums/SampleConsortium/Org1MSP MSP
    800b34a50a575a8bac1f /Channel/Consortiums/SampleConsortium/Org1MSP policy Admins
    81ffb9f22737b93c2b95 /Channel/Consortiums/SampleConsortium/Org1MSP policy Readers
    a8e38f020d6288a9f5d0 /Channel/Consortiums/SampleConsortium/Org1MSP policy Writers
    36dcb3fe9b9f2f4a0a37 /Channel/Orderer
    39a070c4dc5836b708cc /Channel/Orderer BatchSize
    c5a48954f3e82384609f /Channel/Orderer BatchTimeout
    d18bd580a6d8be32968f /Channel/Orderer Capabilities
    261c84a76b61378cb297 /Channel/Orderer ChannelRestrictions
    208fc12af39012cc1e21 /Channel/Orderer ConsensusType
    2e6d1f85cc86eb2b35d8 /Channel/Orderer KafkaBrokers
    3d62bf60298cfca12e1a /Channel/Orderer policy Admins
    067a24741c2075d6839b /Channel/Orderer policy BlockValidation
    8b5625af5ffb86801b94 /Channel/Orderer policy Readers
    067a24741c2075d6839b /Channel/Orderer policy Writers
    36dcb3fe9b9f2f4a0a37 /Channel/Orderer/OrdererOrg
    326206f6343db6e600cd /Channel/Orderer/OrdererOrg MSP
    7d1865a09fe281dadf3f /Channel/Orderer/OrdererOrg policy Admins
    5e5052733d64f0bfbe73 /Channel/Orderer/OrdererOrg policy Readers
    5e5052733d64f0bfbe73 /Channel/Orderer/OrdererOrg policy Writers
    0 retired keys of OrdererMSP
    aede461a573979ffd1bb the first block
    a7f08b42e4982a0cb22e the members
    e3b0c44298fc1c149afb the members of other companies
    1a948f1b4374f4e3f025 the version of Fabric
