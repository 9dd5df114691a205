//! Lets genesis blocks follow the files, until the project pins them (docs/concepts/drafts.md).
//!
//! `render` cannot know whether its output was ever deployed. Keys must therefore never follow the
//! files, because kubectl overwrites Secrets before a Job can object. But a block reaches the nodes
//! only through the Job or `apply`, which first compare it with the marks of the volumes.

use crate::assemble::bundle::channel_configs;
use crate::assemble::jobs::edits::can_deploy;
use crate::{BuildMode, BuildOptions, DraftPolicy, Stores};
use fabkube_channel::{
    ChannelStart, DesiredConfig, EncodingInput, KeptBlock, RunningConfig, StoredChannels,
};
use fabkube_crypto::{Material, OwnCertificates};
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice, command};
use fabkube_fs::Dir;
use fabkube_network::agent::JobRunner;
use fabkube_network::{Channel, Network};
use fabkube_project::AddressForm;
use fabkube_project::lock::Lock;
use std::collections::BTreeSet;
use std::path::Path;

/// The drafts of one build.
pub(super) struct Drafts<'a> {
    pub options: BuildOptions<'a>,
    pub network: &'a Network,
    /// The kept blocks of all channels, newest first.
    pub kept: Vec<KeptBlock>,
}

impl Drafts<'_> {
    /// Puts back the kept blocks that the cluster runs with, and those that have won a merge.
    pub(super) fn restore_chosen_blocks(&self, stores: &mut Stores) -> Result<(), Stop> {
        let merge_winners: Vec<_> = self
            .kept
            .iter()
            .filter(|block| {
                let entry = stores.old_lock.channels.get(&block.content.channel);
                stores.old_lock.has_conflicts_on_disk
                    && entry.is_some_and(|entry| {
                        !entry.is_draft && entry.block_hash == block.fingerprint
                    })
            })
            .collect();
        for block in merge_winners.into_iter().chain(self.options.running_blocks) {
            if let Some(channel) = self.network.channel(&block.content.channel) {
                replace(channel, &block.bytes, stores)?;
            }
        }
        Ok(())
    }

    /// Pins the blocks in the new lock if nodes can get them in other ways than through the scripts of
    /// the Job. Otherwise, records whether the drafts are rendered for several namespaces.
    pub(super) fn record_in_lock(&self, stores: &mut Stores) {
        let lock = &mut stores.new_lock;
        let network = self.network;
        let runs_scripts = network.agents.job_runner() == Some(JobRunner::Scripts);
        // An earlier draft stays one, because a half-finished edit can make a node look external.
        let has_shared_block = self.shared_channels().any(|channel| {
            lock.channels.get(&channel.name) != stores.old_lock.channels.get(&channel.name)
        });
        // A frozen run saves no pin, so it still has to warn of a draft that does not fit.
        let command_pins =
            self.options.drafts == DraftPolicy::Pin && self.options.mode != BuildMode::Frozen;
        if command_pins || lock.is_pinned() || has_shared_block || !runs_scripts {
            lock.pin_blocks();
        } else if !lock.channels.is_empty() {
            let namespaces: BTreeSet<_> =
                lock.namespaces().chain(network.org_namespaces()).collect();
            lock.drafts_span_namespaces |= namespaces.len() > 1;
        }
    }

    /// Whether this build may replace drafts. Orderers read the block of a system channel when they
    /// start, and a Job sees only its own namespace, so no Job could guard those networks.
    pub(super) fn follow_files(&self, lock: &Lock) -> bool {
        self.options.drafts == DraftPolicy::FollowFiles
            && !lock.is_pinned()
            && !lock.drafts_span_namespaces
            && lock.system_channel.is_empty()
            && self.network.system_channel().is_none()
            && self.shared_channels().next().is_none()
    }

    fn shared_channels(&self) -> impl Iterator<Item = &Channel> {
        self.network
            .channels
            .iter()
            .filter(|channel| fabkube_channel::first_external_participant(channel).is_some())
    }

    /// Replaces each draft with which the Job could not deploy the files: by the newest kept block
    /// with which it could, or else by a new one. Updates `stored_channels`. Fails for edits that
    /// would harm a network that runs with the outgoing block, and if the run must not write.
    pub(super) fn replace_outdated(
        &self,
        material: &Material,
        stored_channels: &mut StoredChannels,
        stores: &mut Stores,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        let network = self.network;
        let encoding = EncodingInput::new(network, material.public(), AddressForm::Deployed);
        let outdated = self.find_outdated(material, stored_channels, problems)?;

        // An undo comes first, because the checks of the outgoing block do not apply to it.
        for (channel, kept_block) in &outdated {
            if let Some(kept_block) = kept_block {
                replace(channel, &kept_block.bytes, stores)?;
            }
        }
        if outdated.iter().any(|(_, kept_block)| kept_block.is_some()) {
            *stored_channels = stores.read_channels(network, problems)?;
        }
        fabkube_channel::check_migration(
            network,
            stored_channels,
            &stores.blocks,
            &stores.new_lock,
            problems,
        )?;
        if outdated.is_empty() {
            return Ok(());
        }

        for (channel, kept_block) in &outdated {
            if kept_block.is_none() {
                stored_channels.check_block(channel, encoding, problems);
                let new_block = fabkube_channel::genesis_block(channel, encoding, problems)?;
                replace(channel, &new_block, stores)?;
            }
        }
        problems.stop_on_errors()?;
        if !self.can_save_blocks() {
            problems.extend(
                outdated
                    .iter()
                    .map(|(channel, _)| unsaved_draft_problem(channel)),
            );
            return Err(Stop::Reported);
        }
        *stored_channels = stores.read_channels(network, problems)?;
        Ok(())
    }

    /// The channels whose drafts do not fit the files, each with the newest kept block that does.
    fn find_outdated<'s>(
        &'s self,
        material: &'s Material,
        stored: &StoredChannels,
        problems: &mut Problems,
    ) -> Result<Vec<(&'s Channel, Option<&'s KeptBlock>)>, Stop> {
        let network = self.network;
        let encoding = EncodingInput::new(network, material.public(), AddressForm::Deployed);
        let mut outdated = Vec::new();
        let edited_channels = stored.edited_channels(encoding);
        if edited_channels.is_empty() {
            return Ok(outdated);
        }

        let configs = channel_configs(network, material, problems)?;
        let certificates = OwnCertificates::new(material.public());
        for (channel, draft) in edited_channels {
            let config = &configs[&channel.name];
            let is_of_channel = |block: &KeptBlock| block.content.channel == channel.name;
            let fits = |block: &[u8]| {
                let faults = config.faults(network, channel, Some(block), &certificates);
                can_deploy(network, channel, block, config, &faults)
            };
            if self.options.running_blocks.iter().any(is_of_channel) || fits(draft) {
                continue;
            }

            // A pull request can add any kept block, and no manifest describes those to reviewers.
            let kept_block = self.kept.iter().find(|block| {
                is_of_channel(block)
                    && block.content.unusual_elements().is_empty()
                    && !keeps_foreign_settings(block, config)
                    && fits(&block.bytes)
            });
            outdated.push((channel, kept_block));
        }
        Ok(outdated)
    }

    /// Whether a new block would outlive the run. A CI job loses its changes of committed files.
    fn can_save_blocks(&self) -> bool {
        let project = self.options.project;
        let git_tracks_lock = || {
            Dir::from_user_path(&project.lock_file().parent_dir())
                .is_ok_and(|dir| dir.tracks(Path::new("fabkube.lock")))
        };
        self.options.mode != BuildMode::Frozen && !(project.is_in_ci && git_tracks_lock())
    }
}

fn keeps_foreign_settings(block: &KeptBlock, config: &DesiredConfig) -> bool {
    let place = Place::file(&block.path);
    RunningConfig::from_bytes(&block.bytes, place, &mut Problems::new()).map_or(true, |genesis| {
        ChannelStart::keeps_foreign_settings(&genesis, config)
    })
}

fn replace(channel: &Channel, block: &[u8], stores: &mut Stores) -> Result<(), Stop> {
    let kept_path = fabkube_channel::replace_genesis_block(
        channel,
        block,
        &stores.blocks,
        &mut stores.new_lock,
    )?;
    if let Some(kept_path) = kept_path {
        stores
            .additions
            .replaced_blocks
            .insert(channel.name.clone(), kept_path);
    }
    Ok(())
}

fn unsaved_draft_problem(channel: &Channel) -> Problem {
    let message = format!(
        "the genesis block of channel `{}` no longer fits your files, and this run cannot save \
         another",
        channel.name
    );
    let help = advice!(
        "run {} on your computer, or {} if the network is running, and commit the result",
        command::fabkube("render >/dev/null"),
        command::apply()
    );
    Problem::new(Code::MissingBlock, message)
        .at(&channel.place)
        .help(help)
}
