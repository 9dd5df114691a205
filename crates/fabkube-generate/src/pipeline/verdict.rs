//! What `check`, `render`, `plan` and `apply` say about a project, beyond what generating it finds.
//! Backups and repairs skip this, because they must also work for a network with such faults.

use super::{Generated, bundle, note_unnamed};
use crate::chaincode;
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::network::Network;
use fabkube_model::network::agent::Jobs;
use fabkube_model::project::Project;

/// Reports what would not work after a deployment. The result does not depend on whether keys and
/// blocks are stored or were generated in memory.
pub fn judge(
    project: &Project,
    generated: &Generated,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let network = &generated.network;
    generated.warn_of_pending_changes(problems);
    try_channels(generated, problems)?;
    chaincode::check_sources(network, problems)?;
    note_unnamed(project, network, problems)?;
    problems.stop_on_errors()
}

/// Whether [`judge`] or [`check_jobs`] can refuse this network. A run that writes keys must
/// then rehearse first, which other networks are spared because it doubles the time.
pub fn may_be_refused(network: &Network, problems: &Problems) -> bool {
    problems.is_strict() || network.agents.jobs == Jobs::Undecided || !network.chaincodes.is_empty()
}

/// Tries each channel and its chaincodes with the project's identities.
pub fn try_channels(generated: &Generated, problems: &mut Problems) -> Result<(), Stop> {
    let network = &generated.network;
    let configs = bundle::configs(generated, problems)?;
    for channel in &network.channels {
        problems.extend(configs[&channel.name].problems(network, channel));
    }
    Ok(())
}

/// The administrators' keys must not reach a cluster by surprise. `apply` deploys no Jobs, so it
/// does not ask.
pub fn check_jobs(network: &Network, problems: &mut Problems) {
    if network.agents.jobs == Jobs::Undecided {
        let message = "the manifests now include Jobs and the administrators' keys, but this \
                       project has not chosen whether it wants them";
        let help = "write `jobs: {enabled: true}` in values.yaml, so that `kubectl apply` is \
                    enough; or `jobs: {enabled: false}` to keep these keys out of the cluster, if \
                    you run `fabkube apply`";
        problems.push(Problem::new(Code::JobsUndecided, message).help(help));
    }
}
