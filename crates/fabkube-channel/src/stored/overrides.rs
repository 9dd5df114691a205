//! A peer that reads a channel from block 0 dials the orderers of each old configuration, and
//! trusts only the TLS CAs of that time. Its `addressOverrides` lead it to the current orderers.

use crate::config::addresses::addresses_in_value;
use crate::config::orgs::{msp_of, orgs_in};
use crate::update::current::RunningConfig;
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice, command};
use fabkube_network::{Channel, HostPort, JoinBy, Network, OrgId, addresses};
use fabkube_project::lock::{Lock, OrdererStates, REMOVED_STATE};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::pem;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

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
    fn from_orgs<'a>(orgs: impl IntoIterator<Item = &'a ConfigGroup>) -> Self {
        let mut cert_files = Vec::new();
        for msp in orgs.into_iter().filter_map(msp_of) {
            cert_files.extend(msp.tls_root_certs);
            cert_files.extend(msp.tls_intermediate_certs);
        }

        // Keep only the PEM blocks, so that a partner's text around them cannot reach a manifest.
        let pem_blocks: Vec<_> = cert_files
            .iter()
            .flat_map(|file| pem::read(file).unwrap_or_default())
            .collect();
        let clean_pem: String = pem_blocks
            .iter()
            .map(|block| pem::write(block.label, &block.der))
            .collect();

        // The certificates are sorted, so that the ID does not depend on their order.
        let sorted_ders: BTreeSet<Vec<u8>> =
            pem_blocks.iter().map(|block| block.der.to_vec()).collect();
        let digest_input: Vec<u8> = sorted_ders.into_iter().flatten().collect();
        let short_digest = hex::encode(&Sha256::digest(digest_input)[..8]);
        Self {
            id: format!("ca-{short_digest}"),
            pem: clean_pem.into_bytes().into(),
        }
    }
}

/// The orderers of one configuration: the TLS CAs of each, by its `host:port`.
pub(crate) type Endpoints = BTreeMap<String, TlsRoots>;

/// The orderers that peers dial in one configuration, for a comparison with those of another one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OrdererSet {
    /// The `host:port` of each orderer.
    pub addresses: BTreeSet<String>,
    /// One ID for the TLS CAs of each orderer.
    pub tls_cas: BTreeSet<String>,
}

impl RunningConfig {
    /// The orderers that peers dial in this configuration.
    pub fn orderers(&self) -> OrdererSet {
        let (addresses, tls_cas) = orderer_endpoints(&self.root_group)
            .into_iter()
            .map(|(address, roots)| (address, roots.id))
            .unzip();
        OrdererSet { addresses, tls_cas }
    }
}

/// The orderers that peers dial in a configuration: the endpoints of its orgs, or else the
/// channel's `OrdererAddresses`. Skips invalid addresses (fabric `internal/pkg/peer/orderers`).
pub(super) fn orderer_endpoints(group: &ConfigGroup) -> Endpoints {
    let mut roots_by_address = Endpoints::new();
    for org in orgs_in(group, "Orderer") {
        let roots = TlsRoots::from_orgs([org]);
        for address in addresses_in_value(org, "Endpoints") {
            roots_by_address.insert(address.to_string(), roots.clone());
        }
    }
    // Peers use the global addresses only if no org has endpoints.
    if roots_by_address.is_empty() {
        let roots = TlsRoots::from_orgs(orgs_in(group, "Orderer"));
        for address in addresses_in_value(group, "OrdererAddresses") {
            roots_by_address.insert(address.to_string(), roots.clone());
        }
    }

    // Drop malformed addresses: a partner can write any text here, and the Job passes it to
    // commands as an argument.
    roots_by_address.retain(|address, _| {
        address
            .parse::<HostPort>()
            .is_ok_and(|address| addresses::check_host(&address.host).is_ok())
    });
    roots_by_address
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
    genesis_endpoints: Endpoints,
    current_endpoints: Endpoints,
    states_since_genesis: OrdererStates,
}

impl ChannelOrderers {
    fn new(
        genesis_endpoints: Endpoints,
        mut states_since_genesis: OrdererStates,
        current_endpoints: Endpoints,
    ) -> Self {
        let addresses: BTreeSet<String> = genesis_endpoints
            .keys()
            .chain(states_since_genesis.keys())
            .chain(current_endpoints.keys())
            .cloned()
            .collect();
        for address in addresses {
            // The state of an address is the ID of its TLS roots, as long as the channel has it.
            let current_state = current_endpoints
                .get(&address)
                .map_or(REMOVED_STATE, |roots| roots.id.as_str());
            let matches_genesis = genesis_endpoints
                .get(&address)
                .is_some_and(|roots| roots.id == current_state);
            if !matches_genesis {
                states_since_genesis
                    .entry(address)
                    .or_default()
                    .insert(current_state.to_owned());
            }
        }
        Self {
            genesis_endpoints,
            current_endpoints,
            states_since_genesis,
        }
    }

    /// Whether any configuration of the channel has had this orderer address.
    fn ever_had_address(&self, address: &str) -> bool {
        self.genesis_endpoints.contains_key(address)
            || self.states_since_genesis.contains_key(address)
    }

    fn has_current_orderer(&self, address: &str, roots: &TlsRoots) -> bool {
        self.current_endpoints
            .get(address)
            .is_some_and(|current_roots| current_roots.id == roots.id)
    }
}

/// The past and current orderers of each channel with a stored block.
#[derive(Clone, Debug, Default)]
pub struct OrdererHistory {
    /// The orderers of the channels that the files define, by channel name.
    own_channels: BTreeMap<String, ChannelOrderers>,
    /// The orderers of the channels that belong to other companies, by channel name.
    followed_channels: BTreeMap<String, ChannelOrderers>,
    /// The orderer addresses in the files, also of channels without a stored block.
    configured_addresses: BTreeSet<String>,
}

impl OrdererHistory {
    /// A history that has no channels yet, and knows only the orderer addresses in the files.
    pub fn new(network: &Network) -> Self {
        let configured_addresses = network
            .channels
            .iter()
            .flat_map(|channel| channel.config.endpoints())
            .map(|address| address.deployed_host_port().to_string())
            .collect();
        Self {
            configured_addresses,
            ..Self::default()
        }
    }

    /// Adds a channel from its genesis block, its entry in the lock file, and the user's files.
    pub(super) fn add_own_channel(
        &mut self,
        channel: &str,
        at_genesis: &ConfigGroup,
        later_states: OrdererStates,
        current: &ConfigGroup,
    ) {
        let orderers = ChannelOrderers::new(
            orderer_endpoints(at_genesis),
            later_states,
            orderer_endpoints(current),
        );
        self.own_channels.insert(channel.to_owned(), orderers);
    }

    /// Adds or replaces a channel of other companies, with the orderers of its genesis block, its
    /// entry in the lock file, and the orderers of its newest block.
    pub fn add_followed_channel(
        &mut self,
        channel: &str,
        at_genesis: Endpoints,
        later_states: OrdererStates,
        newest: Endpoints,
    ) {
        let orderers = ChannelOrderers::new(at_genesis, later_states, newest);
        self.followed_channels.insert(channel.to_owned(), orderers);
    }

    /// Records in the lock file how each channel's orderers have changed since its genesis block.
    pub fn record_in_lock(&self, lock: &mut Lock) {
        for (name, channel) in self.own_channels.iter().chain(&self.followed_channels) {
            if !channel.states_since_genesis.is_empty() {
                lock.orderer_history
                    .insert(name.clone(), channel.states_since_genesis.clone());
            }
        }
    }

    /// The `addressOverrides` for peers: one for each orderer address that has left a channel or
    /// got other TLS CAs, if a current orderer can take its place.
    pub fn overrides(&self) -> Vec<AddressOverride<'_>> {
        let mut overrides = self.own_overrides();
        overrides.extend(self.overrides_for_followed_channels());
        overrides
    }

    /// The overrides for channels of other companies. An override applies to all channels of a
    /// peer, and others choose the addresses of a followed channel. So such a channel never
    /// redirects an address of our own channels, and leads only to an orderer of every channel that
    /// has had the address.
    fn overrides_for_followed_channels(&self) -> Vec<AddressOverride<'_>> {
        let mut overrides = BTreeMap::new();
        for channel in self.followed_channels.values() {
            for (index, old_address) in channel.states_since_genesis.keys().enumerate() {
                let targets = self.followed_redirect_targets(channel, old_address);
                if let Some((new_address, roots)) = pick_round_robin(&targets, index) {
                    overrides.entry(old_address).or_insert(AddressOverride {
                        from: old_address,
                        to: new_address,
                        roots,
                    });
                }
            }
        }
        overrides.into_values().collect()
    }

    /// The current orderers of `channel` that serve every followed channel that ever had
    /// `old_address`. Empty if that address must not be redirected.
    fn followed_redirect_targets<'a>(
        &self,
        channel: &'a ChannelOrderers,
        old_address: &str,
    ) -> Vec<(&'a String, &'a TlsRoots)> {
        // A redirect applies to all channels of a peer, so it must suit each that had the address.
        let is_own_address = self.configured_addresses.contains(old_address)
            || self
                .own_channels
                .values()
                .any(|own_channel| own_channel.ever_had_address(old_address));
        let affected_channels: Vec<_> = self
            .followed_channels
            .values()
            .filter(|followed| followed.ever_had_address(old_address))
            .collect();
        let is_still_in_use = affected_channels
            .iter()
            .any(|affected| affected.current_endpoints.contains_key(old_address));
        if is_own_address || is_still_in_use {
            return Vec::new();
        }

        channel
            .current_endpoints
            .iter()
            .filter(|(new_address, tls_roots)| {
                affected_channels
                    .iter()
                    .all(|affected| affected.has_current_orderer(new_address, tls_roots))
            })
            .collect()
    }

    /// Warns of the channels whose blocks a new peer would not get.
    pub(super) fn warnings(&self, network: &Network) -> Vec<Problem> {
        let own_warnings = network
            .channels
            .iter()
            .filter_map(|channel| self.moved_channel_warning(network, channel));
        own_warnings
            .chain(self.followed_channel_warnings())
            .collect()
    }

    /// Warns if no orderer address in the genesis block of a channel leads to one of its
    /// consenters. That happens if other channels keep these addresses from being redirected.
    fn moved_channel_warning(&self, network: &Network, channel: &Channel) -> Option<Problem> {
        let genesis_endpoints = &self.own_channels.get(&channel.name)?.genesis_endpoints;
        let overrides = self.own_overrides();
        let leads_to_consenter = |address: &String| {
            let redirect = overrides.iter().find(|entry| entry.from == address);
            let dialed = redirect.map_or(address.as_str(), |entry| entry.to);
            !is_orderer_of_other_channels(network, channel, dialed)
        };
        let joins_by_snapshot = |org: &OrgId| {
            let org = network.org(*org);
            !org.has_peers() || org.peers().any(|peer| peer.join_by == JoinBy::Snapshot)
        };
        if genesis_endpoints.is_empty()
            || genesis_endpoints.keys().any(leads_to_consenter)
            || channel.members.iter().all(joins_by_snapshot)
        {
            return None;
        }

        let message = format!(
            "new peers will not get the blocks of `{}`: its genesis block names only orderers that \
             are no longer its consenters",
            channel.name
        );
        let help = advice!(
            "write `peer: {{joinBy: snapshot}}` in {}, and add peers with {}, which starts them \
             from another peer of their organization; for a new organization, keep one of these \
             orderers as a consenter",
            ValuesFile,
            command::apply()
        );
        Some(
            Problem::new(Code::DisputedOrderer, message)
                .at(&channel.place)
                .help(help),
        )
    }

    /// Warns of each former orderer of a followed channel that gets no override because of another
    /// channel.
    fn followed_channel_warnings(&self) -> Vec<Problem> {
        let redirected_addresses = self.redirected_addresses();
        let mut problems = Vec::new();
        for (channel, orderers) in &self.followed_channels {
            for address in orderers.states_since_genesis.keys() {
                let is_reachable = orderers.current_endpoints.contains_key(address)
                    || redirected_addresses.contains(address.as_str());
                if is_reachable {
                    continue;
                }

                let channel_with_same_address = self
                    .own_channels
                    .iter()
                    .chain(&self.followed_channels)
                    .find(|(other_channel, other_orderers)| {
                        *other_channel != channel && other_orderers.ever_had_address(address)
                    });
                let Some((other_channel, _)) = channel_with_same_address else {
                    continue;
                };

                let message = format!(
                    "new peers may not catch up with `{channel}`: its former orderer {address} \
                     cannot be redirected, because `{other_channel}` names it too"
                );
                let help = if self.own_channels.contains_key(other_channel) {
                    "if your network has never run, give it another namespace, or other hosts; \
                     otherwise, start new peers with `joinBy: snapshot` from one that has caught \
                     up, or join with a new organization in another namespace"
                } else {
                    "import the newest config block of both channels; if they still disagree, ask \
                     their members, or start new peers with `joinBy: snapshot`"
                };
                problems.push(Problem::new(Code::DisputedOrderer, message).help(help));
            }
        }
        problems
    }

    /// Finds an override that this history has and `new_history` lacks, for a followed channel
    /// other than `changed_channel`. Returns the name of that channel and the address.
    pub fn find_channel_losing_override(
        &self,
        new_history: &Self,
        changed_channel: &str,
    ) -> Option<(&String, &str)> {
        let still_redirected = new_history.redirected_addresses();
        for address_override in self.overrides() {
            let address = address_override.from;
            if still_redirected.contains(address) {
                continue;
            }
            for (channel, orderers) in &self.followed_channels {
                if channel != changed_channel && orderers.ever_had_address(address) {
                    return Some((channel, address));
                }
            }
        }
        None
    }

    fn redirected_addresses(&self) -> BTreeSet<&str> {
        self.overrides().iter().map(|entry| entry.from).collect()
    }

    fn own_overrides(&self) -> Vec<AddressOverride<'_>> {
        let mut changed_addresses = BTreeSet::new();
        for channel in self.own_channels.values() {
            for (address, states) in &channel.states_since_genesis {
                // For an orderer of the genesis block, every recorded state is a change. For one
                // that was added later, the first state is not, unless only its removal is known.
                let is_in_genesis = channel.genesis_endpoints.contains_key(address);
                let has_changed =
                    is_in_genesis || states.len() > 1 || states.contains(REMOVED_STATE);
                if has_changed {
                    changed_addresses.insert(address.as_str());
                }
            }
        }

        let mut overrides = Vec::new();
        for (index, from) in changed_addresses.into_iter().enumerate() {
            // Round-robin keeps a new peer from depending on a single orderer.
            if let Some((to, roots)) =
                pick_round_robin(&self.redirect_targets_in_own_channels(from), index)
            {
                overrides.push(AddressOverride { from, to, roots });
            }
        }
        overrides
    }

    /// The current orderers to which an address may be redirected. An override applies to all
    /// channels of a peer. So an address that any channel still uses is its own successor, and
    /// others get the orderers that serve most of their channels.
    fn redirect_targets_in_own_channels(&self, address: &str) -> Vec<(&String, &TlsRoots)> {
        // An orderer that still exists keeps its address, and only gets its current TLS roots.
        for channel in self.own_channels.values() {
            if let Some(same_orderer) = channel.current_endpoints.get_key_value(address) {
                return vec![same_orderer];
            }
        }

        let affected_channels: Vec<_> = self
            .own_channels
            .values()
            .filter(|channel| channel.states_since_genesis.contains_key(address))
            .collect();
        let served_channel_count = |candidate: &str| {
            affected_channels
                .iter()
                .filter(|channel| channel.current_endpoints.contains_key(candidate))
                .count()
        };

        let mut candidates: Vec<(&String, &TlsRoots)> = affected_channels
            .iter()
            .flat_map(|&channel| &channel.current_endpoints)
            .collect();
        let most_channels_served = candidates
            .iter()
            .map(|(candidate, _)| served_channel_count(candidate))
            .max()
            .unwrap_or(0);
        candidates.retain(|(candidate, _)| served_channel_count(candidate) == most_channels_served);
        candidates
    }
}

/// Whether the files have an orderer with this `host:port` that is not a consenter of `channel`.
/// Solo and Kafka have no consenters, so there, every orderer serves every channel.
fn is_orderer_of_other_channels(network: &Network, channel: &Channel, address: &str) -> bool {
    let config = &channel.config;
    let mut endpoints = network
        .channels
        .iter()
        .flat_map(|any| any.config.endpoints());
    let endpoint = endpoints.find(|endpoint| endpoint.deployed_host_port().to_string() == address);
    let Some(endpoint) = endpoint.filter(|_| !config.consenters().is_empty()) else {
        return false;
    };
    match endpoint.node {
        Some(node) => !config.is_consenter(node),
        // Of another company's orderer, only its address is known.
        None => !config.endpoints().any(|own| own == endpoint),
    }
}

/// The item whose turn it is; `None` if there are no items.
fn pick_round_robin<T: Copy>(items: &[T], turn: usize) -> Option<T> {
    items.iter().copied().cycle().nth(turn)
}
