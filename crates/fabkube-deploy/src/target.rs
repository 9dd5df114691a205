//! The files as they were read, and access to their network.

use crate::controller::{ApplyInputs, NetworkClient};
use crate::prepare::{DeployOptions, Prepared};
use crate::{Error, Message, UserInterface};
use fabkube_chaincode::image;
use fabkube_channel::KeptBlock;
use fabkube_crypto::EntryRole;
use fabkube_desired::{DesiredOrg, NamespacedName};
use fabkube_diagnostics::words::format_minute;
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice, command};
use fabkube_kubernetes::{Cluster, IN_CLUSTER, parse_unpruned_kind};
use fabkube_network::{ChaincodeServer, Network};
use fabkube_pipeline::{Additions, Stores};
use fabkube_project::lock::Replacements;
use fabkube_reconcile::action::{Action, Effect, Step};
use fabkube_reconcile::{Observed, Plan, PlanInput};
use std::collections::BTreeSet;
use std::path::Path;
use std::rc::Rc;

/// A built project together with the cluster that it is deployed to. Its files are not read again,
/// so what was shown is what runs.
pub struct DeployTarget {
    pub options: DeployOptions,
    pub network: Network,
    /// The desired network, the facts for its plans, and the limits of this run.
    pub input: Rc<PlanInput>,
    /// Access to the running network: the cluster and its Fabric nodes.
    pub live: Rc<NetworkClient>,
    /// The manifests, payloads and administrators' keys that carrying out a plan needs.
    pub apply_inputs: ApplyInputs,
    /// The stores with the new keys and blocks that exist only in memory; `None` once they are
    /// saved.
    pub(crate) unsaved_stores: Option<Stores>,
    /// The genesis blocks that the project has replaced, newest first.
    pub(crate) kept_blocks: Vec<KeptBlock>,
    /// The stage of each org's CA replacement for which this target was built.
    pub(crate) ca_rotations: Replacements,
    /// The kinds of objects that the user's templates have ever added.
    user_kinds: BTreeSet<String>,
    /// The new ones among those kinds that fabkube does not delete, if this run saves no lock file.
    unrecorded_kinds: BTreeSet<String>,
}

impl DeployTarget {
    /// Combines a prepared project with its cluster. Does not connect yet.
    pub fn new(prepared: Prepared, cluster: Cluster) -> Self {
        let Prepared {
            options,
            generated,
            kept_blocks,
            wallets,
            input,
            apply_inputs,
        } = prepared;
        let input = Rc::new(input);
        let stores = &generated.stores;
        let mut unrecorded_kinds = &stores.new_lock.user_kinds - &stores.old_lock.user_kinds;
        unrecorded_kinds.retain(|kind| options.is_frozen && parse_unpruned_kind(kind).is_some());
        Self {
            options,
            unrecorded_kinds,
            kept_blocks,
            network: generated.network,
            ca_rotations: generated.stores.old_lock.ca_rotations.clone(),
            user_kinds: generated.stores.new_lock.user_kinds.clone(),
            unsaved_stores: Some(generated.stores),
            live: Rc::new(NetworkClient::for_plans(&input, wallets, cluster)),
            input,
            apply_inputs,
        }
    }

    /// Observes the network, and returns the plan, including the steps on this machine: generating
    /// keys and blocks, and building images. Also returns the chaincode servers whose images have
    /// to be built. Fails if a restore is unfinished.
    pub async fn plan(&self) -> Result<(Plan, Vec<ChaincodeServer>), Error> {
        self.live.check_no_unfinished_restore().await?;
        let observed = self.live.observe_for_plan(&self.apply_inputs).await?;
        let mut plan = fabkube_reconcile::plan(&self.input, &observed);
        if let Some(problem) = self.not_yet_valid_problem() {
            plan.refusals.push(problem);
        }

        if let Some(Stores { additions, .. }) = &self.unsaved_stores {
            plan.steps
                .extend(generation_steps(additions, &self.options.running_blocks));
        }

        let chaincodes_to_build: Vec<_> = self.chaincodes_to_build(&observed).cloned().collect();
        plan.steps.extend(image_steps(&chaincodes_to_build));
        Ok((plan, chaincodes_to_build))
    }

    /// Names the user's objects that have left the files, and that no plan deletes. Only a run that
    /// applies all manifests is responsible for them.
    pub(crate) async fn warn_of_leftovers(&self, user: &impl UserInterface) {
        if self.live.scope().applies_manifests() && self.options.org.is_none() {
            let wanted = self.apply_inputs.manifests.keys();
            let mut warnings = self
                .live
                .leftover_warnings(&self.user_kinds, |found| {
                    found.belongs_to_job || wanted.contains(&found.object)
                })
                .await;
            warnings.extend(self.unrecorded_kinds.iter().map(|kind| {
                let message = format!(
                    "fabkube.lock lacks the kind `{kind}`, so nothing would name its objects once \
                     their files are gone"
                );
                let help = advice!(
                    "run {}, and commit fabkube.lock",
                    command::fabkube("render")
                );
                Problem::new(Code::LeftoverObject, message).help(help)
            }));
            user.show(Message::Warnings(&warnings));
        }
    }

    /// The problem to report if a certificate is not valid yet by the cluster's clock. It names the
    /// certificate that becomes valid last.
    fn not_yet_valid_problem(&self) -> Option<Problem> {
        let newest_certificate = self
            .live
            .project
            .certificates
            .iter()
            .max_by_key(|certificate| certificate.not_before)?;
        if newest_certificate.not_before <= self.live.cluster.now() {
            return None;
        }

        let message = format!(
            "the certificate of `{}` is not valid before {}",
            newest_certificate.holder,
            format_minute(newest_certificate.not_before)
        );
        let renew_flag = if newest_certificate.role == EntryRole::Ca {
            "--ca"
        } else {
            "--node"
        };
        let help = advice!(
            "wait until then, or run {}",
            command::fabkube(format!(
                "crypto renew {renew_flag} {}",
                newest_certificate.holder
            ))
        );
        Some(Problem::new(Code::ClockSkew, message).help(help))
    }

    /// The servers of chaincodes that fabkube builds, and that do not run with their image yet.
    fn chaincodes_to_build(&self, observed: &Observed) -> impl Iterator<Item = &ChaincodeServer> {
        let managed_workloads: BTreeSet<_> = self
            .live
            .scope()
            .managed_workloads()
            .map(|workload| &workload.key)
            .collect();
        self.network.servers_with_builds().filter(move |server| {
            let key = NamespacedName::from(&server.workload);
            let runs_current_image = observed.workloads.get(&key).is_some_and(|workload| {
                workload.image == server.image.reference
                    && workload.is_ready()
                    && !workload.is_rolling_out
            });
            managed_workloads.contains(&key) && !runs_current_image
        })
    }

    /// Observes the running network. Fails if the network or one of its channels is not the one in
    /// the files.
    pub(crate) async fn observe_own_network(&self) -> Result<Observed, Error> {
        let observed = self.live.observe_for_plan(&self.apply_inputs).await?;
        match fabkube_reconcile::other_ledgers_problem(&self.input, &observed) {
            Some(refusal) => Err(refusal.into()),
            None => Ok(observed),
        }
    }

    /// Before the first run in a remote cluster, advises to name its context in the files.
    pub(crate) async fn suggest_pinning_kube_context(&self, user: &impl UserInterface) {
        let NetworkClient {
            cluster, desired, ..
        } = &*self.live;
        let should_pin_context = self.network.kube_context.is_none()
            && cluster.context != IN_CLUSTER
            && !image::is_local_cluster(&cluster.context);
        if !should_pin_context {
            return;
        }

        let is_first_run = cluster
            .history(&desired.name, self.live.scope().record_namespace())
            .await
            .is_ok_and(|runs| runs.is_empty());
        if is_first_run {
            let context = &cluster.context;
            let note = advice!(
                "note: write `kubeContext: {context:?}` in {}, so that all commands use this \
                 cluster",
                ValuesFile
            );
            user.show(Message::Advice(&note));
        }
    }

    /// Whether an org that this run may change is replacing a CA, so that another stage follows the
    /// current plan.
    pub fn is_replacing_ca(&self) -> bool {
        self.live
            .scope()
            .managed_orgs()
            .any(DesiredOrg::is_replacing_ca)
    }
}

/// The plan steps for the keys and blocks that a build has generated, replaced or taken back.
pub(crate) fn generation_steps(additions: &Additions, running_blocks: &[KeptBlock]) -> Vec<Step> {
    let mut steps = Vec::new();
    for key_dir in &additions.keys {
        steps.push(generation_step("generate keys", key_dir));
    }
    for channel in additions.replaced_blocks.keys() {
        let is_running = running_blocks
            .iter()
            .any(|block| block.content.channel == *channel);
        let title = if is_running {
            "take back running genesis block"
        } else {
            "replace genesis block"
        };
        steps.push(generation_step(title, channel));
    }
    for block_file in &additions.blocks {
        steps.push(generation_step("generate genesis block", block_file));
    }
    steps
}

/// A plan step for each image that fabkube builds for these servers.
pub(crate) fn image_steps<'a>(servers: impl IntoIterator<Item = &'a ChaincodeServer>) -> Vec<Step> {
    let images: BTreeSet<_> = servers
        .into_iter()
        .map(|server| &server.image.reference)
        .collect();
    images
        .into_iter()
        .map(|image| Step::new(Action::DisplayOnly, Effect::Add, "build image", image))
        .collect()
}

/// The plan step that generates a genesis block or keys. `path` is that of the block, or of a
/// folder in `crypto-config`.
fn generation_step(title: &str, path: &str) -> Step {
    let mut segments_from_end = Path::new(path)
        .iter()
        .rev()
        .map(|name| name.to_string_lossy());
    let file_name = segments_from_end.next().unwrap_or_default();
    let subject = if file_name == "ca" || file_name == "tlsca" {
        // Every org has these folders, so use the name in the CA's certificate instead.
        let org_domain = segments_from_end.next().unwrap_or_default();
        format!("{file_name}.{org_domain}")
    } else {
        file_name.into_owned()
    };
    Step::new(Action::DisplayOnly, Effect::Add, title, &subject)
}
