//! Restores a backup, and then replaces the keys that have changed since it was saved.

use crate::plan;
use crate::plan::BackupIndex;
use crate::session::BackupSession;
use crate::transfer::{
    Error, MissingStatefulSets, RestorableSubset, Restoration, UnusableCopies, VolumeRun,
};
use fabkube_deploy::controller::NetworkClient;
use fabkube_deploy::{
    AppliedBy, CommandState, DeployTarget, Message, Prepared, Question, UserInterface,
    discarding_warnings, prepare_despite_faults, read_retired_keys, run_until,
};
use fabkube_desired::{CouchDbLocation, Desired, NamespacedName};
use fabkube_diagnostics::words::{list_all, list_at_most};
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_kubernetes::Manifests;
use fabkube_network::names;
use fabkube_reconcile::history::RunKind;
use fabkube_reconcile::progress::Ending;
use fabkube_reconcile::{Observed, PlanInput};
use std::collections::BTreeSet;

impl BackupSession {
    /// Replaces the data of the nodes with a backup, after the user has agreed to the loss.
    /// `applied_by` says who deploys the nodes that the cluster lacks.
    pub async fn restore(
        &mut self,
        name: &str,
        applied_by: AppliedBy,
        unusable_copies: UnusableCopies,
        user: &impl UserInterface,
    ) -> Result<(), Error> {
        self.announce_network(user)?;
        let index = self.store.open_index(name).await?;
        // The peers of one org return to a channel that keeps running, so its block counts.
        if self.options.org.is_some() {
            self.adopt_running_blocks().await?;
        } else {
            self.adopt_blocks_of(&index)?;
        }
        self.restore_from(&index, applied_by, unusable_copies, user)
            .await
    }

    async fn restore_from(
        &self,
        index: &BackupIndex,
        applied_by: AppliedBy,
        unusable_copies: UnusableCopies,
        user: &impl UserInterface,
    ) -> Result<(), Error> {
        let name = &index.name;
        let live = self.live()?;
        let input = &*self.input;
        let retired_keys = read_retired_keys(&self.options.project, &self.network)?;
        for flaw in &index.flaws {
            user.note(&format!("warning: in the backup `{name}`, {flaw}"));
        }
        let adjustments = index.restore_adjustments(input, &retired_keys)?;

        let progress = user.copy_progress();
        let new_volume_run = || VolumeRun::new(live, &self.store, user.timeout(), &progress);
        let observed = new_volume_run().observe_objects().await?;
        let nodes_added_later = plan::nodes_added_since(&input.desired, &observed, index);
        let targets = plan::restore_targets(input, index, &nodes_added_later)?;
        if targets.is_empty() {
            let workloads: Vec<_> = input.scope().stateful_sets().collect();
            return Err(self
                .store
                .unsaved_nodes_problem(index, &workloads)
                .await?
                .into());
        }

        let missing_workloads = missing_stateful_sets(input, &observed)?;
        let deploys_missing_workloads =
            !missing_workloads.is_empty() && matches!(applied_by, AppliedBy::Fabkube);
        if deploys_missing_workloads {
            announce_missing_workloads(&missing_workloads, user);
        }

        let has_other_version = needs_other_version(input, &observed, applied_by)?;
        // Manifests are updated only if necessary, because that needs the nodes' private keys and
        // more RBAC permissions.
        let must_update_manifests = !adjustments.retired_keys.is_empty() || has_other_version;
        let needs_full_build =
            deploys_missing_workloads || must_update_manifests || adjustments.accepts_old_keys;
        let full_build = if needs_full_build {
            Some(self.prepare_with_manifests()?)
        } else {
            None
        };
        let mut updated_manifests = match &full_build {
            Some(full_build) if must_update_manifests => full_build.apply_inputs.manifests.clone(),
            _ => Manifests::default(),
        };
        for (orderer, keys) in &adjustments.retired_keys {
            updated_manifests.use_retired_keys(orderer, &input.facts, keys);
        }

        new_volume_run()
            .check_secrets_writable(&updated_manifests, &targets)
            .await?;
        let data_loss = describe_data_loss(&input.desired, index, &targets, unusable_copies);
        user.confirm(Question::DataLoss(&data_loss)).await?;
        self.options.pin_blocks()?;

        let manifests_to_deploy = match &full_build {
            Some(full_build) if deploys_missing_workloads => {
                Some(&full_build.apply_inputs.manifests)
            }
            _ => None,
        };
        let restoration = Restoration {
            index,
            genesis: &input.channels.genesis,
            targets: &targets,
            missing_stateful_sets: MissingStatefulSets {
                keys: missing_workloads,
                manifests_to_deploy,
            },
            updated_manifests: &updated_manifests,
            accepts_old_keys: adjustments.accepts_old_keys,
            ca_revocations: &self.ca_revocations,
            unusable_copies,
        };
        let journal = CommandState::new(RunKind::Restore, &self.options.project).journal;
        let restored_subset = new_volume_run()
            .restore(&restoration, &journal, user.interrupted())
            .await?;
        drop(progress);
        user.note(&format!("restored `{name}`"));
        if adjustments.accepts_old_keys {
            user.note(
                "note: to replace the old keys in this backup, fabkube applies its own manifests; \
                 if you have an overlay, deploy it again afterwards",
            );
        }
        live.protect_volumes(&self.network, user).await;

        if adjustments.accepts_old_keys
            && let Some(mut full_build) = full_build
        {
            // The project may hold an old backup key just for this restore, so don't record it.
            full_build.input.facts.backup_key = None;
            let target = DeployTarget::new(full_build, live.cluster.clone());
            return replace_old_keys(&target, user).await;
        }

        self.wait_for_catch_up(live, &restored_subset, user).await?;
        advise_apply(applied_by, user);
        Ok(())
    }

    async fn wait_for_catch_up(
        &self,
        live: &NetworkClient,
        restored_subset: &RestorableSubset<'_>,
        user: &impl UserInterface,
    ) -> Result<(), Error> {
        let progress = user.copy_progress();
        let volume_run = VolumeRun::new(live, &self.store, user.timeout(), &progress);
        let result = run_until(
            user.interrupted(),
            Box::pin(volume_run.wait_for_catch_up(restored_subset)),
        )
        .await
        .unwrap_or(Err(Error::Interrupted));
        if result.is_err() {
            user.note("note: the data is restored, and the peers catch up without fabkube");
        }
        result
    }

    /// Builds the project again with complete manifests, which needs the private keys of nodes.
    fn prepare_with_manifests(&self) -> Result<Prepared, Error> {
        let mut options = self.options.clone();
        options.applied_by = AppliedBy::Fabkube;
        discarding_warnings(|problems| {
            prepare_despite_faults(self.network.clone(), options, problems)
        })
        .map_err(Error::Deploy)
    }
}

/// Whether a StatefulSet has another version than the files, so that its manifest must be applied.
/// Fails if that is a version of Fabric, and another tool applies the manifests.
fn needs_other_version(
    input: &PlanInput,
    observed: &Observed,
    applied_by: AppliedBy,
) -> Result<bool, Problem> {
    let fabric_version = input.desired.version.to_string();
    for desired in input.scope().stateful_sets() {
        let Some(workload) = observed.workloads.get(&desired.key) else {
            continue;
        };
        let desired_tag =
            names::image_tag(&desired.image).or(workload.is_node.then_some(&fabric_version));
        let Some((tag, desired_tag)) = names::image_tag(&workload.image).zip(desired_tag) else {
            continue;
        };
        // A company's own tag, such as `2024.05`, says nothing about Fabric's version.
        let is_own_tag = workload.is_node && !is_fabric_release(tag);
        if is_own_tag || !is_other_version(tag, desired_tag) {
            continue;
        }

        match applied_by {
            AppliedBy::Fabkube => return Ok(true),
            AppliedBy::OtherTool if workload.is_node => {
                let message = format!(
                    "`{}` is deployed with Fabric {tag}, but your files have {desired_tag}",
                    desired.key
                );
                let help =
                    "nothing was changed; deploy the manifests of your files, and restore again";
                return Err(Problem::new(Code::UnusableBackup, message).help(help));
            }
            AppliedBy::OtherTool => {}
        }
    }
    Ok(false)
}

/// The numbers of the version in a tag, such as 2, 5 and 16 in `v2.5.16-hardened`.
fn version_numbers(tag: &str) -> impl Iterator<Item = &str> {
    tag.split(|c: char| !c.is_ascii_digit() && c != '.')
        .find(|part| part.contains('.'))
        .into_iter()
        .flat_map(|version| version.split_terminator('.'))
}

/// Whether a tag can name a release of Fabric that fabkube deploys: 1.4, 2.x or 3.x.
fn is_fabric_release(tag: &str) -> bool {
    let numbers: Vec<_> = version_numbers(tag).collect();
    matches!(numbers[..], ["1", "4", ..] | ["2" | "3", ..])
}

/// Whether two tags name different versions. `2.5`, `2.5.16-hardened` and `approved` all fit
/// `2.5.16`.
fn is_other_version(tag: &str, other_tag: &str) -> bool {
    version_numbers(tag)
        .zip(version_numbers(other_tag))
        .any(|(number, other)| number != other)
}

/// The StatefulSets that are not deployed. Fails if the user may not list those of a namespace.
fn missing_stateful_sets<'a>(
    input: &'a PlanInput,
    observed: &Observed,
) -> Result<BTreeSet<&'a NamespacedName>, Error> {
    let missing_workloads: BTreeSet<_> = input
        .scope()
        .stateful_sets()
        .map(|stateful_set| &stateful_set.key)
        .filter(|key| !observed.workloads.contains_key(*key))
        .collect();
    let forbidden_reason = missing_workloads
        .iter()
        .find_map(|key| observed.forbidden_namespaces.get(&key.namespace));
    if let Some(reason) = forbidden_reason {
        return Err(fabkube_kubernetes::Error::Forbidden(reason.clone()).into());
    }
    Ok(missing_workloads)
}

fn advise_apply(applied_by: AppliedBy, user: &impl UserInterface) {
    let apply_command = match applied_by {
        AppliedBy::Fabkube => "apply",
        AppliedBy::OtherTool => "apply --skip-manifests",
    };
    user.show(Message::Advice(&advice!(
        "next: {} waits for the nodes, and adds what your files have gained since",
        command::on_cluster(apply_command)
    )));
}

/// Makes a restored network equal to the files, as far as that needs no consent.
async fn replace_old_keys(target: &DeployTarget, user: &impl UserInterface) -> Result<(), Error> {
    user.note("the peers start when the channels have your new keys and revocations again");
    let mut state = CommandState::new(RunKind::Restore, &target.options.project);
    let result = run_until(
        user.interrupted(),
        Box::pin(state.converge_without_consent(target, user)),
    )
    .await;
    match state.finish(target, result).await? {
        Ending::Done => {
            user.note(&format!(
                "the peers have caught up, and the network `{}` equals your files",
                target.network.name
            ));
            Ok(())
        }
        ending => Err(fabkube_deploy::Error::NotConverged(Box::new(ending), user.timeout()).into()),
    }
}

fn announce_missing_workloads(workloads: &BTreeSet<&NamespacedName>, user: &impl UserInterface) {
    let max_listed = 3;
    user.note(&format!(
        "note: the restore first deploys {}; to leave that to Helm, Kustomize, Argo CD or Flux, \
         add `--skip-manifests`",
        list_at_most(max_listed, workloads.iter().map(|key| &key.name))
    ));
}

/// The text of the question before a restore: whose data it replaces, and which blocks are lost.
fn describe_data_loss(
    desired: &Desired,
    index: &BackupIndex,
    targets: &[plan::RestoreTarget<'_>],
    unusable_copies: UnusableCopies,
) -> String {
    let max_listed = 4;
    let (saved, unsaved): (Vec<_>, Vec<_>) = targets
        .iter()
        .map(|target| target.workload)
        .partition(|workload| index.has_volumes_of(workload));
    let mut text = format!(
        "replace the data of {} with that of {}",
        list_at_most(max_listed, saved.iter().map(|node| &node.key.name)),
        index.formatted_time()
    );
    if !unsaved.is_empty() {
        text += ", empty ";
        text += &list_all(unsaved.iter().map(|node| &node.key.name));
    }
    // The copies are verified only after the question.
    if unusable_copies == UnusableCopies::Accept {
        text += ", empty any peer whose copy is damaged";
    }

    let is_restored = |key| targets.iter().any(|target| &target.workload.key == key);
    let has_external_couchdb = desired
        .nodes
        .iter()
        .filter(|node| is_restored(&node.key))
        .any(|node| node.couchdb == Some(CouchDbLocation::External));
    if has_external_couchdb {
        text += ", empty their external CouchDB";
    }

    let restores_fabric_ca = targets
        .iter()
        .any(|target| target.workload.component == names::CA);
    if restores_fabric_ca {
        text += ", undo the later registrations of Fabric CAs, and the revocations that your files lack";
    }

    let heights = &index.heights;
    let loses_blocks = plan::restores_orderers(targets) && !heights.is_empty();
    if !loses_blocks {
        return text;
    }

    let lost_blocks = heights
        .iter()
        .map(|(channel, height)| format!("`{channel}` from number {height} on"));
    text += &format!(
        ", and lose any blocks of {}, and any newer channel",
        list_at_most(max_listed, lost_blocks)
    );

    let newer_channels: Vec<_> = desired
        .channels
        .iter()
        .filter(|channel| !heights.contains_key(&channel.name))
        .map(|channel| format!("`{}`", channel.name))
        .collect();
    if !newer_channels.is_empty() {
        text += &format!(", such as {}", list_all(newer_channels.iter()));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabkube_simulation::World;

    #[test]
    fn only_another_version_needs_manifests() {
        let mut world = World::default();
        world.converge();
        let mut input = world.input();
        let mut observed = world.observe(&input);
        let node = &mut input.desired.workloads[0];
        node.image = "hyperledger/fabric-orderer:2.5.16".into();
        let key = node.key.clone();

        for (image, differs) in [
            ("mirror:5000/orderer:2.5.16@sha256:1", false),
            ("mirror:5000/orderer@sha256:1", false),
            ("orderer:2.5-hardened", false),
            ("orderer:2024.05", false),
            ("orderer:1.0-corp", false),
            ("orderer:3.1.5", true),
        ] {
            let workload = observed.workloads.get_mut(&key).unwrap();
            workload.image = image.into();
            workload.is_node = true;
            let needs = |applied_by| needs_other_version(&input, &observed, applied_by);
            assert_eq!(needs(AppliedBy::Fabkube), Ok(differs), "{image}");
            assert_eq!(needs(AppliedBy::OtherTool).is_err(), differs, "{image}");
        }
    }

    #[test]
    fn the_question_names_emptied_peers_and_newer_channels() {
        let input = World::default().input();
        let mut index = BackupIndex::new("monday", &input, 0);
        index.heights.insert("old".to_owned(), 4);
        index.volumes.push(plan::SavedVolume {
            owner: "orderers".to_owned(),
            ..Default::default()
        });
        let mut targets = plan::restore_targets(&input, &index, &[]).unwrap();
        targets.retain(|target| ["o0", "a0"].contains(&target.workload.key.name.as_str()));

        let text = describe_data_loss(&input.desired, &index, &targets, UnusableCopies::Refuse);
        for words in [
            "data of o0 with",
            ", empty a0,",
            "any blocks of `old`",
            "`one`",
        ] {
            assert!(text.contains(words), "{text}");
        }
    }
}
