//! How gateway Service settings and host aliases change the sample's manifests.

use crate::render::values::{expect, with_values};

#[test]
fn session_affinity_timeout_can_be_set_per_org() {
    expect(
        &with_values(
            "
            gateway: {sessionAffinity: ClientIP}
            orgs: {org1.example.com: {gateway: {sessionAffinityTimeoutSeconds: 60}}}
            ",
        ),
        "
        Service/org1-peer-gateway-svc
        + sessionAffinity: ClientIP
        + sessionAffinityConfig:
        + clientIP:
        + timeoutSeconds: 60
        Service/org2-peer-gateway-svc
        + sessionAffinity: ClientIP
        + sessionAffinityConfig:
        + clientIP:
        + timeoutSeconds: 10800
        ",
    );
}

#[test]
fn session_affinity_can_be_disabled_per_org() {
    expect(
        &with_values(
            "
            gateway: {sessionAffinity: ClientIP, sessionAffinityTimeoutSeconds: 86400}
            orgs: {org1.example.com: {gateway: {sessionAffinity: None}}}
            ",
        ),
        "
        Service/org2-peer-gateway-svc
        + sessionAffinity: ClientIP
        + sessionAffinityConfig:
        + clientIP:
        + timeoutSeconds: 86400
        ",
    );
}

#[test]
fn host_aliases_replace_inherited_ones() {
    expect(
        &with_values(
            "
            defaults: {hostAliases: [{ip: 203.0.113.7, hostnames: [orderer0.partner.org, \
             orderer1.partner.org]}]}
            peer: {hostAliases: []}
            orgs: {org1.example.com: {nodes: {peer1: {hostAliases: [{ip: '2001:db8::7', hostnames: \
             [peer0.partner.org]}]}}}}
            ",
        ),
        r#"
        StatefulSet/orderer-orderer0 StatefulSet/orderer-orderer1 StatefulSet/orderer-orderer2
        + hostAliases:
        + - ip: "203.0.113.7"
        + hostnames:
        + - orderer0.partner.org
        + - orderer1.partner.org
        StatefulSet/org1-peer1
        + hostAliases:
        + - ip: "2001:db8::7"
        + hostnames:
        + - peer0.partner.org
        "#,
    );
}
