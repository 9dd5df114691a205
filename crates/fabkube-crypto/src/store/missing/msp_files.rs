//! Defines the public files of MSP folders (the CAs and the administrators), and finds the missing
//! ones.

use super::{FileSource, PublicFile};
use crate::msp::chains::chain_towards_root;
use crate::msp::folder::{MspFolder, PemFile};
use crate::store::layout;
use crate::store::reader::{PairState, StoredCa, StoredMember, StoredOrg};
use crate::x509::certificate::Certificate;
use crate::x509::profile::{Member, Usage};
use fabkube_network::{NodeOus, Org};
use fabric_proto::pem;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The files of one folder, by name.
type Files = Vec<(String, FileSource)>;

fn existing_files(files: &[PemFile]) -> Files {
    files
        .iter()
        .map(|file| (file.name.clone(), FileSource::Bytes(file.bytes.clone())))
        .collect()
}

/// The public files of an org's MSPs: those of the org's own MSP, as it is or will be.
pub(crate) struct MspFiles {
    /// The files of the four CA folders, by folder name, such as `cacerts`.
    ca_files_by_folder: BTreeMap<&'static str, Files>,
    admincerts: Files,
    config_yaml: Option<FileSource>,
    /// The content of members' `tls/ca.crt`: the TLS CA, and the CAs above it.
    tls_ca: FileSource,
    /// The files that the org's own MSP lacks.
    pub missing_files: Vec<PublicFile>,
}

impl MspFiles {
    /// Determines the files of an org's own MSP, and which of them are missing. Folders that
    /// another tool has filled do not change.
    pub(crate) fn for_org(org: &Org, stored_org: &StoredOrg) -> Self {
        let msp = &stored_org.msp;
        let mut msp_files = Self {
            ca_files_by_folder: Usage::BOTH
                .into_iter()
                .flat_map(|usage| msp.ca_folders(usage))
                .map(|(folder, files)| (folder, existing_files(files)))
                .collect(),
            admincerts: existing_files(&msp.admincerts),
            config_yaml: msp.config_yaml.clone().map(FileSource::Bytes),
            tls_ca: FileSource::CaCert(Usage::Tls),
            missing_files: Vec::new(),
        };

        let identity_chain = CaChain::for_org(org, stored_org, Usage::Identity);
        let tls_chain = CaChain::for_org(org, stored_org, Usage::Tls);
        if tls_chain.has_intermediate_ca() {
            let chain_pem: String = tls_chain
                .certificates
                .iter()
                .map(|(_, ca)| ca.pem_block())
                .collect();
            msp_files.tls_ca = FileSource::Bytes(chain_pem.into_bytes());
        }

        // An MSP that contains only other CAs was filled by another tool, and stays as it is.
        let has_only_other_cas = identity_chain.path_in_msp(msp).is_none();
        if has_only_other_cas {
            return msp_files;
        }

        msp_files.add_cas_if_missing(org, msp, &identity_chain);
        msp_files.add_cas_if_missing(org, msp, &tls_chain);
        let lacks_admins = msp.config_yaml.is_none() && msp.admincerts.is_empty();
        if lacks_admins {
            msp_files.add_node_ous_and_admincerts(org, stored_org, &identity_chain);
        }
        msp_files
    }

    fn add_cas_if_missing(&mut self, org: &Org, msp: &MspFolder, chain: &CaChain) {
        let [
            (root_folder, stored_roots),
            (intermediate_folder, stored_intermediates),
        ] = msp.ca_folders(chain.usage);
        if !stored_roots.is_empty() || !stored_intermediates.is_empty() {
            return;
        }

        let ChainFiles {
            roots,
            intermediates,
        } = chain.root_and_intermediate_files();
        for (folder, files) in [(root_folder, roots), (intermediate_folder, intermediates)] {
            for (name, content) in &files {
                self.record_missing(org, &Path::new(folder).join(name), content);
            }
            self.ca_files_by_folder.insert(folder, files);
        }
    }

    fn add_node_ous_and_admincerts(
        &mut self,
        org: &Org,
        stored_org: &StoredOrg,
        signing_chain: &CaChain,
    ) {
        if org.node_ous.has_roles(org.kind) {
            let config = node_ous_config(org, stored_org, signing_chain);
            let source = FileSource::Bytes(config.into_bytes());
            self.record_missing(org, Path::new("config.yaml"), &source);
            self.config_yaml = Some(source);
        }
        if org.node_ous.uses_admincerts()
            && let Some(admin_index) = Member::all(org).position(Member::is_org_admin)
            && let Some(admin) = org.admin()
        {
            let name = layout::certificate_file_name(&admin.common_name);
            let source = FileSource::MemberCert(admin_index);
            self.record_missing(org, &Path::new("admincerts").join(&name), &source);
            self.admincerts.push((name, source));
        }
    }

    fn record_missing(&mut self, org: &Org, path_in_msp: &Path, content: &FileSource) {
        self.missing_files.push(PublicFile {
            path: layout::org_msp_dir(org).join(path_in_msp),
            content: content.clone(),
        });
    }

    /// The files that a member lacks.
    pub(crate) fn missing_for_member(
        &self,
        org: &Org,
        member_index: usize,
        member: Member<'_>,
        stored_member: &StoredMember,
    ) -> Vec<PublicFile> {
        let msp_dir = layout::member_msp_dir(org, member);
        let cert_file_name = layout::certificate_file_name(member.common_name());
        let mut files = Vec::new();
        if stored_member.tls_ca_pem.is_none() {
            files.push(PublicFile {
                path: layout::tls_ca_path(org, member),
                content: self.tls_ca.clone(),
            });
        }

        let msp = &stored_member.msp;
        // fabkube and cryptogen name the certificate file after the member.
        let is_from_another_tool = !msp.signcerts.is_empty()
            && !msp.signcerts.iter().any(|file| file.name == cert_file_name);
        if is_from_another_tool || !member.has_msp() {
            return files;
        }

        let mut add_missing = |path: PathBuf, content: &FileSource| {
            files.push(PublicFile {
                path: msp_dir.join(path),
                content: content.clone(),
            });
        };
        let stored_folders = Usage::BOTH
            .into_iter()
            .flat_map(|usage| msp.ca_folders(usage));
        for (folder, stored_files) in stored_folders {
            if stored_files.is_empty() {
                for (name, content) in &self.ca_files_by_folder[folder] {
                    add_missing(Path::new(folder).join(name), content);
                }
            }
        }

        // An MSP defines its administrators by NodeOUs in `config.yaml`, or in `admincerts`.
        let lacks_admins = msp.config_yaml.is_none() && msp.admincerts.is_empty();
        if lacks_admins {
            if let Some(config) = &self.config_yaml {
                add_missing(PathBuf::from("config.yaml"), config);
            }
            let org_uses_admincerts = self.config_yaml.is_none() || !self.admincerts.is_empty();
            if let Member::Node(_) = member {
                for (name, content) in &self.admincerts {
                    add_missing(Path::new("admincerts").join(name), content);
                }
            } else if org_uses_admincerts {
                // As in cryptogen, each user is listed as the administrator of its own MSP folder.
                add_missing(
                    Path::new("admincerts").join(&cert_file_name),
                    &FileSource::MemberCert(member_index),
                );
            }
        }
        files
    }
}

/// A CA, and the CAs above it that the store has.
struct CaChain {
    /// The CA's file name in cryptogen's layout.
    cryptogen_file_name: String,
    usage: Usage,
    /// Whether its key is here, so that fabkube can issue with it.
    can_issue: bool,
    /// From the CA upwards, with their file names. Empty if the CA does not exist yet.
    certificates: Vec<(String, Certificate)>,
}

/// The certificate files of a CA chain, split by the MSP folder that they belong in.
struct ChainFiles {
    roots: Files,
    intermediates: Files,
}

impl CaChain {
    fn for_org(org: &Org, stored_org: &StoredOrg, usage: Usage) -> Self {
        let file_name = layout::certificate_file_name(&usage.ca_name(org));
        let StoredCa {
            pair,
            certificates_in_dir,
        } = stored_org.stored_ca(usage);
        let possible_issuers = stored_org
            .msp
            .ca_folders(usage)
            .into_iter()
            .flat_map(|(_folder, files)| files)
            .chain(certificates_in_dir)
            .filter_map(|file| {
                let certificate = file.certificate().ok()?;
                Some((file.name.clone(), certificate.clone()))
            })
            .collect();
        let issuing_ca = pair
            .certificate()
            .map(|certificate| (file_name.clone(), certificate.clone()));
        Self {
            cryptogen_file_name: file_name,
            usage,
            can_issue: matches!(pair.state, PairState::WithKey(..)),
            certificates: chain_towards_root(
                issuing_ca,
                possible_issuers,
                |(_file_name, certificate)| certificate,
            ),
        }
    }

    fn has_intermediate_ca(&self) -> bool {
        self.certificates.len() > 1
    }

    /// The path of the CA in an MSP folder, even if it does not exist; `None` if the folder
    /// contains only other CAs.
    fn path_in_msp(&self, msp: &MspFolder) -> Option<String> {
        let [(root_folder, roots), (intermediate_folder, intermediates)] =
            msp.ca_folders(self.usage);
        if roots.is_empty() && intermediates.is_empty() {
            // The MSP has no CAs yet, so this is where the CA will be written.
            let folder = if self.has_intermediate_ca() {
                intermediate_folder
            } else {
                root_folder
            };
            return Some(format!("{folder}/{}", self.cryptogen_file_name));
        }

        if self.can_issue
            && let Some((_file_name, issuing_ca)) = self.certificates.first()
        {
            for (folder, files) in msp.ca_folders(self.usage) {
                for file in files {
                    if file.certificate().is_ok_and(|ca| ca.der == issuing_ca.der) {
                        return Some(format!("{folder}/{}", file.name));
                    }
                }
            }
        }

        // Fall back to the root CA that has cryptogen's file name.
        let root_file = roots
            .iter()
            .find(|file| file.name == self.cryptogen_file_name)?;
        Some(format!("{root_folder}/{}", root_file.name))
    }

    /// The files for the folder of root CAs, and those for the folder of intermediate CAs.
    fn root_and_intermediate_files(&self) -> ChainFiles {
        let issuing_ca_file = || {
            (
                self.cryptogen_file_name.clone(),
                FileSource::CaCert(self.usage),
            )
        };
        let mut files = Files::new();
        for (index, (name, certificate)) in self.certificates.iter().enumerate() {
            // The CA's own file is copied as it is, unless it contains a whole chain.
            let is_issuing_ca = index == 0;
            let is_single_cert =
                || pem::certificates(&certificate.pem).is_ok_and(|blocks| blocks.len() == 1);
            if is_issuing_ca && is_single_cert() {
                files.push(issuing_ca_file());
            } else {
                let block = certificate.pem_block().into_bytes();
                files.push((name.clone(), FileSource::Bytes(block)));
            }
        }

        // The chain ends with its root. It is empty if the CA is yet to be generated.
        let root = files.pop().unwrap_or_else(issuing_ca_file);
        ChainFiles {
            roots: vec![root],
            intermediates: files,
        }
    }
}

/// The text of an org's existing `config.yaml`, with a new `NodeOUs` section in place of any old
/// one.
pub(crate) fn config_with_node_ous(org: &Org, stored_org: &StoredOrg) -> String {
    let old_config =
        String::from_utf8_lossy(stored_org.msp.config_yaml.as_deref().unwrap_or_default());
    let mut is_in_node_ous = false;
    let mut other_sections = String::new();
    for line in old_config.lines() {
        let is_top_level_key = line.starts_with(char::is_alphabetic);
        if is_top_level_key {
            is_in_node_ous = line.starts_with("NodeOUs:");
        }
        if !is_in_node_ous {
            other_sections.push_str(line);
            other_sections.push('\n');
        }
    }

    let signing_chain = CaChain::for_org(org, stored_org, Usage::Identity);
    other_sections + &node_ous_config(org, stored_org, &signing_chain)
}

/// `config.yaml` as cryptogen 2.5 writes it, with the path of the CA that issues identities. If the
/// MSP does not contain it, or other CAs issue identities too, any CA of the MSP may give roles.
fn node_ous_config(org: &Org, stored_org: &StoredOrg, signing_chain: &CaChain) -> String {
    let are_all_cas_in_chain = stored_org.msp.issuers(Usage::Identity).all(|msp_ca| {
        signing_chain
            .certificates
            .iter()
            .any(|(_file_name, chain_ca)| chain_ca.is_same_as(msp_ca))
    });
    // A role can name only one CA, so it names none if the MSP has unrelated CAs.
    let certificate_line = match signing_chain.path_in_msp(&stored_org.msp) {
        Some(path) if are_all_cas_in_chain => format!("    Certificate: {path}\n"),
        _ => String::new(),
    };

    let mut roles = vec![("Client", "client"), ("Peer", "peer")];
    let supports_admin_and_orderer_ous = org.node_ous != NodeOus::ClientsAndPeersOnly;
    if supports_admin_and_orderer_ous {
        roles.extend([("Admin", "admin"), ("Orderer", "orderer")]);
    }
    let mut text = "NodeOUs:\n  Enable: true\n".to_owned();
    for (key_prefix, ou) in roles {
        text += &format!("  {key_prefix}OUIdentifier:\n");
        text += &certificate_line;
        text += &format!("    OrganizationalUnitIdentifier: {ou}\n");
    }
    text
}
