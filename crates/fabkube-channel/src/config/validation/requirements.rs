//! What must be possible in a channel, and which policies and values decide that.

use super::evaluator::{
    Assumption, CHAINCODE_KEY_PREFIX, ChannelSigner, IdentityKind, PolicyEvaluator,
    ValidationInputs, satisfies_signature_policy,
};
use super::references::{absolute_policy_path, acl_policy, likely_mistakes};
use super::undo::UpdateNeeds;
use crate::config::consensus::{bft_options, consensus_type_of, consenters, is_bft, raft_metadata};
use crate::config::orgs::{msp_id_of, msp_of, org_section_paths, orgs_in};
use crate::config::policy::find_policy;
use fabkube_crypto::{MspFolder, Usage};
use fabkube_network::parse_go_duration;
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::configuration::OrdererAddresses;
use fabric_proto::orderer::{BatchSize, BatchTimeout};
use fabric_proto::peer::ApplicationPolicy;
use prost::Message;

pub(super) const CHANNEL_READERS: &str = "/Channel/Readers";
pub(super) const CHANNEL_WRITERS: &str = "/Channel/Writers";
pub(super) const APPLICATION_READERS: &str = "/Channel/Application/Readers";
pub(super) const APPLICATION_WRITERS: &str = "/Channel/Application/Writers";
pub(super) const BLOCK_VALIDATION: &str = "/Channel/Orderer/BlockValidation";

/// The prefix of the keys of doubts about the endorsement of future chaincodes.
pub(crate) const DEFAULT_ENDORSEMENT_KEY_PREFIX: &str = "endorsers";

/// The key of the doubt that peers may find no orderer at the channel's endpoints.
pub(crate) const ENDPOINTS_DOUBT_KEY: &str = "endpoints";
/// The key of the doubt that Raft's elections take too long.
pub(crate) const SLOW_ELECTION_DOUBT_KEY: &str = "quick election";
/// The key of the doubt that clients give up before the orderers cut a block.
pub(crate) const BATCH_TIMEOUT_DOUBT_KEY: &str = "timeout";
/// The key of the doubt that `AbsoluteMaxBytes` is too small for a signed update.
pub(crate) const SIGNED_SIZE_DOUBT_KEY: &str = "signed size";

/// The approximate size of a signature with its certificate, in bytes.
const SIGNATURE_SIZE: usize = 1000;

/// How many signatures the size of an update must allow besides those of the administrators.
const EXTRA_SIGNATURES: usize = 3;

/// How long Fabric's clients wait for a commit by default, in nanoseconds.
const CLIENT_TIMEOUT_NANOS: i64 = 30_000_000_000;

/// How serious it is if a requirement is not met.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Importance {
    /// Without the requirement, transactions or the undo of the change fail.
    Vital,
    /// Without the requirement, the channel still works, so its failure is only a doubt.
    Useful,
}

/// Something that should be possible in a channel, with its result in one configuration.
pub(super) struct Requirement {
    /// The key that identifies the requirement in every configuration, and becomes the key of its
    /// doubt.
    pub key: String,
    /// The message if the requirement is not met: what fails, and why.
    pub failure: String,
    pub importance: Importance,
    /// The weakest assumption under which the requirement is met; `None` if no assumption helps.
    pub needed_assumption: Option<Assumption>,
}

/// The requirements of a configuration, with the worst failure first.
pub(super) fn evaluate(
    evaluator: &PolicyEvaluator<'_>,
    inputs: &ValidationInputs,
    undo: &UpdateNeeds,
) -> Vec<Requirement> {
    let groups = &evaluator.root.groups;
    let mut requirements = Requirements {
        evaluator,
        list: Vec::new(),
    };

    if let Some(orderer_group) = groups.get("Orderer") {
        requirements.require_ordering();
        requirements.require_reachable_orderers();
        requirements.require_short_timeouts(orderer_group);
    }
    requirements.require_undo_authorized(undo);
    requirements.require_undo_fits_in_batch(undo);
    requirements.require_other_groups_stay_updatable(undo);

    let is_system_channel = groups.contains_key("Consortiums");
    if groups.contains_key("Application") && !is_system_channel {
        requirements.require_each_identity_satisfies(
            IdentityKind::Peer,
            Importance::Vital,
            CHANNEL_READERS,
            "fetch blocks",
        );
        requirements.require_each_identity_satisfies(
            IdentityKind::Peer,
            Importance::Useful,
            APPLICATION_READERS,
            "gossip",
        );
        requirements.require_transactions();
        requirements.require_endorsements(inputs);
    }

    // A likely mistake is recorded as a requirement that fails.
    for (key, message) in likely_mistakes(evaluator.root) {
        let never_met = |_| false;
        requirements.require(Importance::Useful, &key, &message, never_met);
    }
    requirements.list
}

/// Collects the requirements of one configuration.
struct Requirements<'a> {
    evaluator: &'a PolicyEvaluator<'a>,
    list: Vec<Requirement>,
}

impl Requirements<'_> {
    fn require(
        &mut self,
        importance: Importance,
        key: &str,
        failure: &str,
        is_met: impl Fn(Assumption) -> bool,
    ) {
        let weakest_first = [
            Assumption::ProjectOnly,
            Assumption::OneOfEachKind,
            Assumption::ManyOfEachKind,
        ];
        self.list.push(Requirement {
            key: key.to_owned(),
            failure: failure.to_owned(),
            importance,
            needed_assumption: weakest_first
                .into_iter()
                .find(|assumption| is_met(*assumption)),
        });
    }

    /// Requires that in every organization, each identity of a kind satisfies a policy with only
    /// its own signature.
    fn require_each_identity_satisfies(
        &mut self,
        kind: IdentityKind,
        importance: Importance,
        policy: &str,
        task: &str,
    ) {
        let evaluator = self.evaluator;
        let role = match kind {
            IdentityKind::Orderer => "orderers",
            IdentityKind::Peer => "peers",
            IdentityKind::Admin => "administrators",
            IdentityKind::Client => "clients",
        };
        // Administrators need `Readers` only on orderers, and fabkube contacts each orderer as
        // an administrator of the orderer's org. So only the orderer orgs' administrators count.
        let section = match (kind, policy) {
            (IdentityKind::Orderer, _) | (IdentityKind::Admin, CHANNEL_READERS) => "Orderer",
            _ => "Application",
        };

        for msp in orgs_in(evaluator.root, section).filter_map(msp_of) {
            let msp_id = msp.name;
            let signers_assuming = |assumption| {
                let mut signers = evaluator.signers(&[kind], assumption);
                signers.retain(|signer| signer.msp_id == msp_id);
                signers
            };
            let is_external = evaluator.external_msp_ids.contains(&msp_id);
            // This project does not depend on the administrators of other companies.
            let relies_on_external_signers = is_external && kind != IdentityKind::Admin;
            let has_project_signers = !signers_assuming(Assumption::ProjectOnly).is_empty();
            // Administrators read a channel only at their own org's peers.
            let has_nothing_to_read = kind == IdentityKind::Admin
                && section == "Application"
                && evaluator
                    .signers(&[IdentityKind::Peer], Assumption::ProjectOnly)
                    .iter()
                    .all(|peer| peer.msp_id != msp_id);
            if (!has_project_signers && !relies_on_external_signers) || has_nothing_to_read {
                continue;
            }

            // Another company may have no peers at all, so only its orderers can be vital.
            let org_importance = if is_external && kind != IdentityKind::Orderer {
                Importance::Useful
            } else {
                importance
            };
            let requirement_key = format!("{role} {msp_id} {policy}");
            let failure = format!(
                "the {role} of `{msp_id}` could not {task}: they do not satisfy `{policy}`"
            );
            self.require(org_importance, &requirement_key, &failure, |assumption| {
                let signers = signers_assuming(assumption);
                !signers.is_empty()
                    && signers
                        .iter()
                        .all(|signer| evaluator.signer_satisfies_all(signer, &[policy]))
            });
        }
    }

    /// Requires that orderers are able to sign blocks, to order updates and to catch up.
    fn require_ordering(&mut self) {
        let root = self.evaluator.root;
        if is_bft(root) {
            self.require_consenters_can_sign_blocks();
        } else {
            self.require_each_identity_satisfies(
                IdentityKind::Orderer,
                Importance::Vital,
                BLOCK_VALIDATION,
                "sign blocks",
            );
        }

        // An orderer signs each new configuration and checks it like a client's message, so it
        // must satisfy the policies for senders.
        for policy in sender_policies(root) {
            self.require_each_identity_satisfies(
                IdentityKind::Orderer,
                Importance::Vital,
                policy,
                "order an update",
            );
        }
        self.require_each_identity_satisfies(
            IdentityKind::Orderer,
            Importance::Useful,
            CHANNEL_READERS,
            "fetch blocks from each other",
        );
        self.require_each_identity_satisfies(
            IdentityKind::Admin,
            Importance::Useful,
            CHANNEL_READERS,
            "read the channel",
        );
    }

    fn require_consenters_can_sign_blocks(&mut self) {
        let evaluator = self.evaluator;
        let signers: Vec<_> = consenters(evaluator.root)
            .iter()
            .map(|consenter| {
                ChannelSigner::for_consenter(evaluator, &consenter.msp_id, &consenter.identity)
            })
            .collect();
        let signer_refs: Vec<_> = signers.iter().collect();
        let is_met = evaluator.satisfies(&signer_refs, BLOCK_VALIDATION);
        let failure = format!(
            "peers would accept no block: the consenters do not satisfy `{BLOCK_VALIDATION}`"
        );
        self.require(Importance::Vital, "consenters", &failure, |_| is_met);
    }

    /// Requires that nodes trust the TLS certificates of consenters, and know the address of one.
    fn require_reachable_orderers(&mut self) {
        let root = self.evaluator.root;
        let consenters = consenters(root);
        let orderer_msps: Vec<_> = orgs_in(root, "Orderer")
            .filter_map(msp_of)
            .map(|msp| MspFolder::from_channel_msp(&msp))
            .collect();

        for consenter in &consenters {
            let Some(certificate) = self
                .evaluator
                .certificates
                .get_or_parse(&consenter.server_tls_cert)
            else {
                continue;
            };
            let consenter_name = &certificate.common_name;
            let failure = format!(
                "`{consenter_name}` would be unreachable: no ordering organization has its TLS CA"
            );
            let is_met = orderer_msps
                .iter()
                .any(|msp| msp.has_issued(&certificate, Usage::Tls));
            let key = format!("TLS {consenter_name}");
            self.require(Importance::Vital, &key, &failure, |_| is_met);
        }

        let has_peers = root.groups.contains_key("Application");
        if has_peers {
            self.require_consenter_endpoint();
        }
    }

    /// Requires that peers find a consenter among the orderers' endpoints.
    fn require_consenter_endpoint(&mut self) {
        let root = self.evaluator.root;
        let consenters = consenters(root);
        let endpoints: Vec<_> = orgs_in(root, "Orderer")
            .filter_map(|org| org.value::<OrdererAddresses>("Endpoints"))
            .chain(root.value("OrdererAddresses"))
            .flat_map(|list| list.addresses)
            .collect();
        let has_consenter_endpoint = consenters.iter().any(|consenter| {
            let host_prefix = format!("{}:", consenter.host);
            endpoints
                .iter()
                .any(|endpoint| endpoint.starts_with(&host_prefix))
        });

        let is_solo_or_kafka = consenters.is_empty();
        let is_met = has_consenter_endpoint || (is_solo_or_kafka && !endpoints.is_empty());
        let failure = "peers may find no orderer: none of the orderers' endpoints is a consenter";
        self.require(Importance::Useful, ENDPOINTS_DOUBT_KEY, failure, |_| is_met);
    }

    /// Requires that elections and blocks do not take too long.
    fn require_short_timeouts(&mut self, orderer: &ConfigGroup) {
        self.require_quick_election();
        self.require_short_batch_timeout(orderer);
    }

    fn require_quick_election(&mut self) {
        const MAX_USABLE_ELECTION_NANOS: i64 = 100 * CLIENT_TIMEOUT_NANOS;
        const MAX_QUICK_ELECTION_NANOS: i64 = 2 * CLIENT_TIMEOUT_NANOS;

        let raft_options = raft_metadata(self.evaluator.root)
            .and_then(|raft| raft.options)
            .unwrap_or_default();
        let election_nanos = parse_go_duration(&raft_options.tick_interval)
            .unwrap_or(0)
            .saturating_mul(raft_options.election_tick.into());
        let failure =
            "the orderers would have no leader for too long: `TickInterval` times `ElectionTick`";

        // Raft applies new options at its next start. Without a leader, no update can undo them.
        self.require(Importance::Vital, "election", failure, |_| {
            election_nanos < MAX_USABLE_ELECTION_NANOS
        });
        self.require(Importance::Useful, SLOW_ELECTION_DOUBT_KEY, failure, |_| {
            election_nanos < MAX_QUICK_ELECTION_NANOS
        });
    }

    fn require_short_batch_timeout(&mut self, orderer: &ConfigGroup) {
        let batch: BatchTimeout = orderer.value("BatchTimeout").unwrap_or_default();
        let bft_timeout = bft_options(self.evaluator.root).request_batch_max_interval;
        let is_batch_timeout_short = [batch.timeout, bft_timeout]
            .iter()
            .all(|text| parse_go_duration(text).unwrap_or(0) < CLIENT_TIMEOUT_NANOS);
        let failure = "clients would give up before the orderers cut a block";
        self.require(Importance::Useful, BATCH_TIMEOUT_DOUBT_KEY, failure, |_| {
            is_batch_timeout_short
        });
    }

    /// Requires that administrators are able to sign and send the undo.
    fn require_undo_authorized(&mut self, undo: &UpdateNeeds) {
        for (group_path, policy_name) in &undo.mod_policies {
            self.require_admins_satisfy(
                Importance::Vital,
                &absolute_policy_path(group_path, policy_name),
            );
        }

        let evaluator = self.evaluator;
        let sender_policy_paths = sender_policies(evaluator.root);
        let failure = format!(
            "no update could be sent: no administrator satisfies `{}`",
            sender_policy_paths.join("` and `")
        );
        self.require(Importance::Vital, "sender", &failure, |assumption| {
            evaluator
                .signers(&[IdentityKind::Admin], assumption)
                .iter()
                .any(|admin| evaluator.signer_satisfies_all(admin, sender_policy_paths))
        });
    }

    /// Requires that orderers accept a message as large as the undo.
    fn require_undo_fits_in_batch(&mut self, undo: &UpdateNeeds) {
        const NO_BFT_LIMIT: u64 = 0;
        const UNSIGNED_SIZE_KEY: &str = "size";

        let Some(batch_size) = self
            .evaluator
            .root
            .group_at(&["Orderer"])
            .and_then(|group| group.value::<BatchSize>("BatchSize"))
        else {
            return;
        };
        let absolute_max_bytes = u64::from(batch_size.absolute_max_bytes);
        let max_bytes = match bft_options(self.evaluator.root).request_max_bytes {
            NO_BFT_LIMIT => absolute_max_bytes,
            bft_limit => bft_limit.min(absolute_max_bytes),
        };

        let admins = self
            .evaluator
            .signers(&[IdentityKind::Admin], Assumption::OneOfEachKind);
        let signed_size = undo.size_bytes + SIGNATURE_SIZE * (admins.len() + EXTRA_SIGNATURES);
        let message = format!(
            "orderers would refuse updates: `AbsoluteMaxBytes` must allow about {signed_size} bytes"
        );
        let fits = |size: usize| size as u64 <= max_bytes;
        // The signed size is only an estimate, so only the unsigned size is vital.
        self.require(Importance::Vital, UNSIGNED_SIZE_KEY, &message, |_| {
            fits(undo.size_bytes)
        });
        self.require(Importance::Useful, SIGNED_SIZE_DOUBT_KEY, &message, |_| {
            fits(signed_size)
        });
    }

    /// Requires, without making it vital, that administrators can also change the groups that the
    /// undo does not touch.
    fn require_other_groups_stay_updatable(&mut self, undo_needs: &UpdateNeeds) {
        let root = self.evaluator.root;
        for section_path in org_section_paths(root) {
            // Only `Application` and `Orderer` count, not the sections below `Consortiums`.
            let [section] = section_path.as_slice() else {
                continue;
            };
            let org_paths = root
                .subgroups_at(&section_path)
                .keys()
                .map(|org| vec![section.clone(), org.clone()]);
            for group_path in org_paths.chain([section_path.clone()]) {
                let admins_policy = (group_path.clone(), "Admins".to_owned());
                let is_required_by_undo = undo_needs.mod_policies.contains(&admins_policy);
                if !is_required_by_undo {
                    self.require_admins_satisfy(
                        Importance::Useful,
                        &absolute_policy_path(&group_path, "Admins"),
                    );
                }
            }
        }
    }

    /// Requires that all administrators together satisfy a policy.
    fn require_admins_satisfy(&mut self, importance: Importance, policy: &str) {
        let evaluator = self.evaluator;
        let key = format!("administrators {policy}");
        let failure = format!(
            "some settings could never change again: the administrators do not satisfy `{policy}`"
        );
        self.require(importance, &key, &failure, |assumption| {
            evaluator.satisfies(
                &evaluator.signers(&[IdentityKind::Admin], assumption),
                policy,
            )
        });
    }

    /// Requires that users are able to send transactions and to read their results.
    fn require_transactions(&mut self) {
        let root = self.evaluator.root;
        let propose_policy = acl_policy(root, "peer/Propose", APPLICATION_WRITERS);
        let status_policy = acl_policy(root, "gateway/CommitStatus", APPLICATION_READERS);
        let submit_policy = acl_policy(root, "gateway/Submit", CHANNEL_WRITERS);
        let mut send_policies = vec![&*propose_policy, CHANNEL_WRITERS, &submit_policy];
        send_policies.dedup();
        self.require_any_user_satisfies(
            Importance::Vital,
            "transactions",
            "send a transaction",
            &send_policies,
        );
        self.require_any_user_satisfies(
            Importance::Useful,
            "results",
            "wait for a transaction",
            &[&propose_policy, &status_policy],
        );

        // fabkube observes channels through these resources.
        for resource in ["qscc/GetChainInfo", "cscc/GetChannelConfig", "event/Block"] {
            let policy = acl_policy(root, resource, APPLICATION_READERS);
            self.require_each_identity_satisfies(
                IdentityKind::Admin,
                Importance::Useful,
                &policy,
                "read the channel",
            );
        }
    }

    /// Requires that at least one user of a member satisfies all these policies.
    fn require_any_user_satisfies(
        &mut self,
        importance: Importance,
        requirement_key: &str,
        task: &str,
        policies: &[&str],
    ) {
        let evaluator = self.evaluator;
        let application_msp_ids: Vec<_> = orgs_in(evaluator.root, "Application")
            .filter_map(msp_id_of)
            .collect();
        let failure = format!(
            "users could not {task}: none satisfies `{}`",
            policies.join("` and `")
        );
        self.require(importance, requirement_key, &failure, |assumption| {
            evaluator
                .signers(&[IdentityKind::Client, IdentityKind::Admin], assumption)
                .iter()
                .any(|user| {
                    application_msp_ids.contains(&user.msp_id)
                        && evaluator.signer_satisfies_all(user, policies)
                })
        });
    }

    /// Requires that peers can endorse each chaincode, which is vital, and future ones, which is
    /// useful.
    fn require_endorsements(&mut self, inputs: &ValidationInputs) {
        let evaluator = self.evaluator;
        let peer_signers = |assumption| evaluator.signers(&[IdentityKind::Peer], assumption);
        let root_path: &[&str] = &[];
        let mut unused_default_paths = vec![
            "/Channel/Application/Endorsement",
            "/Channel/Application/LifecycleEndorsement",
        ];

        for (chaincode, encoded_policy) in &inputs.chaincodes {
            // An undecodable policy counts as an empty one, which nothing satisfies.
            let policy = ApplicationPolicy::decode(encoded_policy.as_slice()).unwrap_or_default();
            let policy_path = policy
                .channel_config_policy_reference
                .map(|reference| absolute_policy_path(root_path, &reference));
            let policy_path = policy_path.as_deref();
            unused_default_paths.retain(|&path| Some(path) != policy_path);

            let requirement_key = format!("{CHAINCODE_KEY_PREFIX}{chaincode}");
            let policy_label =
                policy_path.map_or("its policy".to_owned(), |path| format!("`{path}`"));
            let failure = format!(
                "`{chaincode}` could not be endorsed: the peers do not satisfy {policy_label}"
            );
            self.require(
                Importance::Vital,
                &requirement_key,
                &failure,
                |assumption| {
                    let peers = peer_signers(assumption);
                    match &policy.signature_policy {
                        Some(signature_policy) => {
                            satisfies_signature_policy(&peers, signature_policy)
                        }
                        None => policy_path.is_some_and(|path| evaluator.satisfies(&peers, path)),
                    }
                },
            );
        }

        // Later chaincodes will rely on the default policies.
        for policy_path in unused_default_paths {
            if find_policy(evaluator.root, root_path, policy_path).is_none() {
                continue;
            }
            let requirement_key = format!("{DEFAULT_ENDORSEMENT_KEY_PREFIX} {policy_path}");
            let failure = format!(
                "chaincodes could not be defined or endorsed: the peers do not satisfy `{policy_path}`"
            );
            self.require(
                Importance::Useful,
                &requirement_key,
                &failure,
                |assumption| evaluator.satisfies(&peer_signers(assumption), policy_path),
            );
        }
    }
}

/// The key and the message of a doubt if `AbsoluteMaxBytes` might be too small to undo some future
/// change; otherwise `None`. An undo contains the configuration, the update and its signatures, and
/// none is larger than the configuration.
pub(crate) fn max_bytes_doubt(root: &ConfigGroup) -> Option<(String, String)> {
    let batch: BatchSize = root.group_at(&["Orderer"])?.value("BatchSize")?;
    let reason = "`AbsoluteMaxBytes` may be too small for later updates";
    let is_too_small = (batch.absolute_max_bytes as usize) < 3 * root.encoded_len();
    is_too_small.then(|| (SIGNED_SIZE_DOUBT_KEY.to_owned(), reason.to_owned()))
}

/// The policies that orderers demand of every message (fabric
/// `orderer/common/msgprocessor/sigfilter.go`). In maintenance mode, the usual policy is included
/// because the channel will return to normal.
fn sender_policies(root: &ConfigGroup) -> &'static [&'static str] {
    let is_in_maintenance = consensus_type_of(root).is_some_and(|consensus| consensus.state != 0);
    if is_in_maintenance {
        &[CHANNEL_WRITERS, "/Channel/Orderer/Writers"]
    } else {
        &[CHANNEL_WRITERS]
    }
}
