//! The objects of a flow: a pod that runs fabkube once.

use crate::assemble::bundle::agent_files;
use crate::save::{input_files, lock_file};
use crate::{Build, BuildMode, BuildOptions, build_without_deploy_checks, load_network};
use fabkube_crypto::KeyRequirement;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, command};
use fabkube_network::Network;
use fabkube_network::agent::{Flow, missing_image_problem};
use fabkube_project::Project;
use fabkube_render::{Manifest, Renderer, SecretsMode, Templates};

/// Returns the network and the manifests of a flow, with the administrators' Secrets unless `apply`
/// creates these anyway. Generates no keys and no blocks, because the network already has them.
/// Fails if no image of fabkube is set, or if the flow names an unknown chaincode.
pub fn render_flow(
    project: &Project,
    flow: &Flow,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<(Network, Vec<Manifest>), Stop> {
    // A flow deploys the files, as `apply` does.
    problems.guard_deployment();
    fabkube_project::version::check(project, problems)?;
    let network = load_network(project, problems)?;
    check_chaincode_names(&network, flow, problems);
    let Some(image) = network.agents.image.clone() else {
        problems.push(missing_image_problem("a flow", &command::apply()));
        return Err(Stop::Reported);
    };
    problems.stop_on_errors()?;

    let mut options = BuildOptions::new(project, BuildMode::Frozen);
    let jobs_need_secrets = network
        .orgs
        .iter()
        .any(|org| !org.secrets_for_jobs().is_empty());
    if jobs_need_secrets {
        options.private_keys = KeyRequirement::Required;
    }
    let Build {
        generated,
        content: bundle_content,
        mut objects,
        ..
    } = build_without_deploy_checks(options, network, templates, problems)?;
    input_files::refuse_missing(problems);
    problems.stop_on_errors()?;
    lock_file::warn_of_ca_rotation(&generated.stores.old_lock, problems);

    let bundle = bundle_content.whole_bundle(&generated, &objects, problems)?;
    let network = generated.network;
    let renderer = Renderer::new(&network, &generated.material, templates)?;

    // Of the network's own objects, a flow needs only those that the orgs provide for Jobs.
    objects.retain(|object| {
        let belongs_to_org = object.manifest.template.starts_with("org/");
        object.is_for_jobs && belongs_to_org
    });
    for agent in network.flow_agents(flow, &image) {
        let files = agent_files(&bundle, &agent, &objects);
        let scope = renderer.scope_builder.agent_scope(&agent, &files);
        objects.extend(renderer.render_scope(&scope, problems));
    }

    fabkube_render::check_unique(&objects, problems);
    let manifests =
        fabkube_render::into_manifests(objects, SecretsMode::Include, &network, problems)?;
    Ok((network, manifests))
}

fn check_chaincode_names(network: &Network, flow: &Flow, problems: &mut Problems) {
    let Some(selected_names) = &flow.only_chaincodes else {
        return;
    };
    let mut chaincode_names: Vec<_> = network
        .chaincodes
        .iter()
        .map(|chaincode| chaincode.name.as_str())
        .collect();
    // The network lists a chaincode once for each of its versions.
    chaincode_names.dedup();

    for name in selected_names {
        if chaincode_names.contains(&name.as_str()) {
            continue;
        }
        let help = list_names_or_fallback(
            "choose from",
            &chaincode_names,
            "the network has none: add one to network.yaml",
        );
        problems.push(
            Problem::new(Code::UnknownName, format!("unknown chaincode `{name}`"))
                .at(&Place::cli_option(&format!("--chaincode {name}")))
                .help(help),
        );
    }
}
