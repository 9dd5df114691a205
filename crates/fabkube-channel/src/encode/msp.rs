//! Encodes the `MSP` value of an org: the public part of its MSP folder (fabric
//! `msp/configbuilder.go`).

use super::input::EncodingInput;
use crate::file::none_if_folder;
use fabkube_crypto::{MspFolder, OuConfig, OuIdentifier, PemFile, RoleOus};
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice, command};
use fabkube_fs::Dir;
use fabkube_network::{MemberOrg, MspSource};
use fabric_proto::msp::{
    FabricCryptoConfig, FabricMspConfig, FabricNodeOus, FabricOuIdentifier, IdemixMspConfig,
    MSP_FABRIC, MSP_IDEMIX, MspConfig,
};
use prost::Message;
use std::path::{Path, PathBuf};

/// Encodes the MSP of an org, from the store or from a folder elsewhere. Reports missing files.
pub(super) fn new_msp_config(
    org: &MemberOrg,
    encoding: EncodingInput<'_>,
    problems: &mut Problems,
) -> Result<MspConfig, Stop> {
    match &org.msp {
        MspSource::Org(id) => {
            let msp_path = encoding.network.org(*id).dir().join("msp");
            let files = &encoding.public_material.org(*id).msp;
            MspEncoder {
                org,
                msp_path,
                files,
                external_dir: None,
            }
            .encode(problems)
        }
        MspSource::Folder(dir) => external_msp_config(org, dir, problems),
        MspSource::Idemix(dir) => idemix_msp_config(org, dir, problems),
    }
}

/// Encodes the MSP of an Idemix issuer from the public keys in `dir` (fabric
/// `msp/configbuilder.go`, `GetIdemixMspConfig`). configtxgen would also publish a signer's secret
/// from this folder; fabkube leaves it out.
pub(super) fn idemix_msp_config(
    org: &MemberOrg,
    dir: &Path,
    problems: &mut Problems,
) -> Result<MspConfig, Stop> {
    let key_dir = Dir::at_any_path(&dir.join("msp"))?;
    let config = IdemixMspConfig {
        name: org.msp_id.clone(),
        ipk: read_idemix_key(org, &key_dir, "IssuerPublicKey", problems)?,
        signer: None,
        revocation_pk: read_idemix_key(org, &key_dir, "RevocationPublicKey", problems)?,
        epoch: 0,
    };
    Ok(MspConfig {
        r#type: MSP_IDEMIX,
        config: config.encode_to_vec(),
    })
}

/// Reads a public key of an Idemix issuer. Empty if it is missing, which is reported.
fn read_idemix_key(
    org: &MemberOrg,
    dir: &Dir,
    file_name: &str,
    problems: &mut Problems,
) -> Result<Vec<u8>, Stop> {
    let path = Path::new(file_name);
    dir.check_not_disguised_by_link(path)?;
    if let Some(bytes) = none_if_folder(dir.read(path))? {
        return Ok(bytes);
    }

    let message = format!(
        "the Idemix key `{}` of `{}` was not found",
        dir.display_path(path).display(),
        org.name
    );
    let help = "`MSPDir` of an Idemix MSP must contain the folder `msp` with IssuerPublicKey and \
                RevocationPublicKey, as created by idemixgen";
    problems.report_at(Code::MissingMsp, &org.place, message, help);
    // Continue with a placeholder, so that one run reports all errors.
    Ok(Vec::new())
}

/// The problem of an org whose MSP folder is missing.
pub(super) fn missing_msp_folder_problem(org: &MemberOrg, dir: &Path) -> Problem {
    let message = format!(
        "the MSP folder `{}` of `{}` was not found",
        dir.display(),
        org.name
    );
    Problem::new(Code::MissingMsp, message).at(&org.place)
}

/// Encodes the verifying MSP in a folder outside the store. If the folder is missing, reports that
/// and returns an empty MSP.
pub(super) fn external_msp_config(
    org: &MemberOrg,
    msp_path: &Path,
    problems: &mut Problems,
) -> Result<MspConfig, Stop> {
    let external_dir = Dir::at_any_path(msp_path)?;
    if !external_dir.is_dir(Dir::itself())? {
        problems.push(missing_msp_folder_problem(org, msp_path).help(advice!(
            "if the org is yours, list it in crypto-config.yaml, and end `MSPDir` with \
             `peerOrganizations/<Domain>/msp` or `ordererOrganizations/<Domain>/msp`\n\
             if another company runs it, import the file that it exported: {}",
            command::fabkube("import FILE")
        )));
        // Continue with a placeholder, so that one run reports all errors.
        return Ok(MspConfig::default());
    }

    let msp_files = MspFolder::read_external(msp_path, problems)?;
    MspEncoder {
        org,
        msp_path: msp_path.to_path_buf(),
        files: &msp_files,
        external_dir: Some(&external_dir),
    }
    .encode(problems)
}

/// The MSP folder of an org, ready for encoding.
struct MspEncoder<'a> {
    pub org: &'a MemberOrg,
    /// The path of the MSP folder, for messages.
    pub msp_path: PathBuf,
    pub files: &'a MspFolder,
    /// The opened folder, or `None` if the MSP is in the store. `config.yaml` can name certificates
    /// anywhere in it.
    pub external_dir: Option<&'a Dir>,
}

impl MspEncoder<'_> {
    /// Reports problems of a folder elsewhere. `crypto` has already reported those of the store.
    fn report_if_outside_store(&self, problem: Problem, problems: &mut Problems) {
        if self.external_dir.is_some() {
            problems.push(problem);
        }
    }

    fn encode(&self, problems: &mut Problems) -> Result<MspConfig, Stop> {
        let root_certs = file_contents(&self.files.cacerts);
        if root_certs.is_empty() {
            self.report_if_outside_store(self.missing_ca_problem(), problems);
        }

        let tls_root_certs = file_contents(&self.files.tlscacerts);
        // Fabric reads TLS intermediate certificates only if there are TLS root certificates.
        let tls_intermediate_certs = if tls_root_certs.is_empty() {
            Vec::new()
        } else {
            file_contents(&self.files.tlsintermediatecerts)
        };
        let OuConfig {
            organizational_unit_identifiers,
            node_ous,
        } = self.read_ou_config(problems);

        let config = FabricMspConfig {
            name: self.org.msp_id.clone(),
            root_certs,
            intermediate_certs: file_contents(&self.files.intermediatecerts),
            admins: file_contents(&self.files.admincerts),
            revocation_list: file_contents(&self.files.crls),
            signing_identity: None,
            organizational_unit_identifiers: self.encode_ou_identifiers(
                organizational_unit_identifiers.unwrap_or_default(),
                problems,
            )?,
            crypto_config: Some(FabricCryptoConfig {
                signature_hash_family: "SHA2".into(),
                identity_identifier_hash_function: "SHA256".into(),
            }),
            tls_root_certs,
            tls_intermediate_certs,
            fabric_node_ous: node_ous
                .filter(|node_ous| node_ous.enable == Some(true))
                .map(|node_ous| self.encode_node_ous(node_ous, problems))
                .transpose()?,
        };
        Ok(MspConfig {
            r#type: MSP_FABRIC,
            config: config.encode_to_vec(),
        })
    }

    fn missing_ca_problem(&self) -> Problem {
        let dir = self.msp_path.display();
        let message = format!("`{dir}` has no CA certificate in `cacerts`");
        let help = "set `MSPDir` to an `msp` folder that has the organization's CA certificate in \
                    `cacerts`";
        Problem::new(Code::MissingMsp, message)
            .at(&self.org.place)
            .help(help)
    }

    fn read_ou_config(&self, problems: &mut Problems) -> OuConfig {
        let config_file = self.files.config_yaml.as_ref();
        match self.external_dir {
            Some(dir) => {
                let path = dir.display_path(Path::new("config.yaml"));
                OuConfig::read(&path, config_file, problems)
            }
            // `crypto` reports the errors in the project's own MSPs.
            None => OuConfig::parse_or_default(config_file),
        }
    }

    fn encode_ou_identifiers(
        &self,
        configured_identifiers: Vec<OuIdentifier>,
        problems: &mut Problems,
    ) -> Result<Vec<FabricOuIdentifier>, Stop> {
        let mut identifiers = Vec::new();
        for identifier in configured_identifiers {
            let certificate_path = identifier.certificate.unwrap_or_default();
            let ou_name = identifier.organizational_unit_identifier;
            if let Some(certificate) = self.certificate_at(&certificate_path)? {
                identifiers.push(FabricOuIdentifier {
                    certificate,
                    organizational_unit_identifier: ou_name.unwrap_or_default(),
                });
            } else {
                let config_entry = "an organizational unit identifier";
                self.report_missing_certificate(
                    Code::MissingCertificate,
                    &certificate_path,
                    config_entry,
                    problems,
                );
            }
        }
        Ok(identifiers)
    }

    fn encode_node_ous(
        &self,
        node_ous: RoleOus,
        problems: &mut Problems,
    ) -> Result<FabricNodeOus, Stop> {
        Ok(FabricNodeOus {
            enable: true,
            client_ou_identifier: self.encode_node_ou(node_ous.client, problems)?,
            peer_ou_identifier: self.encode_node_ou(node_ous.peer, problems)?,
            admin_ou_identifier: self.encode_node_ou(node_ous.admin, problems)?,
            orderer_ou_identifier: self.encode_node_ou(node_ous.orderer, problems)?,
        })
    }

    /// Encodes the OU of one role; `None` if it has no name. If the certificate is missing, leaves
    /// it out, and Fabric accepts any CA of the MSP.
    fn encode_node_ou(
        &self,
        identifier: Option<OuIdentifier>,
        problems: &mut Problems,
    ) -> Result<Option<FabricOuIdentifier>, Stop> {
        let identifier = identifier.unwrap_or_default();
        let Some(ou_name) = identifier
            .organizational_unit_identifier
            .filter(|ou_name| !ou_name.is_empty())
        else {
            return Ok(None);
        };

        let certificate_path = identifier.certificate.unwrap_or_default();
        let certificate = self.certificate_at(&certificate_path)?;
        // A node OU does not have to name a certificate.
        let names_certificate = !certificate_path.is_empty();
        if names_certificate && certificate.is_none() {
            let config_entry = format!("the node OU `{ou_name}`");
            self.report_missing_certificate(
                Code::MissingOuCertificate,
                &certificate_path,
                &config_entry,
                problems,
            );
        }
        Ok(Some(FabricOuIdentifier {
            certificate: certificate.unwrap_or_default(),
            organizational_unit_identifier: ou_name,
        }))
    }

    /// Reports a certificate that `config.yaml` names, but that does not exist.
    fn report_missing_certificate(
        &self,
        code: Code,
        path: &str,
        config_entry: &str,
        problems: &mut Problems,
    ) {
        let message = format!(
            "the certificate `{path}` of {config_entry} was not found in `{}`",
            self.msp_path.display()
        );
        let config_place = Place::file(&self.msp_path.join("config.yaml"));
        let problem = Problem::new(code, message)
            .at_places([config_place, self.org.place.clone()])
            .help(
                "set `Certificate` to a file that exists in the MSP folder, such as \
                 `cacerts/FILE.pem`",
            );
        self.report_if_outside_store(problem, problems);
    }

    /// Reads a certificate that `config.yaml` names by its path within the MSP folder.
    fn certificate_at(&self, path: &str) -> Result<Option<Vec<u8>>, Stop> {
        if let Some((files, name)) = self.files.resolve_certificate_path(path) {
            let file = files.iter().find(|file| name == file.name.as_str());
            return Ok(file.map(|file| file.bytes.clone()));
        }
        let Some(dir) = self.external_dir else {
            return Ok(None);
        };
        let bytes = none_if_folder(dir.read(path.trim_start_matches('/').as_ref()))?;
        Ok(bytes.and_then(fabkube_crypto::keep_public_pem_blocks))
    }
}

fn file_contents(files: &[PemFile]) -> Vec<Vec<u8>> {
    files.iter().map(|file| file.bytes.clone()).collect()
}
