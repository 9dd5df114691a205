//! Finds the users who have left the files of a running network, and still have their rights.

use super::{Past, Source};
use crate::Generated;
use fabkube_crypto::{Leaver, OrgUsers};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::command::{shell_quoted, shell_quoted_path};
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{
    Code, Place, Problem, Stop, ValuesFile, advice, command, help_with_new_network_hint,
};
use fabkube_project::lock::{self, OrgLock, folder_key};

/// The most users that a message or a command names.
const MAX_NAMED: usize = 10;

/// A leaver, and what can be done about it.
struct Case<'a> {
    leaver: Leaver<'a>,
    /// Whether the project has its serial numbers, in its folder or in the lock file.
    is_known: bool,
    /// Whether a company's own CA has to revoke it.
    has_own_ca: bool,
}

/// One problem for all administrators who have left, and one for all other users.
pub(super) fn problems(past: &Past<'_>, generated: &Generated) -> Result<Vec<Problem>, Stop> {
    let Generated {
        network,
        material,
        stores,
        ..
    } = generated;
    let no_lock = OrgLock::default();
    // A channel that the files no longer list may keep running, with any of the orgs.
    let mut past_channels = past.lock.channels.keys();
    let knows_members =
        !network.channels.is_empty() && past_channels.all(|name| network.channel(name).is_some());
    let mut cases = Vec::new();
    for org in &network.orgs {
        let has_left_channels = knows_members && !network.has_channel_member(&org.msp_id);
        if !(past.runs || stores.new_lock.is_pinned()) || has_left_channels {
            continue;
        }

        let org_dir = folder_key(&org.dir());
        let own_lock = stores.old_lock.orgs.get(&org_dir).unwrap_or(&no_lock);
        let new_lock = stores.new_lock.orgs.get(&org_dir).unwrap_or(&no_lock);
        // Channels drop a replaced CA, so its certificates need no revocation.
        let old_lock = past.lock.orgs.get(&org_dir);
        let old_lock = old_lock.filter(|old_lock| old_lock.ca_key == new_lock.ca_key);
        let users = OrgUsers::new(org, material.public().org(org.id), &stores.keys);
        for leaver in users.leavers(old_lock.unwrap_or(&no_lock))? {
            // The run that pins a draft asks only about administrators.
            if !past.runs && !leaver.is_admin {
                continue;
            }
            cases.push(Case {
                is_known: leaver.has_folder || leaver.is_recorded_in(own_lock),
                has_own_ca: !new_lock.holders.is_empty(),
                leaver,
            });
        }
    }

    let (admins, others): (Vec<_>, Vec<_>) = cases.iter().partition(|case| case.leaver.is_admin);
    Ok([(Code::DeletedAdmin, admins), (Code::DeletedUser, others)]
        .into_iter()
        .filter(|(_, cases)| !cases.is_empty())
        .map(|(code, cases)| problem(code, &cases, past, generated))
        .collect())
}

fn problem(code: Code, cases: &[&Case<'_>], past: &Past<'_>, generated: &Generated) -> Problem {
    let store = &generated.stores.keys;
    let names = cases.iter().map(|case| format!("`{}`", case.leaver.name));
    let names = list_at_most(MAX_NAMED, names);
    let role = if code == Code::DeletedAdmin {
        "administrator"
    } else {
        "user"
    };
    let message = match cases {
        [case] if case.leaver.is_listed => {
            format!("the {role} {names} has a new key, but the old certificate is still valid")
        }
        [_] => format!(
            "your files no longer have the {role} {names}, but the certificate is still valid"
        ),
        _ => format!(
            "your files no longer have the certificates of the {role}s {names}, but they are still \
             valid"
        ),
    };
    let places = cases.iter().map(|Case { leaver, .. }| {
        if leaver.has_folder {
            Place::file(&store.path(&leaver.dir()))
        } else {
            lock::place()
        }
    });

    let mut help = revocation_help(cases, generated);
    if past.source != Source::LockFile && cases.iter().any(|case| !case.is_known) {
        help = advice!(
            "first get the newest files with `git pull`; if the error stays, {}",
            help
        );
    } else if past.may_never_have_run() {
        help = help_with_new_network_hint(help);
    }
    if past.source == Source::LockFile && cases.iter().any(|case| !case.leaver.is_listed) {
        help = advice!(
            "if the last render had a `-f` or `--set` with these users, pass it again; otherwise, {}",
            help
        );
    }
    help += if code == Code::DeletedAdmin {
        advice!(
            "\nto keep an administrator, list the user in {}, with `role: admin`",
            ValuesFile
        )
    } else {
        advice!(
            "\nto let such users keep their access, write `allow: [{code}]` in {}",
            ValuesFile
        )
    };
    Problem::new(code, message).at_places(places).help(help)
}

/// The steps that revoke these users. Only the project says which serial numbers to revoke,
/// because others may be able to edit the record in the cluster.
fn revocation_help(cases: &[&Case<'_>], generated: &Generated) -> Advice {
    let store = &generated.stores.keys;
    if let Some(first) = cases.iter().find(|case| case.has_own_ca) {
        let org = first.leaver.org;
        let leavers = cases.iter().map(|case| &case.leaver);
        let of_org = leavers.filter(|leaver| leaver.org.id == org.id);
        let org_lock = generated.stores.new_lock.orgs.get(&folder_key(&org.dir()));
        let steps = Leaver::steps_at_ca(of_org.take(MAX_NAMED), org, org_lock, store);
        return advice!("have the CA revoke each certificate; {}", steps);
    }

    let (known, lost): (Vec<&Case<'_>>, Vec<_>) = cases.iter().partition(|case| case.is_known);
    let mut help = Advice::default();
    // Each run of the next command revokes those whose folders are back.
    let restored = &lost[..lost.len().min(MAX_NAMED)];
    for Case { leaver, .. } in restored {
        if leaver.is_listed {
            return advice!(
                "if you have reverted a new key of `{}`, revert that again, because the key before it \
                 may have leaked; otherwise, get the lost certificate from the history of git, and run {}",
                leaver.name.clone(),
                command::fabkube("crypto revoke FILE")
            );
        }
        let dir = shell_quoted_path(store.path(&leaver.dir()).display());
        help += format!(
            "run `git restore --source \"$(git log -1 --all --diff-filter=AM --format=%H -- {dir})\" \
             -- {dir}`\n"
        );
    }

    let leavers: Vec<_> = known
        .iter()
        .chain(restored)
        .map(|case| &case.leaver)
        .collect();
    // The name of a user in the files would revoke the new key too.
    let arguments = if leavers.len() > MAX_NAMED || leavers.iter().any(|leaver| leaver.is_listed) {
        "--removed".to_owned()
    } else {
        let names: Vec<_> = leavers
            .iter()
            .map(|leaver| shell_quoted(&leaver.name))
            .collect();
        names.join(" ")
    };
    help += advice!(
        "run {}, commit the result, and deploy with {}",
        command::fabkube(format!("crypto revoke {arguments}")),
        command::apply()
    );
    help
}
