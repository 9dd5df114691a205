//! The objects of pods that run fabkube: the operator, scheduled backups, and flows.

use super::{Generated, RunOptions, bundle, generate, objects};
use crate::desired::digest;
use crate::render::{self, Object, Secrets, Shown, Templates, View};
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop, names_or};
use fabkube_model::network::agent::{Agent, Flow, missing_image};
use fabkube_model::network::{AdminSecrets, Network, Stage};
use fabkube_model::project::Project;
use fabkube_model::store::{Generate, Policy};

/// Adds the operators and scheduled backups to the objects of a network, if it has any.
pub(super) fn add(
    generated: &Generated,
    templates: &Templates,
    objects: &mut Vec<Object>,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let mut agents = generated.network.operators();
    agents.extend(generated.network.scheduled_backup());
    if !agents.is_empty() {
        objects.extend(render(generated, &agents, objects, templates, problems)?);
    }
    Ok(())
}

fn render(
    generated: &Generated,
    agents: &[Agent],
    objects: &[Object],
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let bundle = bundle::text(generated, objects, problems)?;
    let checksum = digest(bundle.as_bytes());
    let view = View::new(&generated.network, &generated.material, Shown::Digests);
    let scopes = agents
        .iter()
        .map(|agent| view.agent(agent, &bundle, &checksum));
    render::scopes(scopes, templates, problems)
}

/// The network, and the objects of a flow, with the administrators' Secrets unless `render` prints
/// these anyway. A flow generates no keys and no blocks, because the network already has them.
pub fn flow(
    project: &Project,
    flow: &Flow,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<(Network, Vec<Object>), Stop> {
    let network = super::network(project, Stage::Deployment, problems)?;
    check_chaincodes(&network, flow, problems);
    let Some(image) = &network.agents.image else {
        problems.push(missing_image("a flow", "`fabkube apply`"));
        return Err(Stop::Reported);
    };
    problems.stop_on_errors()?;

    let lacking = network
        .orgs
        .iter()
        .filter(|org| org.admin_secrets != AdminSecrets::All);
    let lacking: Vec<_> = lacking
        .flat_map(|org| [&org.secrets.admin_msp, &org.secrets.admin_tls])
        .collect();
    let secrets = if lacking.is_empty() {
        Secrets::Omit
    } else {
        Secrets::Include
    };
    let policy = Policy {
        generate: Generate::Never,
        keys: secrets.keys(),
    };
    let options = RunOptions {
        policy,
        ..RunOptions::of_existing(project)
    };
    let mut generated = generate(options, network.clone(), problems)?;
    generated.warn_of_pending_changes(problems);
    generated.network.render_admin_secrets();

    let mut all = objects(&generated, templates, secrets, problems)?;
    let own = render(
        &generated,
        &network.flows(flow, image),
        &all,
        templates,
        problems,
    )?;
    all.retain(|object| object.is_secret() && lacking.contains(&&object.name));
    all.extend(own);
    Ok((network, all))
}

fn check_chaincodes(network: &Network, flow: &Flow, problems: &mut Problems) {
    let mut known: Vec<_> = network
        .chaincodes
        .iter()
        .map(|chaincode| &*chaincode.name)
        .collect();
    known.dedup();
    for name in flow
        .chaincodes
        .iter()
        .flatten()
        .filter(|name| !known.contains(&name.as_str()))
    {
        let problem = Problem::new(Code::UnknownName, format!("unknown chaincode `{name}`"));
        let help = names_or(
            "choose from",
            &known,
            "the network has none: add one to network.yaml",
        );
        problems.push(
            problem
                .at(&Place::option(&format!("--chaincode {name}")))
                .help(help),
        );
    }
}
