//! `fabkube backup`: saves and restores the volumes of a running network.

use super::apply::{self, Scope, Target, confirm, refuse, text};
use super::live_args::{self, interrupted};
use crate::cli::cluster_args::ClusterArgs;
use crate::cli::live::transfer::Bytes;
use crate::cli::project_args::ProjectArgs;
use crate::cli::table::Table;
use crate::cli::template_args::TemplateArgs;
use crate::cli::terminal::one_line;
use crate::cli::{duration, print, report};
use anyhow::anyhow;
use fabkube_generate::crypto::{BackupKey, FormerKeys, Recipient, Wallet};
use fabkube_generate::desired::Desired;
use fabkube_generate::desired::{CouchDb, Key, Org, digest};
use fabkube_generate::pipeline::{self};
use fabkube_generate::render::Templates;
use fabkube_live::cluster::{self, Cluster, Manifests};
use fabkube_live::deployment::{AppliedBy, DeploymentOptions, Prepared};
use fabkube_live::live::backup::{Error, Restoration, Run, Store};
use fabkube_live::live::{Journal, Live};
use fabkube_live::reconcile::backup::{self, Index, IndexFile};
use fabkube_live::reconcile::history;
use fabkube_model::diag::{Code, Problem, Severity, Silent, Stop, count, first};
use fabkube_model::network::backup as settings;
use fabkube_model::store::Generate;
use indicatif::HumanBytes;
use std::time::Duration;
use time::OffsetDateTime;

/// How long the pods of a scheduled backup can take to stop or start.
const POD_DEADLINE: Duration = Duration::from_secs(600);

#[derive(Debug, clap::Subcommand)]
pub enum Command {
    /// Save the volumes of all peers, Fabric CAs and one orderer
    ///
    /// One node stops at a time. Backups go to the store in `backup` in values.yaml; by default, to
    /// the folder `backups`. They are encrypted with `crypto-config/backup.key`, and do not include
    /// `crypto-config`.
    #[command(after_help = "Examples:\n  fabkube backup create friday")]
    Create {
        /// A new name for the backup (default: the current time)
        #[arg(value_parser = name)]
        name: Option<String>,
        #[command(flatten)]
        options: Options,
    },
    /// List the backups in the store
    #[command(after_help = "Examples:\n  fabkube backup list")]
    List(ClusterArgs),
    /// Read a whole backup, and check that it is intact and fits your files
    #[command(after_help = "Examples:\n  fabkube backup verify friday")]
    Verify {
        /// The name of the backup
        #[arg(value_parser = name)]
        name: String,
        #[command(flatten)]
        cluster: ClusterArgs,
    },
    /// Replace the data of the nodes with a backup
    ///
    /// Verifies the backup, stops the nodes, and replaces their data. Everything since the backup
    /// is lost. If it is interrupted, run it again.
    #[command(after_help = "Examples:\n  fabkube backup restore friday")]
    Restore(Restore),
    /// Delete a backup from the store
    #[command(after_help = "Examples:\n  fabkube backup delete friday")]
    Delete {
        /// The name of the backup
        #[arg(value_parser = name)]
        name: String,
        /// Do not ask before deleting it
        #[arg(short, long)]
        yes: bool,
        #[command(flatten)]
        cluster: ClusterArgs,
    },
    /// Confirm the key for backups, after you have replaced an administrator's key by hand
    #[command(
        after_help = "Examples:\n  fabkube backup trust age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"
    )]
    Trust {
        /// The last line of `crypto-config/backup.pub`, from a commit that you trust
        key: Recipient,
    },
}

#[derive(Debug, clap::Args)]
pub struct Restore {
    /// The name of the backup
    #[arg(value_parser = name)]
    name: String,
    /// Do not ask before deleting the current data
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    templates: TemplateArgs,
    #[command(flatten)]
    options: Options,
}

#[derive(Debug, clap::Args)]
pub struct Options {
    /// Only the peers and the Fabric CA of this organization
    #[arg(long, value_name = "ORG")]
    org: Option<String>,
    /// How long a pod can take to stop or start; copying has no limit
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::timeout)]
    timeout: Duration,
    #[command(flatten)]
    cluster: ClusterArgs,
}

/// Checks a backup's name, which is a folder in the store.
fn name(text: &str) -> Result<String, &'static str> {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    match text.chars().all(is_plain) && !text.is_empty() && !text.starts_with('.') {
        true => Ok(text.to_owned()),
        false => Err("use letters, digits, `-`, `_` and `.`, and do not start with `.`"),
    }
}

impl Command {
    pub fn run(&self, args: &ProjectArgs) -> anyhow::Result<()> {
        let (org, cluster) = match self {
            Self::Create { options, .. } | Self::Restore(Restore { options, .. }) => {
                (options.org.as_deref(), &options.cluster)
            }
            Self::List(cluster) | Self::Verify { cluster, .. } | Self::Delete { cluster, .. } => {
                (None, cluster)
            }
            Self::Trust { key } => {
                let project = &args.project(None);
                args.reported(|problems| pipeline::trust_backup_key(project, key, problems))?;
                report::next(&["commit `backup.pub`".to_owned()]);
                return Ok(());
            }
        };
        let project = &args.project(None);
        let Prepared {
            generated,
            wallets,
            desired,
            ..
        } = args.reported(|problems| {
            let options = DeploymentOptions {
                founding: pipeline::Founding::Own,
                project,
                generate: Generate::Never,
                templates: &Templates::built_in(),
                applied_by: AppliedBy::Others,
                org,
                progress: &Silent,
            };
            let prepared = fabkube_live::deployment::deployment(options, problems);
            // The other warnings are left to `check`.
            problems.retain(|problem| problem.severity == Severity::Error);
            prepared.inspect(|deployment| {
                deployment
                    .generated
                    .network
                    .warn_of_external_databases(problems)
            })
        })?;
        let key = args.reported(|_| {
            if matches!(self, Self::Create { .. } | Self::Restore(_)) {
                check_administrators(&desired, &wallets)?;
            }
            match self {
                Self::Delete { .. } => Ok(None),
                _ => pipeline::backup_key(project, &generated.network),
            }
        })?;
        let former = || {
            args.reported(|_| fabkube_live::deployment::former_keys(project, &generated.network))
        };
        let settings = match generated.network.agents.backups.store.clone() {
            settings::Store::Folder { path } => settings::Store::Folder {
                path: project.dir.join(path),
            },
            store => store,
        };

        cluster.access(&generated.network).run_optional(args, async |cluster| {
            let mut store = match &settings {
                settings::Store::Folder { path }
                    if !matches!(self, Self::Create { .. }) && !path.exists() =>
                {
                    Store::empty()
                }
                settings => Store::open(settings, &desired, &cluster)
                    .await
                    .map_err(|error| explained(error, args))?,
            };
            store.key = key;
            let live = |cluster: Result<Cluster, cluster::Error>| {
                let cluster = cluster?;
                report::line(text::heading(&desired, &cluster.context));
                Ok::<_, cluster::Error>(Live::new(desired.clone(), wallets, cluster))
            };
            let result = async {
                match self {
                    Self::Create { name, options } => {
                        let name = name.clone().unwrap_or_else(duration::timestamp);
                        let live = live(cluster)?;
                        if store.key.is_none() {
                            store.key = Some(first_key(&store, args).await?);
                        }
                        create(&live, &store, &name, options.timeout).await?;
                        if let settings::Store::Folder { path } = &settings {
                            report::line(format!(
                                "note: it is only in `{}`, and not in git; keep a copy on another \
                                 machine",
                                path.display()
                            ));
                        }
                        Ok(())
                    }
                    Self::List(_) => list(&desired, &store).await,
                    Self::Trust { .. } => Ok(()),
                    Self::Verify { name, .. } => {
                        Ok(verify(&desired, &former()?, &store, name).await?)
                    }
                    Self::Restore(restore) => {
                        restore.run(&live(cluster)?, &former()?, &store, args).await
                    }
                    Self::Delete { name, yes, .. } => {
                        let index = find(&store, name).await?;
                        if !yes {
                            confirm(&format!("delete the backup `{name}`"))?;
                        }
                        // A complete backup in a folder needs no cluster.
                        let is_needed = cluster.is_ok() || index.is_none();
                        let live = is_needed.then(|| live(cluster)).transpose()?;
                        delete(live.as_ref(), &store, name, index.as_ref()).await?;
                        report::line(format!("deleted `{name}`"));
                        Ok(())
                    }
                }
            };
            let result = result.await;
            store.close().await;
            result.map_err(|error| {
                error
                    .downcast()
                    .map_or_else(|other| other, |error| explained(error, args))
            })
        })
    }
}

impl Restore {
    async fn run(
        &self,
        live: &Live,
        former: &[FormerKeys],
        store: &Store,
        args: &ProjectArgs,
    ) -> anyhow::Result<()> {
        let (name, options) = (&self.name, &self.options);
        let (desired, index, bar) = (&live.desired, store.index(name).await?, Bytes::new());
        let fit = index.fit(desired, former).map_err(Error::from)?;
        let deployed = Run::new(live, store, options.timeout, &bar)
            .deployed()
            .await?;
        let later = backup::later_nodes(desired, &deployed, &index);
        let targets = backup::targets(desired, &index, &later).map_err(Error::from)?;

        // Otherwise, a restore needs neither the keys of nodes nor the right to apply manifests.
        let needs_manifests = !fit.former_keys.is_empty()
            || desired.stateful_sets().any(|set| {
                deployed
                    .workloads
                    .get(&set.key)
                    .is_some_and(|found| found.image != set.image)
            });
        let scope = Scope::of_existing(options.org.clone(), self.templates.clone());
        let files = (needs_manifests || fit.accepts_old_keys)
            .then(|| scope.read_quietly(args))
            .transpose()?;
        let mut manifests = match &files {
            Some(files) if needs_manifests => files.deployment.manifests.clone(),
            _ => Manifests::default(),
        };
        for (orderer, keys) in &fit.former_keys {
            manifests.use_former_keys(orderer, keys);
        }
        if !self.yes {
            confirm(&loss(desired, &index, &targets))?;
        }

        let restoration = Restoration {
            index: &index,
            targets: &targets,
            manifests: &manifests,
            accepts_old_keys: fit.accepts_old_keys,
        };
        let journal = Journal::new(history::Command::Restore, live_args::commit(args));
        Run::new(live, store, options.timeout, &bar)
            .restore(&restoration, &journal, interrupted())
            .await?;
        drop(bar);
        report::line(format!("restored `{name}`"));

        let commands = &live_args::commands(args, &live.cluster);
        let Some(files) = files.filter(|_| fit.accepts_old_keys) else {
            let apply = commands.deploy();
            report::next(&[format!(
                "{apply} waits for the nodes, and adds what your files have gained since"
            )]);
            return Ok(());
        };
        report::line("the peers start when the channels have your new keys and revocations again");
        apply::finish(
            &Target::new(files, live.cluster.clone()),
            options.timeout,
            commands,
            args,
        )
        .await?;
        report::line(format!("the network `{}` equals your files", desired.name));
        Ok(())
    }
}

/// Only the administrators' keys tie the key for backups to the network. A pull request could
/// remove their sealed copies, and add an org of its own.
fn check_administrators(desired: &Desired, wallets: &[Wallet]) -> Result<(), Stop> {
    let mut orgs = desired.orgs.iter().zip(wallets);
    let lacks_key = |(org, wallet): &(&Org, &Wallet)| {
        desired.manages(&org.name) && !wallet.users.contains_key(&org.admin)
    };
    orgs.find(lacks_key).map_or(Ok(()), |(org, _)| {
        let message = format!("the private key of `{}` was not found", org.admin);
        let help = "run `fabkube crypto unseal`, or select another organization with `--org`";
        Err(Problem::new(Code::FK0307, message).help(help).into())
    })
}

/// Generates the project's key for backups. In CI, it could be lost after each run: then the store
/// has encrypted backups, and the project has no key.
async fn first_key(store: &Store, args: &ProjectArgs) -> anyhow::Result<BackupKey> {
    let all = store.list().await?;
    if let Some((name, _)) = all.iter().find(|(_, file)| file.is_ok()) {
        let message = format!("the project has no key for backups, but `{name}` is encrypted");
        let help = "get `backup.key` and `backup.pub` from whoever has saved it; if it is of \
                    another network, `fabkube crypto seal` generates a key for this one";
        return Err(Error::from(Problem::new(Code::FK0377, message).help(help)).into());
    }
    let project = &args.project(None);
    let key = args.reported(|problems| pipeline::generate_backup_key(project, problems))?;
    report::line(format!(
        "note: generated `{}`; without it, nobody can read your backups: keep it with `fabkube \
         crypto seal`",
        project.crypto_store().join("backup.key").display()
    ));
    Ok(key)
}

/// What a restore does and loses.
fn loss(desired: &Desired, index: &Index, targets: &[backup::Target<'_>]) -> String {
    let nodes = first(4, targets.iter().map(|target| &target.set.key.name));
    let mut text = format!("replace the data of {nodes} with that of {}", time(index));
    let mut restored = desired
        .nodes
        .iter()
        .filter(|node| targets.iter().any(|target| target.set.key == node.key));
    if restored.any(|node| node.couchdb == Some(CouchDb::External)) {
        text += ", empty their external CouchDB";
    }
    if !backup::goes_back(targets) || index.channels.is_empty() {
        return text;
    }
    let channels = index.channels.iter();
    let blocks = channels
        .map(|(name, saved)| format!("`{}` from block {} on", one_line(name), saved.height));
    format!("{text}, and lose {}", first(4, blocks))
}

/// The command of the CronJob. `secret` has its keys.
pub async fn scheduled(
    live: &Live,
    secret: &Key,
    settings: &settings::Store,
    keep: usize,
    args: &ProjectArgs,
) -> anyhow::Result<()> {
    let run = async {
        let mut keys = live.cluster.secret(secret).await?;
        let [recipient, hmac_key] = [settings::RECIPIENT, settings::HMAC_KEY]
            .map(|name| keys.remove(name).unwrap_or_default());
        let key = BackupKey::for_writing(&recipient, &hmac_key);
        let key = key.ok_or_else(|| Error::Store(format!("the Secret `{secret}` has no key")))?;
        let mut store = Store::open(settings, &live.desired, &Ok(live.cluster.clone())).await?;
        store.key = Some(key);
        // Networks can share a store, and even a name.
        let prefix = format!("scheduled-{:.6}-", digest(&recipient));
        let prune = async || {
            let (namespaces, work) = (
                live.desired.managed_namespaces(),
                store.prune(&prefix, keep),
            );
            for name in live
                .cluster
                .exclusively(&namespaces, POD_DEADLINE, |_| {}, work)
                .await??
            {
                report::line(format!("deleted `{name}`"));
            }
            Ok::<_, Error>(())
        };
        // The remains of killed runs could fill the store.
        prune().await?;
        create(
            live,
            &store,
            &format!("{prefix}{}", duration::timestamp()),
            POD_DEADLINE,
        )
        .await?;
        prune().await
    };
    run.await.map_err(|error| explained(error, args))
}

async fn create(live: &Live, store: &Store, name: &str, timeout: Duration) -> Result<(), Error> {
    let bar = Bytes::new();
    let index = Run::new(live, store, timeout, &bar)
        .create(name, interrupted())
        .await?;
    drop(bar);
    report::line(format!("saved `{name}`: {}", content(&index)));
    Ok(())
}

/// The index of a backup in the store; `None` if it is incomplete or damaged.
async fn find(store: &Store, name: &str) -> Result<Option<IndexFile>, Error> {
    let found = store
        .list()
        .await?
        .into_iter()
        .find(|(other, _)| other == name);
    Ok(found
        .ok_or_else(|| Index::unusable(name, "was not found"))?
        .1
        .ok())
}

/// Keeps a backup that is still being written or restored.
async fn delete(
    live: Option<&Live>,
    store: &Store,
    name: &str,
    index: Option<&IndexFile>,
) -> Result<(), Error> {
    if let Some(Live {
        cluster, desired, ..
    }) = live
    {
        let namespaces = desired.managed_namespaces();
        let restore = cluster
            .unfinished_restore(&desired.name, &namespaces)
            .await?;
        if let Some(restore) = restore.filter(|restore| restore.backup == name) {
            return Err(cluster::Error::Restoring(restore.backup).into());
        }
        if index.is_none() {
            return cluster
                .exclusively(&namespaces, POD_DEADLINE, |_| {}, store.remove(name))
                .await?;
        }
    }
    store.remove(name).await
}

async fn verify(
    desired: &Desired,
    former: &[FormerKeys],
    store: &Store,
    name: &str,
) -> Result<(), Error> {
    let index = store.index(name).await?;
    store.verify(&index, &Bytes::new()).await?;
    report::line(format!("`{}` is intact: {}", index.name, content(&index)));
    if index.fit(desired, former)?.accepts_old_keys {
        report::line("note: you have replaced or revoked keys since; a restore does that again");
    }
    Ok(())
}

async fn list(desired: &Desired, store: &Store) -> anyhow::Result<()> {
    let all = store.list().await?.into_iter().map(|(name, file)| {
        let index = file.and_then(|file| file.open(&name, store.key.as_ref()));
        (name, index)
    });
    let mut all: Vec<_> = all.collect();
    if all.is_empty() {
        report::line("the store has no backups; `backup` in values.yaml says where it is");
        return Ok(());
    }
    all.sort_by_key(|(_, index)| index.as_ref().map(|index| index.created).ok());
    let mut table = Table::new(&["NAME", "CREATED", "CONTENT"]);
    for (name, index) in &all {
        let created = index.as_ref().map(time).unwrap_or_default();
        let usable = index
            .clone()
            .and_then(|index| index.check_network(desired).map(|()| index));
        let content = match usable {
            Ok(index) => content(&index),
            Err(problem) => problem
                .message
                .replace(&format!("the backup `{name}` "), ""),
        };
        table.row(&[name.clone(), created, content]);
    }
    print(table.text())
}

fn content(index: &Index) -> String {
    let size = index
        .volumes
        .iter()
        .fold(0, |sum, volume| volume.size().saturating_add(sum));
    format!(
        "{} in {}",
        HumanBytes(size),
        count(index.volumes.len(), "volume")
    )
}

fn time(index: &Index) -> String {
    let time =
        OffsetDateTime::from_unix_timestamp(index.created).unwrap_or(OffsetDateTime::UNIX_EPOCH);
    fabkube_model::diag::minute(time)
}

pub(super) fn explained(error: Error, args: &ProjectArgs) -> anyhow::Error {
    let text = one_line(&error.to_string());
    match error {
        Error::Cluster(error) => error.into(),
        Error::Refused(problem) => refuse(args, &[*problem]),
        Error::Store(_) => anyhow!(
            "{text}\n  \
             help: check `backup` in values.yaml, its credentials and its free space (`fabkube \
             explain backup`)"
        ),
        Error::Interrupted => live_args::interruption("interrupted"),
        Error::Failed(_) => anyhow!("{text}\n  help: run the command again"),
    }
}
