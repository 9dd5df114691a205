//! A peer that reads a channel from block 0 dials the orderers of each old configuration, and
//! trusts only the TLS CAs of that time. Its `addressOverrides` lead it to the current orderers.

use crate::channel::config::addresses::listed;
use crate::channel::config::orgs::{msp_of, orgs_in};
use fabkube_model::lock::{Lock, OrdererStates};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::pem;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// The state of an address that has left a channel. All other states are [`TlsRoots::id`]s.
const REMOVED: &str = "removed";

/// The CAs with which peers verify an orderer.
#[derive(Clone, Debug)]
pub struct TlsRoots {
    /// A digest of their certificates. A renewal changes it too, because those in old blocks
    /// expire.
    pub id: String,
    pub pem: Vec<u8>,
}

impl TlsRoots {
    fn of<'a>(orgs: impl IntoIterator<Item = &'a ConfigGroup>) -> Self {
        let mut certificates = Vec::new();
        for msp in orgs.into_iter().filter_map(msp_of) {
            certificates.extend(msp.tls_root_certs);
            certificates.extend(msp.tls_intermediate_certs);
        }
        let sorted: BTreeSet<Vec<u8>> = certificates
            .iter()
            .flat_map(|file| pem::read(file).unwrap_or_default())
            .map(|block| block.der.to_vec())
            .collect();
        let bytes: Vec<u8> = sorted.into_iter().flatten().collect();
        Self {
            id: format!("ca-{:.16}", hex::encode(Sha256::digest(bytes))),
            pem: pem::join(certificates.iter().map(Vec::as_slice)),
        }
    }
}

/// By address.
type Endpoints = BTreeMap<String, TlsRoots>;

/// The orderers that peers dial (fabric `internal/pkg/peer/orderers`).
fn endpoints(group: &ConfigGroup) -> Endpoints {
    let mut found = Endpoints::new();
    for org in orgs_in(group, "Orderer") {
        for address in listed(org, "Endpoints") {
            found.insert(address.to_string(), TlsRoots::of([org]));
        }
    }
    if found.is_empty() {
        for address in listed(group, "OrdererAddresses") {
            found.insert(address.to_string(), TlsRoots::of(orgs_in(group, "Orderer")));
        }
    }
    found
}

/// An entry of `addressOverrides`. If the address is still in use, `from` equals `to`.
#[derive(Clone, Debug)]
pub struct AddressOverride<'a> {
    pub from: &'a str,
    pub to: &'a str,
    pub roots: &'a TlsRoots,
}

#[derive(Clone, Debug)]
struct ChannelOrderers {
    first: Endpoints,
    current: Endpoints,
    later: OrdererStates,
}

/// The past and current orderers of each channel with a stored block.
#[derive(Clone, Debug, Default)]
pub struct OrdererHistory(BTreeMap<String, ChannelOrderers>);

impl OrdererHistory {
    /// Adds a channel from its genesis block, its entry in the lock file, and the user's files.
    pub(super) fn add(
        &mut self,
        channel: &str,
        first: &ConfigGroup,
        mut later: OrdererStates,
        current: &ConfigGroup,
    ) {
        let first = endpoints(first);
        let current = endpoints(current);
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
        let orderers = ChannelOrderers {
            first,
            current,
            later,
        };
        self.0.insert(channel.to_owned(), orderers);
    }

    /// Records what the genesis blocks do not show.
    pub fn remember(&self, lock: &mut Lock) {
        for (name, channel) in &self.0 {
            if !channel.later.is_empty() {
                lock.orderer_history
                    .insert(name.clone(), channel.later.clone());
            }
        }
    }

    /// One entry for each address that has had more than one state.
    pub fn overrides(&self) -> Vec<AddressOverride<'_>> {
        let mut changed = BTreeSet::new();
        for channel in self.0.values() {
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

    /// An override applies to all channels of a peer. So an address that any channel still uses is
    /// its own successor, and others get the orderers that serve most of their channels.
    fn successors(&self, address: &str) -> Vec<(&String, &TlsRoots)> {
        let mut channels: Vec<_> = self.0.values().collect();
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
