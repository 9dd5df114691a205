//! Prepares `plan` and `apply`: everything that the files say about a running network.

use super::{Founding, Generated, RunOptions, generate, objects};
use crate::chaincode;
use crate::channel::{self, Current, Encoding, Extent, Hosts, Signable, Wanted};
use crate::cluster::Manifests;
use crate::crypto::{self, Wallet};
use crate::diag::{Code, Place, Problem, Problems, Progress, Stop, names_or};
use crate::fs::Mode;
use crate::live::Deployment;
use crate::lock::{Lock, LockPolicy};
use crate::network::{Beginning, Network, Org};
use crate::project::Project;
use crate::reconcile::Desired;
use crate::reconcile::desired::Genesis;
use crate::render::{Secrets, Templates};
use crate::store::{Generate, Policy, Store};
use fabric_client::proto::common::Block;
use std::collections::BTreeMap;
use std::path::Path;

/// Warnings that guess what a running network has. A plan knows it.
const GUESSES: [Code; 5] = [
    Code::FK0244,
    Code::FK0406,
    Code::FK0432,
    Code::FK0904,
    Code::FK0905,
];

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

/// Generates keys and blocks as `render` does, and adds what the actions of a plan send.
pub fn deployment(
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
        founding: Founding::Own,
        progress: options.progress,
        ..RunOptions::new(project, options.generate)
    };
    // With `--deny-warnings`, a guess would stop the run.
    let mut found = Problems::new();
    let prepared = generate(run, &mut found).and_then(|it| prepare(it, options, &mut found));
    found.retain(|it| !GUESSES.contains(&it.code));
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
    let store = Store::open(&options.project.crypto_store(), Generate::Never);
    let wallets = crypto::wallets(network, &store, problems)?;
    let only = options
        .org
        .map(|name| only_org(network, name, problems))
        .transpose()?;

    let mut desired = Desired::new(network, &wallets);
    desired.only_org = only.map(|it| desired.orgs[it.id.index()].name.clone());
    // A new org gets its keys before anything is signed.
    let signs = |(org, wallet): &(&Org, &Wallet)| {
        let has_admin = org
            .admin()
            .is_some_and(|it| wallet.users.contains_key(&it.common_name));
        desired.manages(&desired.orgs[org.id.index()].name)
            && (has_admin || wallet.authorities.is_empty())
    };
    let signers = network.orgs.iter().zip(&wallets).filter(signs);
    desired.signers = signers.map(|it| it.0.msp_id.clone()).collect();
    for (node, wanted) in network.nodes().zip(&mut desired.nodes) {
        let certificate = &generated.material.public().node(node.id).tls.certificate;
        wanted.tls_key = Some(certificate.key_fingerprint.clone());
    }
    let lock = Lock::load(&options.project.lock_file(), LockPolicy::Use, problems)?;
    desired.former_system_channel =
        Some(lock.system_channel).filter(|it| network.channel(it).is_none());

    let all = objects(
        &generated,
        options.templates,
        options.applied_by.secrets(),
        problems,
    )?;
    let manifests = Manifests::new(&all, |namespace, org| {
        only.is_none_or(|only| org.map_or(only.namespace == namespace, |it| it == only.name))
    });
    match options.applied_by {
        AppliedBy::Fabkube => desired.objects = Some(manifests.keys()),
        AppliedBy::Others => {
            for workload in &mut desired.workloads {
                workload.settings = manifests.settings(&workload.key);
            }
        }
    }

    let configs = configs(&generated, problems)?;
    let deployment = Deployment {
        beginnings: beginnings(&generated, &configs, &mut desired, problems)?,
        packages: packages(&generated, &mut desired, problems)?,
        administrators: crypto::administrators(network, &options.project.crypto_store(), problems)?,
        manifests,
        configs,
    };
    Ok(Prepared {
        generated,
        wallets,
        desired,
        deployment,
    })
}

fn only_org<'n>(
    network: &'n Network,
    name: &str,
    problems: &mut Problems,
) -> Result<&'n Org, Stop> {
    let mut orgs = network.orgs.iter();
    orgs.find(|it| it.is_selected_by(name)).ok_or_else(|| {
        let known = Vec::from_iter(network.orgs.iter().map(|it| &*it.short_name));
        let problem = Problem::new(Code::FK0601, format!("unknown organization `{name}`"));
        let help = names_or("use `--org` with one of", &known, "remove `--org`");
        problems.push(problem.at(&Place::option("--org")).help(help));
        Stop::Reported
    })
}

/// The configuration of each channel in the files.
fn configs(
    generated: &Generated,
    problems: &mut Problems,
) -> Result<BTreeMap<String, Wanted>, Stop> {
    let mut network = generated.network.clone();
    network.add_anchor_peers();
    let foreign = channel::without_foreign(&mut network, None, problems)?;
    let encoding = Encoding {
        network: &network,
        public: generated.material.public(),
        hosts: Hosts::Deployed,
    };
    let mut all = channel::wanted(encoding, Extent::Everything, foreign, problems)?;
    let mut channels = network.channels.iter();
    if let Some(index) = channels.position(|it| it.begins_with == Beginning::SystemBlock) {
        let system = all[index].clone();
        all.iter_mut().for_each(|it| it.inherit(&system));
    }
    Ok(all
        .into_iter()
        .map(|it| (it.channel().to_owned(), it))
        .collect())
}

/// See [`Deployment::beginnings`]. Adds the genesis blocks to `desired`.
fn beginnings(
    generated: &Generated,
    configs: &BTreeMap<String, Wanted>,
    desired: &mut Desired,
    problems: &mut Problems,
) -> Result<BTreeMap<String, Vec<u8>>, Stop> {
    let mut all = BTreeMap::new();
    for (channel, wanted) in generated.network.channels.iter().zip(&mut desired.channels) {
        let (name, place) = (&channel.name, &channel.place);
        let mut blocks = generated.artifacts.blocks.iter();
        let Some(block) = blocks.find(|it| it.channel == *name) else {
            let creation = Signable::from_bytes(
                &channel::channel_creation(channel)?,
                place.clone(),
                None,
                problems,
            )?;
            all.insert(name.clone(), creation.into_update());
            continue;
        };
        let current = Current::from_bytes(&block.bytes, place.clone(), problems)?;
        wanted.genesis = Some(Genesis {
            hash: Block::from_bytes(&block.bytes)
                .unwrap_or_default()
                .data_hash(),
            comparison: configs.get(name).and_then(|it| current.compare(it).ok()),
        });
        all.insert(name.clone(), block.bytes.clone());
    }
    Ok(all)
}

/// Packs all chaincodes, and adds the IDs of the packages to `desired`.
fn packages(
    generated: &Generated,
    desired: &mut Desired,
    problems: &mut Problems,
) -> Result<BTreeMap<String, Vec<u8>>, Stop> {
    let network = &generated.network;
    let mut all = BTreeMap::new();
    for chaincode in network
        .chaincodes
        .iter()
        .filter(|it| it.is_installed(&network.channels))
    {
        for install in &chaincode.installs {
            let public = Some(generated.material.public());
            let Some(package) = chaincode::pack(chaincode, install, public, problems)? else {
                continue;
            };
            let org = network.org(install.org);
            let name = &desired.orgs[org.id.index()].name;
            for peer in desired.nodes.iter_mut().filter(|it| it.org == *name) {
                peer.packages.push(package.id.clone());
            }
            for defined in desired
                .channels
                .iter_mut()
                .flat_map(|it| &mut it.chaincodes)
            {
                if defined.name == chaincode.name && defined.definition.version == chaincode.version
                {
                    defined
                        .packages
                        .insert(org.msp_id.clone(), package.id.clone());
                }
            }
            all.insert(package.id, package.bytes);
        }
    }
    problems.stop_on_errors()?;
    Ok(all)
}

/// The channels that orderers have created through the system channel, and whose genesis block the
/// project lacks. It needs these blocks when the system channel is removed.
pub fn unsaved_blocks(project: &Project, network: &Network) -> Result<Vec<String>, Stop> {
    let store = Store::open(&project.artifacts_store(), Generate::Never);
    let mut names = Vec::new();
    for channel in network
        .channels
        .iter()
        .filter(|it| it.begins_with == Beginning::Transaction)
    {
        if !store.has(Path::new(&format!("{}.block", channel.name)))? {
            names.push(channel.name.clone());
        }
    }
    Ok(names)
}

/// Saves one of these blocks.
pub fn save_block(project: &Project, channel: &str, block: &[u8]) -> Result<(), Stop> {
    let store = Store::open(&project.artifacts_store(), Generate::Missing);
    store.add(Path::new(&format!("{channel}.block")), block, Mode::Public)?;
    Ok(store.keep()?)
}
