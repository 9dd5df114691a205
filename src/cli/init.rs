//! `fabkube init`: the files of a new network.

use super::project_args::{ProjectArgs, project_selection_for_dir};
use super::report::{self, Reporter};
use clap::ValueEnum;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::command::{self, ProjectSelection};
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice};
use fabkube_fs::{Dir, FileMode, UserPath};
use fabkube_network::scaffold::sample::{self, Sample};
use fabkube_network::scaffold::{
    self, ChaincodeChoice, Choices, CodeOrigin, ConsensusChoice, NewChannel, ProjectFile,
};
use fabkube_project::Project;
use fabkube_project::choices::DatabaseKind;
use fabkube_project::lock::{Lock, LockPolicy};
use fabkube_project::sources::outside_repository_error;
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The project folder, created if needed; its name NAME also names the network, and the
    /// namespace `NAME-fabric`
    #[arg(value_name = "DIR")]
    folder: Option<PathBuf>,
    /// Also write a small chaincode and a client in this language
    #[arg(
        long,
        value_enum,
        ignore_case = true,
        value_name = "LANGUAGE",
        conflicts_with = "chaincode"
    )]
    sample: Option<SampleArg>,
    /// Write a project that only joins other companies' channels: it has peers, but no orderers
    #[arg(long, conflicts_with_all = ["sample", "chaincode", "channels", "orderers", "consensus"])]
    join: bool,
    /// An organization with peers; repeatable (default: Org1 and Org2; with `--join`, the
    /// folder's name)
    #[arg(long = "org", value_name = "NAME")]
    orgs: Vec<String>,
    /// Peers of each organization (default: 2)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=100))]
    peers: Option<u32>,
    /// Orderers (default: 3 for Raft, 4 for BFT)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=100))]
    orderers: Option<u32>,
    /// The consensus protocol; BFT needs Fabric 3, which has no Kafka
    #[arg(long, value_enum, ignore_case = true, default_value_t = ConsensusArg::Raft)]
    consensus: ConsensusArg,
    /// The state database of the peers (default: couchdb; `--join` needs that of the channel)
    #[arg(long, value_enum, ignore_case = true)]
    database: Option<DatabaseArg>,
    /// A channel with all organizations, or only with those after `=`; repeatable (default:
    /// mychannel)
    #[arg(long = "channel", value_name = "NAME[=ORG,ORG]", value_parser = parse_channel)]
    channels: Vec<NewChannel>,
    /// A chaincode for all channels, with the folder of its sources or with its image
    #[arg(long, value_name = "NAME=FOLDER|IMAGE", value_parser = parse_chaincode)]
    chaincode: Option<ChaincodeChoice>,
    /// Where to push the chaincode's image; not needed with kind, k3d or minikube
    #[arg(long, value_name = "HOST/PATH")]
    registry: Option<String>,
    /// The domain of the network; each organization gets a subdomain (default: example.com)
    #[arg(long, value_name = "DOMAIN")]
    domain: Option<String>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum SampleArg {
    Go,
    Node,
    Java,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ConsensusArg {
    Raft,
    Bft,
    Kafka,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum DatabaseArg {
    /// Supports rich queries on JSON, and needs a second container for each peer
    Couchdb,
    /// About twice as fast, but reads only keys and ranges of keys
    Leveldb,
}

fn parse_channel(text: &str) -> Result<NewChannel, String> {
    let (name, orgs) = text.split_once('=').unwrap_or((text, ""));
    fabkube_network::check_channel_name(name)?;
    Ok(NewChannel {
        name: name.to_owned(),
        orgs: split_names(orgs),
    })
}

fn parse_chaincode(text: &str) -> Result<ChaincodeChoice, String> {
    let (name, origin) = text
        .split_once('=')
        .ok_or("write `NAME=FOLDER`, or `NAME=IMAGE:TAG`")?;
    Ok(ChaincodeChoice {
        name: name.to_owned(),
        origin: if Path::new(origin).is_dir() {
            CodeOrigin::Folder(origin.to_owned())
        } else {
            CodeOrigin::Image(origin.to_owned())
        },
    })
}

/// Splits a list of names at commas and spaces, and drops repeated names.
fn split_names(text: &str) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for name in text.split([',', ' ']).filter(|name| !name.is_empty()) {
        if !names.iter().any(|earlier_name| earlier_name == name) {
            names.push(name.to_owned());
        }
    }
    names
}

/// The next steps after `init --join`, which let other companies add the new organizations to their
/// channel.
fn steps_to_join() -> Vec<Advice> {
    vec![
        advice!("expose your peers in values.yaml (`fabkube explain exposure`)"),
        advice!(
            "get the export of the channel's host, and run {}; if the host has no fabkube, follow \
             `fabkube explain parties#partners-without-fabkube` instead",
            command::fabkube("import FILE")
        ),
        advice!("create network.yaml, and list the channel (`fabkube explain parties`)"),
        advice!(
            "send the output of {} to the host, who adds you to the channel",
            command::fabkube("export --no-channels")
        ),
        advice!("start your peers: {}", command::apply()),
    ]
}

fn steps_to_deploy(choices: &Choices) -> Vec<Advice> {
    let mut steps = Vec::new();
    if let Some(chaincode) = &choices.chaincode
        && matches!(chaincode.origin, CodeOrigin::Folder(_))
    {
        steps.push(advice!(
            "build the chaincode: {}",
            command::on_cluster("chaincode build")
        ));
    }
    steps.push(advice!(
        "deploy the network: {}",
        command::piped_to_kubectl("render")
    ));
    if cfg!(feature = "live") {
        steps.push(advice!(
            "wait for it: {}",
            command::on_cluster("status --wait")
        ));
    }
    steps
}

fn reject_unsavable_options(project_args: &ProjectArgs) -> anyhow::Result<()> {
    anyhow::ensure!(
        project_args.environment.is_none(),
        "`init` writes the files that all environments share: remove `-e`, and then read \
         `fabkube explain environments`"
    );

    let file_options = project_args
        .with_file_options(ProjectSelection::default())
        .shell_options();
    anyhow::ensure!(
        file_options.is_empty(),
        "`init` cannot save `{}`: remove this, and then edit the files that `init` writes; \
         settings belong in values.yaml",
        file_options.trim_start()
    );
    Ok(())
}

fn database_not_chosen_problem() -> Problem {
    let message = "your peers need the same state database as the other peers of the channel";
    Problem::new(Code::DatabaseNotChosen, message)
        .at(&Place::cli_option("--join"))
        .help("ask its members, and add `--database couchdb` or `--database leveldb`")
}

impl Args {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        reject_unsavable_options(project_args)?;
        if self.join && self.database.is_none() {
            return project_args.run_and_report(|_| Err(database_not_chosen_problem().into()));
        }

        let dir = self.project_dir(project_args.dir());
        let choices = self.scaffold_choices(project_args, &dir)?;
        let files = if self.should_add_missing_files(&dir)? {
            project_args.run_without_warnings(|problems| missing_files(&choices, &dir, problems))?
        } else {
            project_args.run_and_report(|problems| scaffold::files(&choices, problems))?
        };
        let written_paths =
            project_args.run_and_report(|problems| write_project_files(files, &dir, problems))?;
        for path in &written_paths {
            report::line(format!("wrote {}", path.display()));
        }

        // Suggested commands need only `-C`, because the new files hold the other options.
        let reporter = Reporter::new(project_selection_for_dir(&dir));
        if self.join {
            reporter.print_next_steps(&steps_to_join());
        } else {
            reporter.print_next_steps(&steps_to_deploy(&choices));
        }
        if let Some(sample) = choices.sample {
            report::line(format!(
                "then, in the project folder:\n  \
                 create an asset: `fabkube chaincode invoke {} Create car1 Ada`\n  \
                 see it in your browser: `fabkube ui`\n  \
                 read it with the client: `{}`",
                sample::CHAINCODE_NAME,
                sample.client_commands()
            ));
        }
        Ok(())
    }

    fn project_dir(&self, base_dir: &Path) -> PathBuf {
        match &self.folder {
            Some(subdir) if base_dir == Path::new(".") => subdir.clone(),
            Some(subdir) => base_dir.join(subdir),
            None => base_dir.to_path_buf(),
        }
    }

    /// Whether `init` adds the missing files to an existing project: the folder has a
    /// crypto-config.yaml but no configtx.yaml, and no option asks for other nodes or another
    /// domain.
    fn should_add_missing_files(&self, dir: &Path) -> Result<bool, fabkube_fs::Error> {
        let has_node_options =
            !self.orgs.is_empty() || self.peers.is_some() || self.orderers.is_some();
        let has_file = |name| fabkube_fs::named::exists(&UserPath::without_project(dir.join(name)));
        Ok(!has_node_options
            && self.domain.is_none()
            && has_file("crypto-config.yaml")?
            && !has_file("configtx.yaml")?)
    }

    fn scaffold_choices(&self, project_args: &ProjectArgs, dir: &Path) -> anyhow::Result<Choices> {
        const DEFAULT_ORDERERS: u32 = 3;
        const DEFAULT_BFT_ORDERERS: u32 = 4;
        const DEFAULT_PEERS_PER_ORG: u32 = 2;

        let project_dir = Dir::from_user_path(&UserPath::without_project(dir))?;
        let dir_name = project_dir.real_path().file_name().unwrap_or_default();
        let network_name = scaffold::network_name_for_folder(&dir_name.to_string_lossy());
        let (consensus, default_orderers) = match self.consensus {
            ConsensusArg::Raft => (ConsensusChoice::Raft, DEFAULT_ORDERERS),
            ConsensusArg::Kafka => (ConsensusChoice::Kafka, DEFAULT_ORDERERS),
            ConsensusArg::Bft => (ConsensusChoice::Bft, DEFAULT_BFT_ORDERERS),
        };
        let orgs = self.orgs_or_default(&network_name);

        Ok(Choices {
            name: network_name,
            consensus,
            orgs,
            peers_per_org: self.peers.unwrap_or(DEFAULT_PEERS_PER_ORG),
            orderer_count: if self.join {
                // A project that only joins channels uses the orderers of other companies.
                0
            } else {
                self.orderers.unwrap_or(default_orderers)
            },
            channels: self.channels_or_default(),
            database: match self.database {
                Some(DatabaseArg::Couchdb) | None => DatabaseKind::CouchDb,
                Some(DatabaseArg::Leveldb) => DatabaseKind::LevelDb,
            },
            chaincode: self.chaincode_choice(dir)?,
            sample: self.sample.map(|language| match language {
                SampleArg::Go => Sample::Go,
                SampleArg::Node => Sample::Node,
                SampleArg::Java => Sample::Java,
            }),
            domain: self.domain.as_deref().unwrap_or("example.com").to_owned(),
            namespace: project_args.namespace.clone(),
            fabric_version: project_args.fabric_version.clone(),
            registry: self.registry.clone(),
        })
    }

    fn orgs_or_default(&self, network_name: &str) -> Vec<String> {
        if !self.orgs.is_empty() {
            self.orgs.clone()
        } else if self.join {
            let capitalized_name = network_name[..1].to_uppercase() + &network_name[1..];
            vec![capitalized_name]
        } else {
            vec!["Org1".to_owned(), "Org2".to_owned()]
        }
    }

    fn channels_or_default(&self) -> Vec<NewChannel> {
        if self.channels.is_empty() && !self.join {
            return vec![NewChannel {
                name: sample::CHANNEL_IN_SAMPLES.to_owned(),
                orgs: Vec::new(),
            }];
        }
        self.channels.clone()
    }

    fn chaincode_choice(&self, project_dir: &Path) -> anyhow::Result<Option<ChaincodeChoice>> {
        let Some(mut chaincode) = self.chaincode.clone() else {
            return Ok(self.sample.is_some().then(|| ChaincodeChoice {
                name: sample::CHAINCODE_NAME.to_owned(),
                origin: CodeOrigin::Folder(sample::CHAINCODE_DIR.to_owned()),
            }));
        };

        if let CodeOrigin::Folder(path) = &mut chaincode.origin {
            *path = relative_source_path(Path::new(path), project_dir)?;
        }
        Ok(Some(chaincode))
    }
}

/// The relative path, with slashes, from `project_dir`, which need not exist yet, to
/// the chaincode's `source_dir`. Fails if the project may not read sources there.
fn relative_source_path(source_dir: &Path, project_dir: &Path) -> anyhow::Result<String> {
    let project = Dir::from_user_path(&UserPath::without_project(project_dir))?;
    let sources = Dir::from_user_path(&UserPath::without_project(source_dir))?;
    let project_path = project.real_path();
    let source_path = sources.real_path();

    // Only a check: the sources must be in the project's repository.
    let place = Place::cli_option("--chaincode");
    project
        .dir_in_work_tree(source_path)
        .map_err(|error| outside_repository_error(error, &place))?;

    Ok(relative_slash_path(project_path, source_path))
}

fn relative_slash_path(base: &Path, target: &Path) -> String {
    let common_depth = base
        .iter()
        .zip(target)
        .take_while(|(base_part, target_part)| base_part == target_part)
        .count();

    let mut path = PathBuf::new();
    for _ in base.iter().skip(common_depth) {
        path.push("..");
    }
    path.extend(target.iter().skip(common_depth));

    if path.as_os_str().is_empty() {
        ".".to_owned()
    } else {
        fabkube_fs::to_slash_path(&path)
    }
}

/// The project files that complete the crypto-config.yaml in `dir`. Fails if the project already
/// has a channel, or if settings from options would have to go into an existing values.yaml.
fn missing_files(
    choices: &Choices,
    dir: &Path,
    problems: &mut Problems,
) -> Result<Vec<ProjectFile>, Stop> {
    let project = Project::in_dir(dir);
    let network = fabkube_pipeline::load_network(&project, problems)?;
    if let Some(channel) = network.channels.first() {
        let message = format!("the project already has the channel `{}`", channel.name);
        let help = "`fabkube init NAME` creates a new network in the folder `NAME`";
        problems.report_at(Code::FileExists, &channel.place, message, help);
        return Err(Stop::Reported);
    }

    let has_custom_values = choices.namespace.is_some()
        || choices.fabric_version.is_some()
        || choices.registry.is_some()
        || choices.database != DatabaseKind::CouchDb;

    // A locked network keeps its name and namespace, because keys and volumes may depend on them.
    let mut choices = choices.clone();
    if fabkube_fs::named::exists(&project.lock_file())? {
        let lock = Lock::load(&project.lock_file(), LockPolicy::RejectConflicts, problems)?;
        choices.name.clone_from(&network.name);
        if choices.namespace.is_none() {
            choices.namespace = lock.namespaces().next().map(str::to_owned);
        }
    }

    let mut files = scaffold::missing_files(&choices, &network, problems)?;
    let values_file = project.user_path(project.shared_path("values.yaml"));
    if fabkube_fs::named::exists(&values_file)? {
        if has_custom_values {
            let message = "`init` cannot save your settings, because values.yaml already exists";
            let help = "write them there, and run `init` without `-n`, `--fabric-version`, \
                        `--database` and `--registry`";
            problems.push(Problem::new(Code::FileExists, message).help(help));
            return Err(Stop::Reported);
        }
        files.retain(|file| file.name != "values.yaml");
    }
    Ok(files)
}

/// Writes all files, or none if one of them exists. Returns their paths; a folder stands for all
/// its files.
fn write_project_files(
    mut files: Vec<ProjectFile>,
    dir: &Path,
    problems: &mut Problems,
) -> Result<Vec<UserPath>, Stop> {
    // The paths are printed, and read better without `./`.
    let dir = if dir == Path::new(".") {
        Path::new("")
    } else {
        dir
    };
    let dir = UserPath::without_project(dir);
    let top_level_path = |file: &ProjectFile| {
        // A folder keeps its trailing `/`.
        let first_component = file.name.split_inclusive('/').next().unwrap_or_default();
        dir.join(first_component)
    };

    for path in files.iter().map(top_level_path) {
        if fabkube_fs::named::exists(&path)? {
            let problem = Problem::new(
                Code::FileExists,
                format!("`{}` already exists", path.display()),
            );
            problems.push(
                problem.help("`fabkube init NAME` creates a new network in the folder `NAME`"),
            );
            return Err(Stop::Reported);
        }
    }

    for file in scaffold::git_files() {
        if !fabkube_fs::named::exists(&top_level_path(&file))? {
            files.push(file);
        }
    }
    for file in &files {
        fabkube_fs::named::write_new(&dir.join(file.name), file.text.as_bytes(), FileMode::Public)?;
    }

    let mut paths: Vec<_> = files.iter().map(top_level_path).collect();
    paths.dedup();
    Ok(paths)
}
