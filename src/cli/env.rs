//! `fabkube env add`: a new environment, or one for the existing network.

use super::pipeline::RECIPIENT_PREFIX;
use super::progress::TerminalProgress;
use super::project_args::ProjectArgs;
use super::{generate, identity, report};
use fabkube_crypto::{Access, Consent, ListedRecipient, RecipientList, require_list};
use fabkube_diagnostics::{Code, Problem, Problems, Stop, advice, command};
use fabkube_fs::FileMode;
use fabkube_pipeline::commands;
use fabkube_project::store::Store;
use fabkube_project::{Project, environments};

#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// Create an environment with its own namespace and keys
    #[command(after_help = "Examples:\n  fabkube env add staging --move\n  fabkube env add prod")]
    Add {
        /// The name of its folder in `environments`
        name: String,
        /// Move the project's existing network into it; that changes nothing in the cluster
        #[arg(id = "move", long = "move")]
        is_move: bool,
    },
}

impl Command {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let Self::Add { name, is_move } = self;
        anyhow::ensure!(
            project_args.environment.is_none(),
            "`env add` takes a name, and no `-e`"
        );
        let shared = project_args.project();
        let environment = || project_args.project_for_environment(Some(name.clone()));

        let owners = project_args.run_and_report(|problems| {
            environments::check_name(name, &shared.shared_path("environments"))?;
            if *is_move {
                move_network(&shared, environment, problems)?;
                return Ok(Vec::new());
            }
            let owners = owners_of_other_environment(project_args, name)?;
            write_values(&shared, &environment(), problems)?;
            Ok(owners)
        })?;
        if !owners.is_empty() {
            generate::Args::default().generate(project_args, generate::Extent::Stores)?;
            project_args.run_and_report(|problems| offer(&environment(), &owners, problems))?;
        }
        generate::Args::default().run(project_args)?;
        if super::pipeline::exists(&shared)? {
            project_args.reporter.print_next_steps(&[advice!(
                "before you merge, name all environments of the pipeline in their order: {}",
                command::fabkube("ci SERVICE ENVIRONMENT… --to KEY")
            )]);
        }
        Ok(())
    }
}

/// Gives a new environment a namespace of its own.
fn write_values(shared: &Project, project: &Project, problems: &mut Problems) -> Result<(), Stop> {
    let network = fabkube_pipeline::load_network(shared, &mut Problems::new());
    let network = network.or_else(|_| fabkube_pipeline::load_network(shared, problems))?;
    let name = project.environment.as_deref().unwrap_or_default();
    let namespace = format!(
        "{}-{}",
        network.name,
        name.to_lowercase().replace(['_', '.'], "-")
    );
    let text = format!("namespaces: {{mode: single, name: {namespace}}}\n");

    let file = project.environment_path("values.yaml");
    fabkube_fs::named::write_new(&project.user_path(&file), text.as_bytes(), FileMode::Public)?;
    report::line(format!(
        "wrote {}, with the namespace `{namespace}`",
        file.display()
    ));
    if let Some(context) = &network.kube_context {
        report::line(format!(
            "note: it inherits `kubeContext: {context}`; for another cluster, set that in this file"
        ));
    }
    Ok(())
}

/// The people who own the first environment with sealed keys. Fails if `name` cannot be added.
fn owners_of_other_environment(
    project_args: &ProjectArgs,
    name: &str,
) -> Result<Vec<ListedRecipient>, Stop> {
    let mut owners = Vec::new();
    for project in project_args.environment_projects()? {
        let problem = |message: &str| Problem::new(Code::KeysOutsideEnvironments, message);
        if project.environment.is_none() && !environments::network_paths(&project).is_empty() {
            let help = advice!(
                "first make it an environment: {}",
                command::fabkube("env add NAME --move")
            );
            return Err(problem("the project already has a network")
                .help(help)
                .into());
        }
        if project
            .environment
            .as_deref()
            .is_some_and(|other| other.eq_ignore_ascii_case(name))
        {
            let help = advice!(
                "choose another name, or run {}",
                command::fabkube("generate")
            );
            return Err(Problem::new(
                Code::UnknownEnvironment,
                format!("the environment `{name}` exists"),
            )
            .help(help)
            .into());
        }
        if owners.is_empty() {
            let list = fabkube_crypto::check_list_fits_files(&Store::open(&project.crypto_dir())?)?;
            owners.extend(list.iter().flat_map(RecipientList::entries).cloned());
        }
    }
    owners
        .retain(|entry| entry.access == Access::Owner && !entry.name.starts_with(RECIPIENT_PREFIX));
    Ok(owners)
}

/// Seals a new network for these owners if the user agrees, and otherwise says how to seal it.
fn offer(
    project: &Project,
    owners: &[ListedRecipient],
    problems: &mut Problems,
) -> Result<(), Stop> {
    let dir = project.crypto_dir();
    if !identity::agrees_to_recipients(&format!("the keys in `{}`", dir.display()), owners) {
        report::line(
            "note: the new keys are not sealed: name their recipients with `--to`, in the command `ci` or `crypto seal`",
        );
        return Ok(());
    }
    let progress = TerminalProgress::new();
    commands::seal(project, problems, &progress, |store| {
        fabkube_crypto::seal(store, owners)
    })
    .map(drop)
}

/// Moves the generated files into an environment. A sealed key opens only where it was sealed, so
/// all are unsealed first, and sealed again. An interrupted run can be repeated.
fn move_network(
    shared: &Project,
    environment: impl Fn() -> Project,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let progress = TerminalProgress::new();
    let target = environment();
    let dir = shared.open_dir()?;
    let folder = std::path::Path::new("environments")
        .join(target.environment.as_deref().unwrap_or_default());
    let moves = environments::network_paths(shared);
    let is_resumed = dir.exists(&folder)?;
    if moves.is_empty() && !is_resumed && !environments::names(&shared.dir)?.is_empty() {
        let message = "the project has no network outside of its environments";
        return Err(Problem::new(Code::UnknownEnvironment, message)
            .help("remove `--move`")
            .into());
    }
    for (from, name) in &moves {
        if dir.exists(&folder.join(name))? {
            let message = format!(
                "`{}` would replace `{}`",
                from.display(),
                folder.join(name).display()
            );
            return Err(Problem::new(Code::KeysOutsideEnvironments, message)
                .help("choose a name that is new")
                .into());
        }
    }

    let store = fabkube_crypto::open_key_store(&shared.crypto_dir())?;
    let has_sealed_keys = !fabkube_crypto::sealed_files(&store)?.is_empty();
    if has_sealed_keys {
        let list = require_list(&store)?;
        // This writes nothing, but fails unless each key's own file confirms the list.
        fabkube_crypto::reseal(
            &store.begin_staging(),
            std::slice::from_ref(&list),
            &list,
            Consent::NotAsked,
        )?;
        commands::unseal(shared, &identity::from_variable()?, problems, &progress)?;
    }
    for (from, name) in &moves {
        dir.rename(from, &folder.join(name))?;
    }
    if !dir.exists(&folder.join("values.yaml"))? {
        let text = "# The settings that differ from the project's values.yaml.\n";
        dir.write_new(
            &folder.join("values.yaml"),
            text.as_bytes(),
            FileMode::Public,
        )?;
    }
    generate::remove_manifests_of_project(shared)?;

    let target = environment();
    let store = Store::open(&target.crypto_dir())?;
    if let Some(list) = RecipientList::read(&store)? {
        let recipients: Vec<_> = list.current().into_iter().cloned().collect();
        // Only the run that has unsealed the keys has seen them confirm the list.
        let subject = format!("the keys in `{}`", target.crypto_dir().display());
        if !has_sealed_keys && !identity::agrees_to_recipients(&subject, &recipients) {
            let help = advice!(
                "run this command in a terminal, or name them: {}",
                command::fabkube(format!(
                    "crypto seal --to KEY… -e {}",
                    folder.file_name().unwrap_or_default().display()
                ))
            );
            let message = "the recipients of the moved keys are not confirmed";
            return Err(Problem::new(Code::UnconfirmedRecipients, message)
                .help(help)
                .into());
        }
        commands::seal(&target, problems, &progress, |store| {
            fabkube_crypto::seal(store, &recipients)
        })?;
    }
    report::line(format!("moved the network to `{}`", folder.display()));
    Ok(())
}
