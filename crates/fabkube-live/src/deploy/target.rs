//! The files as they were read, and access to their network.

use super::prepare::{DeployOptions, Prepared};
use super::{Error, UserInterface};
use crate::cluster::{Cluster, IN_CLUSTER};
use crate::engine::{Deployment, Live};
use crate::reconcile::action::{Action, Effect, Step};
use crate::reconcile::{self, Observed, Plan, PlanInput};
use fabkube_generate::chaincode::image;
use fabkube_generate::crypto::EntryRole;
use fabkube_generate::desired::{DesiredOrg, Key};
use fabkube_generate::pipeline::Stores;
use fabkube_model::diag::{Code, Problem};
use fabkube_model::lock::Replacements;
use fabkube_model::network::{ChaincodeServer, Network};
use fabkube_model::words::minute;
use fabkube_model::{advice, command};
use std::collections::BTreeSet;
use std::path::Path;
use std::rc::Rc;

/// A network in a cluster. Its files are not read again, so what was shown is what runs.
pub struct DeployTarget {
    pub(super) options: DeployOptions,
    pub(super) network: Network,
    pub(super) input: Rc<PlanInput>,
    pub live: Rc<Live>,
    pub(super) deployment: Deployment,
    /// With the keys and blocks that exist only in memory; `None` once they are saved.
    pub(super) unsaved: Option<Stores>,
    /// The stages that its keys are in.
    pub(super) replacing: Replacements,
}

impl DeployTarget {
    /// Does not connect yet.
    pub fn new(prepared: Prepared, cluster: Cluster) -> Self {
        let Prepared {
            options,
            generated,
            wallets,
            input,
            deployment,
        } = prepared;
        let input = Rc::new(input);
        Self {
            options,

            network: generated.network,
            replacing: generated.stores.old_lock.replacing.clone(),
            unsaved: Some(generated.stores),
            live: Rc::new(Live::for_plans(&input, wallets, cluster)),
            input,
            deployment,
        }
    }

    /// The plan, with what happens on this machine first. Also returns the servers whose
    /// images have to be built.
    pub async fn plan(&self) -> Result<(Plan, Vec<ChaincodeServer>), Error> {
        self.live.check_no_restore().await?;
        let observed = self.live.survey(&self.deployment).await?;
        let mut plan = reconcile::plan(&self.input, &observed);
        plan.refusals.extend(self.early_certificate());

        let servers: Vec<_> = self.unbuilt(&observed).cloned().collect();
        let images: BTreeSet<_> = servers
            .iter()
            .map(|server| &server.image.reference)
            .collect();
        if let Some(Stores { additions, .. }) = &self.unsaved {
            for folder in &additions.keys {
                plan.steps.push(preparation("generate keys", folder));
            }
            for file in &additions.blocks {
                plan.steps.push(preparation("generate genesis block", file));
            }
        }
        plan.steps.extend(
            images
                .into_iter()
                .map(|image| Step::new(Action::Prepare, Effect::Add, "build image", image)),
        );
        Ok((plan, servers))
    }

    /// The certificate that begins last, if that is in the cluster's future.
    fn early_certificate(&self) -> Option<Problem> {
        let all = self.live.project.certificates.iter();
        let last = all.max_by_key(|certificate| certificate.begins)?;
        let message = format!(
            "the certificate of `{}` is not valid before {}",
            last.holder,
            minute(last.begins)
        );
        let option = if last.role == EntryRole::Ca {
            "--ca"
        } else {
            "--node"
        };
        let help = advice!(
            "wait until then, or run {}",
            command::fabkube(format!("crypto renew {option} {}", last.holder))
        );
        (last.begins > self.live.cluster.now())
            .then(|| Problem::new(Code::ClockSkew, message).help(help))
    }

    /// The servers of chaincodes that fabkube builds, and that do not run with their image yet.
    fn unbuilt(&self, observed: &Observed) -> impl Iterator<Item = &ChaincodeServer> {
        let managed: BTreeSet<_> = self
            .live
            .scope()
            .managed_workloads()
            .map(|workload| &workload.key)
            .collect();
        self.network.built_servers().filter(move |server| {
            let key = Key::from(&server.workload);
            let runs = observed.workloads.get(&key).is_some_and(|found| {
                found.image == server.image.reference && found.is_ready() && !found.is_changing
            });
            managed.contains(&key) && !runs
        })
    }

    /// Observes the network. Fails if the cluster has another one.
    pub(super) async fn survey_own(&self) -> Result<Observed, Error> {
        let observed = self.live.survey(&self.deployment).await?;
        let refusal = reconcile::other_network(&self.input.desired, &observed)
            .or_else(|| reconcile::other_channel(&self.input, &observed));
        match refusal {
            Some(refusal) => Err(refusal.into()),
            None => Ok(observed),
        }
    }

    /// Before the first run in a remote cluster, advises to name its context in the files.
    pub(super) async fn suggest_context(&self, user: &impl UserInterface) {
        let Live {
            cluster, desired, ..
        } = &*self.live;
        if self.network.kube_context.is_none()
            && cluster.context != IN_CLUSTER
            && !image::is_local(&cluster.context)
            && (cluster
                .history(&desired.name, self.live.scope().home())
                .await)
                .is_ok_and(|runs| runs.is_empty())
        {
            user.note(&format!(
                "note: write `kubeContext: {:?}` in values.yaml, so that all commands use this \
                 cluster",
                cluster.context
            ));
        }
    }

    /// Whether a later stage follows.
    pub fn is_replacing_ca(&self) -> bool {
        self.live
            .scope()
            .managed_orgs()
            .any(DesiredOrg::is_replacing_ca)
    }
}

/// `path` is that of a block, or of a folder in `crypto-config`.
fn preparation(title: &str, path: &str) -> Step {
    let mut names = Path::new(path)
        .iter()
        .rev()
        .map(|name| name.to_string_lossy());
    let name = match names.next().unwrap_or_default() {
        // All organizations have these folders, so this is the name in their certificates.
        ca if ["ca", "tlsca"].contains(&&*ca) => {
            format!("{ca}.{}", names.next().unwrap_or_default())
        }
        name => name.into_owned(),
    };
    Step::new(Action::Prepare, Effect::Add, title, &name)
}
