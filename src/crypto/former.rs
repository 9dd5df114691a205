//! The keys that `crypto renew --new-key` has replaced. Backups from before need those of orderers.

use super::key::PrivateKey;
use super::plan::{Member, Usage};
use super::renew::is_kept;
use super::{Certificate, layout};
use crate::diag::Stop;
use crate::fs::Dir;
use crate::network::{Consensus, Network, Node, Role};
use std::path::Path;
use zeroize::Zeroizing;

/// A certificate with its private key, as PEM.
type Pair = (Certificate, Zeroizing<String>);

/// The keys by which channels once knew a consenter. They cannot be printed.
pub struct FormerKeys {
    /// The common name of the orderer.
    pub holder: String,
    tls: Pair,
    /// Only BFT knows consenters by this one too.
    identity: Option<Pair>,
}

impl FormerKeys {
    /// The fingerprint of the TLS key.
    pub fn tls_key(&self) -> &str {
        &self.tls.0.key_fingerprint
    }

    /// Whether they include the signing key.
    pub fn has_identity(&self) -> bool {
        self.identity.is_some()
    }

    /// Their content, by the names of the files in an orderer's Secrets.
    pub fn files(&self) -> impl Iterator<Item = (&'static str, &[u8])> {
        let identity = self
            .identity
            .iter()
            .map(|pair| (["cert.pem", "key.pem"], pair));
        let pairs = identity.chain([(["tls.crt", "tls.key"], &self.tls)]);
        pairs.flat_map(|(names, (certificate, key))| {
            names.into_iter().zip([&*certificate.pem, key.as_bytes()])
        })
    }
}

/// The former keys of all orderers that are still in the store.
pub fn former_keys(network: &Network, store: &Dir) -> Result<Vec<FormerKeys>, Stop> {
    let mut channels = network.channels.iter();
    let is_bft =
        channels.any(|channel| matches!(channel.config.consensus(), Some(Consensus::Bft { .. })));
    let mut found = Vec::new();
    for node in network.nodes().filter(|node| node.role == Role::Orderer) {
        let dir = layout::member_dir(network.org(node.id.org()), Member::Node(node));
        for name in store.list(&dir)?.into_iter().filter(|name| is_kept(name)) {
            let read = |usage| pair(network, node, usage, store, &dir.join(&name));
            let identity = read(Usage::Identity)?.filter(|_| is_bft);
            found.extend(read(Usage::Tls)?.map(|tls| FormerKeys {
                holder: node.common_name.clone(),
                tls,
                identity,
            }));
        }
    }
    Ok(found)
}

/// `kept` has the layout of the node's own folder. After a renewal, it has no key.
fn pair(
    network: &Network,
    node: &Node,
    usage: Usage,
    store: &Dir,
    kept: &Path,
) -> Result<Option<Pair>, Stop> {
    let (org, member) = (network.org(node.id.org()), Member::Node(node));
    let own = layout::member_dir(org, member);
    let [certificate, key] = [layout::certificate, layout::key].map(|path| {
        let path = path(org, member, usage);
        kept.join(path.strip_prefix(&own).unwrap_or(&path))
    });
    let certificate = store
        .read(&certificate)?
        .and_then(|pem| Certificate::parse(&pem).ok());
    let key = store
        .read_secret(&key)?
        .and_then(|pem| PrivateKey::parse(pem.expose()));
    Ok(certificate.zip(key.map(PrivateKey::into_pem)))
}
