//! Builds packages for `peer lifecycle chaincode install`, and for Fabric 1.4 in its own format.

use super::archive::Archive;
use super::source;
use crate::channel;
use crate::crypto::TlsChains;
use fabkube_model::diag::{Problems, Stop};
use fabkube_model::network::{Chaincode, Install, Lifecycle, PackageContent, ServerTls};
use serde_json::json;
use sha2::{Digest, Sha256};

/// A package as an org installs it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Package {
    /// The package ID, by which peers also find a chaincode's server.
    pub id: String,
    pub label: String,
    pub bytes: Vec<u8>,
    /// The extension of its file name.
    extension: &'static str,
}

impl Package {
    /// Its file name for an org.
    pub fn file(&self, msp_id: &str) -> String {
        format!("{msp_id}.{}.{}", self.label, self.extension)
    }
}

/// The package of one org; `None` if it cannot be built, which is reported, or if it needs a CA that
/// is not in `chains` yet.
pub(crate) fn pack(
    chaincode: &Chaincode,
    install: &Install,
    chains: &TlsChains,
    problems: &mut Problems,
) -> Result<Option<Package>, Stop> {
    let mut code = Archive::new();
    let (kind, path) = match &install.content {
        PackageContent::Service { address, tls, .. } => {
            let roots = match tls {
                ServerTls::Off => None,
                ServerTls::On => {
                    let Some(chain) = chains.get(&install.org) else {
                        return Ok(None);
                    };
                    Some(chain.clone())
                }
            };
            code.add("connection.json", connection(address, roots).as_bytes())?;
            ("ccaas", String::new())
        }
        PackageContent::Job { image, digest, .. } => {
            // fabric-builder-k8s `internal/util/files.go`, ImageJSON.
            let content = json!({ "name": image, "digest": digest });
            code.add("image.json", content.to_string().as_bytes())?;
            ("k8s", String::new())
        }
        PackageContent::Source { language, path } => {
            let lifecycle = chaincode.lifecycle;
            let source = source::read(*language, lifecycle, path, &chaincode.place, problems)?;
            let Some(source) = source else {
                return Ok(None);
            };
            source::index::check_folders(chaincode, path, &source.files, problems);
            for (path, bytes) in &source.files {
                code.add(path, bytes)?;
            }
            if chaincode.lifecycle == Lifecycle::Instantiation {
                let bytes = channel::deployment(chaincode, *language, source.path, code.build()?);
                let id = format!("{}:{}", chaincode.name, chaincode.version);
                return Ok(Some(Package {
                    id,
                    label: install.label.clone(),
                    bytes,
                    extension: "cds",
                }));
            }
            (language.as_str(), source.path)
        }
    };
    if let Some(dir) = install.content.indexes() {
        let indexes = source::indexes(dir, problems)?;
        source::index::check_folders(chaincode, dir, &indexes, problems);
        for (path, bytes) in &indexes {
            code.add(path, bytes)?;
        }
    }

    let mut package = Archive::new();
    let metadata = json!({ "path": path, "type": kind, "label": install.label });
    package.add("metadata.json", metadata.to_string().as_bytes())?;
    package.add("code.tar.gz", &code.build()?)?;
    let bytes = package.build()?;
    Ok(Some(Package {
        // The ID consists of the label and a hash of the bytes (fabric
        // `core/chaincode/persistence/persistence.go`, packageID).
        id: format!("{}:{}", install.label, hex::encode(Sha256::digest(&bytes))),
        label: install.label.clone(),
        bytes,
        extension: "tgz",
    }))
}

/// How peers dial the server (fabric `core/container/externalbuilder/instance.go`,
/// ChaincodeServerUserData; each text is a Go template to `ccaas_builder`).
fn connection(address: &str, roots: Option<String>) -> String {
    let mut connection =
        json!({ "address": address, "dial_timeout": "10s", "tls_required": roots.is_some() });
    if let Some(roots) = roots {
        connection["client_auth_required"] = json!(false);
        connection["root_cert"] = json!(roots);
    }
    connection.to_string()
}
