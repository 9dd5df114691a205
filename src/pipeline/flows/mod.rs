//! Flows that operate a running network. They generate no keys and no blocks, because the network already has them.

mod files;

use super::{Generated, KeyedNetwork, RunOptions, generate, keys_of, network, network_with_lock};
use crate::chaincode;
use crate::channel::{self, Encoding, Extent, Hosts, Signable};
use crate::diag::{Code, Problems, Stop};
use crate::network::flow::backups;
use crate::network::flow::calls;
use crate::network::flow::chaincodes::{self, Packaged, Packages};
use crate::network::flow::channels;
use crate::network::flow::replacement;
use crate::network::flow::roll;
use crate::network::flow::steps::{self, Steps};
use crate::network::flow::updates;
use crate::network::flow::{Engine, Run};
use crate::network::{Beginning, Channel, Endorsement, OrgId, OrgKind, Purpose};
use crate::project::Project;
use crate::render::{self, Object, Templates};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use files::{all_roots, collections, of_channel, public_files, roots};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;

/// A flow that populates a network, with the user's selection.
#[derive(Clone, Copy, Debug)]
pub enum Flow<'a> {
    Channels(channels::Choice<'a>),
    Chaincodes(chaincodes::Choice<'a>),
    Calls(calls::Choice<'a>),
}

/// The target of a channel update.
#[derive(Clone, Copy)]
pub enum ChannelChange<'a> {
    /// The configuration in the files.
    ToFiles(Extent),
    /// An existing update.
    Given(&'a Signable),
    /// The running configuration, in which the orderer with this name is replaced.
    Replacing(&'a str),
}

/// A flow that updates channels.
#[derive(Clone, Copy)]
pub struct UpdateFlow<'a> {
    pub change: ChannelChange<'a>,
    pub choice: updates::Choice<'a>,
    pub run: Run<'a>,
}

/// The objects of a flow for a running network.
pub fn flow(
    project: &Project,
    flow: Flow<'_>,
    run: Run<'_>,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    // A flow only uses existing keys and blocks.
    let generated = generate(RunOptions::of_existing(project), problems)?;
    objects(&generated, flow, run, templates, problems)
}

/// The objects of a flow that updates channels.
pub fn update(
    project: &Project,
    flow: UpdateFlow<'_>,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let UpdateFlow {
        change,
        choice,
        run,
    } = flow;
    let options = RunOptions::of_existing(project);
    let mut network = network_with_lock(project, options.lock_policy, options.purpose, problems)?;
    let replaced = match change {
        ChannelChange::Replacing(name) => {
            Some(replacement::replaced(&network, name, choice, problems)?)
        }
        ChannelChange::ToFiles(_) | ChannelChange::Given(_) => None,
    };
    let foreign = channel::without_foreign(&mut network, None, problems)?;
    let KeyedNetwork { network, material } = keys_of(options, network, problems)?;
    if let ChannelChange::Given(update) = change {
        update.check_known(&network, problems)?;
    }
    let steps = updates::updates(&network, choice, replaced, run, problems)?;
    let mut wanted = |extent| -> Result<Vec<Vec<u8>>, Stop> {
        let encoding = Encoding {
            network: &network,
            public: material.public(),
            hosts: Hosts::Deployed,
        };
        let all = channel::wanted(encoding, extent, foreign.clone(), problems)?;
        Ok(all.iter().map(channel::Wanted::to_bytes).collect())
    };
    let contents = match change {
        ChannelChange::Given(update) => vec![update.to_envelope(); network.channels.len()],
        ChannelChange::ToFiles(extent) => wanted(extent)?,
        ChannelChange::Replacing(_) => {
            wanted(replaced.map_or(Extent::Everything, Extent::Consenter))?
        }
    };
    let mut known = ConfigMaps::new();
    let mut add = |contents: Vec<Vec<u8>>, file: fn(&Channel) -> String| {
        for (channel, bytes) in network.channels.iter().zip(contents) {
            let data = known
                .entry(updates::files_of(&network, channel, run))
                .or_default();
            data.insert(file(channel), BASE64_STANDARD.encode(bytes));
        }
    };
    add(contents, updates::file_of);
    if let Some(orderer) = replaced {
        let without = wanted(Extent::WithoutConsenter(orderer))?;
        add(without, replacement::file_of);
    }
    known.insert(
        steps::orderers_roots(&network),
        roots(&network, OrgKind::Orderer, material.public())?,
    );
    steps.check(problems);
    problems.stop_on_errors()?;
    let files = public_files(&network, &steps, &known);
    let scope = render::steps_scope(&steps, &files, &network, &material);
    render::flow(&scope, templates, problems)
}

/// The objects that restart nodes one by one. They need no private keys.
pub fn roll(
    project: &Project,
    choice: roll::Choice<'_>,
    run: Run<'_>,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let network = network(project, Purpose::Deployment, problems)?;
    let roll = roll::roll(&network, choice, run, problems)?;
    render::flow(&render::roll_scope(&roll, &network), templates, problems)
}

/// The objects that back up or restore nodes.
pub fn backup(
    project: &Project,
    choice: backups::Choice<'_>,
    run: Run<'_>,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let options = RunOptions::of_existing(project);
    let network = network_with_lock(project, options.lock_policy, options.purpose, problems)?;
    let KeyedNetwork { network, material } = keys_of(options, network, problems)?;
    let identity = |orgs: &[OrgId]| material.public().fingerprint(orgs);
    let backup = backups::backup(&network, &identity, choice, run, problems)?;
    render::flow(
        &render::backup_scope(&backup, &network),
        templates,
        problems,
    )
}

/// The objects that populate a network and restart its changed nodes. Their names contain a hash of their content, because a Job
/// cannot be changed: applying the same Jobs again does nothing, and changed ones run.
pub fn populate(
    generated: &Generated,
    deployed: &[Object],
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let mut objects = populate_steps(generated, templates, problems)?;
    if generated.network.nodes().next().is_some() {
        objects.extend(roll_changed(generated, deployed, templates, problems)?);
    }
    Ok(objects)
}

/// The restart of changed nodes. Its names also change with any StatefulSet, so that it runs again.
fn roll_changed(
    generated: &Generated,
    deployed: &[Object],
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let mut roll = |mark: &str| {
        let choice = roll::Choice {
            org: None,
            nodes: &[],
            which: roll::Which::Changed,
        };
        let run = Run {
            engine: Engine::Jobs,
            mark,
            timeout: steps::PATIENCE,
        };
        let roll = roll::roll(&generated.network, choice, run, problems)?;
        let scope = render::roll_scope(&roll, &generated.network);
        render::flow(&scope, templates, problems)
    };
    let sets = deployed
        .iter()
        .filter(|object| object.kind == "StatefulSet");
    let text: String = sets.chain(&roll("0")?).map(Object::text).collect();
    roll(&mark(&text))
}

/// A suffix of names that changes with a text.
fn mark(text: &str) -> String {
    hex::encode(&Sha256::digest(text)[..5])
}

/// Joins the channels and defines the chaincodes.
fn populate_steps(
    generated: &Generated,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let text: String = populate_as("0", generated, templates, problems)?
        .iter()
        .map(Object::text)
        .collect();
    populate_as(&mark(&text), generated, templates, problems)
}

/// The same, with a given suffix of the names.
fn populate_as(
    mark: &str,
    generated: &Generated,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let run = Run {
        engine: Engine::Jobs,
        mark,
        timeout: steps::PATIENCE,
    };
    let channels = Flow::Channels(channels::Choice::default());
    let chaincodes = Flow::Chaincodes(chaincodes::Choice::default());
    let mut all: Vec<Object> = Vec::new();
    for flow in [channels, chaincodes] {
        let mut found = Problems::new();
        let objects = objects(generated, flow, run, templates, &mut found);
        // A flow without any steps is not an error here.
        if found.iter().any(|problem| problem.code == Code::FK0762) {
            continue;
        }
        problems.append(found);
        for object in objects? {
            let is_it = |known: &Object| {
                (&known.kind, &known.namespace, &known.name)
                    == (&object.kind, &object.namespace, &object.name)
            };
            if !all.iter().any(is_it) {
                all.push(object);
            }
        }
    }
    Ok(all)
}

/// The steps of a flow, and the ConfigMaps that they can use.
struct FlowParts {
    steps: Steps,
    known: ConfigMaps,
}

fn objects(
    generated: &Generated,
    flow: Flow<'_>,
    run: Run<'_>,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let FlowParts { steps, known } = match flow {
        Flow::Channels(choice) => of_channels(generated, choice, run, problems)?,
        Flow::Chaincodes(choice) => of_chaincodes(generated, choice, run, problems)?,
        Flow::Calls(choice) => FlowParts {
            steps: calls::calls(&generated.network, choice, run, problems)?,
            known: all_roots(generated)?,
        },
    };
    steps.check(problems);
    problems.stop_on_errors()?;
    let files = public_files(&generated.network, &steps, &known);
    let scope = render::steps_scope(&steps, &files, &generated.network, &generated.material);
    render::flow(&scope, templates, problems)
}

fn of_channels(
    generated: &Generated,
    choice: channels::Choice<'_>,
    run: Run<'_>,
    problems: &mut Problems,
) -> Result<FlowParts, Stop> {
    let steps = channels::channels(&generated.network, choice, run, problems)?;
    let mut known = ConfigMaps::new();
    for channel in generated
        .network
        .channels
        .iter()
        .filter(|channel| channel.begins_with != Beginning::SystemBlock)
    {
        let of_name = known
            .entry(channels::files_of(&generated.network, channel))
            .or_default();
        of_name.append(&mut of_channel(generated, channel, problems)?);
    }
    known.insert(
        steps::orderers_roots(&generated.network),
        roots(
            &generated.network,
            OrgKind::Orderer,
            generated.material.public(),
        )?,
    );
    Ok(FlowParts { steps, known })
}

fn of_chaincodes(
    generated: &Generated,
    choice: chaincodes::Choice<'_>,
    run: Run<'_>,
    problems: &mut Problems,
) -> Result<FlowParts, Stop> {
    let mut known = ConfigMaps::new();
    let mut packages = Vec::new();
    for chaincode in generated
        .network
        .chaincodes
        .iter()
        .filter(|one| choice.takes(one) && one.is_installed(&generated.network.channels))
    {
        for install in &chaincode.installs {
            let Some(package) = chaincode::pack(
                chaincode,
                install,
                Some(generated.material.public()),
                problems,
            )?
            else {
                continue;
            };
            let org = generated.network.org(install.org);
            let packaged = Packaged {
                org: install.org,
                chaincode: chaincode.name.clone(),
                version: chaincode.version.clone(),
                id: package.id.clone(),
                file: chaincodes::file_name(&package.file(&org.msp_id)),
            };
            let data = BTreeMap::from([(
                packaged.file.clone(),
                BASE64_STANDARD.encode(&package.bytes),
            )]);
            known.insert(chaincodes::files_of(&generated.network, &packaged), data);
            packages.push(packaged);
        }
    }
    problems.stop_on_errors()?;
    let encoded = |endorsement: Option<&Endorsement>| {
        BASE64_STANDARD.encode(channel::endorsement(endorsement))
    };
    let packages = Packages {
        list: &packages,
        encoded: &encoded,
    };
    let steps = chaincodes::chaincodes(&generated.network, packages, choice, run, problems)?;
    known.insert(
        chaincodes::collections_of(&generated.network),
        collections(&generated.network),
    );
    known.append(&mut all_roots(generated)?);
    Ok(FlowParts { steps, known })
}

/// The data of ConfigMaps by name: file names and their content in base64.
type ConfigMaps = BTreeMap<String, BTreeMap<String, String>>;
