//! Tries the chaincodes of network.yaml in a channel: can they be approved, committed, initialized
//! and endorsed?

mod approvals;
mod collections;

use super::evaluator::{
    Assumption, ChannelSigner, Identity, IdentityKind, PolicyEvaluator, satisfies_signature_policy,
};
use super::references::acl_policy;
use super::requirements::{APPLICATION_WRITERS, BLOCK_VALIDATION, CHANNEL_WRITERS};
use crate::config::consensus::is_bft;
use crate::config::policy::{accept_all_policy, application_policy, find_policy, signature_policy};
use fabkube_crypto::OwnCertificates;
use fabkube_diagnostics::words::{count, list_at_most};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::{
    ChaincodeInChannel, Channel, Collection, Endorsement, Lifecycle, Network, OrgId,
    PackageContent, Policy, ReadOnlyMembers,
};
use fabric_proto::configtx::ConfigGroup;

pub(super) const LIFECYCLE_ENDORSEMENT: &str = "/Channel/Application/LifecycleEndorsement";

/// How many orgs a message names before it only counts the rest.
const MAX_LISTED_ORGS: usize = 4;

/// Returns a problem for each chaincode that needs a definition, if the channel lacks the
/// capability `V2_0` for that.
pub(crate) fn capability_problems(network: &Network, channel: &Channel) -> Vec<Problem> {
    let mut problems = Vec::new();
    for ChaincodeInChannel { chaincode, .. } in defined_chaincodes(network, channel) {
        if channel.supports_lifecycle(chaincode.lifecycle) {
            continue;
        }

        // During an upgrade, peers keep running what Fabric 1.4 has built from sources.
        let may_still_run = chaincode
            .installs
            .iter()
            .any(|install| matches!(install.content, PackageContent::Source { .. }));
        let code = if may_still_run {
            Code::NoLifecycle
        } else {
            Code::UndeployableChaincode
        };

        let message = format!(
            "the channel `{}` cannot define the chaincode `{}` yet: its Application section lacks \
             the capability `V2_0`",
            channel.name, chaincode.name
        );
        let help = advice!(
            "once all peers run Fabric 2, write `Capabilities: {{V2_0: true}}` under \
             `Application` in the channel's profile; if the channel is running, update it with {}",
            command::apply()
        );
        problems.push(
            Problem::new(code, message)
                .at(&chaincode.place)
                .at(&channel.place)
                .help(help),
        );
    }
    problems
}

/// Returns a problem for each chaincode that cannot be deployed or endorsed in a channel, because
/// the `identities` do not satisfy the policies in its configuration `root`.
pub(crate) fn chaincode_problems(
    network: &Network,
    channel: &Channel,
    root: &ConfigGroup,
    identities: &[Identity],
    certificates: &OwnCertificates<'_>,
) -> Vec<Problem> {
    let mut definitions = defined_chaincodes(network, channel);
    // `capability_problems` reports the chaincodes whose lifecycle the channel does not support.
    definitions.retain(|definition| channel.supports_lifecycle(definition.chaincode.lifecycle));
    if definitions.is_empty() {
        return Vec::new();
    }

    let root = assume_partners_can_endorse(root, channel);
    let evaluator = PolicyEvaluator::new(&root, identities, certificates);
    let project_signers = evaluator.signers(
        &[
            IdentityKind::Orderer,
            IdentityKind::Peer,
            IdentityKind::Admin,
        ],
        Assumption::ProjectOnly,
    );
    let rejects_project_identity = project_signers.iter().any(|signer| !signer.is_valid());
    if rejects_project_identity {
        // A rejected identity has its own warning, and an error here would block its revocation.
        return Vec::new();
    }

    let read_only_members = channel.read_only_members();
    let mut problems = Vec::new();
    for definition in definitions {
        let trial = ChaincodeValidation {
            evaluator: &evaluator,
            network,
            channel,
            read_only_members: &read_only_members,
            definition,
        };
        match trial.check_deployment() {
            Ok(()) => problems.extend(trial.warnings()),
            Err(obstacle) => {
                problems.push(trial.obstacle_problem(
                    Code::UndeployableChaincode,
                    "be deployed",
                    obstacle,
                ));
            }
        }
    }
    problems
}

/// The chaincodes that the project's peers define in a channel.
pub(super) fn defined_chaincodes<'a>(
    network: &'a Network,
    channel: &Channel,
) -> Vec<ChaincodeInChannel<'a>> {
    if channel
        .members
        .iter()
        .all(|org| !network.org(*org).has_peers())
    {
        return Vec::new();
    }
    network.chaincodes_in(channel)
}

/// The paths of the channel's policies by which a chaincode and its collections endorse.
pub(super) fn referenced_policies(definition: &ChaincodeInChannel<'_>) -> Vec<String> {
    // Unlike a collection, a chaincode without a policy refers to the channel's default one.
    definition
        .channel_settings
        .collections
        .iter()
        .filter_map(|collection| collection.endorsement.as_ref())
        .map(Some)
        .chain([definition.channel_settings.endorsement.as_ref()])
        .filter_map(|endorsement| application_policy(endorsement).channel_config_policy_reference)
        .collect()
}

/// A copy of `root` in which the policy `Endorsement` of each other company is always satisfied.
/// They maintain that policy themselves, so the files may have an outdated one.
fn assume_partners_can_endorse(root: &ConfigGroup, channel: &Channel) -> ConfigGroup {
    let mut root = root.clone();
    for member in channel.config.application_orgs() {
        let is_partner = member.local_org_id().is_none();
        if is_partner && let Some(org) = root.group_at_mut(&["Application", &member.name]) {
            org.policies
                .entry("Endorsement".to_owned())
                .or_default()
                .policy = Some(accept_all_policy());
        }
    }
    root
}

/// The validation of one chaincode in one channel.
struct ChaincodeValidation<'a> {
    evaluator: &'a PolicyEvaluator<'a>,
    network: &'a Network,
    channel: &'a Channel,
    read_only_members: &'a ReadOnlyMembers,
    definition: ChaincodeInChannel<'a>,
}

/// Why a step of a deployment or an endorsement fails, and how to fix it.
struct Obstacle {
    reason: String,
    help: String,
}

impl ChaincodeValidation<'_> {
    /// Finds the first step of a deployment that fails.
    fn check_deployment(&self) -> Result<(), Obstacle> {
        let chaincode = self.definition.chaincode;
        let channel_settings = self.definition.channel_settings;
        // With BFT, `BlockValidation` needs a quorum of consenters, not a single orderer.
        if !is_bft(self.evaluator.root) {
            let orderers = self
                .evaluator
                .signers(&[IdentityKind::Orderer], Assumption::ManyOfEachKind);
            self.check_any_satisfies(&orderers, "orderer", BLOCK_VALIDATION)?;
        }

        if chaincode.lifecycle == Lifecycle::Instantiation {
            let admins = self.project_signers(IdentityKind::Admin, &channel_settings.orgs);
            return self.check_any_satisfies(&admins, "administrator", CHANNEL_WRITERS);
        }

        for collection in &channel_settings.collections {
            self.check_collection_members(collection)?;
        }
        let approvers = self.approvers();
        for member in self.channel.config.application_orgs() {
            if let Some(org_id) = member.local_org_id()
                && approvers.contains(&org_id)
            {
                self.check_approval(member, org_id)?;
            }
        }
        self.check_commit(&approvers)?;
        if channel_settings.init_required && !channel_settings.is_switched_off {
            // The first org that runs the chaincode makes this call.
            let caller = channel_settings
                .orgs
                .iter()
                .find(|id| self.can_run_chaincodes(**id));
            self.check_acl(
                caller.copied().as_slice(),
                "peer/Propose",
                APPLICATION_WRITERS,
            )
            .map_err(|obstacle| Obstacle {
                help: format!(
                    "list only members that may call the chaincode in its `orgs`; or, {}",
                    obstacle.help
                ),
                ..obstacle
            })?;
            self.check_chaincode_endorsement("`Init`")?;
        }
        Ok(())
    }

    /// Fails if a collection names an MSP that is not in the channel, because peers would not
    /// approve it (fabric `core/chaincode/lifecycle/scc.go`).
    fn check_collection_members(&self, collection: &Collection) -> Result<(), Obstacle> {
        let Some(non_member) = self.first_non_member(&collection.policy) else {
            return Ok(());
        };

        let item = &self.definition.channel_settings.item;
        let help = if item.shares("collections") {
            format!(
                "give this channel its own collections, without that member: write {}, with the \
                 path of a file, a list, or `[]` for none",
                item.setting("collections", "…")
            )
        } else {
            "remove it from the collection's `policy`".to_owned()
        };
        Err(Obstacle {
            reason: format!(
                "the collection `{}` names `{non_member}`, which is not in this channel",
                collection.name
            ),
            help,
        })
    }

    /// Checks that the channel has the policies to which the definition refers.
    fn check_referenced_policies_exist(&self) -> Result<(), Obstacle> {
        for path in referenced_policies(&self.definition) {
            if !self.has_policy(&path) {
                return Err(Obstacle {
                    reason: format!("its definition needs the missing policy `{path}`"),
                    help: "add this policy to configtx.yaml, or choose another one".to_owned(),
                });
            }
        }
        Ok(())
    }

    fn check_commit(&self, approvers: &[OrgId]) -> Result<(), Obstacle> {
        self.check_referenced_policies_exist()?;

        let peers = self.endorsers(approvers);
        // An assumed peer belongs to a partner, who may submit the commit instead of us.
        let can_partner_commit = peers.iter().any(|peer| peer.is_assumed());
        if !can_partner_commit {
            self.check_acl(
                approvers,
                "_lifecycle/CommitChaincodeDefinition",
                APPLICATION_WRITERS,
            )?;
        }

        let is_satisfied = match &self.channel.config.application {
            // Fabric has a default rule for channels without `LifecycleEndorsement`.
            Some(application) if !self.has_policy(LIFECYCLE_ENDORSEMENT) => {
                application.commit_rule().is_endorsed_by(&msp_ids(&peers))
            }
            _ => self.evaluator.satisfies(&peers, LIFECYCLE_ENDORSEMENT),
        };
        if is_satisfied {
            return Ok(());
        }

        let has_passive_member = self
            .channel
            .members
            .iter()
            .any(|id| !approvers.contains(id) || !self.network.org(*id).has_peers());
        let help = if has_passive_member {
            "members that may not write or have no peers cannot approve, but count towards a \
             majority: in configtx.yaml, make this policy a `Signature` rule that names only the \
             others (`fabkube explain channels`)"
        } else {
            "let more peers join (`orgs` of the channel in network.yaml), or correct this policy \
             and each org's `Endorsement` in configtx.yaml"
        };
        Err(Obstacle {
            reason: unsatisfied_policy_reason("the commit", LIFECYCLE_ENDORSEMENT, &peers),
            help: help.to_owned(),
        })
    }

    /// Checks that the peers that run the chaincode satisfy an endorsement policy. `action` names
    /// the transaction in the message.
    fn check_endorsement(
        &self,
        action: &str,
        endorsement: Option<&Endorsement>,
    ) -> Result<(), Obstacle> {
        let endorsers = self.endorsers(&self.definition.channel_settings.orgs);
        let Some(policy) = self.unsatisfied_policy(&endorsers, endorsement) else {
            return Ok(());
        };

        let help = if self.mentions_org_outside_channel(endorsement) {
            "correct the MSP IDs in this policy: only members of the channel can endorse".to_owned()
        } else if self
            .channel
            .members
            .iter()
            .any(|id| !self.can_run_chaincodes(*id))
        {
            "members that may not write or have no peers cannot endorse, but count towards a \
             majority: make this policy a `Signature` rule that names only the orgs that run the \
             chaincode (`fabkube explain channels`)"
                .to_owned()
        } else {
            let item = &self.definition.channel_settings.item;
            let owner = if item.own_keys.contains("orgs") {
                format!("`{}` in the chaincode's `channels`", item.channel)
            } else {
                "the chaincode".to_owned()
            };
            format!(
                "add orgs to `orgs` of {owner}, add peers, or set a policy that these peers \
                 satisfy; each peer counts once, and `.peer` needs `EnableNodeOUs` (`fabkube \
                 explain FK0416`)"
            )
        };
        Err(Obstacle {
            reason: unsatisfied_policy_reason(action, &policy, &endorsers),
            help,
        })
    }

    /// Checks that the peers that run the chaincode satisfy its own policy in this channel.
    fn check_chaincode_endorsement(&self, action: &str) -> Result<(), Obstacle> {
        let endorsement = self.definition.channel_settings.endorsement.as_ref();
        self.check_endorsement(action, endorsement)
            .map_err(|obstacle| Obstacle {
                help: obstacle.help + &self.hint_for_shared_key("policy", "RULE"),
                ..obstacle
            })
    }

    /// The end of a help that suggests to change `key`. Empty unless that could change the
    /// chaincode's other channels.
    fn hint_for_shared_key(&self, key: &str, placeholder: &str) -> String {
        let item = &self.definition.channel_settings.item;
        if !item.shares(key) {
            return String::new();
        }
        format!(
            "; to change only this channel, write {}",
            item.setting(key, placeholder)
        )
    }

    fn mentions_org_outside_channel(&self, endorsement: Option<&Endorsement>) -> bool {
        match endorsement {
            Some(Endorsement::Signature(policy)) => self.first_non_member(policy).is_some(),
            _ => false,
        }
    }

    /// The first MSP ID in a policy that is not in the channel.
    fn first_non_member<'p>(&self, policy: &'p Policy) -> Option<&'p str> {
        let members = self.channel.config.application_orgs();
        policy
            .msp_ids()
            .into_iter()
            .find(|id| members.iter().all(|member| member.msp_id != *id))
    }

    /// The rule or the path of an endorsement policy; `None` if these peers satisfy it.
    fn unsatisfied_policy(
        &self,
        peers: &[&ChannelSigner],
        endorsement: Option<&Endorsement>,
    ) -> Option<String> {
        if let Some(Endorsement::Signature(Policy::Signature(rule))) = endorsement {
            let is_satisfied = satisfies_signature_policy(peers, &signature_policy(rule));
            return (!is_satisfied).then(|| rule.to_string());
        }
        if self.definition.chaincode.lifecycle == Lifecycle::Instantiation {
            // By default, Fabric 1.4 lets any member endorse.
            return None;
        }

        let policy_path = application_policy(endorsement)
            .channel_config_policy_reference
            .unwrap_or_default();
        let is_satisfied = self.evaluator.satisfies(peers, &policy_path);
        (!is_satisfied).then_some(policy_path)
    }

    /// The problems that appear only after the deployment: with endorsements and with private data.
    fn warnings(&self) -> Vec<Problem> {
        let channel_settings = self.definition.channel_settings;
        if channel_settings.is_switched_off {
            return Vec::new();
        }

        let endorsement = channel_settings.endorsement.as_ref();
        let mut problems = Vec::new();
        if let Err(obstacle) = self.check_chaincode_endorsement("a transaction") {
            let code = if self.mentions_org_outside_channel(endorsement) {
                Code::EndorserOutsideChannel
            } else {
                Code::CannotEndorse
            };
            problems.push(self.obstacle_problem(code, "be endorsed", obstacle));
        }

        for collection in &channel_settings.collections {
            for mut problem in self.collection_problems(collection) {
                if let Some(help) = &mut problem.help {
                    *help += self.hint_for_shared_key("collections", "…");
                }
                problems.push(problem);
            }
        }
        problems
    }

    /// Checks that an administrator of one of `orgs` passes the ACL of a resource. `default_policy`
    /// is the policy for a resource without an ACL.
    fn check_acl(
        &self,
        orgs: &[OrgId],
        resource: &str,
        default_policy: &str,
    ) -> Result<(), Obstacle> {
        let policy = acl_policy(self.evaluator.root, resource, default_policy);
        let admins = self.project_signers(IdentityKind::Admin, orgs);
        self.check_any_satisfies(&admins, "administrator", &policy)
            .map_err(|obstacle| Obstacle {
                reason: format!("{}, the ACL of `{resource}`", obstacle.reason),
                ..obstacle
            })
    }

    /// Checks that one of the signers satisfies a policy with only its own signature. Also succeeds
    /// if there are no signers.
    fn check_any_satisfies(
        &self,
        signers: &[&ChannelSigner],
        role: &str,
        policy: &str,
    ) -> Result<(), Obstacle> {
        // Without signers, the policy cannot be tested, so it passes.
        if signers.is_empty() {
            return Ok(());
        }
        let is_satisfied = signers
            .iter()
            .any(|signer| self.evaluator.signer_satisfies_all(signer, &[policy]));
        if is_satisfied {
            return Ok(());
        }

        let mut signer_msp_ids = msp_ids(signers);
        signer_msp_ids.dedup();
        Err(Obstacle {
            reason: format!(
                "no {role} of `{}` satisfies `{policy}`",
                signer_msp_ids.join("`, `")
            ),
            help: format!(
                "in configtx.yaml, admit these {role}s in this policy, or in the organization's \
                 policy that it refers to"
            ),
        })
    }

    /// The project's identities of a kind in some of its orgs.
    fn project_signers(&self, kind: IdentityKind, orgs: &[OrgId]) -> Vec<&ChannelSigner> {
        let mut signers = self.evaluator.signers(&[kind], Assumption::ProjectOnly);
        signers.retain(|signer| {
            orgs.iter()
                .any(|org| self.network.org(*org).msp_id == signer.msp_id)
        });
        signers
    }

    /// The peers of some of the project's orgs, and plenty for each member whose peers run
    /// elsewhere. For an org of the project, only its anchor peers show that it has such peers.
    fn endorsers(&self, orgs: &[OrgId]) -> Vec<&ChannelSigner> {
        let mut endorsers = self.project_signers(IdentityKind::Peer, orgs);
        endorsers.extend(self.assumed_external_peers());
        endorsers
    }

    /// Stand-ins for the peers that members run outside the project.
    fn assumed_external_peers(&self) -> Vec<&ChannelSigner> {
        let msps_with_external_peers: Vec<&str> = self
            .channel
            .config
            .application_orgs()
            .iter()
            .filter(|member| {
                let is_partner = member.local_org_id().is_none();
                // For an org of the project, only anchor peers show that it has peers elsewhere.
                is_partner || !member.anchor_peers.is_empty()
            })
            .map(|member| member.msp_id.as_str())
            .collect();

        let mut peers = self
            .evaluator
            .signers(&[IdentityKind::Peer], Assumption::ManyOfEachKind);
        peers.retain(|peer| {
            peer.is_assumed() && msps_with_external_peers.contains(&peer.msp_id.as_str())
        });
        peers
    }

    fn has_policy(&self, policy: &str) -> bool {
        find_policy(self.evaluator.root, &[], policy).is_some()
    }

    fn obstacle_problem(&self, code: Code, task: &str, obstacle: Obstacle) -> Problem {
        let chaincode = self.definition.chaincode;
        let message = format!(
            "the chaincode `{}` cannot {task} in `{}`: {}",
            chaincode.name, self.channel.name, obstacle.reason
        );
        Problem::new(code, message)
            .at(&chaincode.place)
            .help(obstacle.help)
    }
}

fn msp_ids<'a>(signers: &[&'a ChannelSigner]) -> Vec<&'a str> {
    signers.iter().map(|signer| &*signer.msp_id).collect()
}

/// The reason for a message: `action` needs `policy`, which these peers cannot satisfy.
fn unsatisfied_policy_reason(action: &str, policy: &str, peers: &[&ChannelSigner]) -> String {
    let mut org_phrases = Vec::new();
    for org_peers in peers.chunk_by(|peer, next| peer.msp_id == next.msp_id) {
        let peers_phrase = if org_peers[0].is_assumed() {
            // The number of peers outside the project is unknown.
            "the peers".to_owned()
        } else {
            count(org_peers.len(), "peer")
        };
        org_phrases.push(format!("{peers_phrase} of `{}`", org_peers[0].msp_id));
    }

    if org_phrases.is_empty() {
        return format!("{action} needs `{policy}`, but no peer runs the chaincode");
    }
    format!(
        "{action} needs `{policy}`, which {} cannot satisfy",
        list_at_most(MAX_LISTED_ORGS, org_phrases.iter())
    )
}
