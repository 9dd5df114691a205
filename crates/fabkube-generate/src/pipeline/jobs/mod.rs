//! The Jobs that carry out the manifests after `kubectl apply`.

mod files;

use super::Generated;
use super::bundle::BundleContent;
use crate::channel::Start;
use crate::desired::digest;
use crate::render::{Object, Renderer, Scope, Scripts};
use fabkube_model::agent::Agent;
use fabkube_model::{Channel, Code, CreatedBy, Network, Problem, Problems, Stop, first, names};
use files::ScriptFiles;
use sha2::{Digest, Sha256};

pub(super) struct JobRenderer<'a> {
    pub generated: &'a Generated,
    pub renderer: &'a Renderer<'a>,
    /// All other objects of the network.
    pub objects: &'a [Object],
}

impl JobRenderer<'_> {
    /// The Job of each namespace, with its other objects. `bundle` is for Jobs that run fabkube.
    pub(super) fn render_all(
        &self,
        content: &BundleContent,
        bundle: &str,
        problems: &mut Problems,
    ) -> Result<Vec<Object>, Stop> {
        let network = &self.generated.network;
        let files = match network.agents.image {
            Some(_) => None,
            None => Some(ScriptFiles::new(self.generated, content, problems)?),
        };
        let checksum = digest(bundle.as_bytes());
        let mut objects = Vec::new();
        for job in network.jobs() {
            let scripts = files.as_ref().map(|files| files.of_job(&job, self.objects));
            let scope = self.renderer.scopes.agent(&job, bundle, &checksum);
            objects.extend(self.render(job, &scope, &scripts.unwrap_or_default(), problems));
        }
        for object in &mut objects {
            object.is_for_jobs = true;
        }
        Ok(objects)
    }

    /// A Job cannot change, so its name ends with a digest of the manifests that it carries out:
    /// applying the same ones again does nothing, and changed ones run.
    fn render(
        &self,
        mut job: Agent,
        of_agent: &Scope,
        scripts: &Scripts,
        problems: &mut Problems,
    ) -> Vec<Object> {
        let Self { renderer, .. } = self;
        let network = &self.generated.network;
        let mut objects = renderer.scope(of_agent, problems);
        // The second call reports the same problems.
        let draft = renderer
            .scopes
            .job(&job, of_agent, &scripts.without_contents());
        let draft = renderer.scope(&draft, &mut Problems::new());

        let mut others = network.org_namespaces();
        others.retain(|namespace| *namespace != job.workload.namespace);
        let of_network = self.objects.iter().filter(|Object { manifest, .. }| {
            let namespace = manifest.namespace.as_deref().unwrap_or_default();
            // Pods have checksums of their Secrets.
            !others.contains(&namespace) && !manifest.is_secret()
        });
        let mut hash = Sha256::new_with_prefix(&scripts.checksum);
        for object in of_network.chain(&objects).chain(&draft) {
            hash.update(&object.checksum);
        }
        let digest = hex::encode(&hash.finalize()[..5]);
        job.workload.name = names::job(&network.name, "job", &digest);

        objects.extend(renderer.scope(&renderer.scopes.job(&job, of_agent, scripts), problems));
        objects
    }
}

/// One note for all channels whose stored block differs from the files.
pub(super) fn note_old_blocks(network: &Network, starts: &[Start], problems: &mut Problems) {
    let mut facts = Vec::new();
    let mut commands = Vec::new();
    for (channel, start) in network.channels.iter().zip(starts) {
        if channel.created_by != CreatedBy::Transaction && !start.differences.is_empty() {
            facts.push(format!(
                "`{}` ({:.200})",
                channel.name,
                first(2, start.differences.iter())
            ));
            commands.push(replace_command(channel));
        }
    }
    if !facts.is_empty() {
        let message = format!(
            "your files differ from the first block of {}",
            first(3, facts.iter())
        );
        let help = format!(
            "this is normal for a running channel, also after it has been updated (`fabkube explain \
             channels`); only if it never ran, replace the block: {}",
            first(3, commands.iter())
        );
        problems.push(Problem::new(Code::BlockDiffersFromFiles, message).help(help));
    }
}

fn replace_command(channel: &Channel) -> String {
    format!(
        "`fabkube channel genesis --replace --channel {}`",
        channel.name
    )
}
