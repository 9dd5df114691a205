//! Defines the public files of MSP folders (the CAs and the administrators), and finds the missing
//! ones.

use super::{FileSource, PublicFile};
use crate::crypto::msp::chains::upwards;
use crate::crypto::msp::folder::{self, MspFolder, PemFile};
use crate::crypto::store::layout;
use crate::crypto::store::reader::{Pair, StoredCa, StoredMember, StoredOrg};
use crate::crypto::x509::certificate::Certificate;
use crate::crypto::x509::profile::{Member, Usage};
use fabkube_model::network::{NodeOus, Org};
use std::path::{Path, PathBuf};

/// The files of one folder, by name.
type Files = Vec<(String, FileSource)>;

fn as_found(files: &[PemFile]) -> Files {
    files
        .iter()
        .map(|file| (file.name.clone(), FileSource::Bytes(file.bytes.clone())))
        .collect()
}

/// The public files of an org's MSPs: those of the org's own MSP, as it is or will be.
pub(crate) struct MspFiles {
    /// The root CAs and the intermediate CAs for each of [`Usage::BOTH`].
    authorities: [[Files; 2]; 2],
    admincerts: Files,
    config: Option<FileSource>,
    /// The content of members' `tls/ca.crt`: the TLS CA, and the CAs above it.
    tls_ca: FileSource,
    /// The files that the org's own MSP lacks.
    pub missing: Vec<PublicFile>,
}

impl MspFiles {
    /// Determines the files of an org's own MSP, and which of them are missing. Folders that
    /// another tool has filled do not change.
    pub(crate) fn of(org: &Org, found: &StoredOrg) -> Self {
        let msp = &found.msp;
        let mut shape = Self {
            authorities: Usage::BOTH
                .map(|authority| msp.authorities(authority).map(|(_, files)| as_found(files))),
            admincerts: as_found(&msp.admincerts),
            config: msp.config.clone().map(FileSource::Bytes),
            tls_ca: FileSource::Authority(Usage::Tls),
            missing: Vec::new(),
        };
        let [signing, tls] = Usage::BOTH.map(|authority| CaChain::of(org, found, authority));
        if tls.certificates.len() > 1 {
            let blocks = tls.certificates.iter().map(|(_, ca)| ca.block());
            shape.tls_ca = FileSource::Bytes(blocks.collect::<String>().into_bytes());
        }
        if signing.place(msp).is_none() {
            return shape;
        }
        let dir = layout::org_msp(org);
        let mut add = |path: PathBuf, content: &FileSource| {
            shape.missing.push(PublicFile {
                path: dir.join(path),
                content: content.clone(),
            });
        };
        for (line, lists) in [&signing, &tls].into_iter().zip(&mut shape.authorities) {
            if lists.iter().any(|list| !list.is_empty()) {
                continue;
            }
            *lists = line.contents();
            for ((folder, _), contents) in msp.authorities(line.authority).into_iter().zip(lists) {
                for (name, content) in contents {
                    add(Path::new(folder).join(name), content);
                }
            }
        }
        if shape.config.is_none() && shape.admincerts.is_empty() {
            if org.node_ous.has_roles(org.kind) {
                let config = node_ous_config(org, found, &signing);
                let content = FileSource::Bytes(config.into_bytes());
                add(PathBuf::from("config.yaml"), &content);
                shape.config = Some(content);
            }
            if org.node_ous.lists_admins()
                && let Some(index) = Member::all(org).position(Member::is_admin)
                && let Some(user) = org.admin()
            {
                let name = layout::certificate_name(&user.common_name);
                add(
                    Path::new("admincerts").join(&name),
                    &FileSource::Member(index),
                );
                shape.admincerts.push((name, FileSource::Member(index)));
            }
        }
        shape
    }

    /// The files that a member lacks.
    pub(crate) fn files(
        &self,
        org: &Org,
        index: usize,
        member: Member<'_>,
        found: &StoredMember,
    ) -> Vec<PublicFile> {
        let dir = layout::member_msp(org, member);
        let own = layout::certificate_name(member.common_name());
        let mut files = Vec::new();
        if found.tls_ca.is_none() {
            files.push(PublicFile {
                path: layout::tls_ca(org, member),
                content: self.tls_ca.clone(),
            });
        }
        let msp = &found.msp;
        let is_of_another =
            !msp.signcerts.is_empty() && !msp.signcerts.iter().any(|file| file.name == own);
        if is_of_another || !member.pairs().contains(&Usage::Identity) {
            return files;
        }
        let mut add = |path: PathBuf, content: &FileSource| {
            files.push(PublicFile {
                path: dir.join(path),
                content: content.clone(),
            });
        };
        let here = Usage::BOTH
            .into_iter()
            .flat_map(|authority| msp.authorities(authority));
        for ((folder, here), wanted) in here.zip(self.authorities.iter().flatten()) {
            if here.is_empty() {
                for (name, content) in wanted {
                    add(Path::new(folder).join(name), content);
                }
            }
        }
        if msp.config.is_none() && msp.admincerts.is_empty() {
            if let Some(config) = &self.config {
                add(PathBuf::from("config.yaml"), config);
            }
            if let Member::Node(_) = member {
                for (name, content) in &self.admincerts {
                    add(Path::new("admincerts").join(name), content);
                }
            } else if self.config.is_none() || !self.admincerts.is_empty() {
                // As in cryptogen: where administrators are listed, every user is the administrator
                // of its own MSP folder.
                add(
                    Path::new("admincerts").join(&own),
                    &FileSource::Member(index),
                );
            }
        }
        files
    }
}

/// A CA, and the CAs above it that the store has.
struct CaChain {
    /// The CA's file name in cryptogen's layout.
    name: String,
    authority: Usage,
    /// Whether its key is here, so that fabkube can issue with it.
    issues: bool,
    /// From the CA upwards, with their file names. Empty if the CA does not exist yet.
    certificates: Vec<(String, Certificate)>,
}

impl CaChain {
    fn of(org: &Org, found: &StoredOrg, authority: Usage) -> Self {
        let name = layout::certificate_name(&authority.ca_name(org));
        let StoredCa {
            pair,
            folder_certificates: above,
        } = found.stored_ca(authority);
        let others = found
            .msp
            .authorities(authority)
            .into_iter()
            .flat_map(|(_, files)| files)
            .chain(above)
            .filter_map(|file| Some((file.name.clone(), file.certificate().ok()?.clone())))
            .collect();
        let own = pair.certificate().map(|own| (name.clone(), own.clone()));
        Self {
            name,
            authority,
            issues: matches!(pair.pair, Pair::WithKey(..)),
            certificates: upwards(own, others, |(_, certificate)| certificate),
        }
    }

    /// The path of the CA in an MSP folder, even if it does not exist; `None` if the folder
    /// contains only other CAs.
    fn place(&self, msp: &MspFolder) -> Option<String> {
        let [(root_folder, roots), (other_folder, others)] = msp.authorities(self.authority);
        if roots.is_empty() && others.is_empty() {
            let folder = if self.certificates.len() > 1 {
                other_folder
            } else {
                root_folder
            };
            return Some(format!("{folder}/{}", self.name));
        }
        if self.issues
            && let Some((_, own)) = self.certificates.first()
        {
            for (folder, files) in msp.authorities(self.authority) {
                for file in files {
                    if file.certificate().is_ok_and(|ca| ca.der == own.der) {
                        return Some(format!("{folder}/{}", file.name));
                    }
                }
            }
        }
        let by_name = roots.iter().find(|file| file.name == self.name)?;
        Some(format!("{root_folder}/{}", by_name.name))
    }

    /// The files for the folder of root CAs, and those for the folder of intermediate CAs.
    fn contents(&self) -> [Files; 2] {
        let mut contents = Files::new();
        for (name, certificate) in &self.certificates {
            // The CA's own file is copied as it is, unless it contains a whole chain.
            if contents.is_empty() && folder::split(Path::new(name), &certificate.pem).len() == 1 {
                contents.push((self.name.clone(), FileSource::Authority(self.authority)));
            } else {
                let block = certificate.block().into_bytes();
                contents.push((name.clone(), FileSource::Bytes(block)));
            }
        }
        let root = contents
            .pop()
            .unwrap_or_else(|| (self.name.clone(), FileSource::Authority(self.authority)));
        [vec![root], contents]
    }
}

/// The text of an org's existing `config.yaml`, with a new `NodeOUs` section in place of any old
/// one.
pub(crate) fn with_node_ous(org: &Org, found: &StoredOrg) -> String {
    let old = String::from_utf8_lossy(found.msp.config.as_deref().unwrap_or_default());
    let mut is_other = true;
    let mut others = String::new();
    for line in old.lines() {
        if line.starts_with(char::is_alphabetic) {
            is_other = !line.starts_with("NodeOUs:");
        }
        if is_other {
            others.extend([line, "\n"]);
        }
    }
    others + &node_ous_config(org, found, &CaChain::of(org, found, Usage::Identity))
}

/// `config.yaml` as cryptogen 2.5 writes it, with the path of the CA that issues identities. If the
/// MSP does not contain it, or other CAs issue identities too, any CA of the MSP may give roles.
fn node_ous_config(org: &Org, found: &StoredOrg, issuer: &CaChain) -> String {
    let mut known = found.msp.issuers(Usage::Identity);
    let is_only_issuer = known.all(|known| {
        issuer
            .certificates
            .iter()
            .any(|(_, ca)| ca.is_same_as(known))
    });
    let certificate = match issuer.place(&found.msp) {
        Some(path) if is_only_issuer => format!("    Certificate: {path}\n"),
        _ => String::new(),
    };
    let roles = [
        ("Client", "client"),
        ("Peer", "peer"),
        ("Admin", "admin"),
        ("Orderer", "orderer"),
    ];
    let read = match org.node_ous {
        NodeOus::Early => 2,
        NodeOus::Off | NodeOus::On => roles.len(),
    };
    let mut text = "NodeOUs:\n  Enable: true\n".to_owned();
    for (name, unit) in roles.into_iter().take(read) {
        text += &format!("  {name}OUIdentifier:\n");
        text += &certificate;
        text += &format!("    OrganizationalUnitIdentifier: {unit}\n");
    }
    text
}
