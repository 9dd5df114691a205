//! Checks the public files of an external organization.

use super::folder::MspCheck;
use crate::msp::chains::Authorities;
use crate::msp::folder::{MspFolder, PemFile};
use crate::msp::ou_config::OuConfig;
use crate::x509::certificate::Certificate;
use crate::x509::issue;
use crate::x509::profile::Usage;
use fabkube_diagnostics::{Problem, Problems, Severity};
use fabkube_network::FabricVersion;
use std::collections::BTreeMap;
use std::path::Path;

/// Checks that public files, given by their paths in the org's folder, are a valid MSP of one
/// organization; returns the reason if not. The rules are Fabric's, because no orderer accepts a
/// channel with an MSP that Fabric rejects.
pub fn check_external_msp(
    files: &BTreeMap<String, String>,
    fabric_version: FabricVersion,
) -> Result<(), String> {
    let msp = MspFolder::from_files(
        files
            .iter()
            .map(|(path, text)| (Path::new(path), text.as_bytes())),
    );
    let identity_cas = Authorities::from_msp(&msp, Usage::Identity);
    let tls_cas = Authorities::from_msp(&msp, Usage::Tls);

    for (path, text) in files {
        if path == "msp/config.yaml" || path.starts_with("msp/crls/") {
            continue;
        }
        let certificate = Certificate::parse(text.as_bytes())
            .map_err(|reason| format!("`{path}` is not a valid certificate: {reason}"))?;
        let components: Vec<_> = path.split('/').collect();
        // Only the certificates of nodes have to be checked against the CAs here.
        let issuers = match components.as_slice() {
            [_nodes_dir, _node, "msp", "signcerts", _file] => &identity_cas,
            [_nodes_dir, _node, "tls", "server.crt"] => &tls_cas,
            _ => continue,
        };
        if !certificate.is_issued_by_one_of(issuers.iter()) {
            return Err(format!(
                "the certificate of `{}` was not issued by its CAs",
                certificate.common_name
            ));
        }
    }

    if identity_cas.roots.is_empty() {
        return Err("it has no CA certificate".to_owned());
    }
    let expired_root = identity_cas
        .roots
        .iter()
        .chain(&tls_cas.roots)
        .find(|root| root.not_after < issue::now());
    if let Some(root) = expired_root {
        return Err(format!("the CA `{}` has expired", root.common_name));
    }

    let msp_check = MspCheck {
        msp: &msp,
        ou_config: &read_ou_config(&msp, &identity_cas)?,
        will_get_admins: false,
        fabric_version,
    };
    let first_error = msp_check
        .findings()
        .into_iter()
        .find(|finding| finding.code.severity() == Severity::Error);
    match first_error {
        Some(finding) => Err(finding.message),
        None => Ok(()),
    }
}

/// Reads `config.yaml`, and checks that its OUs name only CAs of the MSP.
fn read_ou_config(msp: &MspFolder, identity_cas: &Authorities) -> Result<OuConfig, String> {
    let mut problems = Problems::new();
    let file = Path::new("msp/config.yaml");
    let config = OuConfig::read(file, msp.config_yaml.as_ref(), &mut problems);
    let first_error = problems
        .iter()
        .find(|problem| problem.severity == Severity::Error);
    if let Some(Problem { message, .. }) = first_error {
        return Err(format!("its `msp/config.yaml` cannot be read: {message}"));
    }

    let role_ous = config.role_ous().into_iter().map(|(_role, ou)| ou);
    for ou in config.required_ous().iter().chain(role_ous) {
        let ca_path = ou.ca_path();
        let accepts_any_ca = ca_path.is_empty();
        if accepts_any_ca {
            continue;
        }
        let is_accepted = if let Some(Ok(ca)) = msp.file_at(ca_path).map(PemFile::certificate) {
            identity_cas.contains(ca)
        } else {
            // Fabric ignores a node OU's missing certificate, and many MSPs rely on that. So only
            // require that the path points into a certificate folder.
            msp.resolve_certificate_path(ca_path).is_some()
        };
        if !is_accepted {
            return Err(format!(
                "its `msp/config.yaml` names `{ca_path}`, which is not one of its CA certificates"
            ));
        }
    }
    Ok(config)
}
