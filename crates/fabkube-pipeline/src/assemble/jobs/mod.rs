//! The Jobs that carry out the manifests after `kubectl apply`.

mod chaincodes;
mod channels;
mod config_maps;
mod document;
pub(crate) mod edits;
mod endorsers;
mod files;
mod refusals;

pub(super) use channels::PreparedChannel;

use super::bundle::{BundleContent, agent_files};
use crate::Generated;
use fabkube_desired::AgentBundle;
use fabkube_diagnostics::{Problems, Stop};
use fabkube_network::agent::{Agent, JobRunner};
use fabkube_network::names;
use fabkube_render::{Object, Renderer, Scope, Scripts, Templates};
use files::ScriptFiles;
use sha2::{Digest, Sha256};

/// The number of hex digits at the end of a Job's name.
const NAME_DIGEST_LENGTH: usize = 10;

/// Renders the Jobs of a network from the results of the rest of the build.
pub(super) struct JobRenderer<'a> {
    pub generated: &'a Generated,
    pub renderer: &'a Renderer<'a>,
    /// All objects of the network that were rendered before the Jobs.
    pub network_objects: &'a [Object],
    pub templates: &'a Templates,
    pub channels: &'a [PreparedChannel<'a>],
}

impl JobRenderer<'_> {
    /// Renders the Job of each namespace, and the objects that it needs. `whole_bundle` is `None`
    /// if no pod runs fabkube.
    pub(super) fn render_all(
        &self,
        content: &BundleContent,
        whole_bundle: Option<&AgentBundle>,
        problems: &mut Problems,
    ) -> Result<Vec<Object>, Stop> {
        let network = &self.generated.network;
        let script_files = if network.agents.job_runner() == Some(JobRunner::Scripts) {
            Some(ScriptFiles::new(self, content, problems)?)
        } else {
            None
        };

        let mut job_objects = Vec::new();
        for job in network.job_agents() {
            let scripts = script_files
                .as_ref()
                .map(|script_files| script_files.for_job(&job, self.network_objects))
                .unwrap_or_default();
            let files = whole_bundle
                .map(|whole_bundle| agent_files(whole_bundle, &job, self.network_objects))
                .unwrap_or_default();
            let scope = self.renderer.scope_builder.agent_scope(&job, &files);
            job_objects.extend(self.render(job, &scope, &scripts, problems));
        }

        for object in &mut job_objects {
            object.is_for_jobs = true;
        }
        Ok(job_objects)
    }

    /// Renders one Job and the objects that it needs. A Job cannot change, so its name ends with a
    /// digest of the manifests that it carries out: applying the same ones again does nothing, and
    /// changed ones run.
    fn render(
        &self,
        mut job: Agent,
        agent_scope: &Scope,
        scripts: &Scripts,
        problems: &mut Problems,
    ) -> Vec<Object> {
        let renderer = self.renderer;
        let network = &self.generated.network;
        let job_name = |digest: &str| names::job(&network.name, "job", digest);
        let mut job_objects = renderer.render_scope(agent_scope, problems);

        // The Job's name contains a digest of its own manifests, so render a draft first. The
        // draft gets a name of the same form, so that the same patches match it. Ignore the
        // draft's problems, because the final rendering repeats them.
        let draft_digest = "0".repeat(NAME_DIGEST_LENGTH);
        job.workload.name = job_name(&draft_digest);
        let draft_scope =
            renderer
                .scope_builder
                .job_scope(&job, agent_scope, &scripts.with_contents_cleared());
        let draft_objects = renderer.render_scope(&draft_scope, &mut Problems::new());

        // The digest omits Secrets, because pods already carry their checksums. It covers other
        // namespaces, so that a Job that failed on a mistake there runs again after the fix.
        let non_secret_objects = self
            .network_objects
            .iter()
            .filter(|object| !object.manifest.is_secret());
        let mut hasher = Sha256::new_with_prefix(&scripts.checksum);
        for object in non_secret_objects.chain(&job_objects).chain(&draft_objects) {
            hasher.update(&object.checksum);
        }
        let digest = hex::encode(hasher.finalize());
        job.workload.name = job_name(&digest[..NAME_DIGEST_LENGTH]);

        let job_scope = renderer.scope_builder.job_scope(&job, agent_scope, scripts);
        job_objects.extend(renderer.render_scope(&job_scope, problems));
        job_objects
    }
}
