//! Keeps the environments of a project apart. It reads only public files, so it also works in a
//! clone without keys.

use crate::save::lock_file;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice, command};
use fabkube_fs::Dir;
use fabkube_network::{HostPort, Network, Stage, StateDatabase, addresses, backup};
use fabkube_project::lock::{Lock, LockPolicy};
use fabkube_project::memo::Memo;
use fabkube_project::{Project, environments};
use fabkube_render::Manifest;
use fabkube_yaml::Spanned;
use rayon::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// If the environment has its own crypto-config.yaml, extends the help of those problems with these
/// `codes` that are in a shared file. Their usual help would take nodes from other environments.
pub(crate) fn hint_at_missing_nodes(project: &Project, codes: &[Code], problems: &mut Problems) {
    let own_file = project.environment_path("crypto-config.yaml");
    if project.environment.is_none() || !project.crypto_config_files().contains(&own_file) {
        return;
    }

    let own_dir = project.environment_dir();
    let is_shared = |place: &Place| !Path::new(place.source_name()).starts_with(&own_dir);
    for problem in problems.iter_mut() {
        if codes.contains(&problem.code) && problem.places.iter().any(is_shared) {
            problem.help = Some(advice!(
                "if {} leaves this out on purpose, follow `fabkube explain environments`, because \
                 an edit here changes all environments\n\
                 otherwise, {}",
                own_file.display(),
                problem.help.take().unwrap_or_default()
            ));
        }
    }
}

/// What each environment has for itself, by its project's folder and its name. `check` and `diff`
/// compare each environment with all others, and pass this on, so that they read each only once for
/// that.
#[derive(Default)]
pub struct Footprints(Memo<(PathBuf, String), Arc<Footprint>>);

impl Footprints {
    /// Fails if the selected environment shares keys, a namespace, an address or a place for
    /// backups with another one. A new network may share keys, because it replaces them.
    pub(crate) fn check_isolation(
        &self,
        project: &Project,
        network: &Network,
        lock: &Lock,
        lock_policy: LockPolicy,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        let Some(name) = &project.environment else {
            return Ok(());
        };
        let mut other_names = environments::names(&project.dir)?;
        other_names.retain(|other_name| other_name != name);
        if other_names.is_empty() {
            return Ok(());
        }

        let (footprint, other_footprints) = rayon::join(
            || Footprint::new(project, Some(network), lock),
            || {
                let read = |other_name: &String| self.get_or_read(project, other_name);
                other_names.par_iter().map(read).collect::<Vec<_>>()
            },
        );
        for other_footprint in other_footprints {
            // Shared keys are not a conflict for a new network, which replaces them.
            let key_conflict = match lock_policy {
                LockPolicy::Replace => None,
                _ => footprint.key_conflict(&other_footprint),
            };
            // Each of these conflicts causes the next, so only the first is reported.
            let first_conflict = key_conflict
                .or_else(|| footprint.namespace_conflict(&other_footprint))
                .or_else(|| footprint.secret_namespace_conflict(&other_footprint))
                .or_else(|| footprint.address_conflict(network, &other_footprint));
            problems.extend(first_conflict);
            problems.extend(footprint.backup_conflict(&other_footprint));
            problems.extend(footprint.sources_conflict(&other_footprint));
        }
        problems.stop_on_errors()
    }

    fn get_or_read(&self, project: &Project, environment: &str) -> Arc<Footprint> {
        let key = (project.dir.clone(), environment.to_owned());
        self.0.get_or_compute(&key, || {
            Arc::new(Footprint::read(&Project {
                environment: Some(environment.to_owned()),
                explicit_crypto_config_files: project.explicit_crypto_config_files.clone(),
                explicit_configtx_file: project.explicit_configtx_file.clone(),
                explicit_network_file: project.explicit_network_file.clone(),
                ..Project::in_dir(&project.dir)
            }))
        })
    }
}

/// The objects of the environments that have been checked so far, to find those that two
/// environments render.
#[derive(Default)]
pub struct RenderedObjects {
    /// The name of the environment that renders each object, by kind, namespace and name.
    owners: BTreeMap<(String, Option<String>, String), String>,
}

impl RenderedObjects {
    /// Records the objects of an environment. Reports a problem for each template with an object
    /// that another environment has rendered.
    pub fn add_and_check_conflicts(
        &mut self,
        environment: &str,
        manifests: &[Manifest],
        problems: &mut Problems,
    ) {
        let mut reported_templates = BTreeSet::new();
        for manifest in manifests {
            let Manifest {
                kind,
                namespace,
                name,
                ..
            } = manifest;
            let key = (kind.clone(), namespace.clone(), name.clone());
            let Some(previous_owner) = self.owners.insert(key, environment.to_owned()) else {
                continue;
            };

            let is_first_for_template = reported_templates.insert(&manifest.template);
            if is_first_for_template {
                let mut message = format!(
                    "the environments `{previous_owner}` and `{environment}` both render the \
                     {kind} `{name}`"
                );
                if let Some(namespace) = namespace {
                    message += &format!(" in `{namespace}`");
                }
                let help = "in the values.yaml of each environment, give it another namespace, or \
                            enable it in only one; in your own template, make the network's \
                            namespace part of its name";
                problems.report_at(Code::SharedNamespace, &manifest.place, message, help);
            }
        }
    }
}

/// The keys, namespaces, addresses and backup location of an environment, which no other may have.
struct Footprint {
    environment_name: String,
    project: Project,
    /// The environment's public keys, or their fingerprints.
    key_fingerprints: BTreeSet<String>,
    namespaces: BTreeSet<String>,
    /// The namespaces in which applications get the keys of users.
    secret_namespaces: BTreeSet<String>,
    /// The addresses of exposed nodes and external databases.
    addresses: BTreeSet<HostPort>,
    /// The URL or absolute path of the backups, with `/` at its end; `None` for a volume claim.
    backup_location: Option<String>,
    /// The versions of chaincodes that are built from their sources; `None` if the environment's
    /// files have errors.
    built_chaincodes: Option<Vec<BuiltChaincode>>,
}

/// One version of a chaincode, and the folder from which it is built.
struct BuiltChaincode {
    name: String,
    version: String,
    folder: Spanned<PathBuf>,
    /// The path of that folder without links.
    real_folder: PathBuf,
}

impl Footprint {
    /// Reads the footprint of another environment, and ignores its problems: a mistake in one
    /// environment must not stop the others. Its lock file still protects it.
    fn read(project: &Project) -> Self {
        let lock = lock_file::load(project, &mut Problems::new()).unwrap_or_default();
        let ignored_problems = &mut Problems::new();
        let network = fabkube_project::load(project, ignored_problems).and_then(|inputs| {
            fabkube_resolve::resolve(&inputs, &lock, Stage::Keys, ignored_problems)
        });
        let mut footprint = Self::new(project, network.ok().as_ref(), &lock);
        footprint
            .namespaces
            .extend(lock.namespaces().map(str::to_owned));
        footprint
    }

    fn new(project: &Project, network: Option<&Network>, lock: &Lock) -> Self {
        let mut org_dirs: BTreeSet<_> = lock.orgs.keys().map(PathBuf::from).collect();
        let mut namespaces = BTreeSet::new();
        let mut secret_namespaces = BTreeSet::new();
        let orgs = network
            .map(|network| network.orgs.as_slice())
            .unwrap_or_default();
        for org in orgs {
            org_dirs.insert(org.dir());
            namespaces.insert(org.namespace.clone());
            for user in &org.users {
                if let Some(namespace) = user.secret_namespace() {
                    secret_namespaces.insert(namespace.to_owned());
                }
            }
        }

        let mut key_fingerprints = Dir::from_user_path(&project.crypto_dir())
            .map(|dir| fabkube_crypto::public_key_fingerprints(&dir, &org_dirs))
            .unwrap_or_default();
        for org_lock in lock.orgs.values() {
            key_fingerprints.extend([
                org_lock.ca_key.clone(),
                org_lock.tlsca_key.clone(),
                org_lock.admin_key.clone(),
            ]);
        }
        // A key that the lock file does not record has an empty fingerprint.
        key_fingerprints.retain(|fingerprint| !fingerprint.is_empty());

        Self {
            environment_name: project.environment.clone().unwrap_or_default(),
            project: project.clone(),
            key_fingerprints,
            namespaces,
            secret_namespaces,
            addresses: network.map(global_addresses).unwrap_or_default(),
            backup_location: network.and_then(|network| backup_location(project, network)),
            built_chaincodes: network.map(|network| built_chaincodes(project, network)),
        }
    }

    /// The problem that two environments have the same `what`, placed at the `file` of each. It is
    /// equal from both sides, so that `check` reports it once.
    fn conflict_problem(&self, other: &Self, code: Code, what: &str, file: &str) -> Problem {
        let mut footprints = [self, other];
        footprints.sort_by_key(|footprint| &footprint.environment_name);
        let message = format!(
            "the environments `{}` and `{}` have the same {what}",
            footprints[0].environment_name, footprints[1].environment_name
        );
        Problem::new(code, message).at_places(
            footprints.map(|footprint| Place::file(&footprint.project.environment_path(file))),
        )
    }

    fn key_conflict(&self, other: &Self) -> Option<Problem> {
        if self.key_fingerprints.is_disjoint(&other.key_fingerprints) {
            return None;
        }
        Some(
            self.conflict_problem(other, Code::SharedEnvironmentKey, "keys", "crypto-config")
                .help(advice!(
                    "if one is a copy that has never run, start it again: {}; if both run, keep \
                     them in separate projects",
                    command::fabkube("-e NAME render --new-network").without_user_option("-e")
                )),
        )
    }

    fn namespace_conflict(&self, other: &Self) -> Option<Problem> {
        let name = self.namespaces.intersection(&other.namespaces).next()?;
        let what = format!("namespace `{name}`");
        Some(
            self.conflict_problem(other, Code::SharedNamespace, &what, "values.yaml")
                .help(
                    "give the new one its own, even in another cluster: write `namespaces: {name: \
             fabric-NAME}` in its values.yaml, or `namespaces.of` with `mode: per-org`",
                ),
        )
    }

    /// The problem of two environments with Secrets in one namespace, if any. Even Secrets with
    /// different names cannot share it, because `apply` deletes those that its own files do not
    /// have.
    fn secret_namespace_conflict(&self, other: &Self) -> Option<Problem> {
        let namespaces = &self.namespaces | &self.secret_namespaces;
        let other_namespaces = &other.namespaces | &other.secret_namespaces;
        let name = namespaces.intersection(&other_namespaces).next()?;
        let what = format!("namespace `{name}` for Secrets");
        let help = "give each environment its own `secretNamespace`: write `orgs: {DOMAIN: \
                    {users: {USER: {secretNamespace: NAME}}}}` in its values.yaml";
        Some(
            self.conflict_problem(other, Code::SharedNamespace, &what, "values.yaml")
                .help(help),
        )
    }

    /// The problem of an address that both environments have, or that `network` names although it
    /// belongs to `other`; `None` if there is no such address.
    fn address_conflict(&self, network: &Network, other: &Self) -> Option<Problem> {
        self.duplicate_address_conflict(other)
            .or_else(|| self.foreign_address_conflict(network, other))
    }

    /// The problem of an address that both environments claim.
    fn duplicate_address_conflict(&self, other: &Self) -> Option<Problem> {
        let address = self.addresses.intersection(&other.addresses).next()?;
        let shared_item = format!("address `{address}`");
        let problem = self.conflict_problem(
            other,
            Code::OtherEnvironmentAddress,
            &shared_item,
            "values.yaml",
        );
        Some(problem.help("give the new one its own host or port, in its values.yaml"))
    }

    /// The problem of an address that this network dials, and that belongs to `other`.
    fn foreign_address_conflict(&self, network: &Network, other: &Self) -> Option<Problem> {
        let mut used_addresses = Vec::new();
        for channel in &network.channels {
            used_addresses.extend(
                channel
                    .config
                    .addresses()
                    .map(|address| (address.deployed_host_port(), &channel.place)),
            );
        }
        let lock_place = Place::file(&self.project.lock_file());
        for node in &network.external_nodes {
            used_addresses.extend([
                (&node.address, &lock_place),
                (&node.real_address, &lock_place),
            ]);
        }

        let (address, place) = used_addresses
            .into_iter()
            .find(|(address, _)| other.owns_address(address))?;
        let message = format!(
            "`{address}` belongs to the environment `{}`",
            other.environment_name
        );
        Some(Problem::new(Code::OtherEnvironmentAddress, message).at(place).help(
            "name your own nodes as in crypto-config.yaml, which works in every environment; \
             networks that share a channel need separate projects (`fabkube explain parties`)",
        ))
    }

    /// Whether an address is one of this environment's, or names a Service in one of its
    /// namespaces.
    fn owns_address(&self, address: &HostPort) -> bool {
        let host = addresses::normalize_host(&address.host);
        self.addresses.contains(address)
            || addresses::namespace_of(&host).is_some_and(|name| self.namespaces.contains(name))
    }

    /// The problem of two versions of a chaincode that are built from one folder, or that may be.
    /// The former is equal from both sides.
    fn sources_conflict(&self, other: &Self) -> Option<Problem> {
        if other.built_chaincodes.is_none() {
            let own = self.built_chaincodes.as_ref()?.first()?;
            let message = format!(
                "the environment `{}` has errors, so it is unknown whether it builds another \
                 version of `{}` from `{}`",
                other.environment_name,
                own.name,
                own.folder.display()
            );
            let check = command::fabkube(format!("-e {} check", other.environment_name));
            let help = advice!("correct what {} reports", check.without_user_option("-e"));
            let problem = Problem::new(Code::VersionsShareSources, message);
            return Some(problem.at(&own.folder.place).help(help));
        }

        let mut footprints = [self, other];
        footprints.sort_by_key(|footprint| &footprint.environment_name);
        let [first, second] = footprints;
        let (one, another) = first.built_chaincodes.iter().flatten().find_map(|one| {
            let another = second.built_chaincodes.iter().flatten().find(|another| {
                another.name == one.name
                    && another.real_folder == one.real_folder
                    && another.version != one.version
            })?;
            Some((one, another))
        })?;

        let message = format!(
            "version {} of the chaincode `{}` in `{}` and version {} in `{}` are both built from \
             `{}`, so each edit changes both",
            one.version,
            one.name,
            first.environment_name,
            another.version,
            second.environment_name,
            one.folder.display()
        );
        let help = "keep the code of the older version in a folder of its own, and write that as its \
                    `path` in its environment; with `runtime: ccaas`, you can also write its `image`";
        Some(
            Problem::new(Code::VersionsShareSources, message)
                .at(&one.folder.place)
                .help(help),
        )
    }

    fn backup_conflict(&self, other: &Self) -> Option<Problem> {
        let location = self.backup_location.as_ref()?;
        let other_location = other.backup_location.as_ref()?;
        let overlaps = location.starts_with(other_location) || other_location.starts_with(location);
        if !overlaps {
            return None;
        }

        let help = "set `backup` in the values.yaml of each, with a folder or URL that is not in \
                    the other's, such as `https://HOST/BUCKET/NAME`";
        let shared_item = "place for backups";
        let problem =
            self.conflict_problem(other, Code::SharedBackupStore, shared_item, "values.yaml");
        Some(problem.help(help))
    }
}

fn built_chaincodes(project: &Project, network: &Network) -> Vec<BuiltChaincode> {
    network
        .chaincodes
        .iter()
        .filter_map(|chaincode| {
            let folder = chaincode.source_folder.clone()?;
            let path = project.dir.join(&folder.value);
            Some(BuiltChaincode {
                name: chaincode.name.clone(),
                version: chaincode.version.clone(),
                real_folder: path.canonicalize().unwrap_or(path),
                folder,
            })
        })
        .collect()
}

/// The addresses of a network's exposed nodes and external databases.
fn global_addresses(network: &Network) -> BTreeSet<HostPort> {
    let mut global_addresses = BTreeSet::new();
    for exposure in network.exposures() {
        global_addresses.extend(
            exposure
                .ports
                .iter()
                .filter_map(|port| exposure.address(port.listener)),
        );
    }
    for node in network.nodes() {
        if let Some(StateDatabase::External(database)) = &node.state_database
            && let Ok(address) = database.address.parse::<HostPort>()
        {
            global_addresses.insert(address);
        }
    }

    // Short names and loopback addresses mean something else in each namespace or on each machine.
    global_addresses.retain(|address| {
        let is_short_name = !address.host.contains(['.', ':']);
        !is_short_name && !addresses::is_loopback(&address.host)
    });
    global_addresses
}

/// The URL or absolute path of a network's backups, with `/` at its end. `None` for a volume claim,
/// which is in the environment's own namespace.
fn backup_location(project: &Project, network: &Network) -> Option<String> {
    let location = match &network.agents.backups.location {
        backup::BackupLocation::Claim { .. } => return None,
        backup::BackupLocation::Folder { path } => {
            let dir =
                Dir::from_user_path(&project.user_path(project.environment_path(path))).ok()?;
            fabkube_fs::to_slash_path(dir.real_path())
        }
        backup::BackupLocation::S3 { url, .. } | backup::BackupLocation::Azure { url, .. } => {
            url.clone()
        }
    };
    Some(format!("{}/", location.trim_end_matches('/')))
}
