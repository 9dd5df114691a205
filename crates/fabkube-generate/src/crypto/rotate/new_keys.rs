//! Replaces the keys of nodes and users, and revokes the old ones. After an interruption, the old
//! certificate is still in place and revoked, so checks ask for the same command again.

use super::checks::unknown;
use super::pairs::{Holder, NewPair};
use super::revoke::{Revocation, Revoked, open, possible_forgery};
use crate::crypto::store::check::lock_file;
use crate::crypto::store::reader::{self, Issued, StoredOrg};
use crate::crypto::store::request::KeyRequest;
use crate::crypto::x509::issue::Issuer;
use crate::crypto::x509::profile::{Member, Usage};
use crate::crypto::x509::reissue::OldNames;
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop};
use fabkube_model::lock::Lock;
use fabkube_model::network::Org;
use fabkube_model::store::Store;
use fabkube_model::{advice, command};

/// The nodes, users and orgs that get new keys.
#[derive(Clone, Copy, Debug)]
pub struct NewKeys<'a> {
    /// The names of the nodes and users that get new keys.
    pub names: &'a [String],
    /// The names of the orgs in which all nodes and `Admin` get new keys.
    pub orgs: &'a [String],
    pub old_names: OldNames,
}

/// The new keys of one member, which are not written yet.
struct Replacement<'a> {
    holder: Holder<'a>,
    /// The new keys with their certificates. The signing key comes last.
    pairs: Vec<NewPair>,
    revocation: Revocation<'a>,
}

impl NewKeys<'_> {
    /// Gives the chosen members new keys, and revokes their old ones. Checks and issues everything
    /// first, then calls `save` with the new lock file, and then writes the files.
    pub fn replace(
        self,
        request: &KeyRequest<'_>,
        problems: &mut Problems,
        save: impl FnOnce(&Lock) -> Result<(), Stop>,
    ) -> Result<Vec<Revoked>, Stop> {
        let KeyRequest { network, store, .. } = *request;
        let found = reader::read(network, store, problems)?;
        lock_file::check(request, &found, problems)?;
        // This command is the remedy for a consenter's key that is lost or has changed, and for
        // a shared key.
        problems
            .retain(|problem| !matches!(problem.code, Code::ChangedConsenterKey | Code::SharedKey));
        for name in self.names {
            let mut members = network.orgs.iter().flat_map(Member::all);
            if !members.any(|member| member.is_called(name)) {
                problems.push(unknown(name).at(&Place::option(&format!("--node {name}"))));
            }
        }
        let orgs: Vec<_> = self
            .orgs
            .iter()
            .filter_map(|name| Some(network.select_org(name, problems).ok()?.id))
            .collect();
        problems.stop_on_errors()?;

        let mut all = Vec::new();
        for (org, found) in network.orgs.iter().zip(&found) {
            let mut chosen: Vec<_> = found.members_of(org).collect();
            chosen.retain(|(member, _)| {
                self.names.iter().any(|name| member.is_called(name))
                    || (orgs.contains(&org.id) && member.is_essential())
            });
            if chosen.is_empty() {
                continue;
            }
            if orgs.contains(&org.id) {
                problems.extend(keys_of_fabric_ca(org));
            }
            if let Some(issuing) = Issuing::open(store, org, found, self.old_names, problems)? {
                for (member, found) in chosen {
                    let holder = Holder { org, member, found };
                    problems.extend(in_hsm(member).or_else(|| holder.refuse_new_key(network)));
                    all.extend(issuing.replacement(holder, problems)?);
                }
            }
        }
        problems.stop_on_errors()?;

        let mut lock = request.lock.clone();
        for replacement in &all {
            replacement
                .holder
                .record_in_lock(&replacement.pairs, &mut lock);
        }
        save(&lock)?;
        let revoked = all
            .iter()
            .map(|replacement| replacement.write(store))
            .collect();
        store.sync_to_disk()?;
        revoked
    }
}

/// The problem that the keys in a Fabric CA's Secret are not replaced, although whoever has read
/// them can issue identities. `None` if the org has no Fabric CA.
fn keys_of_fabric_ca(org: &Org) -> Option<Problem> {
    let secret = &org.fabric_ca.as_ref()?.secrets.keys;
    let message = format!("the keys of the CAs of `{}` are not replaced", org.domain);
    let help = format!(
        "if the Secret `{secret}` has leaked too, replace its CAs (`fabkube explain leak`)"
    );
    Some(
        Problem::new(Code::OldKeyNotRevoked, message)
            .at(&org.place)
            .help(help),
    )
}

fn in_hsm(member: Member<'_>) -> Option<Problem> {
    let Member::Node(node) = member else {
        return None;
    };
    let message = format!("the key of `{}` is in an HSM", node.common_name);
    let help = advice!(
        "generate a new key there (`fabkube explain keys`), and revoke the old certificate with {}",
        command::fabkube("crypto revoke FILE")
    );
    let problem = Problem::new(Code::CannotRevoke, message).at(&node.place);
    node.hsm.then(|| problem.help(help))
}

/// An org whose CAs are open.
struct Issuing<'a> {
    found: &'a StoredOrg,
    issued: Issued,
    signing: Issuer,
    tls: Issuer,
    old_names: OldNames,
}

impl<'a> Issuing<'a> {
    /// Opens both CAs of an org; `None` if one of them cannot sign, which is reported.
    fn open(
        store: &Store,
        org: &Org,
        found: &'a StoredOrg,
        old_names: OldNames,
        problems: &mut Problems,
    ) -> Result<Option<Self>, Stop> {
        let issuers = Usage::BOTH
            .map(|usage| open(store, org, found, usage).map_err(|problem| problems.push(problem)));
        let [Ok(signing), Ok(tls)] = issuers else {
            return Ok(None);
        };
        Ok(Some(Self {
            found,
            issued: Issued::read(store, org)?,
            signing,
            tls,
            old_names,
        }))
    }

    fn replacement(
        &self,
        holder: Holder<'a>,
        problems: &mut Problems,
    ) -> Result<Option<Replacement<'a>>, Stop> {
        let Holder { org, member, .. } = holder;
        let name = member.common_name();
        let old = self.issued.with_same_keys(self.issued.of_holder(name));
        if old.is_empty() && member.pairs().contains(&Usage::Identity) {
            let message = format!("no old certificate of `{name}` was found, so none is revoked");
            let help = advice!(
                "if somebody else may have the old key, revoke its certificate: {}",
                command::fabkube("crypto revoke FILE")
            );
            problems.report_at(Code::OldKeyNotRevoked, &org.place, message, help);
        }
        problems.extend(possible_forgery(org, self.found, name));
        let revocation = Revocation::new(org, self.found, name, old, &self.signing);
        let Ok(revocation) = revocation.map_err(|problem| problems.push(problem)) else {
            return Ok(None);
        };
        let pairs = member.pairs().iter().rev().map(|&usage| {
            let issuer = match usage {
                Usage::Identity => &self.signing,
                Usage::Tls => &self.tls,
            };
            holder.new_pair(usage, issuer, Some(&issuer.certificate), self.old_names)
        });
        Ok(Some(Replacement {
            holder,
            pairs: pairs.collect::<Result<_, _>>()?,
            revocation,
        }))
    }
}

impl Replacement<'_> {
    fn write(&self, store: &Store) -> Result<Revoked, Stop> {
        let usages: Vec<_> = self.pairs.iter().map(|pair| pair.usage).collect();
        self.holder.keep(store, &usages)?;
        store.sync_to_disk()?;
        let identity = self.pairs.iter().find(|pair| pair.usage == Usage::Identity);
        let successor = identity.map(|pair| &pair.certificate);
        let revoked = self.revocation.write(store, successor)?;
        store.sync_to_disk()?;
        self.holder.write(store, &self.pairs)?;
        Ok(revoked)
    }
}
