//! Who can sign the blocks of a channel whose ordering organization also has peers and clients, or
//! has got its certificates as a peer organization.

use super::evaluator::{Assumption, ChannelSigner, Identity, IdentityKind, PolicyEvaluator};
use super::requirements::{BLOCK_VALIDATION, CHANNEL_READERS, CHANNEL_WRITERS};
use crate::config::consensus::is_bft;
use fabkube_crypto::OwnCertificates;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::{Channel, CreatedBy, MemberOrg, Network, NodeOus, Org, PrincipalRole};
use fabric_proto::configtx::ConfigGroup;

/// The key of the doubt that running orderers may lack the role that the files give them.
pub(crate) const ORDERER_ROLE_DOUBT_KEY: &str = "orderer roles";

/// The error if peers would reject the blocks of an orderer under `PeerOrgs`, or else the warning if
/// they would accept blocks from the clients of an organization that has both kinds of nodes.
pub(crate) fn block_signer_problem(
    network: &Network,
    channel: &Channel,
    root: &ConfigGroup,
    identities: &[Identity],
    certificates: &OwnCertificates<'_>,
) -> Option<Problem> {
    let own_org = |member: &MemberOrg| member.local_org_id().map(|id| network.org(id));
    let has_both_roles = |member: &MemberOrg| {
        let mut application_orgs = channel.config.application_orgs().iter();
        // No peer joins a system channel, whatever its Application section lists.
        let is_member = channel.created_by != CreatedBy::SystemBlock
            && application_orgs.any(|other| other.msp_id == member.msp_id);
        match own_org(member) {
            Some(org) => org.has_orderers_among_peers() && (org.has_peers() || is_member),
            None => is_member,
        }
    };
    let has_cryptogen_roles =
        |member: &MemberOrg| own_org(member).is_some_and(Org::has_orderers_among_peers);
    let ordering_orgs = channel.config.orderer_orgs();
    // BFT names its signers.
    if is_bft(root)
        || !ordering_orgs
            .iter()
            .any(|org| has_cryptogen_roles(org) || has_both_roles(org))
    {
        return None;
    }

    let check = SignerCheck {
        network,
        ordering_orgs,
        evaluator: PolicyEvaluator::new(root, identities, certificates),
        shared_orgs: ordering_orgs
            .iter()
            .filter(|org| has_both_roles(org))
            .collect(),
    };
    let rejected_org = ordering_orgs.iter().find(|org| {
        has_cryptogen_roles(org)
            && check
                .orderers(org)
                .iter()
                .any(|orderer| !check.can_sign_blocks(orderer))
    });
    if let Some(org) = rejected_org {
        let message = format!(
            "peers would reject the blocks of `{}`: its orderers do not satisfy `BlockValidation`",
            org.msp_id
        );
        return Some(check.problem(Code::BlocksRejected, message, org));
    }

    let org = check
        .shared_orgs
        .iter()
        .find(|org| check.others_can_sign(org))?;
    let message = format!(
        "peers would accept a block that a client or a peer of `{}` has signed, because its orderers \
         have the same MSP",
        org.msp_id
    );
    Some(check.problem(Code::ClientsCanSignBlocks, message, org))
}

struct SignerCheck<'a> {
    network: &'a Network,
    ordering_orgs: &'a [MemberOrg],
    /// The ordering organizations that also have peers or clients.
    shared_orgs: Vec<&'a MemberOrg>,
    evaluator: PolicyEvaluator<'a>,
}

impl SignerCheck<'_> {
    /// Our orderers of the org, or an assumed one if another company runs it.
    fn orderers(&self, org: &MemberOrg) -> Vec<&ChannelSigner> {
        let mut orderers = self
            .evaluator
            .signers(&[IdentityKind::Orderer], Assumption::OneOfEachKind);
        orderers.retain(|orderer| orderer.msp_id == org.msp_id);
        orderers
    }

    fn can_sign_blocks(&self, signer: &ChannelSigner) -> bool {
        self.evaluator
            .signer_satisfies_all(signer, &[BLOCK_VALIDATION])
    }

    /// Whether a client or a peer of the org, also one that does not exist yet, can sign blocks.
    fn others_can_sign(&self, org: &MemberOrg) -> bool {
        let client =
            ChannelSigner::with_role(&org.msp_id, IdentityKind::Client, PrincipalRole::Client);
        let peer = ChannelSigner::with_role(&org.msp_id, IdentityKind::Peer, PrincipalRole::Peer);
        self.can_sign_blocks(&client) || self.can_sign_blocks(&peer)
    }

    /// A problem whose help has the steps after which only orderers sign blocks. The channel works
    /// after each of them.
    fn problem(&self, code: Code, message: String, culprit: &MemberOrg) -> Problem {
        let mut help = Advice::default();
        let mut principals = Vec::new();
        let mut orgs_without_role = Vec::new();
        for org in self.ordering_orgs {
            let orderers = self.orderers(org);
            let has_role = !orderers.is_empty()
                && orderers
                    .iter()
                    .all(|orderer| orderer.has_role(PrincipalRole::Orderer));
            let is_shared = self
                .shared_orgs
                .iter()
                .any(|shared| shared.msp_id == org.msp_id);
            // The role of another company's orderers is only assumed.
            if is_shared && (!has_role || org.local_org_id().is_none()) {
                orgs_without_role.push(org);
            }
            // The orderers of another company may have any role, unless they need their own.
            let role = if is_shared || (has_role && org.local_org_id().is_some()) {
                PrincipalRole::Orderer
            } else {
                PrincipalRole::Member
            };
            let principal = format!("'{}.{}'", org.msp_id, role.as_str());

            // An orderer also signs each new configuration, and fetches blocks from the others.
            let orderer = ChannelSigner::with_role(&org.msp_id, IdentityKind::Orderer, role);
            let policies = [CHANNEL_READERS, CHANNEL_WRITERS];
            if !self.evaluator.signer_satisfies_all(&orderer, &policies) {
                help += format!(
                    "add `{principal}` to the rules `Readers` and `Writers` of `{}`\n",
                    org.name
                );
            }
            principals.push(principal);
        }

        help += self.role_steps(&orgs_without_role);
        help += format!(
            "in the `Policies` of the Orderer section, write `BlockValidation: {{Type: Signature, \
             Rule: \"OR({})\"}}`",
            principals.join(", ")
        );
        help += advice!(
            "\nif the network is running, deploy each step with {}",
            command::apply()
        );
        Problem::new(code, message).at(&culprit.place).help(help)
    }

    /// The steps that give the orderers of these orgs the OU `orderer`, each on its own line.
    fn role_steps(&self, members: &[&MemberOrg]) -> Advice {
        let mut steps = Advice::default();
        for member in members {
            let name = &member.name;
            steps += match member
                .local_org_id()
                .map(|id| self.network.org(id).node_ous)
            {
                None => format!(
                    "ask `{name}` to enable NodeOUs, and to give its orderers `OU=orderer`\n"
                ),
                Some(NodeOus::Off) => {
                    format!("set `EnableNodeOUs: true` for `{name}` in crypto-config.yaml\n")
                }
                Some(NodeOus::ClientsAndPeersOnly) => {
                    format!("give the channels of `{name}` the capability `V1_4_3`\n")
                }
                Some(NodeOus::On) => continue,
            };
        }
        if members.iter().any(|member| member.local_org_id().is_some()) {
            steps += advice!(
                "if your orderers already have keys, give them `OU=orderer` with {}\n",
                command::fabkube("crypto renew --node-ous")
            );
        }
        steps
    }
}
