//! `fabkube channel update`: config updates of a running channel.

use crate::cli::output::{check_files_are_new, check_not_stdout};
use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::{print, report};
use clap::ValueEnum;
use fabkube_channel::{ChannelUpdate, ConsensusState, RunningConfig, TargetConfig, UpdateFormat};
use fabkube_diagnostics::{Problems, Stop};
use fabkube_fs::{FileMode, UserPath};
use fabkube_pipeline::BuildOptions;
use fabkube_pipeline::commands::{self, ChannelUpdates};
use fabkube_project::ChannelChoice;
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
    #[arg(short, long, value_name = "FILE", value_parser = crate::cli::output::file_parser())]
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
    running_config: RunningConfig,
    updates: Vec<ChannelUpdate>,
}

impl Update {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let Changes {
            running_config,
            updates,
        } = project_args.run_and_report(|problems| self.compute_changes(project_args, problems))?;

        let mut lines = Vec::new();
        for (index, update) in updates.iter().enumerate() {
            if updates.len() > 1 {
                lines.push(format!("update {} of {}:", index + 1, updates.len()));
            }
            lines.extend(update.changes.iter().map(ToString::to_string));
        }

        // Without files to write, the changes are the command's result, and go to stdout.
        let writes_files = self.output.is_some();
        for line in &lines {
            if writes_files {
                report::line(line);
            } else {
                print(format!("{line}\n"))?;
            }
        }

        if updates.is_empty() {
            report::line(format!(
                "no update needed: channel `{}` already matches your files (block {})",
                running_config.channel, running_config.block_number
            ));
        }
        if let Some(output) = &self.output {
            write_updates(&project_args.user_path(output), &updates)?;
        }
        Ok(())
    }

    fn compute_changes(
        &self,
        project_args: &ProjectArgs,
        problems: &mut Problems,
    ) -> Result<Changes, Stop> {
        let running_config = RunningConfig::read(&project_args.user_path(&self.from), problems)?;
        // Fail early, and check again once the number of updates is known.
        let min_update_count = 1;
        self.check_outputs_are_new(project_args.dir(), min_update_count, problems)?;

        let format = if self.envelope {
            UpdateFormat::Envelope
        } else {
            UpdateFormat::Bare
        };
        let updates = match self.explicit_target(project_args, &running_config, problems)? {
            Some(explicit_target) => {
                // The project is optional here, because it is only used to try the update.
                let channel = self.channel_choice(&running_config);
                let config_from_files = commands::try_load_channel_config(
                    &project_args.project_for_channel(Some(channel)),
                    problems,
                );
                running_config.updates_to(
                    explicit_target.with_identities_and_chaincodes_of(config_from_files.as_ref()),
                    format,
                    problems,
                )?
            }
            None => self.updates_to_match_files(project_args, &running_config, format, problems)?,
        };

        self.check_outputs_are_new(project_args.dir(), updates.len(), problems)?;
        Ok(Changes {
            running_config,
            updates,
        })
    }

    /// The configuration that `--to` or `--state` asks for.
    fn explicit_target(
        &self,
        project_args: &ProjectArgs,
        running_config: &RunningConfig,
        problems: &mut Problems,
    ) -> Result<Option<TargetConfig>, Stop> {
        if let Some(file) = &self.to {
            let file = project_args.user_path(file);
            Ok(Some(running_config.target_from_file(&file, problems)?))
        } else if let Some(state) = self.state {
            Ok(Some(
                running_config.target_with_state(state.into(), problems)?,
            ))
        } else {
            Ok(None)
        }
    }

    fn channel_choice(&self, running_config: &RunningConfig) -> ChannelChoice {
        ChannelChoice {
            name: running_config.channel.clone(),
            profile: self.profile.clone(),
        }
    }

    /// The config updates that make the channel match the project's files. Saves what had to be
    /// generated for them, such as the keys of a new organization.
    fn updates_to_match_files(
        &self,
        project_args: &ProjectArgs,
        running_config: &RunningConfig,
        format: UpdateFormat,
        problems: &mut Problems,
    ) -> Result<Vec<ChannelUpdate>, Stop> {
        let mut project =
            project_args.project_for_channel(Some(self.channel_choice(running_config)));
        project.address_form = super::address_form(self.as_written);
        let progress = TerminalProgress::new();
        let options = BuildOptions::generating(&project, &progress);
        let ChannelUpdates {
            updates,
            mut stores,
        } = commands::channel_updates(options, running_config, format, problems)?;

        let has_drafts = stores.old_lock.has_drafts();
        if has_drafts || !stores.additions.is_empty() {
            // Save nothing if the updates cannot be written.
            self.check_outputs_are_new(&project.dir, updates.len(), problems)?;
            stores.new_lock.pin_blocks();
            let saved = stores.save(problems)?;
            report::list_additions(&project, &saved.additions);
        }
        Ok(updates)
    }

    /// Fails if `-o` is `-`, or if one of the files for the updates exists. An update is never
    /// overwritten, because others may have signed it.
    fn check_outputs_are_new(
        &self,
        project_dir: &Path,
        update_count: usize,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        let Some(output) = &self.output else {
            return Ok(());
        };
        check_not_stdout(output, "an update", problems)?;
        let output = UserPath::new(output, project_dir);
        check_files_are_new(
            &update_file_names(&output, update_count),
            "updates",
            problems,
        )
    }
}

/// Writes each update to a new file.
fn write_updates(output: &UserPath, updates: &[ChannelUpdate]) -> anyhow::Result<()> {
    let mut new_files = Vec::new();
    for (file, update) in update_file_names(output, updates.len()).iter().zip(updates) {
        fabkube_fs::named::write_new(file, &update.bytes, FileMode::Public)?;
        new_files.push(file.display().to_string());
    }

    report::list_generated(&new_files);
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
fn update_file_names(output: &UserPath, count: usize) -> Vec<UserPath> {
    if count == 1 {
        return vec![output.clone()];
    }

    let stem = output.file_stem().unwrap_or_default().to_string_lossy();
    let extension = output
        .extension()
        .map(|extension| format!(".{}", extension.to_string_lossy()))
        .unwrap_or_default();
    (1..=count)
        .map(|number| {
            let numbered_path = output.with_file_name(format!("{stem}.{number}{extension}"));
            output.in_same_project(numbered_path)
        })
        .collect()
}
