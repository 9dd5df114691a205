//! Checks an MSP folder as Fabric does when it sets up an MSP (`fabric/msp/mspimplsetup.go`).

use crate::msp::chains::Authorities;
use crate::msp::folder::{MspFolder, PemFile};
use crate::msp::ou_config::OuConfig;
use crate::x509::certificate::signature::{Signature, SignatureStatus};
use crate::x509::certificate::{Certificate, KeyKind};
use crate::x509::profile::Usage;
use crate::x509::revocation_list::RevocationList;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, advice, command};
use fabkube_network::{FabricVersion, PrincipalRole};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// A problem with a file of an MSP folder. It does not contain the folder's path, so that copies
/// have equal findings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct MspFinding {
    pub code: Code,
    pub message: String,
    /// The path of the file with the problem, relative to the MSP folder.
    pub file: PathBuf,
    pub help: Advice,
}

/// An MSP folder to check.
pub(super) struct MspCheck<'a> {
    pub msp: &'a MspFolder,
    pub ou_config: &'a OuConfig,
    /// Whether this run will add `admincerts` or `config.yaml`, so that an MSP without
    /// administrators is not a problem.
    pub will_get_admins: bool,
    pub fabric_version: FabricVersion,
}

/// The readable certificates of a folder's files, with their file names.
fn readable_certificates(files: &[PemFile]) -> Vec<(&str, &Certificate)> {
    files
        .iter()
        .filter_map(|file| Some((file.name.as_str(), file.certificate().ok()?)))
        .collect()
}

impl MspCheck<'_> {
    /// All problems with the folder's CAs, OUs, administrators and revocation lists.
    pub(super) fn findings(&self) -> Vec<MspFinding> {
        let mut findings = Vec::new();
        for usage in Usage::BOTH {
            let authorities = Authorities::from_msp(self.msp, usage);
            for (folder, files) in self.msp.ca_folders(usage) {
                for (name, certificate) in readable_certificates(files) {
                    let path = Path::new(folder).join(name);
                    if let Some(finding) = self.ca_finding(certificate, &authorities, usage, path) {
                        findings.push(finding);
                    }
                }
            }
        }

        findings.extend(self.ou_certificate_findings());
        findings.extend(self.admin_findings());
        findings.extend(
            self.msp
                .crls
                .iter()
                .filter_map(|file| self.crl_finding(file)),
        );
        findings
    }

    fn crl_finding(&self, file: &PemFile) -> Option<MspFinding> {
        let may_be_from_msp_ca = |crl: &RevocationList| {
            Usage::BOTH
                .into_iter()
                .flat_map(|usage| self.msp.issuers(usage))
                .any(|issuer| crl.verify_issuer(issuer) != SignatureStatus::Invalid)
        };
        let (code, detail) = match RevocationList::parse(&file.bytes) {
            Ok(crl) if may_be_from_msp_ca(&crl) => return None,
            Ok(_) => (
                Code::IgnoredMspFile,
                "was not issued by a CA of the MSP, so Fabric ignores it".to_owned(),
            ),
            Err(reason) => (
                Code::InvalidCrl,
                format!("{reason}, so Fabric would refuse all members"),
            ),
        };
        Some(MspFinding {
            code,
            message: format!("the revocation list `{}` {detail}", file.name),
            file: Path::new("crls").join(&file.name),
            help: advice!(
                "move it out of the folder, and revoke its certificates with {} or with your \
                 Fabric CA",
                command::fabkube("crypto revoke")
            ),
        })
    }

    /// The reason why Fabric, or Go's TLS, rejects a certificate as a CA.
    fn ca_finding(
        &self,
        certificate: &Certificate,
        authorities: &Authorities,
        usage: Usage,
        file: PathBuf,
    ) -> Option<MspFinding> {
        let name = &certificate.common_name;
        let key_kind = &certificate.key_kind;
        let is_valid_ca = certificate.is_ca
            && certificate.may_sign_certificates
            && certificate.subject_key_id.is_some();
        let is_root = authorities
            .roots
            .iter()
            .any(|root| root.is_same_as(certificate));
        let lacks_server_auth = certificate
            .extended_usage
            .is_some_and(|usages| !usages.has_server_auth);

        let (code, message, help) = if !self.supports_key_kind(key_kind, usage) {
            (
                Code::UnsupportedKeyType,
                format!(
                    "`{name}` is used as a CA, but has a key of type {key_kind}, which Fabric {} \
                     does not support",
                    self.fabric_version
                ),
                "issue the certificates with a CA that has an ECDSA P-256 key, and put that CA's \
                 certificate there",
            )
        } else if !is_valid_ca {
            (
                Code::InvalidCa,
                format!(
                    "`{name}` is used as a CA, but its certificate lacks `CA:TRUE`, `keyCertSign` \
                     or a subject key identifier"
                ),
                "if it is not a CA, move the file out of the folder; otherwise have its \
                 certificate reissued for the same key, with all three",
            )
        } else if lacks_server_auth {
            (
                Code::MissingKeyUsages,
                format!(
                    "`{name}` is used as a CA, but its extended key usages lack `serverAuth`, \
                     which Fabric requires in the whole chain"
                ),
                "have the CA's certificate reissued for the same key, with `serverAuth` or \
                 without extended key usages",
            )
        } else if is_root && usage == Usage::Identity && !self.accepts_as_root(certificate) {
            (
                Code::RootNotSelfSigned,
                format!(
                    "`{name}` is used as a root CA, but is not self-signed, which Fabric requires"
                ),
                "move this certificate from `cacerts` to `intermediatecerts`, and put its root \
                 CA's certificate into `cacerts`; if the org's `ca` folder contains this CA, add \
                 the certificates of all CAs above it to that folder",
            )
        } else if let Err(error) = authorities.unique_chain(certificate) {
            (
                error.code(),
                format!("the certificate of the CA {}", error.message(certificate)),
                error.help(),
            )
        } else {
            return None;
        };

        Some(MspFinding {
            code,
            message,
            file,
            help: help.into(),
        })
    }

    /// Whether Fabric reads an MSP with such a CA key (`bccsp/sw/keyimport.go`). For TLS, only Go
    /// has to support it.
    fn supports_key_kind(&self, kind: &KeyKind, usage: Usage) -> bool {
        match kind {
            KeyKind::Ecdsa(_) | KeyKind::Rsa(_) => true,
            KeyKind::Ed25519 => usage == Usage::Tls || self.fabric_version.major >= 3,
            KeyKind::Other(_) => false,
        }
    }

    /// Whether Fabric accepts a certificate as a root CA. Since 2.0, it rewrites high-S signatures,
    /// and therefore requires ECDSA-signed roots to be self-signed (`sanitizeCert`).
    fn accepts_as_root(&self, root: &Certificate) -> bool {
        self.fabric_version.major < 2
            || !root.signature().is_some_and(Signature::is_ecdsa)
            || root.verify_signed_by(root) != SignatureStatus::Invalid
    }

    /// Checks the certificates that node OUs name, grouped by path because usually all OUs name the
    /// same one.
    fn ou_certificate_findings(&self) -> Vec<MspFinding> {
        let authorities = Authorities::from_msp(self.msp, Usage::Identity);
        let mut ou_names_by_ca_path: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for (_, ou) in self.ou_config.role_ous() {
            if !ou.ca_path().is_empty() {
                let quoted_ou_names = ou_names_by_ca_path.entry(ou.ca_path()).or_default();
                quoted_ou_names.push(format!("`{}`", ou.name()));
            }
        }

        let mut findings = Vec::new();
        for (ca_path, quoted_ou_names) in ou_names_by_ca_path {
            let (code, detail) = match self.msp.file_at(ca_path).map(PemFile::certificate) {
                None => (Code::MissingOuCertificate, "it does not exist"),
                Some(Ok(certificate)) if !authorities.contains(certificate) => (
                    Code::OuWithUnknownCa,
                    "it is not in `cacerts` or `intermediatecerts`",
                ),
                // The file holds a CA of the MSP, or is damaged. Another check reports damage.
                Some(_) => continue,
            };
            findings.push(MspFinding {
                code,
                message: format!(
                    "`NodeOUs` uses the certificate `{ca_path}` for {}, but {detail}",
                    quoted_ou_names.join(", ")
                ),
                file: PathBuf::from("config.yaml"),
                help: advice!(
                    "set `Certificate` to the certificate of the CA that issues the org's \
                     identities: `cacerts/FILE` or `intermediatecerts/FILE`"
                ),
            });
        }
        findings
    }

    /// The problems of an MSP without administrators, or with one that Fabric rejects when it sets
    /// up the MSP.
    fn admin_findings(&self) -> Vec<MspFinding> {
        let role_ous = self.ou_config.role_ous();
        let has_admin_ou = role_ous
            .iter()
            .any(|(role, _)| *role == PrincipalRole::Admin);
        if self.msp.admincerts.is_empty() && !has_admin_ou && !self.will_get_admins {
            return vec![MspFinding {
                code: Code::MspWithoutAdmins,
                message: "the MSP has no administrators: `admincerts` is empty, and no node OU \
                          defines them"
                    .to_owned(),
                file: PathBuf::from("admincerts"),
                help: advice!(
                    "put an administrator's certificate into `admincerts`, or add a `config.yaml` \
                     with `AdminOUIdentifier` to the MSP folder"
                ),
            }];
        }

        let authorities = Authorities::from_msp(self.msp, Usage::Identity);
        // Skip the chain check without root CAs: they are added later, or reported as missing.
        let has_root_cas = !authorities.roots.is_empty();
        let is_admin_or_client_ou = |ou_name: &String| {
            role_ous.iter().any(|(role, ou)| {
                matches!(role, PrincipalRole::Admin | PrincipalRole::Client) && ou.name() == ou_name
            })
        };
        let mut findings = Vec::new();
        for (file_name, certificate) in readable_certificates(&self.msp.admincerts) {
            let lacks_required_ou = !role_ous.is_empty()
                && !certificate
                    .organizational_units
                    .iter()
                    .any(is_admin_or_client_ou);
            let (code, name_and_fault) =
                if has_root_cas && let Err(error) = authorities.unique_chain(certificate) {
                    (error.code(), error.message(certificate))
                } else if lacks_required_ou {
                    let name_and_fault = format!(
                        "`{}` has neither the client OU nor the administrator OU, but NodeOUs are \
                         enabled",
                        certificate.common_name
                    );
                    (Code::RefusedIdentity, name_and_fault)
                } else {
                    continue;
                };
            findings.push(MspFinding {
                code,
                message: format!("the certificate of the administrator {name_and_fault}"),
                file: Path::new("admincerts").join(file_name),
                help: advice!(
                    "have a CA of the MSP reissue the certificate with `OU=admin`, or move it out \
                     of `admincerts`"
                ),
            });
        }
        findings
    }
}
