//! What a pipeline was written for. A comment in its script records that for the next run.

use clap::ValueEnum;
use fabkube_crypto::{CertificateEntry, EntryRole};
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice, command};
use fabkube_network::Network;
use fabkube_project::Project;
use fabkube_project::store::Store;
use serde::{Deserialize, Serialize};
use time::Duration;

/// The path of the script in the project.
pub(super) const SCRIPT: &str = "ci/fabkube.sh";
pub(super) const SETTINGS_PREFIX: &str = "# Settings: ";
/// The service's environment with the secrets of the renewal.
pub(super) const RENEWAL_ENVIRONMENT: &str = "fabkube-renewal";
/// The service's environment for a project that has none.
pub(super) const DEFAULT_ENVIRONMENT: &str = "production";

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Service {
    Github,
    Gitlab,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Settings {
    pub service: Service,
    /// The service's environments, in the order of their deployment.
    pub environments: Vec<String>,
    /// Whether the project has environments of these names.
    pub has_environments: bool,
    /// The environments whose certificates the pipeline renews.
    pub renewed: Vec<String>,
    pub source: String,
    pub branch: String,
    pub runner: Option<String>,
    /// The path from the repository to the project: empty, or with a final slash.
    pub folder: String,
    /// The folder of the keys, in a project without environments.
    pub key_dir: String,
}

impl Settings {
    /// The settings of the project's pipeline; `None` if it has none, or they are unreadable.
    pub(super) fn read(project: &Project) -> Result<Option<Self>, Stop> {
        let path = project.user_path(project.shared_path(SCRIPT));
        let bytes = fabkube_fs::named::read(&path)?.unwrap_or_default();
        Ok(String::from_utf8_lossy(&bytes)
            .lines()
            .find_map(|line| serde_json::from_str(line.strip_prefix(SETTINGS_PREFIX)?).ok()))
    }

    /// The networks that the pipeline deploys, in their order.
    pub(super) fn select_deployed(
        &self,
        mut networks: Vec<(Project, Network)>,
    ) -> Vec<(Project, Network)> {
        let position = |(project, _): &(Project, Network)| {
            self.environments
                .iter()
                .position(|name| *name == environment_of(project))
        };
        networks.retain(|network| position(network).is_some());
        networks.sort_by_key(position);
        networks
    }
}

/// The name of a network's environment on the service.
pub(super) fn environment_of(project: &Project) -> String {
    let name = project.environment.as_deref();
    name.unwrap_or(DEFAULT_ENVIRONMENT).to_owned()
}

/// Whether a certificate ends before a CA whose key the project has. Any other needs a person.
pub(super) fn needs_renewals(project: &Project, network: &Network) -> Result<bool, Stop> {
    let crypto_dir = project.crypto_dir();
    let store = Store::open(&crypto_dir)?;
    let entries = fabkube_crypto::list_certificates(network, &store, &mut Problems::new())?;
    let sealed_files = fabkube_crypto::sealed_files(&store)?;
    let end_of = |entry: &CertificateEntry| Some(entry.certificate.as_ref()?.not_after);

    for ca in entries.iter().filter(|entry| entry.role == EntryRole::Ca) {
        let dir = fabkube_fs::parent(ca.path.strip_prefix(&crypto_dir).unwrap_or(&ca.path));
        let has_key = sealed_files
            .iter()
            .any(|file| file.key_path.starts_with(dir))
            || store
                .list(dir)?
                .iter()
                .any(|name| fabkube_fs::is_key_file(&dir.join(name)));
        let issued = entries.iter().filter(|entry| {
            let is_in_use = !entry.is_revoked && entry.role != EntryRole::NonIssuingCa;
            is_in_use && entry.org == ca.org && entry.usage == ca.usage
        });
        // Other tools issue with the same lifetime as the CA's, but at another moment.
        if has_key
            && issued
                .filter_map(end_of)
                .any(|end| Some(end + Duration::DAY) < end_of(ca))
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Warns if the project's pipeline deploys this network, but would let its certificates expire.
pub(crate) fn check_renewal(
    project: &Project,
    network: &Network,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let name = environment_of(project);
    if let Some(settings) = Settings::read(project)?
        && settings.environments.contains(&name)
        && !settings.renewed.contains(&name)
        && needs_renewals(project, network)?
    {
        let message = "a certificate ends before its CA, but the pipeline renews none";
        let help = advice!(
            "run {}, which adds the renewal",
            command::fabkube("ci").without_user_option("-e")
        );
        let place = Place::file(&project.shared_path(SCRIPT));
        problems.push(
            Problem::new(Code::PipelineWithoutRenewal, message)
                .at(&place)
                .help(help),
        );
    }
    Ok(())
}
