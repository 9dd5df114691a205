//! The files as they were read, and access to their network.

use super::text;
use crate::cli::chaincode::build;
use crate::cli::report;
use fabkube_generate::chaincode::image;
use fabkube_generate::crypto::EntryRole;
use fabkube_generate::desired::Key;
use fabkube_live::cluster::{Cluster, IN_CLUSTER};
use fabkube_live::deployment::Prepared;
use fabkube_live::live::{Deployment, Live};
use fabkube_live::reconcile::action::{Action, Effect, Step};
use fabkube_live::reconcile::{self, Observed, Plan};
use fabkube_model::diag::{Code, Problem, minute};
use fabkube_model::lock::Replacements;
use fabkube_model::network::{ChaincodeServer, Network};
use std::collections::BTreeSet;
use std::path::Path;
use std::rc::Rc;

pub struct Target {
    pub network: Network,
    pub live: Rc<Live>,
    pub deployment: Deployment,
    /// A step for each key and block that exists only in memory.
    pub rehearsed: Vec<Step>,
    /// The stages that its keys are in.
    pub replacing: Replacements,
}

impl Target {
    pub fn new(prepared: Prepared, cluster: Cluster) -> Self {
        let Prepared {
            generated,
            wallets,
            desired,
            deployment,
        } = prepared;
        let keys = generated
            .material
            .made()
            .iter()
            .map(|folder| preparation("generate keys", folder));
        let blocks = generated
            .artifacts
            .made()
            .iter()
            .map(|file| preparation("generate genesis block", file));
        Self {
            rehearsed: keys.chain(blocks).collect(),
            network: generated.network,
            replacing: generated.previous.replacing,
            live: Rc::new(Live::new(desired, wallets, cluster)),
            deployment,
        }
    }

    /// The plan, with what happens on this machine first. Also returns the servers whose
    /// images have to be built.
    pub async fn plan(&self) -> anyhow::Result<(Plan, BTreeSet<Key>)> {
        self.live.check_no_restore().await?;
        let observed = self.live.survey(&self.deployment).await?;
        let mut plan = reconcile::plan(&self.live.desired, &observed);
        plan.refusals.extend(self.early_certificate());

        let servers: Vec<_> = self.unbuilt(&observed).collect();
        let images: BTreeSet<_> = servers
            .iter()
            .map(|server| &server.image.reference)
            .collect();
        plan.steps.extend(self.rehearsed.iter().cloned());
        plan.steps.extend(
            images
                .into_iter()
                .map(|image| Step::new(Action::Prepare, Effect::Add, "build image", image)),
        );
        Ok((
            plan,
            servers
                .into_iter()
                .map(|server| Key::from(&server.workload))
                .collect(),
        ))
    }

    /// The certificate that begins last, if that is in the cluster's future.
    fn early_certificate(&self) -> Option<Problem> {
        let all = self.live.desired.local.certificates.iter();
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
        let help = format!(
            "wait until then, or run `fabkube crypto renew {option} {}`",
            last.holder
        );
        (last.begins > self.live.cluster.now())
            .then(|| Problem::new(Code::FK0933, message).help(help))
    }

    /// The servers of chaincodes that fabkube builds, and that do not run with their image yet.
    fn unbuilt(&self, observed: &Observed) -> impl Iterator<Item = &ChaincodeServer> {
        let managed: BTreeSet<_> = self
            .live
            .desired
            .managed_workloads()
            .map(|workload| &workload.key)
            .collect();
        build::built_servers(&self.network).filter(move |server| {
            let key = Key::from(&server.workload);
            let runs = observed.workloads.get(&key).is_some_and(|found| {
                found.image == server.image.reference && found.is_ready() && !found.is_changing
            });
            managed.contains(&key) && !runs
        })
    }

    /// Builds the images of these servers. That happens on another thread, so that Ctrl-C is
    /// noticed.
    pub async fn build(&self, servers: &BTreeSet<Key>) -> anyhow::Result<()> {
        let all = build::built_servers(&self.network);
        let wanted: Vec<_> = all
            .filter(|server| servers.contains(&Key::from(&server.workload)))
            .cloned()
            .collect();
        let context = self.live.cluster.context.clone();
        let build = move || build::images(wanted.iter(), &context).map(drop);
        Ok(tokio::task::spawn_blocking(build).await??)
    }

    /// Before the first run in a remote cluster, advises to name its context in the files.
    pub async fn suggest_context(&self) {
        let Live {
            cluster, desired, ..
        } = &*self.live;
        if self.network.kube_context.is_none()
            && cluster.context != IN_CLUSTER
            && !image::is_local(&cluster.context)
            && (cluster.history(&desired.name, desired.home()).await)
                .is_ok_and(|runs| runs.is_empty())
        {
            report::line(format!(
                "note: write `kubeContext: {:?}` in values.yaml, so that all commands use this \
                 cluster",
                cluster.context
            ));
        }
    }

    /// Whether a later stage follows. See [`super::stages`].
    pub fn is_replacing_ca(&self) -> bool {
        let desired = &self.live.desired;
        let mut orgs = desired.orgs.iter();
        orgs.any(|org| desired.manages(&org.name) && org.is_replacing_ca())
    }

    pub fn heading(&self) -> String {
        text::heading(&self.live.desired, &self.live.cluster.context)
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
