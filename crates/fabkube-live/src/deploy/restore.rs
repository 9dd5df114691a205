//! Restores a backup, and then replaces the keys that have changed since it was saved.

use super::backups::BackupSession;
use super::prepare::{AppliedBy, Prepared, former_keys, prepare_despite_faults};
use super::state::State;
use super::target::DeployTarget;
use super::{Error, Message, Question, UserInterface, quietly, until};
use crate::cluster::{self, Manifests};
use crate::engine::backup::{MissingStatefulSets, Restoration, Run};
use crate::reconcile::backup::{self, BackupIndex};
use crate::reconcile::history::RunKind;
use crate::reconcile::progress::Ending;
use fabkube_generate::desired::{CouchDbLocation, Desired};
use fabkube_model::network::names;
use fabkube_model::words::first_few;
use fabkube_model::{advice, command};
use std::collections::BTreeSet;

impl BackupSession {
    /// Replaces the data of the nodes with a backup, after the user has agreed to the loss.
    /// `applied_by` says who deploys the nodes that the cluster lacks.
    pub async fn restore(
        &self,
        name: &str,
        applied_by: AppliedBy,
        user: &impl UserInterface,
    ) -> Result<(), Error> {
        let live = self.announce(user)?;
        let input = &*self.input;
        let former = former_keys(&self.options.project, &self.network)?;
        let index = self.store.index(name).await?;
        let fit = index.fit(input, &former)?;
        let progress = user.copy_progress();
        let deployed = Run::new(live, &self.store, user.timeout(), &progress)
            .deployed()
            .await?;
        let later = backup::later_nodes(&input.desired, &deployed, &index);
        let targets = backup::targets(input, &index, &later)?;

        let sets = input.scope().stateful_sets().map(|set| &set.key);
        let missing: BTreeSet<_> = sets
            .filter(|key| !deployed.workloads.contains_key(*key))
            .collect();
        if let Some(reason) = missing
            .iter()
            .find_map(|key| deployed.hidden.get(&key.namespace))
        {
            return Err(cluster::Error::Forbidden(reason.clone()).into());
        }
        let deploys = !missing.is_empty() && matches!(applied_by, AppliedBy::Fabkube);
        if deploys {
            user.note(&format!(
                "note: the restore first deploys {}; to leave that to Helm, Kustomize, Argo CD or \
                 Flux, add `--skip-manifests`",
                first_few(3, missing.iter().map(|key| &key.name))
            ));
        }

        // Otherwise, a restore needs neither the keys of nodes nor the right to apply manifests.
        let needs_manifests = !fit.former_keys.is_empty()
            || input.scope().stateful_sets().any(|set| {
                let found = deployed.workloads.get(&set.key);
                found.is_some_and(|found| found.image != set.image)
            });
        let files = if deploys || needs_manifests || fit.accepts_old_keys {
            Some(self.with_manifests()?)
        } else {
            None
        };
        let mut manifests = match &files {
            Some(files) if needs_manifests => files.deployment.manifests.clone(),
            _ => Manifests::default(),
        };
        for (orderer, keys) in &fit.former_keys {
            manifests.use_former_keys(orderer, &input.facts, keys);
        }
        Run::new(live, &self.store, user.timeout(), &progress)
            .check_secrets(&manifests, &targets)
            .await?;
        user.confirm(Question::Loss(&loss(&input.desired, &index, &targets)))
            .await?;

        let restoration = Restoration {
            index: &index,
            targets: &targets,
            missing: MissingStatefulSets {
                sets: missing,
                manifests: match &files {
                    Some(files) if deploys => Some(&files.deployment.manifests),
                    _ => None,
                },
            },
            manifests: &manifests,
            accepts_old_keys: fit.accepts_old_keys,
        };
        let journal = State::new(RunKind::Restore, &self.options.project).journal;
        Run::new(live, &self.store, user.timeout(), &progress)
            .restore(&restoration, &journal, user.interrupted())
            .await?;
        drop(progress);
        user.note(&format!("restored `{name}`"));
        for ca in fabric_cas(&targets) {
            user.note(&format!(
                "warning: the Fabric CA `{ca}` has forgotten whom it has revoked since {}, so these \
                 users can enroll again; for each of them, run `fabric-ca-client revoke -e NAME` \
                 there, and deploy its list (`fabkube explain fabric-ca`)",
                index.time()
            ));
        }

        if fit.accepts_old_keys
            && let Some(mut files) = files
        {
            // An older backup needs an older key, which is not meant for new ones.
            files.input.facts.backup_key = None;
            return replace_old_keys(&DeployTarget::new(files, live.cluster.clone()), user).await;
        }
        let apply = match applied_by {
            AppliedBy::Fabkube => "apply",
            AppliedBy::Others => "apply --skip-manifests",
        };
        user.tell(Message::Advice(&advice!(
            "next: {} waits for the nodes, and adds what your files have gained since",
            command::on_cluster(apply)
        )));
        Ok(())
    }

    /// Builds the project again with complete manifests, which needs the private keys of nodes.
    fn with_manifests(&self) -> Result<Prepared, Error> {
        let mut options = self.options.clone();
        options.applied_by = AppliedBy::Fabkube;
        quietly(|problems| prepare_despite_faults(self.network.clone(), options, problems))
    }
}

/// Makes a restored network equal to the files, as far as that needs no consent.
async fn replace_old_keys(target: &DeployTarget, user: &impl UserInterface) -> Result<(), Error> {
    user.note("the peers start when the channels have your new keys and revocations again");
    let mut state = State::new(RunKind::Restore, &target.options.project);
    let ended = until(user.interrupted(), Box::pin(state.follow_up(target, user))).await;
    match state.end(target, ended).await? {
        Ending::Done => {
            user.note(&format!(
                "the network `{}` equals your files",
                target.network.name
            ));
            Ok(())
        }
        ending => Err(Error::Ended(ending.into(), user.timeout())),
    }
}

/// The names of the Fabric CAs whose databases a restore replaces.
fn fabric_cas<'a>(targets: &'a [backup::RestoreTarget<'_>]) -> impl Iterator<Item = &'a str> {
    let sets = targets.iter().map(|target| target.set);
    sets.filter(|set| set.component == names::CA)
        .map(|set| set.key.name.as_str())
}

/// The text of the question before a restore: whose data it replaces, and which blocks are lost.
fn loss(desired: &Desired, index: &BackupIndex, targets: &[backup::RestoreTarget<'_>]) -> String {
    let nodes = first_few(4, targets.iter().map(|target| &target.set.key.name));
    let mut text = format!("replace the data of {nodes} with that of {}", index.time());
    let mut restored = desired
        .nodes
        .iter()
        .filter(|node| targets.iter().any(|target| target.set.key == node.key));
    if restored.any(|node| node.couchdb == Some(CouchDbLocation::External)) {
        text += ", empty their external CouchDB";
    }
    if fabric_cas(targets).next().is_some() {
        text += ", undo the later registrations and revocations of Fabric CAs";
    }
    if !backup::restores_orderers(targets) || index.channels.is_empty() {
        return text;
    }
    let channels = index.channels.iter();
    let blocks = channels.map(|(name, saved)| format!("`{name}` from block {} on", saved.height));
    format!("{text}, and lose {}", first_few(4, blocks))
}
