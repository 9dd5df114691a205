//! `fabkube crypto renew`: new certificates, and new keys.

use super::revoke;
use crate::cli::progress::TerminalProgress;
use crate::cli::project_args::ProjectArgs;
use crate::cli::report;
use fabkube_crypto::{
    CaReplacementSelection, CertificateHolder, DateSelection, KeyReplacementSelection,
    RenewalOutcome, RenewalSelection, Renewed, ReplacedCa, SanRetention,
};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_network::Period;
use fabkube_pipeline::commands;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    selection: SelectionArgs,
    /// Also replace the keys of `--node` and `--org`, and revoke the old ones; or replace a `--ca`,
    /// and all keys that it has certified. Without the CA's key, adopt new keys from that CA
    #[arg(long, conflicts_with_all = ["due", "expiring", "missing_sans", "node_ous"])]
    new_key: bool,
    /// Remove outdated host names from the renewed certificates (default: keep them)
    #[arg(long)]
    drop_names: bool,
}

/// Several options select more certificates.
#[derive(Debug, clap::Args)]
#[group(required = true, multiple = true)]
struct SelectionArgs {
    /// Renew certificates that are due, except those of CAs, and with them their organization's
    /// others that are past half their lifetime. Exit 1 afterwards if one needs a person
    #[arg(long, conflicts_with_all = ["expiring", "node_ous"])]
    due: bool,
    /// Renew certificates that expire within this time, such as `90d`, except those of CAs
    #[arg(long, value_name = "DURATION")]
    expiring: Option<Period>,
    /// Renew TLS certificates that lack a host name of their node, and add it
    #[arg(long)]
    missing_sans: bool,
    /// Add roles to the identity certificates of organizations for which you have set
    /// `EnableNodeOUs: true` later, and give orderers under `PeerOrgs` the role `orderer`
    #[arg(long)]
    node_ous: bool,
    /// Renew the identity and TLS certificates of this node or user; repeatable
    #[arg(long, value_name = "NAME")]
    node: Vec<String>,
    /// Renew the certificates of all nodes and the administrator of this organization; repeatable
    #[arg(long, value_name = "ORG")]
    org: Vec<String>,
    /// Renew the certificate of this CA; repeatable
    #[arg(long, value_name = "NAME")]
    ca: Vec<String>,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let SelectionArgs {
            due,
            expiring,
            missing_sans,
            node_ous,
            node: member_names,
            org: org_names,
            ca: ca_names,
        } = &self.selection;
        let san_retention = if self.drop_names {
            SanRetention::DropOldHosts
        } else {
            SanRetention::KeepOldHosts
        };

        if self.new_key {
            if ca_names.is_empty() {
                let selection = KeyReplacementSelection {
                    member_names,
                    org_names,
                    san_retention,
                };
                return replace_keys(project_args, selection);
            }
            if !member_names.is_empty() || !org_names.is_empty() {
                return reject_members_with_ca(project_args);
            }
            let selection = CaReplacementSelection {
                ca_names,
                san_retention,
            };
            return replace_cas(project_args, selection);
        }

        let selection = RenewalSelection {
            by_date: match *expiring {
                Some(Period(span)) => Some(DateSelection::Expiring(span)),
                None => due.then_some(DateSelection::Due),
            },
            adds_missing_sans: *missing_sans,
            adds_missing_roles: *node_ous,
            member_names,
            org_names,
            ca_names,
            san_retention,
        };
        let RenewalOutcome { renewed, skipped } = project_args.run_and_report(|problems| {
            commands::renew(
                &project_args.project(),
                &selection,
                problems,
                &TerminalProgress::new(),
            )
        })?;
        if renewed.is_empty() && skipped.is_empty() {
            report::line("nothing to renew");
        }
        report_renewed(&renewed, project_args);
        project_args.run_and_report(|problems| {
            problems.extend(skipped);
            problems.stop_on_errors()
        })
    }
}

fn report_renewed(renewals: &[Renewed], project_args: &ProjectArgs) {
    let Some(first_renewal) = renewals.first() else {
        return;
    };

    let mut unlisted_count = 0;
    for (index, renewal) in renewals.iter().enumerate() {
        // Certificates that lose SANs are listed even beyond the limit.
        if index < report::MAX_LIST_LINES || !renewal.removed_sans.is_empty() {
            report::line(renewal_message(renewal));
        } else {
            unlisted_count += 1;
        }
    }
    if unlisted_count > 0 {
        report::line(format!("renewed {unlisted_count} more"));
    }
    let example_path = first_renewal.archive_path.display();
    report::line(format!(
        "the old certificates are kept, such as {example_path}"
    ));
    project_args
        .reporter
        .print_next_steps(&[deploy_advice(renewals)]);
}

fn reject_members_with_ca(project_args: &ProjectArgs) -> anyhow::Result<()> {
    let message = "with `--ca`, all nodes and users of that CA get new keys";
    let help = "leave out `--node` and `--org`; for others, run the command again";
    let problem = Problem::new(Code::CannotRevoke, message).help(help);
    project_args.run_and_report(|_problems| Err(problem.into()))
}

/// `apply` deploys each renewal. Only `diff` knows whether the pipe does too.
fn deploy_advice(renewals: &[Renewed]) -> Advice {
    let mut next_step = advice!("deploy them: {}", command::apply());
    let restarts_nodes = renewals.iter().any(|renewal| {
        matches!(
            renewal.holder,
            CertificateHolder::Node(_) | CertificateHolder::Ca
        )
    });
    if restarts_nodes {
        next_step += ", which restarts the nodes one by one";
    }
    advice!(
        "{}; {} tells whether the pipe is enough",
        next_step,
        command::fabkube("diff")
    )
}

fn replace_keys(
    project_args: &ProjectArgs,
    selection: KeyReplacementSelection<'_>,
) -> anyhow::Result<()> {
    let replacements = project_args.run_and_report(|problems| {
        commands::replace_keys(
            &project_args.project(),
            selection,
            problems,
            &TerminalProgress::new(),
        )
    })?;

    for replacement in &replacements {
        let revocation = &replacement.revocation;
        let verb = if replacement.is_adopted {
            "adopted"
        } else {
            "generated"
        };
        report::line(format!("{verb} new keys for `{}`", revocation.holder));
        if let Some(message) = revoke::newly_revoked_message(revocation) {
            report::line(message);
        }
    }
    revoke::report_next_steps(
        project_args,
        replacements
            .iter()
            .map(|replacement| &replacement.revocation),
    );
    Ok(())
}

/// Replaces CAs and all keys that they have certified, and prints the result.
fn replace_cas(
    project_args: &ProjectArgs,
    selection: CaReplacementSelection<'_>,
) -> anyhow::Result<()> {
    let replaced_cas = project_args.run_and_report(|problems| {
        let project = &project_args.project();
        let ask = |list: &_, count| crate::cli::identity::confirm_recipients(project, list, count);
        commands::replace_cas(
            project,
            selection,
            fabkube_crypto::Consent::Ask(&ask),
            problems,
            &TerminalProgress::new(),
        )
    })?;

    for ReplacedCa { name, member_count } in &replaced_cas {
        let keys = count(*member_count, "key");
        report::line(format!(
            "replaced `{name}`, and {keys} that it had certified"
        ));
    }
    project_args.reporter.print_next_steps(&[advice!(
        "{} moves the network to the new keys, and asks before it drops the old CA",
        command::apply()
    )]);
    Ok(())
}

/// The message about one renewed certificate: its path, its copies and its changed host names.
fn renewal_message(renewal: &Renewed) -> String {
    let copies_clause = match renewal.copy_count {
        0 => String::new(),
        1 => " and 1 copy of it".to_owned(),
        copies => format!(" and {copies} copies of it"),
    };
    let admincerts_clause = match renewal.admincerts_count {
        0 => String::new(),
        folder_count => format!("; added to {}", count(folder_count, "`admincerts` folder")),
    };
    let added_clause = names_clause("now names", &abbreviated_names(&renewal.added_sans));
    let removed_clause = names_clause("no longer names", &quoted_names(&renewal.removed_sans));
    let path = renewal.path.display();
    format!("renewed {path}{copies_clause}{admincerts_clause}{added_clause}{removed_clause}")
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
        [name] => format!("; {verb} {name}"),
        [names @ .., last] => format!("; {verb} {} and {last}", names.join(", ")),
    }
}
