//! Checks the public files of an external organization.

use super::folder::{Folder, authorities};
use crate::crypto::certificate::Certificate;
use crate::crypto::issue;
use crate::crypto::msp::MspFolder;
use crate::crypto::ou_config::OuConfig;
use crate::crypto::plan::Usage;
use fabkube_model::diag::{Problems, Severity};
use fabkube_model::network::FabricVersion;
use std::collections::BTreeMap;
use std::path::Path;

/// Checks that public files, given by their paths in the org's folder, are a valid MSP of one
/// organization; returns the reason if not. The rules are Fabric's, because no orderer accepts a
/// channel with an MSP that Fabric rejects.
pub fn check_of_others(
    files: &BTreeMap<String, String>,
    fabric_version: FabricVersion,
) -> Result<(), String> {
    let msp = MspFolder::among(
        files
            .iter()
            .map(|(path, text)| (Path::new(path), text.as_bytes())),
    );
    let [identity, tls] = Usage::BOTH.map(|usage| authorities(&msp, usage));
    for (path, text) in files
        .iter()
        .filter(|(path, _)| *path != "msp/config.yaml" && !path.starts_with("msp/crls/"))
    {
        let certificate = Certificate::parse(text.as_bytes())
            .map_err(|reason| format!("`{path}` is not a valid certificate: {reason}"))?;
        let issuers = match path.split('/').collect::<Vec<_>>().as_slice() {
            [_, _, "msp", "signcerts", _] => &identity,
            [_, _, "tls", "server.crt"] => &tls,
            _ => continue,
        };
        if !certificate.is_issued_by_one_of(issuers.all()) {
            return Err(format!(
                "the certificate of `{}` was not issued by its CAs",
                certificate.common_name
            ));
        }
    }
    if identity.roots.is_empty() {
        return Err("it has no CA certificate".to_owned());
    }
    let mut roots = identity.roots.iter().chain(&tls.roots);
    if let Some(root) = roots.find(|root| root.not_after < issue::now()) {
        return Err(format!("the CA `{}` has expired", root.common_name));
    }
    let mut problems = Problems::new();
    let file = Path::new("msp/config.yaml");
    let config = OuConfig::read(file, msp.config.as_ref(), &mut problems);
    let is_error = |severity| severity == Severity::Error;
    if let Some(problem) = problems.iter().find(|problem| is_error(problem.severity)) {
        return Err(format!(
            "its `msp/config.yaml` cannot be read: {}",
            problem.message
        ));
    }
    let units = config.organizational_unit_identifiers.iter().flatten();
    let roles = config.roles();
    for unit in units.chain(roles.iter().map(|(_, unit)| *unit)) {
        let path = unit.path();
        let named = msp.file(path).and_then(|file| file.certificate().ok());
        let is_authority = |named: &Certificate| identity.all().any(|ca| ca.is_same_as(named));
        // Fabric ignores a missing certificate of a node OU, and many MSPs have such a path.
        let is_missing = named.is_none() && (path.is_empty() || msp.at(path).is_some());
        if !is_missing && !named.is_some_and(is_authority) {
            return Err(format!(
                "its `msp/config.yaml` names `{path}`, which is not one of its CA certificates"
            ));
        }
    }

    let folder = Folder {
        msp: &msp,
        config: &config,
        admins_to_come: false,
        fabric_version,
    };
    let mut findings = folder.findings().into_iter();
    match findings.find(|finding| is_error(finding.code.severity())) {
        Some(finding) => Err(finding.message),
        None => Ok(()),
    }
}
