//! Builds and renders the networks that the properties are checked on.

use crate::generated;
use crate::support::cluster::Cluster;
use crate::support::{Project, unlines};
use fabkube_diagnostics::Problems;
use fabkube_pipeline::{Build, BuildMode, BuildOptions};
use fabkube_project::test_sampling;
use fabkube_render::cluster_config::{DnsNames, ExposedHostDns, coredns_rewrites};
use fabkube_render::{Manifest, SecretsMode, Templates};
use rayon::prelude::*;

/// Each sample's folder under `samples/`, and the Secrets that its user provides.
const SAMPLES: &[(&str, &[&str])] = &[
    ("", &[]),
    ("namespaces", &[]),
    ("production", &["prometheus-client", "registry"]),
    ("bft", &[]),
    ("solo", &[]),
    ("kafka", &[]),
    ("chaincode", &[]),
    ("k8s", &[]),
    ("docker", &[]),
];

/// A network, its rendered objects, and its external dependencies.
pub struct Case {
    /// Identifies the case in failure messages.
    pub name: String,
    /// Addresses of hosts outside the cluster.
    pub external: Vec<String>,
    /// Secrets that the user provides.
    pub brought: Vec<&'static str>,
    pub folder: Project,
    pub made: Build,
    pub objects: Vec<Manifest>,
    pub cluster: Cluster,
}

/// Runs a check on every sample and random network.
pub fn for_all(check: impl Fn(&Case) + Sync) {
    test_sampling::cases(SAMPLES, 6)
        .par_iter()
        .for_each(|(name, brought)| check(&sample(name, brought)));
    test_sampling::seeds(test_sampling::size(1, 5))
        .into_par_iter()
        .for_each(|seed| check(&made_up(seed)));
}

fn sample(name: &str, brought: &[&'static str]) -> Case {
    let folder = if name.is_empty() {
        Project::sample_with_stores()
    } else {
        Project::other_sample_with_stores(name)
    };
    case(
        format!("samples/{name}"),
        folder,
        Vec::new(),
        brought.to_vec(),
        String::new,
    )
}

fn made_up(seed: u64) -> Case {
    let generated = generated::names::network(seed);
    let folder = Project::empty();
    folder.write("crypto-config.yaml", &generated.crypto_config);
    folder.write("configtx.yaml", &generated.configtx);
    folder.write("values.yaml", &generated.values);
    generated
        .network
        .iter()
        .for_each(|text| folder.write("network.yaml", text));
    let files = || {
        format!(
            "{}\n{}\n{}",
            generated.crypto_config, generated.configtx, generated.values
        )
    };
    case(
        format!("seed {seed}"),
        folder,
        generated.external.clone(),
        generated.brought.clone(),
        files,
    )
}

pub fn case(
    name: String,
    folder: Project,
    external: Vec<String>,
    brought: Vec<&'static str>,
    files: impl Fn() -> String,
) -> Case {
    let context = || format!("{name}\n{}", files());
    let first = make(&folder, BuildMode::Plan, &context);
    first.generated.stores.save(&mut Problems::new()).unwrap();
    let made = make(&folder, BuildMode::Frozen, &context);
    let objects = objects(&made, SecretsMode::Include);
    // External host names resolve to the same nodes.
    let rewrites = coredns_rewrites(
        &made.generated.network,
        &DnsNames::new(&made.generated.network, ExposedHostDns::Cluster),
    );
    let cluster = Cluster::new(&objects, &made.generated.network.cluster_domain, &rewrites);
    Case {
        name,
        external,
        brought,
        folder,
        made,
        objects,
        cluster,
    }
}

/// Builds a project, as `render` does. `context` is added to failure
/// messages.
pub fn make(folder: &Project, mode: BuildMode, context: &dyn Fn() -> String) -> Build {
    let mut problems = Problems::new();
    let project = in_folder(folder);
    fabkube_pipeline::load_network(&project, &mut problems)
        .and_then(|network| {
            fabkube_pipeline::build_without_deploy_checks(
                BuildOptions::new(&project, mode),
                network,
                &Templates::built_in(),
                &mut problems,
            )
        })
        .unwrap_or_else(|stop| {
            let problems = unlines(problems.iter().map(ToString::to_string));
            panic!("{stop}: {problems}{}", context())
        })
}

/// Renders the network's objects.
pub fn objects(build: &Build, secrets: SecretsMode) -> Vec<Manifest> {
    build
        .manifests_without_jobs(secrets, &mut Problems::new())
        .unwrap()
}

/// The folder as the library's `Project`.
pub fn in_folder(folder: &Project) -> fabkube_project::Project {
    fabkube_project::Project::in_dir(folder.path())
}
