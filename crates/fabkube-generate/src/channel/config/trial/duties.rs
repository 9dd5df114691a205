//! What must be possible in a channel, and which policies and values decide that.

use super::cast::{Actor, Assumption, Cast, Kind, Known, signs};
use super::undo::Undo;
use crate::channel::config::consensus::{BFT, ETCDRAFT, bft_options, consenters, of_channel};
use crate::channel::config::orgs::{msp_id_of, msp_of, sections};
use crate::channel::config::policy::{find, read_policy};
use crate::crypto::{Certificate, MspFolder, Usage};
use fabkube_model::network::duration;
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::configuration::OrdererAddresses;
use fabric_proto::orderer::{BatchSize, BatchTimeout, RaftMetadata};
use fabric_proto::peer::{Acls, ApplicationPolicy};
use prost::Message;
use std::collections::BTreeSet;

const READERS: &str = "/Channel/Readers";
const WRITERS: &str = "/Channel/Writers";
const APPLICATION_READERS: &str = "/Channel/Application/Readers";
const APPLICATION_WRITERS: &str = "/Channel/Application/Writers";
const BLOCK_VALIDATION: &str = "/Channel/Orderer/BlockValidation";

/// A signature with its certificate has about this many bytes.
const SIGNATURE_SIZE: usize = 1000;

/// Fabric's clients wait this long for a commit by default, in nanoseconds.
const LONGEST_WAIT: i64 = 30_000_000_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Weight {
    /// Without it, transactions or the undo fail.
    Vital,
    Useful,
}

/// One thing that should be possible, in one configuration.
pub(super) struct Duty {
    pub key: String,
    /// What happens without it, and why.
    pub failure: String,
    pub weight: Weight,
    /// The least that must be assumed for it to be possible; `None` if nothing helps.
    pub needs: Option<Assumption>,
}

impl Duty {
    fn new(
        weight: Weight,
        key: String,
        failure: String,
        holds: impl Fn(Assumption) -> bool,
    ) -> Self {
        let all = [Assumption::Nothing, Assumption::Usual, Assumption::Generous];
        Self {
            key,
            failure,
            weight,
            needs: all.into_iter().find(|assumption| holds(*assumption)),
        }
    }
}

/// The worst first.
pub(super) fn all(cast: &Cast<'_>, known: &Known, undo: &Undo) -> Vec<Duty> {
    let mut all = of_orderers(cast);
    all.extend(of_administrators(cast, undo));
    // A system channel has no transactions.
    if cast.root.groups.contains_key("Application") && !cast.root.groups.contains_key("Consortiums")
    {
        all.extend(of_peers(cast));
        all.extend(of_clients(cast, known));
    }
    all.extend(oddities(cast.root));
    all
}

fn absolute(path: &[impl AsRef<str>], name: &str) -> String {
    let groups: String = path
        .iter()
        .map(|group| format!("/{}", group.as_ref()))
        .collect();
    match name.starts_with('/') {
        true => name.to_owned(),
        false => format!("/Channel{groups}/{name}"),
    }
}

fn orgs<'a>(
    root: &'a ConfigGroup,
    section: &str,
) -> impl Iterator<Item = &'a ConfigGroup> + use<'a> {
    root.groups
        .get(section)
        .into_iter()
        .flat_map(|section| section.groups.values())
}

/// The policies that orderers demand of every message (fabric
/// `orderer/common/msgprocessor/sigfilter.go`). Maintenance mode is meant to end.
fn senders(root: &ConfigGroup) -> Vec<&'static str> {
    let is_in_maintenance = of_channel(root).is_some_and(|consensus| consensus.state != 0);
    [WRITERS]
        .into_iter()
        .chain(is_in_maintenance.then_some("/Channel/Orderer/Writers"))
        .collect()
}

/// For each organization with identities of a kind: each of them satisfies a policy alone.
fn each(cast: &Cast<'_>, kind: Kind, weight: Weight, policy: &str, task: &str) -> Vec<Duty> {
    let (section, who) = match kind {
        Kind::Orderer => ("Orderer", "orderers"),
        Kind::Peer => ("Application", "peers"),
        Kind::Admin => ("Application", "administrators"),
        Kind::Client => ("Application", "clients"),
    };
    let members = orgs(cast.root, section).filter_map(msp_of);
    let duties = members.filter_map(|msp| {
        let of_org = |assumption| {
            let mut actors = cast.actors(&[kind], assumption);
            actors.retain(|actor| actor.msp_id == msp.name);
            actors
        };
        let is_other = cast.others.contains(&msp.name);
        // The administrators of others need not be able to do anything for this project.
        if of_org(Assumption::Nothing).is_empty() && (!is_other || kind == Kind::Admin) {
            return None;
        }
        // Another company may have no peers.
        let weight = if is_other && kind != Kind::Orderer {
            Weight::Useful
        } else {
            weight
        };
        let failure = format!(
            "the {who} of `{}` could not {task}: they do not satisfy `{policy}`",
            msp.name
        );
        Some(Duty::new(
            weight,
            format!("{who} {} {policy}", msp.name),
            failure,
            |assumption| {
                let actors = of_org(assumption);
                !actors.is_empty()
                    && actors
                        .iter()
                        .all(|actor| cast.satisfies(&[actor], &[], policy))
            },
        ))
    });
    duties.collect()
}

fn of_orderers(cast: &Cast<'_>) -> Vec<Duty> {
    let (root, mut all) = (cast.root, Vec::new());
    let Some(section) = root.groups.get("Orderer") else {
        return all;
    };
    let fact = |weight, key: &str, failure: &str, holds: bool| {
        Duty::new(weight, key.to_owned(), failure.to_owned(), |_| holds)
    };

    if of_channel(root).is_some_and(|consensus| consensus.r#type == BFT) {
        let signers = consenters(root).into_iter();
        let signers: Vec<_> = signers
            .map(|consenter| Actor::consenter(root, &consenter.msp_id, &consenter.identity))
            .collect();
        let failure = format!(
            "peers would accept no block: the consenters do not satisfy `{BLOCK_VALIDATION}`"
        );
        let holds = cast.satisfies(&signers.iter().collect::<Vec<_>>(), &[], BLOCK_VALIDATION);
        all.push(fact(Weight::Vital, "consenters", &failure, holds));
    } else {
        all.extend(each(
            cast,
            Kind::Orderer,
            Weight::Vital,
            BLOCK_VALIDATION,
            "sign blocks",
        ));
    }
    // An orderer signs each new configuration, and then checks it like any message.
    for policy in senders(root) {
        all.extend(each(
            cast,
            Kind::Orderer,
            Weight::Vital,
            policy,
            "order an update",
        ));
    }
    all.extend(each(
        cast,
        Kind::Orderer,
        Weight::Useful,
        READERS,
        "fetch blocks from each other",
    ));

    let folders: Vec<_> = orgs(root, "Orderer")
        .filter_map(msp_of)
        .map(|msp| MspFolder::of_channel(&msp))
        .collect();
    let certificates = consenters(root)
        .into_iter()
        .flat_map(|consenter| Certificate::parse(&consenter.server_tls_cert));
    for certificate in certificates {
        let name = &certificate.common_name;
        let failure =
            format!("`{name}` would be unreachable: no ordering organization has its TLS CA");
        let holds = folders
            .iter()
            .any(|folder| folder.has_issued(&certificate, Usage::Tls));
        all.push(fact(Weight::Vital, &format!("TLS {name}"), &failure, holds));
    }

    let of_orgs = orgs(root, "Orderer").map(|org| org.value::<OrdererAddresses>("Endpoints"));
    let lists = of_orgs.chain([root.value("OrdererAddresses")]).flatten();
    let endpoints: Vec<_> = lists.flat_map(|list| list.addresses).collect();
    let hosts: Vec<_> = consenters(root)
        .into_iter()
        .map(|consenter| format!("{}:", consenter.host))
        .collect();
    let has_consenter = endpoints
        .iter()
        .any(|endpoint| hosts.iter().any(|host| endpoint.starts_with(host)));
    if root.groups.contains_key("Application") {
        let failure = "peers may find no orderer: none of the orderers' endpoints is a consenter";
        all.push(fact(
            Weight::Useful,
            "endpoints",
            failure,
            has_consenter || hosts.is_empty() && !endpoints.is_empty(),
        ));
    }

    // Raft reads these at the next start, and an undo then needs a leader.
    let raft = of_channel(root).filter(|consensus| consensus.r#type == ETCDRAFT);
    let options = raft
        .and_then(|raft| RaftMetadata::decode(&*raft.metadata).ok()?.options)
        .unwrap_or_default();
    let election = duration(&options.tick_interval)
        .unwrap_or(0)
        .saturating_mul(options.election_tick.into());
    for (weight, key, limit) in [
        (Weight::Vital, "election", 100 * LONGEST_WAIT),
        (Weight::Useful, "quick election", 2 * LONGEST_WAIT),
    ] {
        let failure =
            "the orderers would have no leader for too long: `TickInterval` times `ElectionTick`";
        all.push(fact(weight, key, failure, election < limit));
    }

    let timeout: BatchTimeout = section.value("BatchTimeout").unwrap_or_default();
    let is_long = [
        timeout.timeout,
        bft_options(root).request_batch_max_interval,
    ]
    .iter()
    .flat_map(|text| duration(text))
    .any(|timeout| timeout >= LONGEST_WAIT);
    all.push(fact(
        Weight::Useful,
        "timeout",
        "clients would give up before the orderers cut a block",
        !is_long,
    ));
    all
}

fn of_administrators(cast: &Cast<'_>, undo: &Undo) -> Vec<Duty> {
    let (root, mut all) = (cast.root, Vec::new());
    let admins = |assumption| cast.actors(&[Kind::Admin], assumption);
    let can_sign = |weight, path: &[String], name: &str| {
        let policy = absolute(path, name);
        let failure = format!(
            "some settings could never change again: the administrators do not satisfy `{policy}`"
        );
        Duty::new(
            weight,
            format!("administrators {policy}"),
            failure,
            |assumption| cast.satisfies(&admins(assumption), &[], &policy),
        )
    };
    all.extend(
        undo.guards
            .iter()
            .map(|(path, name)| can_sign(Weight::Vital, path, name)),
    );

    let failure = format!(
        "no update could be sent: no administrator satisfies `{}`",
        senders(root).join("` and `")
    );
    all.push(Duty::new(
        Weight::Vital,
        "sender".to_owned(),
        failure,
        |assumption| {
            let can_send = |admin: &&Actor| {
                senders(root)
                    .iter()
                    .all(|policy| cast.satisfies(&[admin], &[], policy))
            };
            admins(assumption).iter().any(can_send)
        },
    ));

    if let Some(limit) = root
        .at(&["Orderer"])
        .and_then(|section| section.value::<BatchSize>("BatchSize"))
    {
        let of_bft = Some(bft_options(root).request_max_bytes).filter(|limit| *limit > 0);
        let limit = of_bft
            .unwrap_or(u64::MAX)
            .min(limit.absolute_max_bytes.into());
        let signed = undo.size + SIGNATURE_SIZE * (admins(Assumption::Usual).len() + 3);
        for (weight, key, size) in [
            (Weight::Vital, "size", undo.size),
            (Weight::Useful, "signed size", signed),
        ] {
            let failure = format!(
                "orderers would refuse updates: `AbsoluteMaxBytes` must allow about {signed} bytes"
            );
            all.push(Duty::new(weight, key.to_owned(), failure, |_| {
                limit >= size as u64
            }));
        }
    }

    let sections = sections(root).into_iter().filter(|path| path.len() == 1);
    for path in sections {
        let orgs = root
            .at(&path)
            .into_iter()
            .flat_map(|section| section.groups.keys());
        let groups = orgs
            .map(|org| vec![path[0].clone(), org.clone()])
            .chain([path.clone()]);
        let unguarded =
            groups.filter(|group| !undo.guards.contains(&(group.clone(), "Admins".to_owned())));
        all.extend(unguarded.map(|group| can_sign(Weight::Useful, &group, "Admins")));
    }
    all
}

fn of_peers(cast: &Cast<'_>) -> Vec<Duty> {
    let mut all = each(cast, Kind::Peer, Weight::Vital, READERS, "fetch blocks");
    all.extend(each(
        cast,
        Kind::Peer,
        Weight::Useful,
        APPLICATION_READERS,
        "gossip",
    ));
    all
}

fn acls(root: &ConfigGroup) -> Acls {
    let section = root.at(&["Application"]);
    section
        .and_then(|section| section.value("ACLs"))
        .unwrap_or_default()
}

/// The policy for a resource of peers (fabric `core/aclmgmt`).
fn acl(root: &ConfigGroup, resource: &str, default: &str) -> String {
    let found = acls(root).acls.remove(resource);
    absolute(
        &["Application"],
        found.as_ref().map_or(default, |found| &found.policy_ref),
    )
}

fn of_clients(cast: &Cast<'_>, known: &Known) -> Vec<Duty> {
    let root = cast.root;
    let members: Vec<_> = orgs(root, "Application").filter_map(msp_id_of).collect();
    let anyone = |weight, key: &str, task: &str, policies: &[&str]| {
        let failure = format!(
            "users could not {task}: none satisfies `{}`",
            policies.join("` and `")
        );
        Duty::new(weight, key.to_owned(), failure, |assumption| {
            let users = cast.actors(&[Kind::Client, Kind::Admin], assumption);
            let mut users = users.iter().filter(|user| members.contains(&user.msp_id));
            users.any(|user| {
                policies
                    .iter()
                    .all(|policy| cast.satisfies(&[user], &[], policy))
            })
        })
    };
    let propose = acl(root, "peer/Propose", APPLICATION_WRITERS);
    let status = acl(root, "gateway/CommitStatus", APPLICATION_READERS);
    let mut all = vec![
        anyone(
            Weight::Vital,
            "transactions",
            "send a transaction",
            &[&propose, WRITERS],
        ),
        anyone(
            Weight::Useful,
            "results",
            "wait for a transaction",
            &[&propose, &status],
        ),
    ];
    // fabkube observes channels with these.
    for resource in ["qscc/GetChainInfo", "cscc/GetChannelConfig", "event/Block"] {
        let policy = acl(root, resource, APPLICATION_READERS);
        all.extend(each(
            cast,
            Kind::Admin,
            Weight::Useful,
            &policy,
            "read the channel",
        ));
    }

    let peers = |assumption| cast.actors(&[Kind::Peer], assumption);
    let mut unused = BTreeSet::from([
        "/Channel/Application/Endorsement".to_owned(),
        "/Channel/Application/LifecycleEndorsement".to_owned(),
    ]);
    for (name, policy) in &known.chaincodes {
        let policy = ApplicationPolicy::decode(&**policy).unwrap_or_default();
        let reference = policy
            .channel_config_policy_reference
            .as_ref()
            .map(|name| absolute(&[""; 0], name));
        let shown = reference
            .as_ref()
            .map_or("its policy".to_owned(), |name| format!("`{name}`"));
        unused.retain(|name| Some(name) != reference.as_ref());
        let failure = format!("`{name}` could not be endorsed: the peers do not satisfy {shown}");
        all.push(Duty::new(
            Weight::Vital,
            format!("chaincode {name}"),
            failure,
            |assumption| match (&policy.signature_policy, &reference) {
                (Some(policy), _) => signs(&peers(assumption), policy),
                (None, name) => {
                    cast.satisfies(&peers(assumption), &[], name.as_deref().unwrap_or_default())
                }
            },
        ));
    }
    for policy in unused
        .into_iter()
        .filter(|name| find(root, &[], name).is_some())
    {
        let failure = format!(
            "chaincodes could not be defined or endorsed: the peers do not satisfy `{policy}`"
        );
        all.push(Duty::new(
            Weight::Useful,
            format!("endorsers {policy}"),
            failure,
            |assumption| cast.satisfies(&peers(assumption), &[], &policy),
        ));
    }
    all
}

/// Likely mistakes, as duties that fail.
pub(super) fn oddities(root: &ConfigGroup) -> Vec<Duty> {
    let failed = |key, failure| Duty::new(Weight::Useful, key, failure, |_| false);
    let mut all = Vec::new();
    for (resource, acl) in acls(root).acls {
        let policy = absolute(&["Application"], &acl.policy_ref);
        if find(root, &[], &policy).is_none() {
            let failure = format!(
                "`{resource}` would be unusable: its ACL names `{policy}`, which does not exist"
            );
            all.push(failed(format!("ACL {resource} {policy}"), failure));
        }
    }

    let sections = sections(root);
    let groups = sections
        .iter()
        .filter_map(|path| root.at(path))
        .flat_map(|section| section.groups.values());
    let members: Vec<_> = groups
        .filter_map(|org| Some((msp_id_of(org)?, org)))
        .collect();
    for (msp_id, org) in &members {
        for (name, policy) in &org.policies {
            let policy = policy.policy.as_ref().and_then(read_policy);
            let named: BTreeSet<_> = policy.iter().flat_map(|policy| policy.msp_ids()).collect();
            // An MSP that is not a member has a message of its own.
            if !named.contains(&**msp_id)
                && members.iter().any(|(other, _)| named.contains(&**other))
            {
                let failure = format!("the policy `{name}` of `{msp_id}` names only other MSPs");
                all.push(failed(format!("policy {msp_id} {name}"), failure));
            }
        }
    }
    all
}
