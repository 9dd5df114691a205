//! The Jobs that carry out the manifests after `kubectl apply`.

mod files;

use super::effects::Effects;
use super::{Generated, bundle, objects, objects_with};
use crate::channel::{Current, Start};
use crate::desired::{Payload, digest};
use crate::render::{self, Object, Scope, Scripts, Secrets, Shown, Templates, View};
use fabkube_model::diag::{Code, Problem, Problems, Stop, first};
use fabkube_model::network::agent::{Agent, Jobs};
use fabkube_model::network::{Beginning, Channel, Network, names};
use files::ScriptFiles;
use sha2::{Digest, Sha256};

/// Everything that `render` prints. If there are Jobs, the network gets its administrators'
/// Secrets.
pub fn manifests(
    generated: &mut Generated,
    templates: &Templates,
    secrets: Secrets,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    if generated.network.agents.jobs == Jobs::On {
        generated.network.render_admin_secrets();
    }
    if secrets == Secrets::Only {
        return objects(generated, templates, secrets, problems);
    }

    let network = &generated.network;
    let effects = Effects::new(generated, problems)?;
    let starts = starts(network, &effects.bundle.payload, problems)?;
    note_old_blocks(network, &starts, problems);
    let mut all = objects_with(generated, &effects, templates, secrets, problems)?;
    if network.agents.jobs != Jobs::On {
        return Ok(all);
    }

    let mut text = String::new();
    let mut files = None;
    if network.agents.image.is_some() {
        text = bundle::text(generated, &all, problems)?;
    } else {
        files = Some(ScriptFiles::new(generated, &effects, &starts, problems)?);
    }
    let renderer = JobRenderer {
        view: View::new(network, &generated.material, Shown::Digests),
        network,
        templates,
        objects: &all,
    };
    let checksum = digest(text.as_bytes());
    let mut jobs = Vec::new();
    for job in network.jobs() {
        let scripts = files.as_ref().map(|files| files.of_job(&job, &all));
        let scope = renderer.view.agent(&job, &text, &checksum);
        jobs.extend(renderer.render(job, &scope, &scripts.unwrap_or_default(), problems)?);
    }
    all.extend(jobs);
    Ok(all)
}

struct JobRenderer<'a> {
    view: View<'a>,
    network: &'a Network,
    templates: &'a Templates,
    /// Those of the network.
    objects: &'a [Object],
}

impl JobRenderer<'_> {
    /// A Job cannot change, so its name ends with a digest of the manifests that it carries out:
    /// applying the same ones again does nothing, and changed ones run.
    fn render(
        &self,
        mut job: Agent,
        of_agent: &Scope,
        scripts: &Scripts,
        problems: &mut Problems,
    ) -> Result<Vec<Object>, Stop> {
        let mut objects = render::scopes([of_agent.clone()], self.templates, problems)?;
        // The second call reports the same problems.
        let draft = self.view.job(&job, of_agent, scripts);
        let draft = render::scopes([draft], self.templates, &mut Problems::new());
        let mut others = self.network.org_namespaces();
        others.retain(|namespace| *namespace != job.workload.namespace);
        let of_network = self.objects.iter().filter(|object| {
            let namespace = object.namespace.as_deref().unwrap_or_default();
            // The name must not depend on `--secrets`. Pods have checksums of their Secrets.
            !others.contains(&namespace) && !object.kind.ends_with("Secret")
        });
        let mut hash = Sha256::new();
        for object in of_network.chain(&objects).chain(draft.iter().flatten()) {
            hash.update(object.text());
        }
        job.workload.name = names::job(
            &self.network.name,
            "job",
            &hex::encode(&hash.finalize()[..5]),
        );

        let scope = self.view.job(&job, of_agent, scripts);
        objects.extend(render::scopes([scope], self.templates, problems)?);
        Ok(objects)
    }
}

/// How each channel of the network would start, in their order.
fn starts(
    network: &Network,
    payload: &Payload,
    problems: &mut Problems,
) -> Result<Vec<Start>, Stop> {
    let system = network
        .channels
        .iter()
        .find(|channel| channel.begins_with == Beginning::SystemBlock);
    let mut all = Vec::new();
    for channel in &network.channels {
        let wanted = &payload.configs[&channel.name];
        all.push(match (channel.begins_with, system) {
            (Beginning::Transaction, None) => Start::default(),
            (Beginning::Transaction, Some(system)) => {
                Start::of_transaction(&payload.configs[&system.name], wanted)
            }
            (Beginning::Block | Beginning::SystemBlock, _) => {
                let block = &payload.beginnings[&channel.name];
                let block = Current::from_bytes(block, channel.place.clone(), problems)?;
                Start::of_block(&block, wanted)
            }
        });
    }
    Ok(all)
}

/// One note for all channels whose stored block differs from the files.
fn note_old_blocks(network: &Network, starts: &[Start], problems: &mut Problems) {
    let mut facts = Vec::new();
    let mut commands = Vec::new();
    for (channel, start) in network.channels.iter().zip(starts) {
        if channel.begins_with != Beginning::Transaction && !start.differences.is_empty() {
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
