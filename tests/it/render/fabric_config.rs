//! User overrides for core.yaml and orderer.yaml, and how they change the manifests.

use crate::render::values::{expect, with_values};

#[test]
fn core_yaml_overrides_merge_from_component_to_node() {
    expect(
        &with_values(
            "
            peer: {config: {peer: {Gossip: {pullInterval: 5s}}, chaincode: {externalBuilders: \
             [{name: own, path: /opt/own}]}}}
            orgs:
              org1.example.com:
                peer: {config: {ledger: {state: {couchDBConfig: {cacheSize: 128}}}}}
                nodes:
                  peer1:
                    config:
                      peer: {gossip: {pullInterval: 6s, pullPeerNum: 1}}
                      chaincode: {externalBuilders: [{name: k8s_builder, path: /opt/k8s, \
             propagateEnvironment: [CORE_PEER_ID]}]}
            ",
        ),
        "
        ConfigMap/org1-peer-config
        - pullInterval: 4s
        + pullInterval: 5s
        - - name: ccaas_builder
        - path: /opt/hyperledger/ccaas_builder
        - propagateEnvironment:
        - - CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG
        + - name: own
        + path: /opt/own
        - cacheSize: 64
        + cacheSize: 128
        ConfigMap/org2-peer-config
        - pullInterval: 4s
        + pullInterval: 5s
        - - name: ccaas_builder
        - path: /opt/hyperledger/ccaas_builder
        - propagateEnvironment:
        - - CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG
        + - name: own
        + path: /opt/own
        StatefulSet/org1-peer0
        - checksum/config
        + checksum/config
        StatefulSet/org1-peer1
        - checksum/config
        + checksum/config
        - name: org1-peer-config
        + name: org1-peer1
        StatefulSet/org2-peer0 StatefulSet/org2-peer1
        - checksum/config
        + checksum/config
        ConfigMap/org1-peer1
        (copy)
        - pullInterval: 4s
        - pullPeerNum: 3
        + pullInterval: 6s
        + pullPeerNum: 1
        - - name: ccaas_builder
        - path: /opt/hyperledger/ccaas_builder
        + - name: k8s_builder
        + path: /opt/k8s
        - - CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG
        + - CORE_PEER_ID
        - cacheSize: 64
        + cacheSize: 128
        ",
    );
}

#[test]
fn orderer_yaml_overrides_can_add_keys() {
    expect(
        &with_values(
            "orderer: {config: {General: {Cluster: {DialTimeout: 10s}, cluster: {sendbuffersize: \
             50}}, Consensus: {EvictionSuspicion: 20m}}}",
        ),
        "
        StatefulSet/orderer-orderer0 StatefulSet/orderer-orderer1 StatefulSet/orderer-orderer2
        - SendBufferSize: 100
        + SendBufferSize: 50
        + DialTimeout: 10s
        + EvictionSuspicion: 20m
        ",
    );
}

#[test]
fn dependent_settings_follow_overrides() {
    let project = crate::support::Project::sample_with_stores();
    let own = "
peer:
  extraEnv: [{name: CORE_CHAINCODE_EXECUTETIMEOUT, value: 50s}]
  config:
    Peer:
      keepalive: {client: {interval: 20s}}
      gossip: {useLeaderElection: true, aliveTimeInterval: 30s}
";
    project.write("own.yaml", own);
    let ran = project.ok("render -f own.yaml");
    assert_lacks!(ran.stderr, "FK0774");
    for line in [
        "endorsementTimeout: 50s",
        "minInterval: 20s",
        "orgLeader: false",
        "aliveExpirationTimeout: 2m30s",
    ] {
        assert!(ran.stdout.contains(line), "{line}");
    }
}
