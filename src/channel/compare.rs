//! Compares a stored block with the block that the files would create now. A difference is only a warning, unless nodes could not
//! work with the block. Stored blocks are never changed.

use super::Encoding;
use super::addresses::of_orderers;
use super::difference::both;
use super::founding::shared_with;
use super::history::Stored;
use super::settle::settle;
use crate::crypto::{MspFolder, PemFile, key_fingerprint};
use crate::diag::{Code, Place, Problem, Problems, first};
use crate::network::addresses::is_loopback;
use crate::network::{Channel, MemberOrg, MspSource, Network};
use fabric_client::proto::configtx::ConfigGroup;
use fabric_client::proto::msp::{FabricMspConfig, IdemixMspConfig, MSP_IDEMIX, MspConfig};
use prost::Message;
use std::collections::BTreeSet;

/// How many differences a message names.
const NAMED: usize = 5;

/// Reports what differs between a stored block and the files. Reports errors if nodes cannot work with the block.
pub(super) fn check(
    stored: &Stored,
    channel: &Channel,
    fresh: &ConfigGroup,
    encoding: Encoding<'_>,
    problems: &mut Problems,
) {
    let found = problems.count(crate::diag::Severity::Error);
    check_roots(stored, channel, encoding, problems);
    if problems.count(crate::diag::Severity::Error) == found {
        check_hosts(stored, channel, encoding.network, problems);
    }
    if problems.count(crate::diag::Severity::Error) > found || *fresh == stored.group {
        return;
    }
    let mut fresh = fresh.clone();
    settle(&stored.group, &mut fresh, &[]);
    let mut paths = Vec::new();
    differences("/Channel", &stored.group, &fresh, &mut paths);
    if paths.is_empty() {
        return;
    }
    let named = paths.iter().map(|path| format!("`{path}`"));
    let message = format!(
        "your files differ from the genesis block of channel `{}` in {}",
        channel.name,
        first(NAMED, named)
    );
    let problem = Problem::new(Code::FK0406, message)
        .at(&Place::file(&stored.path))
        .at(&channel.place);
    let name = &channel.name;
    let update = format!(
        "if the channel is running, update it with `fabkube flow update --channel {name} | kubectl apply -f -`, and then hide this warning with `--allow FK0406`, because the genesis block stays as it is"
    );
    problems.push(problem.help(match shared_with(channel) {
        Some(_) => update,
        None => format!(
            "if no node has joined `{name}` yet, replace the block with `fabkube channel genesis --replace --channel {name}`; {update}"
        ),
    }));
}

/// Nodes start with the addresses in the genesis block, even if config updates have changed them.
fn check_hosts(stored: &Stored, channel: &Channel, network: &Network, problems: &mut Problems) {
    let addresses = of_orderers(&stored.group);
    let lost: BTreeSet<&str> = addresses
        .iter()
        .map(|address| address.host.as_str())
        .filter(|host| network.is_lost(host))
        .collect();
    if lost.is_empty() {
        return;
    }
    let name = &channel.name;
    let message = format!(
        "the genesis block of channel `{name}` names hosts that do not resolve in the cluster: `{}`",
        lost.iter().copied().collect::<Vec<_>>().join("`, `")
    );
    let replace = format!(
        "if no node has joined `{name}` yet, create a new block: `fabkube channel genesis --replace --channel {name}`"
    );
    let help = if lost
        .iter()
        .all(|host| host.contains('.') && !is_loopback(host))
    {
        format!(
            "to make these hosts resolve, set `addressing: domain` in values.yaml; or, {replace}"
        )
    } else {
        replace
    };
    problems.push(
        Problem::new(Code::FK0417, message)
            .at(&Place::file(&stored.path))
            .help(help),
    );
}

/// A channel recognizes the nodes and users of an org by the root certificates in its block. The store must have the same ones.
fn check_roots(
    stored: &Stored,
    channel: &Channel,
    encoding: Encoding<'_>,
    problems: &mut Problems,
) {
    for (section, org) in channel.config.orgs() {
        let MspSource::Org(id) = org.msp else {
            continue;
        };
        let Some(known) = stored_msp(&stored.group, &section, org) else {
            continue;
        };
        let folder = &encoding.public.org(id).msp;
        for kind in KnownRoots::of(known).others_than(folder) {
            let message = format!(
                "the genesis block of channel `{}` has another {kind} for `{}` than `{}`",
                channel.name,
                org.name,
                encoding.network.org(id).dir().join("msp").display()
            );
            problems.push(Problem::new(Code::FK0407, message).at(&Place::file(&stored.path)).at(&org.place).help(
                "the keys and the block come from different networks: restore the keys of this channel, or its original block; to start a new network, move `channel-artifacts` away and run `fabkube render --new-network`",
            ));
        }
    }
}

/// Finds an org by its MSP ID, because its group can have any name.
pub(super) fn stored_msp(
    group: &ConfigGroup,
    section: &[&str],
    org: &MemberOrg,
) -> Option<FabricMspConfig> {
    let section = group.at(section)?;
    // Usually, the group has the org's name. Trying it first avoids decoding all others.
    let named = section.groups.get(&org.name);
    named
        .into_iter()
        .chain(section.groups.values())
        .filter_map(msp_of)
        .find(|msp| msp.name == org.msp_id)
}

/// An org's CAs in a block.
#[derive(Debug)]
pub struct KnownRoots {
    pub msp_id: String,
    roots: Vec<Vec<u8>>,
    tls_roots: Vec<Vec<u8>>,
}

impl KnownRoots {
    fn of(msp: FabricMspConfig) -> Self {
        Self {
            msp_id: msp.name,
            roots: msp.root_certs,
            tls_roots: msp.tls_root_certs,
        }
    }

    /// The kinds of CAs of which a block and an MSP folder have none in common.
    pub fn others_than(&self, folder: &MspFolder) -> Vec<&'static str> {
        let kinds = [
            ("CA", &self.roots, &folder.cacerts),
            ("TLS CA", &self.tls_roots, &folder.tlscacerts),
        ];
        let are_others = |(_, known, here): &(_, &Vec<Vec<u8>>, &Vec<PemFile>)| {
            let here: BTreeSet<Vec<u8>> = here.iter().map(|file| key_of(&file.bytes)).collect();
            !known.is_empty() && known.iter().all(|root| !here.contains(&key_of(root)))
        };
        kinds
            .into_iter()
            .filter(are_others)
            .map(|(kind, ..)| kind)
            .collect()
    }
}

/// The CAs of all orgs in a block.
pub(super) fn known_roots(group: &ConfigGroup) -> Vec<KnownRoots> {
    let sections = sections(group);
    let sections = sections.iter().filter_map(|path| group.at(path));
    sections
        .flat_map(|section| section.groups.values())
        .filter_map(msp_of)
        .map(KnownRoots::of)
        .collect()
}

/// The MSP in an org's group.
pub(super) fn msp_of(group: &ConfigGroup) -> Option<FabricMspConfig> {
    group.value::<MspConfig>("MSP")?.fabric()
}

/// The MSP ID of an org's group, for every type of MSP.
pub(super) fn msp_id_of(group: &ConfigGroup) -> Option<String> {
    let config: MspConfig = group.value("MSP")?;
    match config.r#type {
        MSP_IDEMIX => Some(IdemixMspConfig::decode(config.config.as_slice()).ok()?.name),
        _ => Some(config.fabric()?.name),
    }
}

/// The paths below `/Channel` of the groups that contain orgs.
pub(super) fn sections(group: &ConfigGroup) -> Vec<Vec<String>> {
    let has = |name: &&str| group.groups.contains_key(*name);
    let consortiums = group
        .groups
        .get("Consortiums")
        .into_iter()
        .flat_map(|consortiums| consortiums.groups.keys());
    let consortiums = consortiums.map(|name| vec!["Consortiums".to_owned(), name.clone()]);
    ["Orderer", "Application"]
        .into_iter()
        .filter(has)
        .map(|name| vec![name.to_owned()])
        .chain(consortiums)
        .collect()
}

/// The paths at which two groups differ. Versions are ignored, because the files have none.
fn differences(path: &str, stored: &ConfigGroup, fresh: &ConfigGroup, found: &mut Vec<String>) {
    for key in both(stored.values.keys(), fresh.values.keys()) {
        let value = |group: &ConfigGroup| group.values.get(key).map(|value| value.value.clone());
        if value(stored) != value(fresh) {
            found.push(format!("{path}/{key}"));
        }
    }
    for key in both(stored.policies.keys(), fresh.policies.keys()) {
        let policy = |group: &ConfigGroup| group.policies.get(key)?.policy.clone();
        if policy(stored) != policy(fresh) {
            found.push(format!("{path}/{key} (policy)"));
        }
    }
    for key in both(stored.groups.keys(), fresh.groups.keys()) {
        let path = format!("{path}/{key}");
        match (stored.groups.get(key), fresh.groups.get(key)) {
            (Some(stored), Some(fresh)) => differences(&path, stored, fresh, found),
            _ => found.push(path),
        }
    }
}

/// A certificate's public key. Returns the bytes themselves if they are not a certificate.
pub(super) fn key_of(certificate: &[u8]) -> Vec<u8> {
    key_fingerprint(certificate).map_or_else(|| certificate.to_vec(), String::into_bytes)
}
