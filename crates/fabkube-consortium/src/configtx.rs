//! Generates configtx.yaml entries for other parties' organizations and consenters, for the user to
//! copy.

use crate::organization::{Organization, PartyNode};
use fabkube_network::{OrgKind, Policy, Role};
use serde_json::json;

/// A YAML anchor for an organization that means nothing else in `configtx`, the text of the user's
/// file. A repeated anchor would take the place of the first one in all profiles.
fn unused_anchor(msp_id: &str, configtx: &str) -> String {
    // YAML 1.1, which configtxgen reads, allows fewer characters in anchors than MSP IDs can
    // contain.
    let is_anchor_char = |c: char| c.is_ascii_alphanumeric() || c == '_' || c == '-';
    let mut anchor = msp_id.replace(|c| !is_anchor_char(c), "-");
    let is_taken_by_other_org = |anchor: &str| {
        configtx
            .split(&format!("&{anchor}"))
            .skip(1)
            .any(|after_anchor| {
                let is_longer_anchor = after_anchor.starts_with(is_anchor_char);
                !is_longer_anchor && first_msp_id(after_anchor) != Some(msp_id)
            })
    };

    while is_taken_by_other_org(&anchor) {
        anchor.push_str("-imported");
    }
    anchor
}

/// The value of the first `ID:` in a part of configtx.yaml.
fn first_msp_id(yaml: &str) -> Option<&str> {
    let (_, after_key) = yaml.split_once("ID:")?;
    let value = after_key.split_whitespace().next()?;
    Some(value.trim_matches(['"', '\'', ',']))
}

/// The YAML to copy into configtx.yaml for an imported organization: its entry in `Organizations`,
/// and for an ordering organization also its consenters. `configtx` is the file's text, whose
/// anchors must not be reused.
pub(crate) fn org_entry(organization: &Organization, configtx: &str) -> String {
    let msp_id = &organization.msp_id;
    let dir = format!("crypto-config/{}", organization.dir().display());
    let anchor = unused_anchor(msp_id, configtx);
    let mut text = format!(
        "# Organizations:\n  - &{anchor}\n    Name: {msp_id}\n    ID: {msp_id}\n    \
         MSPDir: {dir}/msp\n    Policies:\n{}",
        policy_lines(organization)
    );

    if let Some(anchor_peer) = organization.nodes_with(Role::Peer).next() {
        text.push_str(&format!(
            "    AnchorPeers:\n      - {{Host: {}, Port: {}}}\n",
            anchor_peer.host, anchor_peer.port
        ));
    }
    if is_ordering(organization) {
        text.push_str("    OrdererEndpoints:\n");
        for node in organization.nodes_with(Role::Orderer) {
            text.push_str(&format!("      - {}:{}\n", node.host, node.port));
        }
        // The JSON of `configtxgen -printOrg` lacks the certificates that consenter entries need.
        let has_consenter_certs = organization.configtxgen_org.is_none();
        if has_consenter_certs {
            text.push_str(&consenter_lines(organization, &dir));
        }
    }
    text
}

fn is_ordering(organization: &Organization) -> bool {
    organization.kind() == Some(OrgKind::Orderer)
        || organization.nodes_with(Role::Orderer).next().is_some()
}

fn consenter_lines(organization: &Organization, org_dir: &str) -> String {
    let msp_id = &organization.msp_id;
    let mut text = "# Consenters:\n".to_owned();
    for node in organization.nodes_with(Role::Orderer) {
        let PartyNode {
            name, host, port, ..
        } = node;
        let is_under_peers = organization
            .files
            .contains_key(&format!("peers/{name}/tls/server.crt"));
        let folder = if is_under_peers { "peers" } else { "orderers" };
        let tls_cert = format!("{org_dir}/{folder}/{name}/tls/server.crt");
        let identity = format!("{org_dir}/{folder}/{name}/msp/signcerts/{name}-cert.pem");
        let bft_fields = format!("{{MSPID: {msp_id}, Identity: {identity}}}");
        text += &format!("      - Host: {host}\n");
        text += &format!("        Port: {port}\n");
        text += &format!("        ClientTLSCert: {tls_cert}\n");
        text += &format!("        ServerTLSCert: {tls_cert}\n");
        text += &format!("        # BFT also needs an ID and: {bft_fields}\n");
    }
    text
}

/// Whether the text of configtx.yaml has each line of an organization's [`org_entry`], apart from
/// comments and indentation.
pub(crate) fn has_entry(organization: &Organization, configtx: &str) -> bool {
    let entry = org_entry(organization, configtx);
    entry.lines().map(str::trim).all(|line| {
        line.starts_with('#')
            || configtx
                .lines()
                .any(|existing_line| existing_line.trim() == line)
    })
}

/// The lines below `Policies`: those that the organization has sent, or else the usual ones.
fn policy_lines(organization: &Organization) -> String {
    let policy_line = |name: &str, kind: &str, rule: &str| {
        format!("      {name}: {{Type: {kind}, Rule: {}}}\n", json!(rule))
    };
    if let Some(configtxgen_org) = &organization.configtxgen_org {
        return configtxgen_org
            .policies
            .iter()
            .map(|(name, policy)| {
                let kind = match policy {
                    Policy::Signature(_) => "Signature",
                    Policy::ImplicitMeta { .. } => "ImplicitMeta",
                };
                policy_line(name, kind, &policy.to_string())
            })
            .collect();
    }

    let mut default_roles_by_policy: Vec<(&str, &[&str])> = if is_ordering(organization) {
        vec![
            ("Readers", &["member"]),
            ("Writers", &["member"]),
            ("Admins", &["admin"]),
        ]
    } else {
        vec![
            ("Readers", &["admin", "peer", "client"]),
            ("Writers", &["admin", "client"]),
            ("Admins", &["admin"]),
        ]
    };
    if !is_ordering(organization) || organization.nodes_with(Role::Peer).next().is_some() {
        default_roles_by_policy.push(("Endorsement", &["peer"]));
    }
    default_roles_by_policy
        .iter()
        .map(|(name, roles)| {
            let principal = |role| format!("'{}.{role}'", organization.msp_id);
            let principals: Vec<_> = roles.iter().map(principal).collect();
            policy_line(name, "Signature", &format!("OR({})", principals.join(", ")))
        })
        .collect()
}
