//! Leads a network through the stages in which a CA is replaced. Each stage is a plan of its own,
//! as if the files had changed three times. `crypto::stages` defines them.
//!
//! The cluster says how far it has come. The lock file can be behind it, such as in CI, or ahead.

use super::{Scope, Target};
use crate::cli::progress::Bar;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use fabkube_generate::crypto;
use fabkube_generate::desired::Org;
use fabkube_generate::render::Templates;
use fabkube_live::cluster;
use fabkube_live::deployment::Prepared;
use fabkube_model::diag::first;
use fabkube_model::lock::{self, Replacements, Stage};
use fabkube_model::project::Project;
use fabkube_model::store::Generate;

/// The project's files, in the stages that the network is in.
pub(super) struct Staged<'a> {
    scope: &'a Scope,
    templates: &'a Templates,
    pub args: &'a ProjectArgs,
    pub project: Project,
}

/// The orgs that this run may change, each with its key in [`Replacements`].
fn managed(target: &Target) -> impl Iterator<Item = (String, &Org)> {
    let desired = &target.live.desired;
    let keys = target.network.orgs.iter().map(|org| lock::key(&org.dir()));
    let orgs = keys.zip(&desired.orgs);
    orgs.filter(|(_, org)| desired.manages(&org.name))
}

/// The earliest stage of these orgs.
fn earliest(target: &Target) -> Option<Stage> {
    let all = managed(target).filter_map(|(key, _)| target.replacing.get(&key));
    all.map(|replacing| replacing.stage).min()
}

impl<'a> Staged<'a> {
    pub fn new(scope: &'a Scope, templates: &'a Templates, args: &'a ProjectArgs) -> Self {
        Self {
            scope,
            templates,
            args,
            project: args.running_project(),
        }
    }

    /// Reads the stores again for the same network. Its warnings have been reported.
    pub fn prepare(&self, target: &Target, generate: Generate) -> anyhow::Result<Prepared> {
        self.args.quietly(|problems| {
            let (project, bar) = (&self.project, Bar::new());
            let options = self.scope.options(project, generate, self.templates, &bar);
            fabkube_live::deployment::deployment_of(Some(target.network.clone()), options, problems)
        })
    }

    fn change(&mut self, target: &mut Target, replacing: Replacements) -> anyhow::Result<()> {
        if replacing != target.replacing {
            self.project.replacing = Some(replacing);
            let prepared = self.prepare(target, Generate::InMemory)?;
            *target = Target::new(prepared, target.live.cluster.clone());
        }
        Ok(())
    }

    /// Takes the stage of each org from its Secret, if that can be read.
    pub async fn follow_cluster(&mut self, target: &mut Target) -> anyhow::Result<()> {
        let mut replacing = target.replacing.clone();
        for (key, org) in managed(target).filter(|(_, org)| !org.former.is_empty()) {
            let secret = match target.live.cluster.secret(&org.secret).await {
                Err(cluster::Error::NotFound(_) | cluster::Error::Forbidden(_)) => continue,
                secret => secret?,
            };
            let former = org.former.keys().cloned().collect();
            match crypto::stage_in_cluster(&secret, &(&org.authorities - &former), &former) {
                Some(found) => replacing.insert(key, found),
                None => replacing.remove(&key),
            };
        }
        self.change(target, replacing)
    }

    /// Moves the orgs in the earliest stage to the next one. Returns false if none is left.
    pub fn advance(&mut self, target: &mut Target) -> anyhow::Result<bool> {
        let Some(stage) = earliest(target) else {
            return Ok(false);
        };
        let mut replacing = target.replacing.clone();
        for (key, _) in managed(target) {
            if stage == Stage::Switch {
                replacing.remove(&key);
            } else if let Some(replacing) = replacing.get_mut(&key) {
                replacing.stage = Stage::Switch;
            }
        }
        self.change(target, replacing).map(|()| true)
    }

    /// Says what the next plan is for, and what follows it.
    pub fn announce(&self, target: &Target) {
        let what = match earliest(target) {
            None => return,
            Some(Stage::Switch) => "2 of 3: nodes and administrators get their new keys",
            Some(_) => "1 of 3: nodes and channels get the new CA beside the old one",
        };
        let orgs = managed(target).filter(|(_, org)| org.is_replacing_ca());
        let users: Vec<_> = orgs.flat_map(|(_, org)| &org.users).collect();
        report::line(format!(
            "note: replacing a CA, stage {what}. Stage 3 drops the old CA, and needs consent. From \
             stage 2 on, give applications the new certificates and keys of {}",
            first(20, users.iter())
        ));
    }
}
