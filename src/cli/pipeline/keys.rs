//! The keys with which CI unseals. Only a key that this run has created joins a list, because a
//! pull request can put any key under the name of CI's.

use super::settings::{DEFAULT_ENVIRONMENT, RENEWAL_ENVIRONMENT, Settings, environment_of};
use crate::cli::progress::TerminalProgress;
use fabkube_crypto::{Access, Consent, ListedRecipient, RecipientList, require_list};
use fabkube_diagnostics::{Code, Problem, Problems, Stop};
use fabkube_fs::{FileMode, SecretBytes, UserPath};
use fabkube_network::Network;
use fabkube_pipeline::commands;
use fabkube_project::Project;
use fabkube_project::store::Store;
use std::collections::{BTreeMap, BTreeSet};

/// The beginning of the name of each recipient that `fabkube ci` creates.
pub(crate) const RECIPIENT_PREFIX: &str = "ci-";

/// The name of the recipient whose key is the secret of one of the service's environments.
fn recipient_name(environment: &str) -> String {
    format!("{RECIPIENT_PREFIX}{environment}")
}

/// A network with its list before this run, and what CI's keys must be able to unseal in it.
struct NetworkKeys<'a> {
    project: &'a Project,
    network: &'a Network,
    old_list: Option<RecipientList>,
    /// The access that CI's key needs, by the name of the service's environment.
    needed_access: BTreeMap<String, Access>,
}

impl NetworkKeys<'_> {
    fn current_keys(&self, environment: &str) -> Vec<ListedRecipient> {
        let entries = self.old_list.iter().flat_map(RecipientList::current);
        let name = recipient_name(environment);
        entries
            .filter(|entry| entry.name == name)
            .cloned()
            .collect()
    }
}

/// What the user has yet to do with CI's keys.
#[derive(Default)]
pub(super) struct CiKeys {
    /// The files to give to the service, by its environment.
    pub files: Vec<(String, String)>,
    /// The environments in `files` that have had no key before.
    pub awaiting_first_key: Vec<String>,
    /// The names of CI's recipients that no job uses any more.
    pub unneeded_recipients: BTreeSet<String>,
}

/// Creates the keys that CI lacks, and seals for them. `owners` start the list of a network that has
/// none.
pub(super) fn seal_for_ci(
    deployed: &[(Project, Network)],
    settings: &Settings,
    owners: &[ListedRecipient],
    problems: &mut Problems,
) -> Result<CiKeys, Stop> {
    let networks: Vec<_> = deployed
        .iter()
        .map(|(project, network)| network_keys(project, network, settings))
        .collect::<Result<_, _>>()?;
    let mut new_keys = BTreeMap::new();
    for network in &networks {
        for (environment, access) in &network.needed_access {
            if !network
                .current_keys(environment)
                .iter()
                .any(|key| key.access <= *access)
            {
                new_keys.insert(environment, fabkube_crypto::generate_identity());
            }
        }
    }

    // Nothing is written before each existing list has accepted its new keys.
    let mut resealed_stores = Vec::new();
    let mut new_lists = Vec::new();
    let mut public_keys = BTreeMap::new();
    for network in &networks {
        let mut changes = Vec::new();
        for (environment, &access) in &network.needed_access {
            let current_keys = network.current_keys(environment);
            public_keys.extend(
                current_keys
                    .iter()
                    .map(|old| (environment, old.key.clone())),
            );
            if let Some((key, _)) = new_keys.get(environment) {
                changes.extend(current_keys.into_iter().map(|old| ListedRecipient {
                    access: Access::Removed,
                    ..old
                }));
                changes.push(ListedRecipient {
                    access,
                    name: recipient_name(environment),
                    key: key.clone(),
                });
            }
        }
        match &network.old_list {
            None => new_lists.push((network, [owners, &changes].concat())),
            Some(old_list) if !changes.is_empty() => {
                let mut list = old_list.clone();
                for change in &changes {
                    list.set(change);
                }
                let store =
                    fabkube_crypto::open_key_store(&network.project.crypto_dir())?.begin_staging();
                let guard = store.lock_exclusive(&TerminalProgress::new())?;
                fabkube_crypto::reseal(
                    &store,
                    std::slice::from_ref(old_list),
                    &list,
                    Consent::NotAsked,
                )?;
                resealed_stores.push((store, guard));
            }
            Some(_) => {}
        }
    }

    for (environment, (key, secret)) in new_keys {
        save_key(&key_file(environment, &key)?, &secret)?;
        public_keys.insert(environment, key);
    }
    for (mut store, _guard) in resealed_stores {
        store.commit()?;
    }
    for (keys, recipients) in new_lists {
        commands::seal_network(
            keys.project,
            keys.network,
            problems,
            &TerminalProgress::new(),
            |store| fabkube_crypto::seal(store, &recipients),
        )?;
    }

    remaining_work(&networks, &public_keys)
}

/// What the user has yet to do, if CI must have `public_keys`, by the service's environment.
fn remaining_work(
    networks: &[NetworkKeys<'_>],
    public_keys: &BTreeMap<&String, String>,
) -> Result<CiKeys, Stop> {
    let mut keys = CiKeys::default();
    let old_entries = || {
        networks
            .iter()
            .flat_map(|network| &network.old_list)
            .flat_map(RecipientList::entries)
    };
    for (environment, key) in public_keys {
        let file = key_file(environment, key)?;
        if fabkube_fs::named::exists(&file)? {
            keys.files
                .push(((*environment).clone(), file.display().to_string()));
            if !old_entries().any(|old| old.name == recipient_name(environment) && old.key != *key)
            {
                keys.awaiting_first_key.push((*environment).clone());
            }
        }
    }
    for old in old_entries().filter(|old| old.access != Access::Removed) {
        let is_unneeded =
            |environment: &str| !public_keys.keys().any(|needed| *needed == environment);
        // Other names with the prefix may be keys that the user has made.
        if [DEFAULT_ENVIRONMENT, RENEWAL_ENVIRONMENT]
            .into_iter()
            .any(|name| old.name == recipient_name(name) && is_unneeded(name))
        {
            keys.unneeded_recipients.insert(old.name.clone());
        }
    }
    Ok(keys)
}

/// The names of CI's recipients that can still unseal the networks that have left the pipeline.
pub(super) fn recipients_of_dropped(
    networks: &[(Project, Network)],
    old_settings: Option<&Settings>,
    settings: &Settings,
) -> Result<Vec<String>, Stop> {
    let mut names = Vec::new();
    for (project, _) in networks {
        let environment = environment_of(project);
        let is_deployed = |settings: &Settings| settings.environments.contains(&environment);
        if old_settings.is_some_and(is_deployed)
            && !is_deployed(settings)
            && let Some(list) = RecipientList::read(&Store::open(&project.crypto_dir())?)?
        {
            let own_names = [environment.as_str(), RENEWAL_ENVIRONMENT].map(recipient_name);
            let is_listed = |name: &String| list.current().iter().any(|entry| entry.name == *name);
            names.extend(own_names.into_iter().filter(is_listed));
        }
    }
    Ok(names)
}

fn network_keys<'a>(
    project: &'a Project,
    network: &'a Network,
    settings: &Settings,
) -> Result<NetworkKeys<'a>, Stop> {
    let store = Store::open(&project.crypto_dir())?;
    let old_list = match RecipientList::read(&store)? {
        Some(_) => Some(require_list(&store)?),
        None => None,
    };
    // The Secret of a Fabric CA has the CAs' keys.
    let access = if network.orgs.iter().any(|org| org.fabric_ca.is_some()) {
        Access::Owner
    } else {
        Access::Deployer
    };

    let environment = environment_of(project);
    let mut needed_access = BTreeMap::new();
    if settings.renewed.contains(&environment) {
        needed_access.insert(RENEWAL_ENVIRONMENT.to_owned(), Access::Owner);
    }
    needed_access.insert(environment, access);
    Ok(NetworkKeys {
        project,
        network,
        old_list,
        needed_access,
    })
}

/// The file for a private key. Its name ends like the public key, so that no key replaces another.
pub(super) fn key_file(environment: &str, public_key: &str) -> Result<UserPath, Stop> {
    let id: String = public_key
        .chars()
        .rev()
        .filter(char::is_ascii_alphanumeric)
        .take(8)
        .collect();
    let home = std::env::home_dir().unwrap_or_default();
    let file = UserPath::without_project(home.join(format!(".fabkube/{environment}-{id}.key")));
    if !home.is_absolute() || fabkube_fs::named::is_reached_through_repository(&file)? {
        let message = "CI's keys need a home folder that is outside of any repository";
        let help = "set the variable `HOME` to another folder for this command";
        return Err(Problem::new(Code::SealingFailed, message).help(help).into());
    }
    Ok(file)
}

fn save_key(file: &UserPath, secret: &SecretBytes) -> Result<(), Stop> {
    Ok(fabkube_fs::named::write_new(
        file,
        secret.expose(),
        FileMode::Secret,
    )?)
}
