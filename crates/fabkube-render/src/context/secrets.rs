//! Certificates and keys as the data of Secrets, and checksums of them.

use super::{Masking, ScopeBuilder};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use fabkube_crypto::{
    MemberCerts, MemberKeys, MspFolder, PemFile, Secret, TlsCerts, UserCerts, UserKeys,
};
use fabric_proto::pem;
use serde::Serialize;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;

/// The content of a Secret, and how a pod mounts it as a folder.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct SecretVolume {
    /// The Secret's `data`: for each key, a public file in base64 or the placeholder of a secret.
    pub data: BTreeMap<String, String>,
    /// The path of each key below the mount.
    pub items: Vec<KeyToPath>,
}

impl SecretVolume {
    fn add(&mut self, key: String, path: String, value: String) {
        self.data.insert(key.clone(), value);
        self.items.push(KeyToPath { key, path });
    }
}

/// An item of a Secret volume: a key of the Secret, and the path of its file below the mount.
#[derive(Clone, Debug, Serialize)]
pub(super) struct KeyToPath {
    key: String,
    path: String,
}

/// The MSP and the TLS key pair of a node or a user, as the contents of two Secrets.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Identity {
    msp: SecretVolume,
    pub tls: SecretVolume,
    /// A checksum that changes with the content of either Secret. It is computed only from public
    /// parts.
    pub checksum: String,
}

/// The files of a TLS Secret.
struct TlsFiles<'a> {
    /// The certificates that the holder presents, as PEM; empty for a user who has none.
    chain: Vec<u8>,
    key: Option<&'a Secret>,
    ca: &'a [u8],
}

impl<'a> TlsFiles<'a> {
    fn for_server(certs: &'a TlsCerts, key: &'a Secret) -> Self {
        Self {
            chain: certs.served_chain(),
            key: Some(key),
            ca: &certs.ca,
        }
    }
}

/// The owner of an MSP folder.
#[derive(Clone, Copy)]
pub(super) enum MspOwner<'a> {
    /// An org, whose MSP only verifies: it has no private key and no certificate of its own.
    Org,
    /// A node or a user, with its signing key; `None` if that is in an HSM.
    Holder { signing_key: Option<&'a Secret> },
}

impl ScopeBuilder<'_> {
    /// A TLS key pair in the format of Kubernetes' TLS Secrets.
    pub(super) fn server_tls_volume(&self, certs: &TlsCerts, key: &Secret) -> SecretVolume {
        self.tls_volume(&TlsFiles::for_server(certs, key))
    }

    fn tls_volume(&self, files: &TlsFiles<'_>) -> SecretVolume {
        // Kubernetes requires `tls.key` in a TLS Secret, so write an empty one if there is no key.
        let private_key = match files.key {
            Some(key) => self.secret_placeholder(key),
            None => self.encode_public_text("tls.key", ""),
        };
        let data = [
            ("tls.crt", self.encode_public_file(&files.chain)),
            ("tls.key", private_key),
            ("ca.crt", self.encode_public_file(files.ca)),
        ];
        SecretVolume {
            data: data.map(|(key, value)| (key.to_owned(), value)).into(),
            items: Vec::new(),
        }
    }

    /// The contents of the MSP Secret and the TLS Secret of a node, with their checksum.
    pub(super) fn node_identity(&self, certs: &MemberCerts, keys: &MemberKeys) -> Identity {
        let tls = TlsFiles::for_server(&certs.tls, &keys.tls);
        self.identity(&certs.msp, keys.identity.as_ref(), tls)
    }

    /// The contents of the MSP Secret and the TLS Secret of a user, with their checksum.
    pub(super) fn user_identity(&self, certs: &UserCerts, keys: &UserKeys) -> Identity {
        let tls = TlsFiles {
            chain: pem::join(certs.tls_cert.iter().map(|tls| tls.pem.as_slice())),
            key: keys.tls.as_ref(),
            ca: &certs.tls_ca,
        };
        self.identity(&certs.msp, Some(&keys.identity), tls)
    }

    /// The Secrets of a holder with this signing key, which is `None` for a key in an HSM.
    fn identity(
        &self,
        folder: &MspFolder,
        signing_key: Option<&Secret>,
        tls_files: TlsFiles<'_>,
    ) -> Identity {
        let msp = self.msp_volume(folder, MspOwner::Holder { signing_key });
        let tls = self.tls_volume(&tls_files);

        let public_files = folder
            .files()
            .into_iter()
            .flat_map(|(path, bytes)| [path.into_bytes(), bytes.to_vec()]);
        let digest_bytes = |secret: &Secret| secret.digest().as_bytes().to_vec();
        let checksum_inputs = public_files
            .chain(signing_key.map(digest_bytes))
            .chain([tls_files.chain, tls_files.ca.to_vec()])
            .chain(tls_files.key.map(digest_bytes));
        Identity {
            msp,
            tls,
            checksum: self.checksum(checksum_inputs),
        }
    }

    /// The SHA-256 of `parts` as hex, which is also recorded as a value that redacted manifests
    /// leave out. With [`Masking::ForDisplay`], the text `<checksum>`.
    pub(super) fn checksum<T: AsRef<[u8]>>(&self, parts: impl IntoIterator<Item = T>) -> String {
        match self.masking {
            Masking::ForDisplay => "<checksum>".to_owned(),
            Masking::ForRendering => {
                let digest = checksum(parts);
                self.supplied_values()
                    .omitted_when_redacted
                    .add_digest(&digest);
                digest
            }
        }
    }

    /// An MSP folder as a Secret with one key per file. Mounting restores the folders.
    pub(super) fn msp_volume(&self, msp: &MspFolder, owner: MspOwner<'_>) -> SecretVolume {
        let mut volume = SecretVolume::default();
        for (folder, pem_files) in msp.folders() {
            let is_org_signcerts = folder == "signcerts" && matches!(owner, MspOwner::Org);
            // CRLs are added at the end.
            if is_org_signcerts || folder == "crls" {
                continue;
            }
            for (index, PemFile { name, bytes, .. }) in pem_files.iter().enumerate() {
                let path = format!("{folder}/{name}");
                volume.add(
                    secret_data_key(folder, index),
                    path,
                    self.encode_public_file(bytes),
                );
            }
        }

        if let Some(config) = &msp.config_yaml {
            let name = "config.yaml".to_owned();
            volume.add(name.clone(), name, self.encode_public_file(config));
        }
        if let MspOwner::Holder {
            signing_key: Some(key),
        } = owner
        {
            let path = "keystore/key.pem".to_owned();
            volume.add("key.pem".to_owned(), path, self.secret_placeholder(key));
        }

        // CRLs come last and are numbered, so that a revocation only appends an item.
        for (index, file) in msp.crls.iter().enumerate() {
            let data_key = secret_data_key("crls", index);
            let path = format!("crls/{data_key}");
            volume.add(data_key, path, self.encode_public_file(&file.bytes));
        }
        volume
    }

    /// Encodes a file in base64 for the data of a Secret, and records it as public, so that
    /// redacted manifests may show it.
    pub(super) fn encode_public_file(&self, bytes: &[u8]) -> String {
        match self.masking {
            Masking::ForDisplay => "<base64>".to_owned(),
            Masking::ForRendering => self.supplied_values().add_file(bytes),
        }
    }

    /// Encodes a short text in base64 for the data of a Secret, and records it as public only under
    /// `key`.
    pub(super) fn encode_public_text(&self, key: &str, text: &str) -> String {
        let encoded = BASE64_STANDARD.encode(text);
        self.supplied_values().add_public_entry(key, &encoded);
        encoded
    }

    /// Records a key or a password, and returns the placeholder that templates get instead of its
    /// value.
    pub(super) fn secret_placeholder(&self, secret: &Secret) -> String {
        match self.masking {
            Masking::ForDisplay => "<secret>".to_owned(),
            Masking::ForRendering => self.supplied_values().add_secret(secret),
        }
    }
}

/// The key of a Secret for a file of an MSP folder: `cacert.pem`, then `cacert-1.pem`.
fn secret_data_key(folder: &str, index: usize) -> String {
    let prefix = match folder {
        "signcerts" => "cert",
        folder => folder.trim_end_matches('s'),
    };
    match index {
        0 => format!("{prefix}.pem"),
        _ => format!("{prefix}-{index}.pem"),
    }
}

/// SHA-256 of parts, each with its length, so that different lists have different checksums.
fn checksum<T: AsRef<[u8]>>(parts: impl IntoIterator<Item = T>) -> String {
    let mut hash = Sha256::new();
    for part in parts {
        let part = part.as_ref();
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    hex::encode(hash.finalize())
}
