//! Prepares `plan` and `apply`: everything that the files say about a running network.

use crate::cluster::Manifests;
use crate::live::Deployment;
use fabkube_generate::crypto::{self, FormerKeys, Wallet};
use fabkube_generate::desired::{self, Scope};
use fabkube_generate::desired::{Bundle, Desired};
use fabkube_generate::pipeline::{
    self, Founding, Generated, RunOptions, add_checksums, bundle, generate, objects,
};
use fabkube_generate::render::{Secrets, Templates};
use fabkube_model::diag::{Code, Problem, Problems, Progress, Stop};
use fabkube_model::fs::Mode;
use fabkube_model::network::{Beginning, Network, Org, Stage};
use fabkube_model::project::Project;
use fabkube_model::store::{Generate, Policy, Store};
use std::path::Path;

/// Who applies the manifests.
#[derive(Clone, Copy, Debug)]
pub enum AppliedBy {
    Fabkube,
    /// kubectl, Argo CD or Flux. The keys of nodes may then be elsewhere.
    Others,
}

impl AppliedBy {
    fn secrets(self) -> Secrets {
        match self {
            Self::Fabkube => Secrets::Include,
            Self::Others => Secrets::Omit,
        }
    }
}

/// The options of [`deployment`].
#[derive(Clone, Copy)]
pub struct DeploymentOptions<'a> {
    pub project: &'a Project,
    pub generate: Generate,
    pub templates: &'a Templates,
    pub applied_by: AppliedBy,
    pub founding: Founding,
    /// The only org that may change, by any of its names.
    pub org: Option<&'a str>,
    pub progress: &'a dyn Progress,
}

/// A network, ready to be compared with the cluster.
pub struct Prepared {
    pub generated: Generated,
    /// The keys on disk, in the order of the network's orgs.
    pub wallets: Vec<Wallet>,
    pub desired: Desired,
    pub deployment: Deployment,
}

/// Reads the network of a project. A plan adds missing anchor peers, so they cause no warning.
pub fn network(project: &Project, problems: &mut Problems) -> Result<Network, Stop> {
    let mut found = Problems::new();
    let network = pipeline::network(project, Stage::Deployment, &mut found);
    found.retain(|problem| problem.code != Code::FK0244);
    problems.append(found);
    network
}

/// Generates keys and blocks as `render` does, and adds what the actions of a plan send.
pub fn deployment(
    network: Network,
    options: DeploymentOptions<'_>,
    problems: &mut Problems,
) -> Result<Prepared, Stop> {
    let project = options.project;
    let keys = options.applied_by.secrets().keys();
    let run = RunOptions {
        policy: Policy {
            generate: options.generate,
            keys,
        },
        founding: options.founding,
        progress: options.progress,
        ..RunOptions::new(project, options.generate)
    };
    // With `--deny-warnings`, warnings stop the run only after all stages have reported theirs.
    let mut found = Problems::new();
    let generated = generate(run, network, &mut found);
    let prepared = generated.and_then(|generated| prepare(generated, options, &mut found));
    found.deny(Code::FK0438);
    problems.append(found);
    problems.stop_on_errors()?;
    prepared
}

fn prepare(
    generated: Generated,
    options: DeploymentOptions<'_>,
    problems: &mut Problems,
) -> Result<Prepared, Stop> {
    let network = &generated.network;
    let store = Store::open(&options.project.crypto_store(), Generate::Never)?;
    let keys = crypto::Request::new(network, &store, &generated.previous);
    let wallets = crypto::wallets(&keys, problems)?;
    crypto::warn_of_unsealed(&store, problems)?;
    let only = options
        .org
        .map(|name| network.select_org(name, problems))
        .transpose()?;
    if only.is_some()
        && network.agents.operator.is_some()
        && matches!(options.applied_by, AppliedBy::Fabkube)
    {
        let message =
            "`--org` cannot limit a change, because the operator applies all of your files";
        problems.push(Problem::new(Code::FK0929, message).help("leave out `--org`"));
        return Err(Stop::Reported);
    }

    let Bundle {
        mut desired,
        payload,
    } = bundle(&generated, &wallets, problems)?;
    payload.add_blocks(&mut desired, problems)?;
    // A new org gets its keys before anything is signed.
    let signs = |(org, wallet): &(&Org, &Wallet)| {
        let has_admin = org
            .admin()
            .is_some_and(|admin| wallet.users.contains_key(&admin.common_name));
        only.is_none_or(|only| only.id == org.id) && (has_admin || wallet.authorities.is_empty())
    };
    let signers = network.orgs.iter().zip(&wallets).filter(signs);
    let mut removed = crypto::removed_administrators(&keys);
    removed.retain(|_| only.is_none());
    let signers = signers
        .map(|(org, _)| org.msp_id.clone())
        .chain(removed.iter().map(|admin| admin.msp_id().to_owned()));

    let all = objects(
        &generated,
        options.templates,
        options.applied_by.secrets(),
        problems,
    )?;
    let manifests = Manifests::new(&all, |namespace, org| {
        only.is_none_or(|only| org.map_or(only.namespace == namespace, |name| name == only.name))
    });
    let mode = match options.applied_by {
        AppliedBy::Fabkube => desired::Mode::WithManifests(manifests.keys()),
        AppliedBy::Others => {
            add_checksums(&all, &mut desired);
            desired::Mode::WithoutManifests
        }
    };
    let scope = Scope {
        mode,
        orgs: only.map(|org| [desired.orgs[org.id.index()].name.clone()].into()),
        signers: signers.collect(),
        checksum: Manifests::bundle_checksum(&all),
        ..Scope::default()
    };

    let mut administrators = crypto::administrators(&keys, problems)?;
    administrators.extend(crypto::former_administrators(network, store.dir())?);
    administrators.extend(removed);
    let locked = generated.previous.orgs.values();
    let locked = locked.flat_map(|org| [&org.ca, &org.tlsca]);
    let current = desired.orgs.iter();
    let current = current.flat_map(|org| org.authorities.iter().chain(org.former.keys()));
    let deployment = Deployment {
        authorities: locked.chain(current).cloned().collect(),
        administrators,
        manifests,
        payload,
    };
    Ok(Prepared {
        generated,
        wallets,
        desired: desired.within(scope),
        deployment,
    })
}

/// The channels that orderers have created through the system channel, and whose genesis block the
/// project lacks. It needs these blocks when the system channel is removed.
pub fn unsaved_blocks(project: &Project, network: &Network) -> Result<Vec<String>, Stop> {
    let store = Store::open(&project.artifacts_store(), Generate::Never)?;
    let mut names = Vec::new();
    for channel in network
        .channels
        .iter()
        .filter(|channel| channel.begins_with == Beginning::Transaction)
    {
        if !store.has(Path::new(&format!("{}.block", channel.name)))? {
            names.push(channel.name.clone());
        }
    }
    Ok(names)
}

/// Saves one of these blocks.
pub fn save_block(project: &Project, channel: &str, block: &[u8]) -> Result<(), Stop> {
    let store = Store::open(&project.artifacts_store(), Generate::Missing)?;
    store.add(Path::new(&format!("{channel}.block")), block, Mode::Public)?;
    Ok(store.keep()?)
}

/// See [`crypto::former_keys`].
pub fn former_keys(project: &Project, network: &Network) -> Result<Vec<FormerKeys>, Stop> {
    let store = Store::open(&project.crypto_store(), Generate::Never)?;
    crypto::former_keys(network, &store)
}
