//! Generates what a member lacks: a whole new folder, or the missing files of an existing one.

use super::{CertsToCopy, File, NewMember, NewPairs, OrgGenerator};
use crate::crypto::msp::folder::MspFolder;
use crate::crypto::store::missing::{FileSource, PublicFile};
use crate::crypto::store::reader::{self, Pair, StoredMember, StoredPair};
use crate::crypto::store::{layout, spare_keys};
use crate::crypto::x509::profile::Usage;
use fabkube_model::diag::Stop;
use fabkube_model::fs::FileMode;
use fabkube_model::store::Added;

impl OrgGenerator<'_> {
    /// Writes the folder of a member, or what it lacks. Returns its public part if the whole folder
    /// is new.
    pub(super) fn write_member(
        &self,
        made: &NewPairs<'_>,
        sources: CertsToCopy<'_>,
    ) -> Result<Option<NewMember>, Stop> {
        let member = self.members[made.missing.index];
        let dir = layout::member_dir(self.org, member);
        let mut files = Vec::new();
        for pair in &made.pairs {
            let found = self.found.members[made.missing.index].pair(pair.usage);
            spare_keys::set_aside(self.store, found)?;
            files.push(File::key(
                layout::key(self.org, member, pair.usage),
                &pair.key,
            ));
            let path = layout::certificate(self.org, member, pair.usage);
            files.push(File::public(path, &pair.certificate.pem));
        }
        files.extend(self.public_files(&made.missing.files, sources)?);
        let added = self.add(&dir, &files)?;
        if !made.pairs.is_empty() {
            self.progress.step();
        }
        if added != Added::Folder {
            return Ok(None);
        }

        files.retain(|file| file.mode == FileMode::Public);
        let relative = files
            .iter()
            .filter_map(|file| Some((file.path.strip_prefix(&dir).ok()?, file.bytes)));
        let tls_ca_path = layout::tls_ca(self.org, member);
        let tls_ca = files.iter().find(|file| file.path == tls_ca_path);
        Ok(Some(NewMember {
            msp: MspFolder::from_files(relative),
            tls_ca: tls_ca.map(|file| file.bytes.to_vec()),
        }))
    }

    /// The index and the files of a member after generation. `new` is the result of
    /// [`Self::write_member`]; without it, the folder is read again.
    pub(super) fn stored_member(
        &self,
        mut made: NewPairs<'_>,
        new: Option<NewMember>,
    ) -> Result<(usize, StoredMember), Stop> {
        let index = made.missing.index;
        let member = self.members[index];
        let mut whole = |usage: Usage| {
            let position = made.pairs.iter().position(|pair| pair.usage == usage)?;
            let pair = made.pairs.swap_remove(position);
            let pair = Pair::WithKey(pair.certificate, pair.key);
            let path = layout::certificate(self.org, member, usage);
            Some(StoredPair::new(path, pair))
        };
        let found = match (new, whole(Usage::Identity), whole(Usage::Tls)) {
            (Some(NewMember { msp, tls_ca }), Some(identity), Some(tls)) => StoredMember {
                msp,
                identity,
                tls,
                tls_ca,
            },
            (_, identity, tls) => {
                let stored = reader::read_member(self.org, member, self.store)?.found;
                StoredMember {
                    identity: identity.unwrap_or(stored.identity),
                    tls: tls.unwrap_or(stored.tls),
                    ..stored
                }
            }
        };
        Ok((index, found))
    }

    /// Resolves the contents of missing public files, so that they can be written.
    pub(super) fn public_files<'f>(
        &'f self,
        files: &'f [PublicFile],
        sources: CertsToCopy<'f>,
    ) -> Result<Vec<File<'f>>, Stop> {
        files
            .iter()
            .map(|file| {
                let bytes = self.content(&file.content, sources)?;
                Ok(File::public(file.path.clone(), bytes))
            })
            .collect()
    }

    fn content<'c>(
        &'c self,
        content: &'c FileSource,
        sources: CertsToCopy<'c>,
    ) -> Result<&'c [u8], Stop> {
        let bytes = match content {
            FileSource::Bytes(bytes) => Some(bytes.as_slice()),
            FileSource::Authority(authority) => Some(
                sources
                    .authorities
                    .get(*authority)
                    .certificate
                    .pem
                    .as_slice(),
            ),
            FileSource::Member(index) => match self.found.members[*index].identity.certificate() {
                Some(certificate) => Some(certificate.pem.as_slice()),
                None => sources
                    .made
                    .iter()
                    .find(|made| made.missing.index == *index)
                    .and_then(NewPairs::identity),
            },
        };
        bytes.ok_or_else(|| {
            Stop::Internal("a certificate that has to be copied was not generated".to_owned())
        })
    }
}
