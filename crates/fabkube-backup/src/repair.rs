//! `repair`: cures and runs of the loop take turns, because only a node's start shows whether a
//! cure was enough.

use crate::transfer::{BackupStore, Error, RepairOutcome, VolumeRun};
use fabkube_deploy::controller::observe::{AfterSearch, PeerVolume};
use fabkube_deploy::{CommandState, DeployTarget, Message, Question, UserInterface, run_until};
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::Role;
use fabkube_reconcile::action::Step;
use fabkube_reconcile::damage::{self, Cure, Damage, NodeFault, StoreDeletion};
use fabkube_reconcile::history::RunKind;
use fabkube_reconcile::progress::Ending;
use fabkube_reconcile::{Observed, Plan};
use std::rc::Rc;

/// Repairs a network with the user's consent, and makes it equal to the files. Cures all damage
/// that is certain, or with `node` all damage of that node. If that node shows none, its databases
/// are rebuilt.
pub async fn repair(
    mut target: DeployTarget,
    node: Option<&NamespacedName>,
    user: &impl UserInterface,
) -> Result<(), Error> {
    target.adopt_running_blocks().await?;
    let mut state = CommandState::new(RunKind::Repair, &target.options.project);
    let result = match Box::pin(repair_until_healthy(&mut target, node, &mut state, user)).await {
        Ok(RepairEnding::Healthy) => Some(Ok(())),
        Ok(RepairEnding::Interrupted) => None,
        Err(error) => Some(Err(error)),
    };
    state.finish(&target, result).await
}

/// How a repair has ended, unless it has failed.
enum RepairEnding {
    Healthy,
    Interrupted,
}

/// Alternates between cures and runs of the loop, until the network shows no damage or the user
/// interrupts.
async fn repair_until_healthy(
    target: &mut DeployTarget,
    selected_node: Option<&NamespacedName>,
    state: &mut CommandState,
    user: &impl UserInterface,
) -> Result<RepairEnding, Error> {
    let input = Rc::clone(&target.input);
    let mut applied_cures = Vec::new();
    let mut previous_failure = None;
    // Cure a selected node even if it looks healthy: some damage, as in CouchDB, is undetectable.
    let mut suspected_node = selected_node;
    loop {
        target.live.check_no_unfinished_restore().await?;
        let observed = target.live.observe_for_plan(&target.apply_inputs).await?;
        let mut plan = fabkube_reconcile::plan(&target.input, &observed);
        let stateful_sets = input.scope().stateful_sets();
        let deleted_claims = observed.deleted_claims(stateful_sets.map(|workload| &workload.key));
        plan.refusals.extend(deleted_claims.to_problem());
        // Ledgers with different genesis blocks refuse every plan, but a cure can end that.
        let may_cure_refusals = !plan.damage.is_empty()
            && plan
                .refusals
                .iter()
                .all(|refusal| refusal.code == Code::OtherNetwork);
        if !plan.refusals.is_empty() && !may_cure_refusals {
            return Err(fabkube_deploy::Error::Refused(plan.refusals).into());
        }
        // Reuse the last diagnosis, because a crash-looping pod shows no damage while it restarts.
        if let Some(Ending::Refused(last_plan)) = &previous_failure {
            plan.damage.clone_from(&last_plan.damage);
        }

        if let Some(node) = suspected_node
            && applied_cures.is_empty()
        {
            check_working_peer_can_rebuild(target, &observed, &plan, node).await?;
        }

        let damage = damage_to_cure(&plan, selected_node, suspected_node.take());
        let mut cures = damage::next_cures(input.scope(), &observed, &damage, &applied_cures)?;
        if cures.is_empty() {
            if !plan.refusals.is_empty() {
                return Err(fabkube_deploy::Error::Refused(plan.refusals).into());
            }
            if let Some(ending) = previous_failure {
                return Err(
                    fabkube_deploy::Error::NotConverged(ending.into(), user.timeout()).into(),
                );
            }
            if plan.is_empty() {
                break;
            }
        }
        previous_failure = None;

        let confirmation = confirm_repair(target, &plan, &cures, user);
        match run_until(user.interrupted(), confirmation).await {
            Some(answer) => answer?,
            None => return Ok(RepairEnding::Interrupted),
        }

        target.options.pin_blocks()?;
        let Some(unrebuilt_nodes) = apply_cures(target, &mut cures, state, user).await? else {
            return Ok(RepairEnding::Interrupted);
        };
        applied_cures.extend(cures);
        if selected_node.is_none() {
            check_no_purge(&unrebuilt_nodes)?;
        } else if !unrebuilt_nodes.is_empty() {
            // The node was not rebuilt, so it needs the next cure.
            suspected_node = selected_node;
            continue;
        }

        let convergence = Box::pin(state.converge_without_consent(target, user));
        let Some(result) = run_until(user.interrupted(), convergence).await else {
            return Ok(RepairEnding::Interrupted);
        };
        match result? {
            Ending::Done => break,
            ending => previous_failure = Some(ending),
        }
    }

    target.options.pin_blocks()?;
    target.live.protect_volumes(&target.network, user).await;
    state.set_done();
    user.note(&format!(
        "the network `{}` shows no damage, and equals your files",
        input.desired.name
    ));
    if !target.options.running_blocks.is_empty() {
        user.show(Message::Advice(&advice!(
            "next: {} takes back the genesis blocks that the network runs with",
            command::apply()
        )));
    }
    Ok(RepairEnding::Healthy)
}

/// Fails if a node is a peer that shows no damage, and whose blocks have a purge. It can still hand
/// its private data to another peer, so it is neither stopped nor emptied.
async fn check_working_peer_can_rebuild(
    target: &DeployTarget,
    observed: &Observed,
    plan: &Plan,
    key: &NamespacedName,
) -> Result<(), Error> {
    let answers_as_peer = target
        .live
        .desired
        .node(key)
        .is_some_and(|node| node.role == Role::Peer && observed.ledgers(node).is_some());
    if !answers_as_peer || plan.damage.iter().any(|damage| damage.concerns(key)) {
        return Ok(());
    }

    let volume = PeerVolume::in_pod_of(key);
    let purged_channels = target
        .live
        .purged_channels(&volume, AfterSearch::Nothing)
        .await?;
    let Some(channel) = purged_channels.first() else {
        return Ok(());
    };
    let help = advice!(
        "add another peer to its organization and run {}, then remove this peer and run it again; \
         the new peer gets its private data",
        command::apply()
    );
    Err(damage::purge_problem(key, channel).help(help).into())
}

/// Fails if a purge, or a failed search for one, has prevented a rebuild. The next cure would empty
/// the peer, which only a user who names it may decide.
fn check_no_purge(unrebuilt_nodes: &[(NamespacedName, RepairOutcome)]) -> Result<(), Problem> {
    let Some((peer, _)) = unrebuilt_nodes.iter().find(|(_, outcome)| {
        matches!(
            outcome,
            RepairOutcome::HasPurge | RepairOutcome::SearchFailed(_)
        )
    }) else {
        return Ok(());
    };
    let message = format!("`{peer}` stays damaged, and its private data is untouched");
    let help = advice!(
        "restore a backup ({}); or, if other members have its private data, empty it with {}",
        command::on_cluster("backup list"),
        command::on_cluster(format!("repair {peer}"))
    );
    Err(Problem::new(Code::PurgeBreaksRebuild, message).help(help))
}

/// The plan's damage that concerns `selected_node`, or without a node all that needs no decision.
/// If there is none, the databases of `suspected_node` count as damaged.
fn damage_to_cure(
    plan: &Plan,
    selected_node: Option<&NamespacedName>,
    suspected_node: Option<&NamespacedName>,
) -> Vec<Damage> {
    let mut damage = plan.damage.clone();
    match selected_node {
        Some(node) => damage.retain(|damage| damage.concerns(node)),
        None => damage.retain(|damage| !damage.needs_decision()),
    }

    if damage.is_empty()
        && let Some(node) = suspected_node
    {
        // Nothing shows what is wrong with the node, so its database is suspected first.
        damage.push(Damage::Node {
            node: node.clone(),
            fault: NodeFault::DamagedDatabase,
            details: Vec::new(),
        });
    }
    damage
}

async fn confirm_repair(
    target: &DeployTarget,
    plan: &Plan,
    cures: &[Cure<'_>],
    user: &impl UserInterface,
) -> Result<(), Error> {
    let cure_steps: Vec<_> = cures
        .iter()
        .map(|cure| cure.to_step(&target.live.desired))
        .collect();
    let has_cures = !cure_steps.is_empty();
    let is_replaced_by_cures = |step: &Step| has_cures && step.action.is_repair();
    let other_steps: Vec<_> = plan
        .changes()
        .filter(|step| !is_replaced_by_cures(step))
        .collect();
    if !has_cures && other_steps.is_empty() {
        return Ok(());
    }

    let question = Question::Repair {
        target,
        damage: &plan.damage,
        cures: &cure_steps,
        other_steps: &other_steps,
    };
    Ok(user.confirm(question).await?)
}

/// Carries out the cures in order. Only a stopped peer shows whether it can keep its private data.
/// If it cannot, its cure is replaced, and the user is asked again.
///
/// Returns the nodes that cannot rebuild their databases, and why; `None` if the user interrupts a
/// question.
async fn apply_cures(
    target: &mut DeployTarget,
    cures: &mut [Cure<'_>],
    state: &CommandState,
    user: &impl UserInterface,
) -> Result<Option<Vec<(NamespacedName, RepairOutcome)>>, Error> {
    // A `VolumeRun` needs a store, but cures do not use backups.
    let unused_store = BackupStore::empty();
    let progress = user.copy_progress();
    let mut unrebuilt_nodes = Vec::new();
    let mut index = 0;
    while let Some(cure) = cures.get(index) {
        let node = cure.main_node();
        let cured_node = &node.key;
        let volume_run = VolumeRun::new(&target.live, &unused_store, user.timeout(), &progress);
        let outcome = volume_run
            .apply_cure(
                &target.input,
                cure,
                cures,
                &state.journal,
                user.interrupted(),
            )
            .await?;
        let obstacle = match &outcome {
            RepairOutcome::NeedsConsent { reason, losses } => {
                cures[index] = Cure::DeletePrivateData(StoreDeletion {
                    peer: node,
                    reason: reason.clone(),
                    losses: losses.clone(),
                });
                let no_plan = Plan::default();
                let confirmation = confirm_repair(target, &no_plan, &cures[index..=index], user);
                match run_until(user.interrupted(), confirmation).await {
                    Some(answer) => answer?,
                    None => return Ok(None),
                }
                continue;
            }
            RepairOutcome::Repaired => None,
            RepairOutcome::LacksBlocks => {
                Some("it has started from a snapshot, and lacks blocks".to_owned())
            }
            RepairOutcome::DamagedStore(fault) => Some(fault.clone()),
            RepairOutcome::HasPurge => {
                Some("private data was purged (`fabkube explain purge`)".to_owned())
            }
            RepairOutcome::SearchFailed(reason) => Some(format!(
                "its blocks could not be searched for purges: {reason}"
            )),
        };
        index += 1;
        if let Some(obstacle) = obstacle {
            user.note(&format!(
                "{cured_node} cannot rebuild its databases, because {obstacle}"
            ));
            unrebuilt_nodes.push((cured_node.clone(), outcome));
            continue;
        }

        let step = cure.to_step(&target.live.desired);
        state.journal.add(&step.title, &step.subject);
        user.note(&format!("done: {}", step.label()));
        // `live` is shared only while a chaincode is called, so this always succeeds.
        if let Some(live) = Rc::get_mut(&mut target.live) {
            live.emptied_databases.insert(cured_node.clone());
        }
    }
    Ok(Some(unrebuilt_nodes))
}
