//! Prepares commands that talk to the running network. Generates nothing.

use crate::load_network;
use crate::save::lock_file;
use fabkube_crypto::{Credentials, Wallet};
use fabkube_desired::org_joins_channel;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop, advice, command};
use fabkube_network::{Channel, CreatedBy, Network, Org, OrgId, OrgKind, User};
use fabkube_project::Project;
use std::sync::Arc;

/// Reads the network of a project and the wallets of its orgs, which are in the order of the orgs.
/// Unseals if a user whom `signs` accepts lacks a key.
pub fn load_wallets(
    project: &Project,
    signs: &dyn Fn(&User) -> bool,
    problems: &mut Problems,
) -> Result<(Network, Vec<Wallet>), Stop> {
    let network = load_network(project, problems)?;
    let store = fabkube_crypto::open_key_store(&project.crypto_dir())?;
    let mut dirs = Vec::new();
    for org in &network.orgs {
        for user in org.users.iter().filter(|user| signs(user)) {
            let dir = fabkube_crypto::user_dir(org, user);
            dirs.extend(["msp", "tls"].map(|name| dir.join(name)));
        }
    }
    fabkube_crypto::unseal_in_memory(&store, &|path| dirs.iter().any(|dir| path.starts_with(dir)))?;
    let lock = lock_file::load(project, problems)?;
    let wallets = fabkube_crypto::read_wallets(
        &fabkube_crypto::KeyRequest::new(&network, &store, &lock),
        problems,
    )?;
    Ok((network, wallets))
}

/// The options that select the user who calls the network, and the channel of the call.
#[derive(Clone, Copy, Debug)]
pub struct CallerOptions<'a> {
    /// The channel of `--channel`; `None` for the only possible one.
    pub channel: Option<&'a str>,
    /// The org of `--org`; `None` for any org with nodes in the channel.
    pub org: Option<&'a str>,
    /// The user of `--user`, as `User1` or `User1@org1.example.com`; `None` for the default.
    pub user: Option<&'a str>,
    /// The chaincode that is called, if any. It need not be in network.yaml.
    pub chaincode: Option<&'a str>,
}

/// The channel, org and user that [`CallerOptions::select`] has chosen for a call.
pub struct SelectedCaller {
    pub channel: String,
    /// The org whose nodes are called: that of the user, if it has any.
    pub org: OrgId,
    pub user: Arc<Credentials>,
    /// A note for the user if the first matching user is revoked. It names who signs instead, if
    /// anyone.
    pub revocation_note: Option<String>,
}

impl CallerOptions<'_> {
    /// Chooses the channel and the user. The defaults are the only possible channel, and its first
    /// user who has a key and is not revoked. Fails if a name is unknown, the channel is ambiguous,
    /// or no matching user has a private key.
    pub fn select(self, network: &Network, wallets: &[Wallet]) -> Result<SelectedCaller, Stop> {
        let channel = self.select_channel(network)?;
        let orgs = self.candidate_orgs(network, channel)?;
        let mut candidates = self.matching_users(&orgs, wallets);
        let Some(&default_user) = candidates.first() else {
            let message = format!("unknown user `{}`", self.user.unwrap_or_default());
            let user_names = orgs
                .iter()
                .flat_map(|org| &org.users)
                .map(|user| &user.common_name);
            return Err(invalid_option_error("--user", message, user_names));
        };

        // Prefer a signer whose certificate is not revoked.
        candidates.sort_by_key(|candidate| candidate.is_revoked);
        for candidate in &candidates {
            if let Some(credentials) = candidate.credentials {
                let gateway_org = network.gateway_org(network.org(candidate.org), channel);
                return Ok(SelectedCaller {
                    channel: channel.name.clone(),
                    org: gateway_org.map_or(candidate.org, |org| org.id),
                    user: Arc::clone(credentials),
                    revocation_note: revocation_note(default_user, candidate.name),
                });
            }
        }
        Err(missing_key_problem(candidates[0].name).into())
    }

    /// The users of `orgs` who match `--user`.
    fn matching_users<'n>(self, orgs: &[&'n Org], wallets: &'n [Wallet]) -> Vec<Candidate<'n>> {
        let mut candidates = Vec::new();
        for &org in orgs {
            let wallet = &wallets[org.id.index()];
            for user in &org.users {
                if self.user.is_none_or(|name| user.has_name(name)) {
                    candidates.push(Candidate {
                        org: org.id,
                        name: &user.common_name,
                        credentials: wallet.users.get(&user.common_name),
                        is_revoked: is_revoked(wallet, &user.common_name),
                    });
                }
            }
        }
        candidates
    }

    fn select_channel(self, network: &Network) -> Result<&Channel, Stop> {
        if let Some(name) = self.channel {
            let channel_names = network.channels.iter().map(|channel| &channel.name);
            return network.channel(name).ok_or_else(|| {
                invalid_option_error(
                    "--channel",
                    format!("unknown channel `{name}`"),
                    channel_names,
                )
            });
        }

        let is_system_channel = |channel: &Channel| channel.created_by == CreatedBy::SystemBlock;
        let has_chaincode =
            |channel: &&Channel| !self.orgs_running_chaincode(network, channel).is_empty();
        let mut candidates: Vec<_> = network
            .channels
            .iter()
            .filter(|channel| !is_system_channel(channel))
            .collect();
        if candidates.iter().any(has_chaincode) {
            candidates.retain(has_chaincode);
        }
        if let [channel] = candidates[..] {
            return Ok(channel);
        }

        let channel_names = candidates.iter().map(|channel| &channel.name);
        Err(invalid_option_error(
            "--channel",
            "no channel is selected".to_owned(),
            channel_names,
        ))
    }

    /// The orgs that can call in a channel and match `--org`: first those that run the chaincode,
    /// last the ordering orgs. Fails if there are none.
    fn candidate_orgs<'n>(
        self,
        network: &'n Network,
        channel: &Channel,
    ) -> Result<Vec<&'n Org>, Stop> {
        let needs_peers = self.chaincode.is_some();
        let mut members: Vec<_> = network
            .orgs
            .iter()
            .filter(|org| {
                network.gateway_org(org, channel).is_some_and(|host| {
                    if needs_peers {
                        org.kind == OrgKind::Peer && channel.members.contains(&host.id)
                    } else {
                        org_joins_channel(network, host.id, channel)
                    }
                })
            })
            .collect();
        let chaincode_orgs = self.orgs_running_chaincode(network, channel);
        let read_only_members = channel.read_only_members();
        members.sort_by_key(|org| {
            let may_write = !read_only_members.contains(&org.msp_id);
            let runs_chaincode = chaincode_orgs.contains(&org.id);
            let is_peer_org = org.has_peers() && channel.members.contains(&org.id);
            std::cmp::Reverse((
                !org.all_nodes().is_empty(),
                runs_chaincode,
                is_peer_org,
                may_write,
            ))
        });

        let is_selected = |org: &&Org| self.org.is_none_or(|name| org.is_selected_by(name));
        let selected_orgs: Vec<_> = members.iter().copied().filter(is_selected).collect();
        if selected_orgs.is_empty() {
            let channel_name = &channel.name;
            let message = match self.org {
                Some(name) => format!("no organization `{name}` has peers in `{channel_name}`"),
                None => format!("no organization has peers in `{channel_name}`"),
            };
            return Err(invalid_option_error(
                "--org",
                message,
                members.iter().map(|org| &org.short_name),
            ));
        }

        Ok(selected_orgs)
    }

    /// The orgs that run the chaincode in a channel.
    fn orgs_running_chaincode(self, network: &Network, channel: &Channel) -> Vec<OrgId> {
        network
            .chaincodes
            .iter()
            .filter(|chaincode| Some(&*chaincode.name) == self.chaincode)
            .flat_map(|chaincode| &chaincode.channels)
            .filter(|usage| usage.name == channel.name)
            .flat_map(|usage| usage.orgs.clone())
            .collect()
    }
}

/// A user who could sign the call.
#[derive(Clone, Copy)]
struct Candidate<'a> {
    org: OrgId,
    name: &'a str,
    /// `None` if the user's private key is missing.
    credentials: Option<&'a Arc<Credentials>>,
    is_revoked: bool,
}

fn revocation_note(default_user: Candidate<'_>, signer_name: &str) -> Option<String> {
    let default_name = default_user.name;
    if !default_user.is_revoked {
        None
    } else if signer_name == default_name {
        Some(format!("`{default_name}` is revoked"))
    } else {
        Some(format!(
            "`{default_name}` is revoked, so `{signer_name}` signs"
        ))
    }
}

fn missing_key_problem(user_name: &str) -> Problem {
    let message = format!("the private key of `{user_name}` was not found");
    let help = advice!(
        "run {}, or copy it into `crypto-config`; for a new network or user, {} generates it",
        command::fabkube("crypto unseal -i KEY"),
        command::fabkube("crypto generate")
    );
    Problem::new(Code::MissingPrivateKey, message).help(help)
}

fn is_revoked(wallet: &Wallet, user: &str) -> bool {
    wallet
        .certificates
        .iter()
        .any(|entry| entry.is_revoked && entry.name == user)
}

/// The error for an option with an unknown or missing value. Its help lists the `valid_values`.
pub(super) fn invalid_option_error<'a>(
    option: &str,
    message: String,
    valid_values: impl Iterator<Item = &'a String>,
) -> Stop {
    let valid_values: Vec<_> = valid_values.map(String::as_str).collect();
    let help_if_none = "add a channel with one of your peer organizations to network.yaml";
    let help = list_names_or_fallback(
        &format!("use `{option}` with one of"),
        &valid_values,
        help_if_none,
    );
    Problem::new(Code::UnknownName, message)
        .at(&Place::cli_option(option))
        .help(help)
        .into()
}
