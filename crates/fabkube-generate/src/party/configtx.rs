//! Generates configtx.yaml entries for other parties' organizations and consenters, for the user to
//! copy.

use super::organization::{Organization, PartyNode};
use fabkube_model::network::OrgKind;

/// An entry of `Organizations`, and for an ordering organization also its consenters.
pub(super) fn entry(organization: &Organization) -> String {
    let Organization { msp_id, nodes, .. } = organization;
    let is_orderer = organization.kind() == Some(OrgKind::Orderer);
    let dir = format!("crypto-config/{}", organization.dir().display());
    // YAML 1.1, which configtxgen reads, allows fewer characters in anchors than MSP IDs can
    // contain.
    let anchor = msp_id.replace(|c: char| !c.is_ascii_alphanumeric() && c != '_', "-");
    let (readers, writers) = if is_orderer {
        let members = format!("OR('{msp_id}.member')");
        (members.clone(), members)
    } else {
        (
            format!("OR('{msp_id}.admin', '{msp_id}.peer', '{msp_id}.client')"),
            format!("OR('{msp_id}.admin', '{msp_id}.client')"),
        )
    };
    let mut text = format!(
        "# Organizations:\n  - &{anchor}\n    Name: {msp_id}\n    ID: {msp_id}\n    \
         MSPDir: {dir}/msp\n    Policies:\n      \
         Readers: {{Type: Signature, Rule: \"{readers}\"}}\n      \
         Writers: {{Type: Signature, Rule: \"{writers}\"}}\n      \
         Admins: {{Type: Signature, Rule: \"OR('{msp_id}.admin')\"}}\n"
    );
    if !is_orderer {
        text.push_str(&format!(
            "      Endorsement: {{Type: Signature, Rule: \"OR('{msp_id}.peer')\"}}\n"
        ));
        if let Some(node) = nodes.first() {
            text.push_str(&format!(
                "    AnchorPeers:\n      - {{Host: {}, Port: {}}}\n",
                node.host, node.port
            ));
        }
        return text;
    }
    text.push_str("    OrdererEndpoints:\n");
    for node in nodes {
        text.push_str(&format!("      - {}:{}\n", node.host, node.port));
    }
    text.push_str("# Consenters:\n");
    for PartyNode {
        name, host, port, ..
    } in nodes
    {
        let certificate = format!("{dir}/orderers/{name}/tls/server.crt");
        text.push_str(&format!(
            "      - Host: {host}\n        Port: {port}\n        \
             ClientTLSCert: {certificate}\n        ServerTLSCert: {certificate}\n        \
             # BFT also needs an ID and: {{MSPID: {msp_id}, Identity: \
             {dir}/orderers/{name}/msp/signcerts/{name}-cert.pem}}\n"
        ));
    }
    text
}
