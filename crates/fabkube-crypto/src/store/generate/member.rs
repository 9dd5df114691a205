//! Generates what a member lacks: a whole new folder, or the missing files of an existing one.

use super::{CertsToCopy, NewMemberFolder, NewPairs, OrgGenerator, PendingFile};
use crate::msp::folder::MspFolder;
use crate::store::missing::{FileSource, PublicFile};
use crate::store::reader::{self, PairState, StoredMember, StoredPair};
use crate::store::{layout, spare_keys};
use crate::x509::profile::Usage;
use fabkube_diagnostics::Stop;
use fabkube_fs::FileMode;
use fabkube_project::store::Added;

impl OrgGenerator<'_> {
    /// Writes the folder of a member, or what it lacks. Returns its public part if the whole folder
    /// is new.
    pub(super) fn write_member(
        &self,
        new_pairs: &NewPairs<'_>,
        certs_to_copy: CertsToCopy<'_>,
    ) -> Result<Option<NewMemberFolder>, Stop> {
        let member_index = new_pairs.incomplete_member.index;
        let member = self.members[member_index];
        let dir = layout::member_dir(self.org, member);
        let mut files = Vec::new();
        for pair in &new_pairs.pairs {
            let stored_pair = self.stored_org.members[member_index].pair(pair.usage);
            spare_keys::set_aside_unmatched_keys(self.store, stored_pair)?;
            files.push(PendingFile::key(
                layout::key_path(self.org, member, pair.usage),
                &pair.key,
            ));
            let path = layout::certificate_path(self.org, member, pair.usage);
            files.push(PendingFile::public(path, &pair.certificate.pem));
        }
        files.extend(self.public_files(&new_pairs.incomplete_member.missing_files, certs_to_copy)?);

        let is_new_folder = self.add_files(&dir, &files)? == Added::NewFolder;
        if !new_pairs.pairs.is_empty() {
            self.progress.step();
        }

        // An existing folder may contain more than `files`, so the caller must read it from disk.
        if !is_new_folder {
            return Ok(None);
        }

        files.retain(|file| file.mode == FileMode::Public);
        let relative_files = files.iter().filter_map(|file| {
            let path = file.path.strip_prefix(&dir).ok()?;
            Some((path, file.bytes))
        });
        let tls_ca_path = layout::tls_ca_path(self.org, member);
        let tls_ca = files.iter().find(|file| file.path == tls_ca_path);
        Ok(Some(NewMemberFolder {
            msp: MspFolder::from_files(relative_files),
            tls_ca_pem: tls_ca.map(|file| file.bytes.to_vec()),
        }))
    }

    /// The index and the files of a member after generation. `new_folder` is the result of
    /// [`Self::write_member`]; without it, the folder is read again.
    pub(super) fn member_after_generation(
        &self,
        mut new_pairs: NewPairs<'_>,
        new_folder: Option<NewMemberFolder>,
    ) -> Result<(usize, StoredMember), Stop> {
        let member_index = new_pairs.incomplete_member.index;
        let member = self.members[member_index];
        let mut take_pair = |usage: Usage| {
            let pair_index = new_pairs
                .pairs
                .iter()
                .position(|pair| pair.usage == usage)?;
            let new_pair = new_pairs.pairs.swap_remove(pair_index);
            let state = PairState::WithKey(new_pair.certificate, new_pair.key);
            let path = layout::certificate_path(self.org, member, usage);
            Some(StoredPair::new(path, state))
        };
        let new_identity = take_pair(Usage::Identity);
        let new_tls = take_pair(Usage::Tls);

        // A member that is completely new need not be read back from disk.
        let stored_member = match (new_folder, new_identity, new_tls) {
            (Some(folder), Some(identity), Some(tls)) => StoredMember {
                msp: folder.msp,
                identity,
                tls,
                tls_ca_pem: folder.tls_ca_pem,
            },
            (_, identity, tls) => {
                let member_on_disk = reader::read_member(self.org, member, self.store)?.value;
                StoredMember {
                    identity: identity.unwrap_or(member_on_disk.identity),
                    tls: tls.unwrap_or(member_on_disk.tls),
                    ..member_on_disk
                }
            }
        };
        Ok((member_index, stored_member))
    }

    /// Resolves the contents of missing public files, so that they can be written.
    pub(super) fn public_files<'f>(
        &'f self,
        files: &'f [PublicFile],
        certs_to_copy: CertsToCopy<'f>,
    ) -> Result<Vec<PendingFile<'f>>, Stop> {
        files
            .iter()
            .map(|file| {
                let bytes = self.resolve_content(&file.content, certs_to_copy)?;
                Ok(PendingFile::public(file.path.clone(), bytes))
            })
            .collect()
    }

    fn resolve_content<'c>(
        &'c self,
        source: &'c FileSource,
        certs_to_copy: CertsToCopy<'c>,
    ) -> Result<&'c [u8], Stop> {
        match source {
            FileSource::Bytes(bytes) => Ok(bytes),
            FileSource::CaCert(usage) => Ok(&certs_to_copy.issuing_cas.get(*usage).certificate.pem),
            FileSource::MemberCert(member_index) => {
                let stored_member = &self.stored_org.members[*member_index];
                if let Some(stored_cert) = stored_member.identity.certificate() {
                    return Ok(&stored_cert.pem);
                }
                certs_to_copy
                    .new_pairs
                    .iter()
                    .find(|new_pairs| new_pairs.incomplete_member.index == *member_index)
                    .and_then(NewPairs::signing_cert_pem)
                    .ok_or_else(|| {
                        let message = "a certificate that has to be copied was not generated";
                        Stop::Internal(message.to_owned())
                    })
            }
        }
    }
}
