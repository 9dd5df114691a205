//! The observation of a healthy network that runs exactly as BASE says.

use super::Side;
use fabkube_channel::{Membership, RunningConfig};
use fabkube_desired::{DesiredChaincode, DesiredChannel, DesiredNode};
use fabkube_diagnostics::Problems;
use fabkube_kubernetes::offline;
use fabkube_network::{CreatedBy, Lifecycle, Role};
use fabkube_reconcile::Observed;
use fabkube_reconcile::action::Action;
use fabkube_reconcile::observed::{
    Claim, ComparedConfig, ObservedChaincode, ObservedChannel, ObservedDefinition, ObservedLedger,
    ObservedNode, OrgApprovals, PackageUse, Packages, PrivateLedger, Runnable,
};
use fabric_proto::configtx::Config;
use fabric_proto::rpc::lifecycle::{ChaincodeSource, Definition};
use std::collections::{BTreeMap, BTreeSet};

/// The height of all ledgers. A plan only asks whether they have more than the genesis block.
const HEIGHT: u64 = 100;

/// The most plans for the bookkeeping of BASE. Some steps appear only after others.
const MAX_ROUNDS: usize = 6;

/// What a plan for `head` would observe if `base` ran, except for the states of objects. Fails with
/// the reason why no healthy network can equal `base`.
pub(super) fn observe(base: &Side, head: &Side) -> Result<Observed, String> {
    let configs = running_configs(base)?;
    let mut observed = Observed::default();
    for (object, comparable) in &base.manifests.network {
        if let Some(workload) = offline::healthy_workload(&object.key, &comparable.manifest) {
            observed.workloads.insert(object.key.clone(), workload);
        }
    }
    add_claims(base, &mut observed);

    ask_nodes(base, &configs, base, &mut observed);
    write_records(base, &mut observed)?;

    ask_nodes(base, &configs, head, &mut observed);
    Ok(observed)
}

/// Lets all peers answer that they have no private data.
pub(super) fn without_private_data(observed: &mut Observed) {
    let ledger = PrivateLedger {
        height: HEIGHT,
        ..PrivateLedger::default()
    };
    let store: BTreeMap<_, _> = observed
        .channels
        .keys()
        .map(|channel| (channel.clone(), ledger.clone()))
        .collect();
    for workload in observed.workloads.keys() {
        let stores = &mut observed.private_data.stores;
        stores.insert(workload.clone(), Ok(store.clone()));
    }
}

/// The configuration of each channel of BASE, by its name.
fn running_configs(base: &Side) -> Result<BTreeMap<&str, Config>, String> {
    let payload = &base.build.public_bundle().payload;
    let mut configs = BTreeMap::new();
    for channel in &base.input.desired.channels {
        let name = &channel.name;
        let block = match base.build.generated.artifacts.newest_block(name) {
            Some(block) => Some(block.bytes.as_slice()),
            None if channel.created_by == CreatedBy::Transaction => None,
            None => Some(payload.genesis_artifacts[name].as_slice()),
        };
        let config = payload.configs[name]
            .as_deployed(block, &mut Problems::new())
            .map_err(|_| format!("it lacks the certificates of a member of `{name}`"))?;
        configs.insert(name.as_str(), config);
    }
    Ok(configs)
}

fn add_claims(base: &Side, observed: &mut Observed) {
    let claims = &mut observed.inventory.claims;
    for volume in &base.input.project.volumes {
        let claim = Claim {
            size: volume.storage.size.clone(),
            storage_class: volume.storage.class.clone(),
            workload_name: volume.workload.name.clone(),
            network: base.input.desired.name.clone(),
            ..Claim::default()
        };
        claims.insert(volume.workload.claim_for_template(volume.name), claim);
    }
    if let Some(protection) = &base.input.facts.protection {
        for key in &protection.claims {
            claims.entry(key.clone()).or_default().is_protected = protection.is_on;
        }
    }
}

/// Lets the planner write the records and marks of BASE. Fails if it wants anything else, because
/// the assumed network then does not equal BASE.
fn write_records(base: &Side, observed: &mut Observed) -> Result<(), String> {
    for _ in 0..MAX_ROUNDS {
        let plan = fabkube_reconcile::plan(&base.input, observed);
        if let Some(problem) = plan.problems().next() {
            return Err(problem.message.clone());
        }
        if plan.is_empty() {
            return Ok(());
        }

        let inventory = &mut observed.inventory;
        for step in plan.steps {
            let label = step.label();
            match step.action {
                Action::WriteRecord(record) => {
                    inventory.records.insert(record.channel.clone(), *record);
                }
                Action::WriteDigests { key, digests } => {
                    inventory.channel_digests.insert(key, digests);
                }
                Action::WriteHosts { namespace, lines } => {
                    inventory.recorded_hosts.insert(namespace, lines);
                }
                Action::MarkVolume { claim, mark, .. } => {
                    inventory.claims.entry(claim).or_default().mark = Some(mark);
                }
                _ => return Err(format!("it has an unfinished step ({label})")),
            }
        }
    }
    Err("its records keep changing".to_owned())
}

/// Sets the answers that the nodes of `base` give to a run with the files of `asking`. Like a real
/// one, that run asks only about its own nodes, channels and chaincodes.
fn ask_nodes(
    base: &Side,
    configs: &BTreeMap<&str, Config>,
    asking: &Side,
    observed: &mut Observed,
) {
    let desired = &asking.input.desired;
    let base_nodes: BTreeMap<_, _> = base
        .input
        .desired
        .nodes
        .iter()
        .map(|node| (&node.key, node))
        .collect();
    observed.nodes.clear();
    let mut joined_channels = BTreeSet::new();
    for node in &desired.nodes {
        if let Some(running) = base_nodes.get(&node.key) {
            joined_channels.extend(&running.channels);
            let answers = ObservedNode {
                has_outdated_key: running.tls_key_fingerprint != node.tls_key_fingerprint,
                ..observe_node(base, running)
            };
            observed.nodes.insert(node.key.clone(), answers);
        }
    }

    observed.channels.clear();
    for channel in &desired.channels {
        let name = &channel.name;
        if let Some(running) = base.input.desired.channel(name)
            && joined_channels.contains(name)
        {
            let config = &configs[name.as_str()];
            let current = RunningConfig::new(name, config.clone());
            let comparison = current.compare(&asking.build.public_bundle().payload.configs[name]);
            let chaincodes = channel.chaincodes.iter().map(|chaincode| {
                let answer = observe_chaincode(base, running, chaincode);
                (chaincode.name.clone(), Ok(answer))
            });
            let answers = ObservedChannel {
                height: HEIGHT,
                config: Some(Ok(Membership::from_config(config))),
                comparison: Some(comparison.map(|comparison| ComparedConfig {
                    sequence: config.sequence,
                    current,
                    comparison,
                })),
                chaincodes: chaincodes.collect(),
                ..ObservedChannel::default()
            };
            observed.channels.insert(name.clone(), answers);
        }
    }

    observed.ca_fingerprints_by_secret.clear();
    for org in &base.input.desired.orgs {
        if desired
            .orgs
            .iter()
            .any(|other| other.msp_secret == org.msp_secret)
        {
            let secrets = &mut observed.ca_fingerprints_by_secret;
            secrets.insert(org.msp_secret.clone(), org.ca_fingerprints.clone());
            let revocations = &mut observed.revocations_by_secret;
            revocations.insert(org.msp_secret.clone(), org.current_revocations.clone());
        }
    }
}

fn observe_node(base: &Side, node: &DesiredNode) -> ObservedNode {
    let input = &base.input;
    let mut packages: Packages = input
        .facts
        .packages_to_install(node)
        .iter()
        .map(|id| (id.clone(), Vec::new()))
        .collect();

    let mut ledgers = BTreeMap::new();
    for channel in &input.desired.channels {
        let name = &channel.name;
        if !node.channels.contains(name) {
            continue;
        }
        let genesis = input.channels.genesis.get(name);
        let mut ledger = ObservedLedger {
            height: HEIGHT,
            genesis_data_hash: genesis.map(|genesis| genesis.data_hash.clone()),
            is_passive_orderer: node.role == Role::Orderer
                && !input.desired.is_consenter(node, channel),
            ..ObservedLedger::default()
        };
        for chaincode in &channel.chaincodes {
            ledger
                .chaincodes
                .insert(chaincode.name.clone(), Ok(Runnable::Yes));
            let package_ids = input.facts.package_ids_of(name, &chaincode.name);
            if let Some(uses) = package_ids
                .get(&node.msp_id)
                .and_then(|id| packages.get_mut(id))
            {
                uses.push(PackageUse {
                    channel: name.clone(),
                    chaincode: chaincode.name.clone(),
                    version: chaincode.definition.version.clone(),
                });
            }
        }
        ledgers.insert(name.clone(), Ok(ledger));
    }

    ObservedNode {
        version: Some(input.desired.version.to_string()),
        packages: (node.role == Role::Peer).then_some(Ok(packages)),
        ..ObservedNode::new(Ok(ledgers))
    }
}

/// What the peers of a `channel` of BASE answer about the chaincode that a run wants.
fn observe_chaincode(
    base: &Side,
    channel: &DesiredChannel,
    wanted: &DesiredChaincode,
) -> ObservedChaincode {
    let msp_ids: BTreeSet<_> = base
        .input
        .desired
        .nodes_of(channel)
        .filter(|node| node.role == Role::Peer)
        .map(|peer| &peer.msp_id)
        .collect();
    let mut observed = ObservedChaincode::default();
    for &msp_id in &msp_ids {
        let no_approvals = OrgApprovals::default();
        observed
            .approvals_by_org
            .insert(msp_id.clone(), no_approvals);
    }
    let Some(running) = channel
        .chaincodes
        .iter()
        .find(|old| old.name == wanted.name)
    else {
        return observed;
    };
    if running.lifecycle != wanted.lifecycle {
        observed.is_instantiated = true;
        return observed;
    }

    let mut definition = running.definition.clone();
    let mut approvals = BTreeMap::new();
    if running.lifecycle == Lifecycle::Definition {
        definition.sequence = definition.sequence.max(1);
        let package_ids = base
            .input
            .facts
            .package_ids_of(&channel.name, &running.name);
        for (msp_id, org_approvals) in &mut observed.approvals_by_org {
            if channel.must_approve(msp_id, running) {
                approvals.insert(msp_id.clone(), true);
                org_approvals.current = Some(Definition {
                    source: Some(ChaincodeSource::for_package(
                        package_ids.get(msp_id).cloned(),
                    )),
                    ..definition.clone()
                });
            }
        }
    }
    let committed = ObservedDefinition::new(definition, approvals);
    if committed.has_content_of(wanted) && wanted.definition.init_required {
        observed.is_initialized = Some(Ok(true));
    }
    observed.committed = Some(committed);
    observed
}
