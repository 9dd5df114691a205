//! `fabkube crypto renew`: new certificates, and new keys.

use super::revoke;
use crate::cli::progress::Bar;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use fabkube_generate::commands;
use fabkube_generate::crypto::{
    CertificateHolder, NewAuthorities, NewAuthority, NewKeys, OldNames, RenewalSelection, Renewed,
    ReplacedKeys,
};
use fabkube_model::diag::{Code, Problem};
use fabkube_model::network::Period;
use fabkube_model::words::count;
use fabkube_model::{advice, command};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    chosen: Chosen,
    /// Also replace the keys of `--node` and `--org`, and revoke the old ones; or replace a `--ca`,
    /// and all keys that it has certified. Without the CA's key, adopt new keys from that CA
    #[arg(long, conflicts_with_all = ["expiring", "missing_sans", "node_ous"])]
    new_key: bool,
    /// Remove outdated host names from the renewed certificates (default: keep them)
    #[arg(long)]
    drop_names: bool,
}

/// Several options select more certificates.
#[derive(Debug, clap::Args)]
#[group(required = true, multiple = true)]
struct Chosen {
    /// Renew certificates that expire within this time, such as `90d`, except those of CAs
    #[arg(long, value_name = "DURATION")]
    expiring: Option<Period>,
    /// Renew TLS certificates that lack a host name of their node, and add it
    #[arg(long)]
    missing_sans: bool,
    /// Add roles to the identity certificates of organizations for which you have set
    /// `EnableNodeOUs: true` later
    #[arg(long)]
    node_ous: bool,
    /// Renew the identity and TLS certificates of this node or user; repeatable
    #[arg(long, value_name = "NAME")]
    node: Vec<String>,
    /// With `--new-key`: all nodes and the administrator of this organization; repeatable
    #[arg(long, value_name = "ORG", requires = "new_key")]
    org: Vec<String>,
    /// Renew the certificate of this CA; repeatable
    #[arg(long, value_name = "NAME")]
    ca: Vec<String>,
}

impl Args {
    pub(crate) fn run(&self, project: &ProjectArgs) -> anyhow::Result<()> {
        let Chosen {
            expiring,
            missing_sans,
            node_ous,
            node,
            org,
            ca,
        } = &self.chosen;
        let old_names = if self.drop_names {
            OldNames::Dropped
        } else {
            OldNames::Kept
        };
        if self.new_key && !ca.is_empty() {
            let has_members = !node.is_empty() || !org.is_empty();
            let choice = NewAuthorities {
                names: ca,
                old_names,
            };
            return replace_authorities(project, (!has_members).then_some(choice));
        }
        if self.new_key {
            return replace_keys(
                project,
                NewKeys {
                    names: node,
                    orgs: org,
                    old_names,
                },
            );
        }

        let choice = RenewalSelection {
            expiring: expiring.map(|Period(span)| span),
            missing_sans: *missing_sans,
            missing_roles: *node_ous,
            names: node,
            authorities: ca,
            old_names,
        };
        let renewed = project.reported(|problems| {
            commands::renew(&project.project(None), &choice, problems, &Bar::new())
        })?;
        report_renewed(&renewed, &choice, project);
        Ok(())
    }
}

fn report_renewed(all: &[Renewed], choice: &RenewalSelection<'_>, project: &ProjectArgs) {
    let Some(first) = all.first() else {
        return report::line("nothing to renew");
    };
    let mut unlisted = 0;
    for (index, renewed) in all.iter().enumerate() {
        // Always list the certificates that lose names.
        if index < report::MOST_LINES || !renewed.lost.is_empty() {
            report::line(line(renewed));
        } else {
            unlisted += 1;
        }
    }
    if unlisted > 0 {
        report::line(format!("renewed {unlisted} more"));
    }
    let kept = first.kept.display();
    report::line(format!("the old certificates are kept, such as {kept}"));

    // The Job updates neither the MSPs in channels nor the addresses of orderers.
    let changes_msp = |renewed: &Renewed| {
        renewed.admincerts > 0 || matches!(renewed.holder, CertificateHolder::Authority(_))
    };
    let needs_apply = choice.missing_roles || choice.missing_sans || all.iter().any(changes_msp);
    let mut next = if needs_apply {
        advice!("deploy them: {}", command::apply())
    } else {
        advice!("deploy them: {}", command::pipe("render"))
    };
    if all.iter().any(|renewed| {
        matches!(
            renewed.holder,
            CertificateHolder::Node(_) | CertificateHolder::Authority(_)
        )
    }) {
        next += ", which restarts the nodes one by one";
    }
    project.reporter.next(&[next]);
}

fn replace_keys(project: &ProjectArgs, choice: NewKeys<'_>) -> anyhow::Result<()> {
    let all = project.reported(|problems| {
        commands::replace_keys(&project.project(None), choice, problems, &Bar::new())
    })?;
    for ReplacedKeys {
        is_adopted,
        revoked,
    } in &all
    {
        let verb = if *is_adopted { "adopted" } else { "generated" };
        report::line(format!("{verb} new keys for `{}`", revoked.holder));
        revoke::line(revoked).iter().for_each(report::line);
    }
    revoke::report_next_steps(project, all.iter().map(|one| &one.revoked));
    Ok(())
}

/// Replaces CAs and all keys that they have certified, and prints the result. `choice` is `None` if
/// the command also names nodes or organizations, which is an error.
fn replace_authorities(
    project: &ProjectArgs,
    choice: Option<NewAuthorities<'_>>,
) -> anyhow::Result<()> {
    let all = project.reported(|problems| {
        let choice = choice.ok_or_else(|| {
            let message = "with `--ca`, all nodes and users of that CA get new keys";
            let help = "leave out `--node` and `--org`; for others, run the command again";
            Problem::new(Code::CannotRevoke, message).help(help)
        })?;
        commands::replace_authorities(&project.project(None), choice, problems, &Bar::new())
    })?;
    for NewAuthority { name, members } in &all {
        let keys = count(*members, "key");
        report::line(format!(
            "replaced `{name}`, and {keys} that it had certified"
        ));
    }
    project.reporter.next(&[advice!(
        "{} moves the network to the new keys, and asks before it drops the old CA",
        command::apply()
    )]);
    Ok(())
}

/// The message about one renewed certificate: its path, its copies and its changed host names.
fn line(renewed: &Renewed) -> String {
    let places = match renewed.copies {
        0 => String::new(),
        1 => " and 1 copy of it".to_owned(),
        several => format!(" and {several} copies of it"),
    };
    let beside = match renewed.admincerts {
        0 => String::new(),
        number => format!("; added to {}", count(number, "`admincerts` folder")),
    };
    let gained = names_clause("now names", &abbreviated_names(&renewed.gained));
    let lost = names_clause("no longer names", &quoted_names(&renewed.lost));
    let path = renewed.path.display();
    format!("renewed {path}{places}{beside}{gained}{lost}")
}

fn quoted_names(names: &[String]) -> Vec<String> {
    names.iter().map(|name| format!("`{name}`")).collect()
}

/// Up to two names in backticks; of more names, only the first and the number of the others.
fn abbreviated_names(names: &[String]) -> Vec<String> {
    match names {
        [first, rest @ ..] if rest.len() > 1 => {
            vec![format!("`{first}`"), format!("{} more", rest.len())]
        }
        names => quoted_names(names),
    }
}

/// A clause such as `; now names a, b and c`. Empty if there are no names.
fn names_clause(verb: &str, names: &[String]) -> String {
    match names {
        [] => String::new(),
        [one] => format!("; {verb} {one}"),
        [names @ .., last] => format!("; {verb} {} and {last}", names.join(", ")),
    }
}
