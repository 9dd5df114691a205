//! Notices changes to a project's files, for commands that run for a while.

use crate::sources::{BuildContext, SourceFolder};
use crate::{Project, find, load};
use fabkube_diagnostics::Problems;
use fabkube_fs::{Dir, UserPath};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// When a file was last changed, and its size; `None` if it does not exist.
type Stamp = Option<(SystemTime, u64)>;

/// Detects changes to a project's files and chaincode folders, by comparing their modification
/// times and sizes with those at the last [`InputWatcher::record_baseline`].
#[derive(Default)]
pub struct InputWatcher {
    files: BTreeSet<PathBuf>,
    source_folders: Vec<SourceFolder>,
    templates_dir: Option<UserPath>,
    stamps: BTreeMap<PathBuf, Stamp>,
}

impl InputWatcher {
    /// A watch that also covers the templates in `dir`, which need not exist yet.
    pub fn with_templates(dir: UserPath) -> Self {
        Self {
            templates_dir: Some(dir),
            ..Self::default()
        }
    }

    /// Finds the project's files and records their current state, so that only later changes count.
    /// While the project has errors, the files of its last good state stay watched.
    pub fn record_baseline(&mut self, project: &Project) {
        let ignored_problems = &mut Problems::new();
        let watched_files = &mut self.files;
        watched_files
            .extend(find::crypto_config_files(project, ignored_problems).unwrap_or_default());
        watched_files.extend(project.configtx_candidates());
        if let Some(configtx) = find::configtx_in_subfolders(project, ignored_problems) {
            watched_files.insert(configtx);
        }
        watched_files.insert(project.network_file());
        watched_files.extend(project.default_values_files());
        // Watch the environment's own copies even if they do not exist yet.
        watched_files.extend(
            ["crypto-config.yaml", "network.yaml"].map(|name| project.environment_path(name)),
        );
        watched_files.extend(project.extra_values_files.iter().cloned());

        if let Ok(inputs) = load(project, ignored_problems)
            && let Some(network_input) = inputs.network
        {
            let collections = network_input
                .content
                .network
                .chaincodes
                .iter()
                .flat_map(|chaincode| chaincode.in_each_channel())
                .filter_map(|chaincode| chaincode.collections)
                .flat_map(|collections| collections.value);
            // A collection can be defined in a file of its own.
            let collection_files =
                collections.map(|collection| PathBuf::from(collection.place.source_name()));
            watched_files.extend(collection_files);

            self.source_folders = network_input.folders_to_build().into_values().collect();
        }

        self.stamps = self.read_stamps();
    }

    /// A file that was changed, added or removed since the last [`Self::record_baseline`]; `None`
    /// if there is none.
    pub fn changed_file(&self) -> Option<PathBuf> {
        let current_stamps = self.read_stamps();
        current_stamps
            .keys()
            .chain(self.stamps.keys())
            .find(|file| current_stamps.get(*file) != self.stamps.get(*file))
            .cloned()
    }

    fn read_stamps(&self) -> BTreeMap<PathBuf, Stamp> {
        let mut files = self.files.clone();
        for folder in &self.source_folders {
            if let Ok(context) = BuildContext::list(folder) {
                files.extend(
                    context
                        .files
                        .iter()
                        .map(|file| context.dir.display_path(file)),
                );
            }
        }

        if let Some(templates) = &self.templates_dir
            && let Ok(dir) = Dir::from_user_path(templates)
        {
            for file in dir.walk(Dir::itself()).unwrap_or_default() {
                // Filter by extension to skip the swap and backup files of editors.
                let extension = file.extension().unwrap_or_default();
                if extension == "j2" || extension == "sh" {
                    files.insert(dir.display_path(&file));
                }
            }
        }

        files
            .iter()
            .map(|file| (file.clone(), modified_time_and_size(file)))
            .collect()
    }
}

fn modified_time_and_size(file: &Path) -> Stamp {
    let metadata = file.metadata().ok()?;
    Some((metadata.modified().ok()?, metadata.len()))
}
