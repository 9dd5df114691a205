//! `fabkube repair`: cures damaged and forked nodes, and a lost quorum.

use super::consent::{Answers, Question};
use super::state::State;
use super::{Scope, Target, explain, refuse, text};
use crate::cli::cluster_args::ClusterArgs;
use crate::cli::live::backup;
use crate::cli::live::live_args::{self, interrupted};
use crate::cli::live::transfer::Bytes;
use crate::cli::project_args::ProjectArgs;
use crate::cli::template_args::TemplateArgs;
use crate::cli::terminal::{Text, one_line};
use crate::cli::{duration, print, report};
use fabkube_generate::desired::Desired;
use fabkube_generate::desired::Key;
use fabkube_live::live::backup::{Cured, Run, Store};
use fabkube_live::reconcile::damage::{self, Cure, Damage, Fault};
use fabkube_live::reconcile::history::{Command, Outcome};
use fabkube_live::reconcile::progress::Ending;
use fabkube_live::reconcile::{self, Plan};
use fabkube_model::diag::{Code, Place, Problem, names_or};
use std::rc::Rc;
use std::time::Duration;

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Repair only this peer or orderer; if it shows no damage, rebuild its databases
    #[arg(value_name = "NODE")]
    node: Option<String>,
    /// Do not ask before the repair
    #[arg(short, long)]
    yes: bool,
    /// Allow emptying a peer, which loses the private data that no other peer has
    #[arg(long)]
    allow_destructive: bool,
    /// Repair only the nodes of this organization
    #[arg(long, value_name = "ORG")]
    org: Option<String>,
    /// Leave Kubernetes objects to kubectl, Argo CD or Flux
    #[arg(long)]
    skip_manifests: bool,
    /// How long to wait for the nodes after each cure; they continue afterwards
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::timeout)]
    timeout: Duration,
    #[command(flatten)]
    templates: TemplateArgs,
    #[command(flatten)]
    cluster: ClusterArgs,
}

impl Args {
    pub fn run(&self, args: &ProjectArgs) -> anyhow::Result<()> {
        let scope = Scope {
            skip_manifests: self.skip_manifests,
            ..Scope::of_existing(self.org.clone(), self.templates.clone())
        };
        let prepared = scope.read_quietly(args)?;
        let desired = prepared.desired.clone();
        let node = self
            .node(&desired)
            .map_err(|problem| refuse(args, &[problem]))?;
        let access = self.cluster.access(&prepared.generated.network);
        access.run(args, async |cluster| {
            let (mut target, mut state) = (
                Target::new(prepared, cluster),
                State::new(Command::Repair, args),
            );
            let ended = self
                .repair(&mut target, &desired, node, &mut state, args)
                .await;
            state.end(&target, ended.transpose()).await
        })
    }

    fn node<'a>(&self, desired: &'a Desired) -> Result<Option<&'a Key>, Problem> {
        let Some(name) = &self.node else {
            return Ok(None);
        };
        let nodes = || {
            desired
                .nodes
                .iter()
                .filter(|node| desired.manages(&node.org))
        };
        let found = nodes()
            .find(|node| [&node.key.name, &node.common_name, &node.pod().name].contains(&name));
        found.map(|node| Some(&node.key)).ok_or_else(|| {
            let known: Vec<_> = nodes().map(|node| &*node.key.name).collect();
            Problem::new(Code::FK0601, format!("unknown node `{name}`"))
                .at(&Place::option("NODE"))
                .help(names_or("use one of", &known, "leave it out"))
        })
    }

    /// Cures and runs of the loop take turns, because only a node's start shows whether a cure was
    /// enough. Returns `None` if it was interrupted.
    async fn repair(
        &self,
        target: &mut Target,
        desired: &Desired,
        node: Option<&Key>,
        state: &mut State,
        args: &ProjectArgs,
    ) -> anyhow::Result<Option<()>> {
        let commands = &live_args::commands(args, &target.live.cluster);
        let (mut done, mut ending) = (Vec::new(), None);
        // The user may know of damage that nothing shows, such as a changed value in CouchDB.
        let mut suspect = node;
        loop {
            target.live.check_no_restore().await?;
            let observed = target.live.survey(&target.deployment).await?;
            let mut plan = reconcile::plan(&target.live.desired, &observed);
            if !plan.refusals.is_empty() {
                return Err(refuse(args, &plan.refusals));
            }
            // A crashing pod shows no damage while it starts again.
            if let Some(Ending::Refused(last)) = &ending {
                plan.damage.clone_from(&last.damage);
            }
            let mut damage = plan.damage.clone();
            damage.retain(|damage| node.map_or(damage.is_certain(), |node| damage.concerns(node)));
            if let Some(node) = suspect.take().filter(|_| damage.is_empty()) {
                damage.push(Damage::Node {
                    node: node.clone(),
                    fault: Fault::Database,
                    details: Vec::new(),
                });
            }

            let cures = damage::cures(desired, &observed, &damage, &done)
                .map_err(|problem| refuse(args, &[problem]))?;
            match (ending.take(), &cures[..]) {
                (Some(ending), []) => return Err(explain(ending, args, commands, self.timeout)),
                (None, []) if plan.is_empty() => break,
                _ => {}
            }
            tokio::select! {
                biased;
                () = interrupted() => return Ok(None),
                answer = self.confirm(target, &plan, &cures, args) => answer?,
            }
            if self.cure(target, &cures, state, args).await? == Cured::LacksBlocks {
                suspect = node;
            }
            done.extend(cures);
            if suspect.is_some() {
                continue;
            }
            ending = tokio::select! {
                biased;
                () = interrupted() => return Ok(None),
                ending = state.follow_up(target, self.timeout, commands) => Some(ending?),
            };
            if let Some(Ending::Done) = ending {
                break;
            }
        }
        state.summary = (Outcome::Done, None);
        let name = &desired.name;
        report::line(format!(
            "the network `{name}` shows no damage, and equals your files"
        ));
        Ok(Some(()))
    }

    /// Shows the damage, its cures, and the changes in the files that the loop will make too.
    async fn confirm(
        &self,
        target: &Target,
        plan: &Plan,
        cures: &[Cure<'_>],
        args: &ProjectArgs,
    ) -> anyhow::Result<()> {
        let steps: Vec<_> = cures
            .iter()
            .map(|cure| cure.step(&target.live.desired))
            .collect();
        let others: Vec<_> = plan
            .changes()
            .filter(|step| cures.is_empty() || !step.action.is_repair())
            .collect();
        if steps.is_empty() && others.is_empty() {
            return Ok(());
        }
        let mut text = Text::from(format!("{}\n\n", target.heading()));
        for damage in &plan.damage {
            text.push(one_line(&format!(
                "{}: {}",
                damage.subject(),
                damage.message()
            )))
            .push("\n");
        }
        text.push(text::steps(&steps.iter().collect::<Vec<_>>()));
        if !others.is_empty() {
            text.push("\nas `fabkube apply` would, if none of it is destructive:\n")
                .push(text::steps(&others));
        }
        text.push("\n");
        // A closed pipe must not end the run with exit code 0.
        let _ = print(text);

        let answers = Answers {
            yes: self.yes,
            allow_destructive: self.allow_destructive,
            watch: false,
        };
        let destructive = steps.iter().filter(|step| !step.hazards.is_empty());
        answers
            .ask(Question::Repair, destructive.count(), args)
            .await
    }

    async fn cure(
        &self,
        target: &mut Target,
        cures: &[Cure<'_>],
        state: &State,
        args: &ProjectArgs,
    ) -> anyhow::Result<Cured> {
        let (store, bar, mut all) = (Store::empty(), Bytes::new(), Cured::Yes);
        for cure in cures {
            let (step, node) = (cure.step(&target.live.desired), &cure.nodes()[0].key);
            let run = Run::new(&target.live, &store, self.timeout, &bar);
            let cured = run.cure(cure, cures, &state.journal, interrupted()).await;
            if cured.map_err(|error| backup::explained(error, args))? == Cured::LacksBlocks {
                report::line(format!(
                    "{node} has started from a snapshot, and lacks the blocks for a rebuild"
                ));
                all = Cured::LacksBlocks;
                continue;
            }
            state.journal.add(&step.title, &step.subject);
            report::line(format!("done: {}", step.label()));
            if let Some(live) = Rc::get_mut(&mut target.live) {
                live.desired.scope.emptied.insert(node.clone());
            }
        }
        Ok(all)
    }
}
