//! Checks that all sources in network.yaml can be packed.

use super::source;
use fabkube_model::diag::{Problems, Severity, Stop};
use fabkube_model::network::{Content, Network};

/// Warns of sources that cannot be packed. Manifests do not need them, but installing the
/// chaincodes does.
pub fn check_sources(network: &Network, problems: &mut Problems) -> Result<(), Stop> {
    let mut found = Problems::new();
    for chaincode in network.installed_chaincodes() {
        // The sources are the same for all orgs.
        let source = chaincode
            .installs
            .iter()
            .find_map(|install| match &install.content {
                Content::Source { language, path } => Some((*language, path)),
                Content::Service { .. } | Content::Job { .. } => None,
            });
        if let Some((language, path)) = source {
            source::read(
                language,
                chaincode.lifecycle,
                path,
                &chaincode.place,
                &mut found,
            )?;
        }
    }
    for problem in found.iter() {
        let mut problem = problem.clone();
        problem.severity = problem.severity.max(Severity::Warning);
        problems.push(problem);
    }
    Ok(())
}
