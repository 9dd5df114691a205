//! A peer that reads a channel from block 0 dials the orderers of each old configuration, and
//! trusts only the TLS CAs of that time. Its `addressOverrides` lead it to the current orderers.

use crate::channel::config::addresses::listed;
use crate::channel::config::orgs::{msp_of, orgs_in};
use fabkube_model::diag::{Code, Problem};
use fabkube_model::lock::{Lock, OrdererStates};
use fabkube_model::network::{HostPort, Network, addresses};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::pem;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The state of an address that has left a channel. All other states are [`TlsRoots::id`]s.
const REMOVED: &str = "removed";

/// The CAs with which peers verify an orderer.
#[derive(Clone, Debug)]
pub struct TlsRoots {
    /// An ID for this set of CAs: `ca-` and a digest of their certificates. A renewal changes it
    /// too, because those in old blocks expire.
    pub id: String,
    /// The TLS root and intermediate certificates, as one PEM file.
    pub pem: Arc<[u8]>,
}

impl TlsRoots {
    fn of<'a>(orgs: impl IntoIterator<Item = &'a ConfigGroup>) -> Self {
        let mut certificates = Vec::new();
        for msp in orgs.into_iter().filter_map(msp_of) {
            certificates.extend(msp.tls_root_certs);
            certificates.extend(msp.tls_intermediate_certs);
        }
        // Other companies can put any text around a certificate, and manifests show these files.
        let blocks: Vec<_> = certificates
            .iter()
            .flat_map(|file| pem::read(file).unwrap_or_default())
            .collect();
        let text: String = blocks
            .iter()
            .map(|block| pem::write(block.label, &block.der))
            .collect();
        let sorted: BTreeSet<Vec<u8>> = blocks.iter().map(|block| block.der.to_vec()).collect();
        let bytes: Vec<u8> = sorted.into_iter().flatten().collect();
        Self {
            id: format!("ca-{:.16}", hex::encode(Sha256::digest(bytes))),
            pem: text.into_bytes().into(),
        }
    }
}

/// The orderers of one configuration: the TLS CAs of each, by its `host:port`.
pub(crate) type Endpoints = BTreeMap<String, TlsRoots>;

/// The orderers that peers dial in a configuration: the endpoints of its orgs, or else the
/// channel's `OrdererAddresses`. Skips invalid addresses (fabric `internal/pkg/peer/orderers`).
pub(super) fn endpoints(group: &ConfigGroup) -> Endpoints {
    let mut found = Endpoints::new();
    for org in orgs_in(group, "Orderer") {
        let roots = TlsRoots::of([org]);
        for address in listed(org, "Endpoints") {
            found.insert(address.to_string(), roots.clone());
        }
    }
    if found.is_empty() {
        let roots = TlsRoots::of(orgs_in(group, "Orderer"));
        for address in listed(group, "OrdererAddresses") {
            found.insert(address.to_string(), roots.clone());
        }
    }
    // Other companies can write any text, and these addresses become arguments of the Job's
    // commands.
    found.retain(|address, _| {
        let parsed = address.parse::<HostPort>();
        parsed.is_ok_and(|address| addresses::check_host(&address.host).is_ok())
    });
    found
}

/// An entry of a peer's `addressOverrides`, which redirects an orderer address in old blocks. If
/// the address is still in use, `from` equals `to`.
#[derive(Clone, Debug)]
pub struct AddressOverride<'a> {
    /// The `host:port` that an old configuration names.
    pub from: &'a str,
    /// The `host:port` of the current orderer that the peer dials instead.
    pub to: &'a str,
    /// The TLS CAs with which the peer verifies the orderer at `to`.
    pub roots: &'a TlsRoots,
}

/// The orderers of one channel: in its genesis block, now, and in all states after the genesis
/// block.
#[derive(Clone, Debug)]
struct ChannelOrderers {
    first: Endpoints,
    current: Endpoints,
    later: OrdererStates,
}

impl ChannelOrderers {
    fn new(first: Endpoints, mut later: OrdererStates, current: Endpoints) -> Self {
        let addresses = first.keys().chain(later.keys()).chain(current.keys());
        let addresses: BTreeSet<String> = addresses.cloned().collect();
        for address in addresses {
            let state = current
                .get(&address)
                .map_or(REMOVED, |roots| roots.id.as_str());
            if first.get(&address).is_none_or(|roots| roots.id != state) {
                later.entry(address).or_default().insert(state.to_owned());
            }
        }
        Self {
            first,
            current,
            later,
        }
    }

    /// Whether any configuration of the channel has had this orderer address.
    fn has_had(&self, address: &str) -> bool {
        self.first.contains_key(address) || self.later.contains_key(address)
    }

    fn has(&self, address: &str, roots: &TlsRoots) -> bool {
        let known = self.current.get(address);
        known.is_some_and(|known| known.id == roots.id)
    }
}

/// The past and current orderers of each channel with a stored block.
#[derive(Clone, Debug, Default)]
pub struct OrdererHistory {
    /// The orderers of the channels that the files define, by channel name.
    own: BTreeMap<String, ChannelOrderers>,
    /// The orderers of the channels that belong to other companies, by channel name.
    followed: BTreeMap<String, ChannelOrderers>,
    /// The orderer addresses in the files, also of channels without a stored block.
    written: BTreeSet<String>,
}

impl OrdererHistory {
    /// A history that has no channels yet, and knows only the orderer addresses in the files.
    pub(crate) fn new(network: &Network) -> Self {
        let channels = network.channels.iter();
        let addresses = channels.flat_map(|channel| channel.config.endpoints());
        Self {
            written: addresses.map(|one| one.deployed().to_string()).collect(),
            ..Self::default()
        }
    }

    /// Adds a channel from its genesis block, its entry in the lock file, and the user's files.
    pub(super) fn add(
        &mut self,
        channel: &str,
        first: &ConfigGroup,
        later: OrdererStates,
        current: &ConfigGroup,
    ) {
        let orderers = ChannelOrderers::new(endpoints(first), later, endpoints(current));
        self.own.insert(channel.to_owned(), orderers);
    }

    /// Adds or replaces a channel of other companies, with the orderers of its genesis block, its
    /// entry in the lock file, and the orderers of its newest block.
    pub(crate) fn follow(
        &mut self,
        channel: &str,
        first: Endpoints,
        later: OrdererStates,
        newest: Endpoints,
    ) {
        let orderers = ChannelOrderers::new(first, later, newest);
        self.followed.insert(channel.to_owned(), orderers);
    }

    /// Records in the lock file how each channel's orderers have changed since its genesis block.
    pub fn remember(&self, lock: &mut Lock) {
        for (name, channel) in self.own.iter().chain(&self.followed) {
            if !channel.later.is_empty() {
                lock.orderer_history
                    .insert(name.clone(), channel.later.clone());
            }
        }
    }

    /// The `addressOverrides` for peers: one for each orderer address that has left a channel or
    /// got other TLS CAs, if a current orderer can take its place.
    pub fn overrides(&self) -> Vec<AddressOverride<'_>> {
        let mut all = self.own_overrides();
        all.extend(self.followed_overrides());
        all
    }

    /// The overrides for channels of other companies. An override applies to all channels of a
    /// peer, and others choose the addresses of a followed channel. So such a channel never
    /// redirects an address of our own channels, and leads only to an orderer of every channel that
    /// has had the address.
    fn followed_overrides(&self) -> Vec<AddressOverride<'_>> {
        let mut overrides = BTreeMap::new();
        for channel in self.followed.values() {
            for (index, from) in channel.later.keys().enumerate() {
                let is_ours =
                    self.written.contains(from) || self.own.values().any(|own| own.has_had(from));
                let sharing = self.followed.values().filter(|other| other.has_had(from));
                if is_ours
                    || sharing
                        .clone()
                        .any(|other| other.current.contains_key(from))
                {
                    continue;
                }
                let common: Vec<_> = channel
                    .current
                    .iter()
                    .filter(|(to, roots)| sharing.clone().all(|other| other.has(to, roots)))
                    .collect();
                if let Some((to, roots)) = common.into_iter().cycle().nth(index) {
                    overrides
                        .entry(from)
                        .or_insert(AddressOverride { from, to, roots });
                }
            }
        }
        overrides.into_values().collect()
    }

    /// Warns of each former orderer of a followed channel that gets no override because of another
    /// channel.
    pub(super) fn warnings(&self) -> Vec<Problem> {
        let redirected: BTreeSet<_> = self.overrides().iter().map(|one| one.from).collect();
        let mut found = Vec::new();
        for (name, channel) in &self.followed {
            let former = channel
                .later
                .keys()
                .filter(|from| !channel.current.contains_key(*from));
            for from in former.filter(|from| !redirected.contains(from.as_str())) {
                let mut all = self.own.iter().chain(&self.followed);
                let Some((other, _)) = all.find(|(other, one)| *other != name && one.has_had(from))
                else {
                    continue;
                };
                let message = format!(
                    "new peers may not catch up with `{name}`: its former orderer {from} cannot be \
                     redirected, because `{other}` names it too"
                );
                let help = if self.own.contains_key(other) {
                    "if your network has never run, give it another namespace, or other hosts; \
                     otherwise, start new peers with `joinBy: snapshot` from one that has caught \
                     up, or join with a new organization in another namespace"
                } else {
                    "import the newest config block of both channels; if they still disagree, ask \
                     their members, or start new peers with `joinBy: snapshot`"
                };
                found.push(Problem::new(Code::DisputedOrderer, message).help(help));
            }
        }
        found
    }

    /// Finds an override that this history has and `after` lacks, for a followed channel other than
    /// `channel`. Returns the name of that channel and the address.
    pub(crate) fn lost_override(&self, after: &Self, channel: &str) -> Option<(&String, &str)> {
        let kept: BTreeSet<_> = after.overrides().iter().map(|kept| kept.from).collect();
        let mut lost = self.overrides().into_iter().map(|known| known.from);
        lost.find_map(|from| {
            let mut others = self.followed.iter().filter(|(name, _)| *name != channel);
            let (name, _) =
                others.find(|(_, other)| !kept.contains(from) && other.has_had(from))?;
            Some((name, from))
        })
    }

    fn own_overrides(&self) -> Vec<AddressOverride<'_>> {
        let mut changed = BTreeSet::new();
        for channel in self.own.values() {
            for (address, states) in &channel.later {
                if states.len() > 1 || channel.first.contains_key(address) {
                    changed.insert(address.as_str());
                }
            }
        }
        let mut overrides = Vec::new();
        for (index, from) in changed.into_iter().enumerate() {
            // Taking turns keeps a new peer from depending on a single orderer.
            if let Some((to, roots)) = self.successors(from).into_iter().cycle().nth(index) {
                overrides.push(AddressOverride { from, to, roots });
            }
        }
        overrides
    }

    /// The current orderers to which an address may be redirected. An override applies to all
    /// channels of a peer. So an address that any channel still uses is its own successor, and
    /// others get the orderers that serve most of their channels.
    fn successors(&self, address: &str) -> Vec<(&String, &TlsRoots)> {
        let mut channels: Vec<_> = self.own.values().collect();
        for &channel in &channels {
            if let Some(same) = channel.current.get_key_value(address) {
                return vec![same];
            }
        }
        channels.retain(|channel| channel.later.contains_key(address));
        let served = |to: &str| {
            channels
                .iter()
                .filter(|channel| channel.current.contains_key(to))
                .count()
        };
        let mut found: Vec<(&String, &TlsRoots)> = Vec::new();
        for &channel in &channels {
            found.extend(&channel.current);
        }
        let most = found.iter().map(|(to, _)| served(to)).max();
        found.retain(|(to, _)| Some(served(to)) == most);
        found
    }
}
