//! Finds keys that can sign twice for one policy. Fabric tells signers apart by their certificates
//! (fabric `common/policies/policy.go`, `SignatureSetToValidIdentities`), and a renewal leaves the
//! old certificate valid.

use crate::msp::folder::MspFolder;
use crate::store::layout;
use crate::store::reader::IssuedCerts;
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::command::{SuggestedCommand, shell_quoted};
use fabkube_diagnostics::words::and_more;
use fabkube_diagnostics::{Code, Problems, Stop, advice, command};
use fabkube_network::{Network, Org, Principal, PrincipalRole, Rule};
use fabkube_project::store::Store;

/// Warns, once for each org, of keys that can sign twice for one policy: with an old and with a
/// renewed certificate.
pub fn warn_of_keys_counted_twice(
    network: &Network,
    store: &Store,
    problems: &mut Problems,
) -> Result<(), Stop> {
    // The rules are narrowed in steps, so that the files of unaffected orgs are never read.
    let multi_signer_rules = multi_signer_rules(network);
    for org in &network.orgs {
        let mut org_rules = multi_signer_rules.clone();
        org_rules
            .retain(|rule| rule.can_use_second_signer(&|principal| principal.msp_id == org.msp_id));
        if org_rules.is_empty() || !store.exists(&org.dir())? {
            continue;
        }

        let msp = MspFolder::read_unchecked(store, &layout::org_msp_dir(org))?;
        let renewed_certs = IssuedCerts::read_renewed(store, org, &msp)?;
        let mut affected_members = Vec::new();
        for member in Member::all(org) {
            let has_renewed_cert = || !renewed_certs.for_holder(member.common_name()).is_empty();
            if let Some(rule) = rule_counting_twice(&org_rules, org, member)
                && has_renewed_cert()
            {
                affected_members.push((member, rule));
            }
        }
        let Some(&(first_member, rule)) = affected_members.first() else {
            continue;
        };

        let shown_count = 1;
        let message = format!(
            "`{}`{} can sign twice for `{rule}`, with an old and a renewed certificate",
            first_member.common_name(),
            and_more(affected_members.len(), shown_count)
        );
        let names = affected_members
            .iter()
            .map(|(member, _)| member.common_name());
        let help = advice!("run {}, which revokes both", new_key_command(names));
        let place = store.place(&layout::certificate_path(
            org,
            first_member,
            Usage::Identity,
        ));
        problems.report_at(Code::KeyCountsTwice, &place, message, help);
    }
    Ok(())
}

/// The network's rules that can need several signatures.
pub fn multi_signer_rules(network: &Network) -> Vec<&Rule> {
    let mut rules = network.signature_rules();
    rules.retain(|rule| rule.can_use_second_signer(&|_any_principal| true));
    rules
}

/// The first rule for which two certificates of this member would count as two signers.
pub(crate) fn rule_counting_twice<'r>(
    rules: &[&'r Rule],
    org: &Org,
    member: Member<'_>,
) -> Option<&'r Rule> {
    rules.iter().copied().find(|rule| {
        rule.can_use_second_signer(&|principal| satisfies_principal(org, member, principal))
    })
}

/// The command that gives these members new keys, and revokes their old certificates.
pub(crate) fn new_key_command<'n>(names: impl Iterator<Item = &'n str>) -> SuggestedCommand {
    let options: Vec<_> = names
        .map(|name| format!("--node {}", shell_quoted(name)))
        .collect();
    command::fabkube(format!("crypto renew --new-key {}", options.join(" ")))
}

fn satisfies_principal(org: &Org, member: Member<'_>, principal: &Principal) -> bool {
    principal.msp_id == org.msp_id
        && match principal.role {
            PrincipalRole::Member => true,
            PrincipalRole::Admin => matches!(member, Member::User(user) if user.has_admin_rights()),
            role => role.as_str() == member.role(org.node_ous),
        }
}
