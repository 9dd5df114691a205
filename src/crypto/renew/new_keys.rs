//! Replaces the keys of nodes and users, and revokes the old ones. After an interruption, the old
//! certificate is still in place and revoked, so checks ask for the same command again.

use super::checks::unknown;
use super::replace::keep_in;
use super::revoke::{Revocation, Revoked, open};
use crate::crypto::certificate::Certificate;
use crate::crypto::found::{self, FoundMember, FoundOrg, Issued};
use crate::crypto::issue::{self, Issuer};
use crate::crypto::key::PrivateKey;
use crate::crypto::plan::{Member, Profile, Usage};
use crate::crypto::reissue::{OldNames, with_key_of};
use crate::crypto::{Request, layout, recorded, signer};
use crate::diag::{Code, Place, Problem, Problems, Stop};
use crate::fs::Mode;
use crate::lock::{self, Lock};
use crate::network::{Network, Org, Role};
use crate::store::Store;
use std::path::PathBuf;

/// Who gets new keys.
#[derive(Clone, Copy, Debug)]
pub struct NewKeys<'a> {
    /// Nodes and users.
    pub names: &'a [String],
    /// Orgs, for all their nodes and their `Admin`.
    pub orgs: &'a [String],
    pub old_names: OldNames,
}

/// The new keys of one member, which are not written yet.
struct Replacement<'a> {
    org: &'a Org,
    member: Member<'a>,
    found: &'a FoundMember,
    /// The signing key is the last.
    pairs: Vec<(Usage, PrivateKey, Certificate)>,
    revocation: Revocation<'a>,
}

impl NewKeys<'_> {
    /// Checks and issues everything before it writes the first file. `save` gets the new lock file
    /// before that.
    pub fn replace(
        self,
        request: &Request<'_>,
        problems: &mut Problems,
        save: impl FnOnce(&Lock) -> Result<(), Stop>,
    ) -> Result<Vec<Revoked>, Stop> {
        let Request { network, store, .. } = *request;
        let found = found::read(network, store, problems)?;
        recorded::check(request, &found, problems)?;
        // These ask for this command.
        problems.retain(|problem| problem.code != Code::FK0304);
        for name in self.names {
            if !network
                .orgs
                .iter()
                .flat_map(Member::all)
                .any(|member| member.is_called(name))
            {
                problems.push(unknown(name).at(&Place::option(&format!("--node {name}"))));
            }
        }
        let orgs = self
            .orgs
            .iter()
            .filter_map(|name| Some(network.select_org(name, problems).ok()?.id));
        let orgs: Vec<_> = orgs.collect();
        problems.stop_on_errors()?;

        let mut all = Vec::new();
        for (org, found) in network.orgs.iter().zip(&found) {
            let is_chosen = |member: Member<'_>| {
                self.names.iter().any(|name| member.is_called(name))
                    || orgs.contains(&org.id) && member.is_essential()
            };
            let chosen: Vec<_> = Member::all(org)
                .zip(&found.members)
                .filter(|(member, _)| is_chosen(*member))
                .collect();
            if chosen.is_empty() {
                continue;
            }
            if orgs.contains(&org.id) {
                problems.extend(keys_of_fabric_ca(org));
            }
            let issuers = Usage::BOTH.map(|usage| {
                open(request, org, found, usage).map_err(|problem| problems.push(problem))
            });
            let [Ok(signing), Ok(tls)] = issuers else {
                continue;
            };
            let issuing = Issuing {
                org,
                found,
                issued: Issued::read(store, org)?,
                signing,
                tls,
                old_names: self.old_names,
            };
            for (member, found) in chosen {
                problems.extend(check(network, member));
                all.extend(issuing.replacement(member, found, problems)?);
            }
        }
        problems.stop_on_errors()?;

        let mut lock = request.lock.clone();
        all.iter()
            .for_each(|replacement| replacement.remember(&mut lock));
        save(&lock)?;
        let revoked = all
            .iter()
            .map(|replacement| replacement.write(store))
            .collect();
        store.keep()?;
        revoked
    }
}

/// Whoever has read the Secrets of an org with a Fabric CA can issue identities.
fn keys_of_fabric_ca(org: &Org) -> Option<Problem> {
    let secret = &org.fabric_ca.as_ref()?.secrets.keys;
    let message = format!("the keys of the CAs of `{}` are not replaced", org.domain);
    let help = format!(
        "if the Secret `{secret}` has leaked too, replace the organization (`fabkube explain \
         leak`)"
    );
    Some(
        Problem::new(Code::FK0372, message)
            .at(&org.place)
            .help(help),
    )
}

/// A consenter cannot vote while its key changes.
fn check(network: &Network, member: Member<'_>) -> Option<Problem> {
    let Member::Node(node) = member else {
        return None;
    };
    let name = &node.common_name;
    if node.hsm {
        let problem =
            Problem::new(Code::FK0374, format!("the key of `{name}` is in an HSM")).at(&node.place);
        return Some(problem.help(
            "generate a new key there (`fabkube explain keys`), and revoke the old certificate \
             with `fabkube crypto revoke FILE`",
        ));
    }
    let channel = network.channels.iter().find(|channel| {
        let consenters = channel.config.consenters();
        consenters.len() < 3
            && consenters
                .iter()
                .any(|consenter| consenter.node() == Some(node.id))
    })?;
    let message = format!(
        "`{}` has too few consenters to replace the key of `{name}`",
        channel.name
    );
    let help =
        "add orderers until it has three (`fabkube explain growth`), and run this command again";
    Some(
        Problem::new(Code::FK0374, message)
            .at(&channel.place)
            .help(help),
    )
}

/// An org whose CAs are open.
struct Issuing<'a> {
    org: &'a Org,
    found: &'a FoundOrg,
    issued: Issued,
    signing: Issuer,
    tls: Issuer,
    old_names: OldNames,
}

impl<'a> Issuing<'a> {
    fn replacement(
        &self,
        member: Member<'a>,
        found: &'a FoundMember,
        problems: &mut Problems,
    ) -> Result<Option<Replacement<'a>>, Stop> {
        let name = member.common_name();
        let old = self.issued.with_same_keys(self.issued.of_holder(name));
        if old.is_empty() && member.pairs().contains(&Usage::Identity) {
            let message = format!("no old certificate of `{name}` was found, so none is revoked");
            let help = "if somebody else may have the old key, revoke its certificate: `fabkube \
                        crypto revoke FILE`";
            problems.push(
                Problem::new(Code::FK0372, message)
                    .at(&self.org.place)
                    .help(help),
            );
        }
        let revocation = Revocation::new(self.org, self.found, name, old, &self.signing);
        let Ok(revocation) = revocation.map_err(|problem| problems.push(problem)) else {
            return Ok(None);
        };
        let pairs = member
            .pairs()
            .iter()
            .rev()
            .map(|usage| self.pair(member, found, *usage));
        Ok(Some(Replacement {
            org: self.org,
            member,
            found,
            pairs: pairs.collect::<Result<_, _>>()?,
            revocation,
        }))
    }

    fn pair(
        &self,
        member: Member<'_>,
        found: &FoundMember,
        usage: Usage,
    ) -> Result<(Usage, PrivateKey, Certificate), Stop> {
        let issuer = match usage {
            Usage::Identity => &self.signing,
            Usage::Tls => &self.tls,
        };
        let (key, now) = (signer::new_key(member.key_algorithm())?, issue::now());
        let public = key
            .public()
            .ok_or_else(|| Stop::Internal("a new key cannot sign".to_owned()))?;
        let profile = Profile::of_member(self.org, member, usage);
        let mut new = Certificate::parse(issuer.issue(&profile, public, now)?.as_bytes())
            .map_err(Stop::Internal)?;
        // Chaincodes know a client by its subject, and partners dial a node by its old names. But
        // the files define named users.
        let old = found
            .pair(usage)
            .certificate()
            .filter(|_| member.named().is_none());
        if let Some(old) = old.and_then(|old| with_key_of(old, &new)) {
            new = issuer.reissue(&old, &profile, None, self.old_names, now)?;
        }
        Ok((usage, key, new))
    }
}

impl Replacement<'_> {
    fn remember(&self, lock: &mut Lock) {
        let known = lock.orgs.entry(lock::key(&self.org.dir())).or_default();
        for (usage, _, certificate) in &self.pairs {
            let new = &certificate.key_fingerprint;
            match (self.member, usage) {
                (Member::Node(node), _) if node.role == Role::Orderer => {
                    let keys = match usage {
                        Usage::Identity => &mut known.signers,
                        Usage::Tls => &mut known.consenters,
                    };
                    let recorded = keys
                        .get_mut(&node.common_name)
                        .map(|key| std::mem::replace(key, new.clone()));
                    known
                        .replaced
                        .extend(recorded.or(self.found.pair(*usage).fingerprint()));
                }
                (Member::User(user), Usage::Identity) if user.admin => known.admin.clone_from(new),
                _ => {}
            }
        }
    }

    fn write(&self, store: &Store) -> Result<Revoked, Stop> {
        self.keep(store)?;
        let mut pairs = self.pairs.iter();
        let identity = pairs
            .find(|(usage, ..)| *usage == Usage::Identity)
            .map(|(.., certificate)| certificate);
        let revoked = self.revocation.write(store, identity)?;
        store.keep()?;
        for (usage, key, certificate) in &self.pairs {
            let path = layout::key(self.org, self.member, *usage);
            // Applications take the first file in `keystore`, whatever its name.
            match usage {
                Usage::Identity => store.remove(&layout::keystore(self.org, self.member))?,
                Usage::Tls => store.remove(&path)?,
            }
            store.add(&path, key.pem().as_bytes(), Mode::Secret)?;
            let path = &self.found.pair(*usage).path;
            match store.has(path)? {
                true => store.replace(path, &certificate.pem)?,
                false => store.add(path, &certificate.pem, Mode::Public)?,
            }
        }
        Ok(revoked)
    }

    /// Copies the old certificates and keys. Without NodeOUs, only the old key of an administrator
    /// can announce the new one.
    fn keep(&self, store: &Store) -> Result<(), Stop> {
        let dir = layout::member_dir(self.org, self.member);
        let below = |path: PathBuf| path.strip_prefix(&dir).map_or(path.clone(), PathBuf::from);
        let pairs = || {
            self.pairs
                .iter()
                .map(|&(usage, ..)| (usage, self.found.pair(usage)))
        };
        let certificates = pairs()
            .filter_map(|(_, pair)| Some((below(pair.path.clone()), &pair.certificate()?.pem)));
        let listed = self.found.msp.admincerts.iter();
        let listed = listed.map(|file| {
            (
                PathBuf::from("msp/admincerts").join(&file.name),
                &file.bytes,
            )
        });
        let files: Vec<_> = certificates.chain(listed).collect();
        if files.is_empty() {
            return Ok(());
        }
        let kept = keep_in(store, &dir, &files, issue::now().date())?;
        for (usage, pair) in pairs() {
            let path = kept.join(below(layout::key(self.org, self.member, usage)));
            if let Some(key) = pair.key().filter(|_| pair.certificate().is_some())
                && !store.has(&path)?
            {
                store.add(&path, key.pem().as_bytes(), Mode::Secret)?;
            }
        }
        Ok(store.keep()?)
    }
}
