//! `fabkube channel update`: config updates of a running channel.

use crate::cli::output::{check_is_file, check_not_there};
use crate::cli::progress::Bar;
use crate::cli::project_args::ProjectArgs;
use crate::cli::{print, report};
use clap::ValueEnum;
use fabkube_generate::channel::{ConsensusState, Form, RunningConfig};
use fabkube_generate::commands::{self, ChannelUpdates};
use fabkube_generate::pipeline::BuildOptions;
use fabkube_model::diag::{Problems, Stop};
use fabkube_model::fs::{self, FileMode, NamedPath};
use fabkube_model::project::ChannelChoice;
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub(crate) struct Update {
    /// The latest config block of the channel, from `fabkube channel fetch config`
    #[arg(long, value_name = "BLOCK")]
    from: PathBuf,
    /// Update the channel to the configuration in this block, not to your files
    #[arg(long, value_name = "FILE", conflicts_with_all = ["profile", "as_written", "state"])]
    to: Option<PathBuf>,
    /// Change only the consensus state; `apply` does this itself when you change `OrdererType`
    #[arg(long, value_name = "STATE", conflicts_with_all = ["profile", "as_written"])]
    state: Option<State>,
    /// Write to this new file; several updates get numbers: `update.1.pb`, `update.2.pb`
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Write an unsigned envelope, for `peer channel signconfigtx` and `peer channel update`
    #[arg(long, requires = "output")]
    envelope: bool,
    /// The channel's profile in configtx.yaml (default: as in network.yaml)
    #[arg(long, value_name = "PROFILE")]
    profile: Option<String>,
    /// Use the hosts exactly as in configtx.yaml, like configtxgen (default: the addresses of the
    /// deployed nodes)
    #[arg(long)]
    as_written: bool,
}

/// `ConsensusType.State`.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum State {
    Normal,
    Maintenance,
}

impl From<State> for ConsensusState {
    fn from(state: State) -> Self {
        match state {
            State::Normal => ConsensusState::Normal,
            State::Maintenance => ConsensusState::Maintenance,
        }
    }
}

/// A channel's current configuration, and the config updates in the order in which to send them.
struct Changes {
    current: RunningConfig,
    updates: Vec<fabkube_generate::channel::ChannelUpdate>,
}

impl Update {
    pub(super) fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let Changes { current, updates } =
            project.reported(|problems| self.updates(project, problems))?;
        let mut text = Vec::new();
        for (i, update) in updates.iter().enumerate() {
            if updates.len() > 1 {
                text.push(format!("update {} of {}:", i + 1, updates.len()));
            }
            text.extend(update.changes.iter().map(ToString::to_string));
        }
        match &self.output {
            None => text
                .iter()
                .try_for_each(|line| print(format!("{line}\n")))?,
            Some(_) => text.iter().for_each(report::line),
        }
        if updates.is_empty() {
            report::line(format!(
                "no update needed: channel `{}` already matches your files (block {})",
                current.channel, current.number
            ));
        }
        if let Some(output) = &self.output {
            write(&project.named(output), &updates)?;
        }
        Ok(())
    }

    fn updates(&self, project: &ProjectArgs, problems: &mut Problems) -> Result<Changes, Stop> {
        let current = RunningConfig::read(&project.named(&self.from), problems)?;
        self.check_output(project.dir(), problems, 1)?;
        let form = if self.envelope {
            Form::Envelope
        } else {
            Form::Bare
        };
        let target = match (&self.to, self.state) {
            (Some(file), _) => Some(current.target_of_file(&project.named(file), problems)?),
            (None, Some(state)) => Some(current.target_of_state(state.into(), problems)?),
            (None, None) => None,
        };
        let updates = match target {
            Some(target) => {
                let files =
                    commands::try_channel(&project.project(Some(self.choice(&current))), problems);
                current.updates_to(target.with_trial_inputs_of(files.as_ref()), form, problems)?
            }
            None => self.updates_of_files(project, &current, form, problems)?,
        };
        self.check_output(project.dir(), problems, updates.len())?;
        Ok(Changes { current, updates })
    }

    fn choice(&self, current: &RunningConfig) -> ChannelChoice {
        ChannelChoice {
            channel: current.channel.clone(),
            profile: self.profile.clone(),
        }
    }

    /// The config updates that make the channel match the project's files. Saves what had to be
    /// generated for them, such as the keys of a new organization.
    fn updates_of_files(
        &self,
        project: &ProjectArgs,
        current: &RunningConfig,
        form: Form,
        problems: &mut Problems,
    ) -> Result<Vec<fabkube_generate::channel::ChannelUpdate>, Stop> {
        let mut project = project.project(Some(self.choice(current)));
        project.hosts = super::address_form(self.as_written);
        let progress = Bar::new();
        let options = BuildOptions::generating(&project, &progress);
        let ChannelUpdates { updates, stores } =
            commands::channel_updates(options, current, form, problems)?;
        if !stores.additions.is_empty() {
            self.check_output(&project.dir, problems, updates.len())?;
            report::additions(&project, &stores.save(problems)?.additions);
        }
        Ok(updates)
    }

    /// Fails if `-o` is `-`, or if one of the files for `count` updates exists. An update is never
    /// overwritten, because others may have signed it.
    fn check_output(
        &self,
        project: &Path,
        problems: &mut Problems,
        count: usize,
    ) -> Result<(), Stop> {
        let Some(output) = &self.output else {
            return Ok(());
        };
        check_is_file(output, "an update", problems)?;
        let output = NamedPath::new(output, project);
        check_not_there(&file_names(&output, count), "updates", problems)
    }
}

/// Writes each update to a new file.
fn write(
    output: &NamedPath,
    updates: &[fabkube_generate::channel::ChannelUpdate],
) -> anyhow::Result<()> {
    let mut written = Vec::new();
    for (file, update) in file_names(output, updates.len()).iter().zip(updates) {
        fs::named::write_new(file, &update.bytes, FileMode::Public)?;
        written.push(file.display().to_string());
    }
    report::generated(Path::new(""), &written);
    if updates.len() > 1 {
        report::line(
            "next: send the updates in this order; before each one, wait until the orderer that \
             the previous update added has joined the channel and has all blocks",
        );
    }
    Ok(())
}

/// The file names for `count` updates: `update.pb` for one, or `update.1.pb`, `update.2.pb` … for
/// several.
fn file_names(output: &NamedPath, count: usize) -> Vec<NamedPath> {
    if count < 2 {
        return vec![output.clone(); count];
    }
    let stem = output.file_stem().unwrap_or_default().to_string_lossy();
    let ending = output
        .extension()
        .map(|ending| format!(".{}", ending.to_string_lossy()))
        .unwrap_or_default();
    (1..=count)
        .map(|i| output.with_path(output.with_file_name(format!("{stem}.{i}{ending}"))))
        .collect()
}
