//! Endorsement policies: a signature rule, or a policy of the channel.

use crate::context::Context;
use fabkube_diagnostics::{Code, Problem};
use fabkube_network::{Channel, ChannelItem, Endorsement, Policy};
use fabkube_yaml::Spanned;

/// Reads an endorsement policy; `None` if it is invalid, which is reported.
pub(super) fn read_policy(
    cx: &Context<'_>,
    text: &Spanned<String>,
    channel: &Channel,
    item: &ChannelItem,
) -> Option<Endorsement> {
    // An empty policy may come from an unset variable in CI, so reject it rather than fall back
    // to a default that may be weaker.
    if text.is_empty() {
        let message = "`policy` of a chaincode is empty";
        let help = "write a rule such as `AND('Org1MSP.peer', 'Org2MSP.peer')`, or `null` for the \
                    default";
        cx.report_at(Code::InvalidEndorsement, &text.place, message, help);
        return None;
    }

    // The project's files do not list a followed channel's policies and members, so the usual
    // checks cannot apply.
    let is_followed = channel.belongs_to_other_party();
    let is_policy_path = text.starts_with('/');
    if is_policy_path {
        if !is_followed {
            check_channel_policy_exists(cx, text, channel);
        }
        return Some(Endorsement::Channel(text.value.clone()));
    }

    let policy = parse_signature_policy(cx, text)?;
    if is_followed {
        check_msp_ids_in_imported_block(cx, text, &policy, channel);
    } else {
        let member_msp_ids: Vec<&str> = channel
            .config
            .application_orgs()
            .iter()
            .map(|org| org.msp_id.as_str())
            .collect();
        if let Some(mut problem) = non_member_problem(text, &policy, &member_msp_ids) {
            if item.shares("policy") {
                problem = problem.help(format!(
                    "the MSP IDs of `{}` are `{}`; to give it its own policy, write {}",
                    channel.name,
                    member_msp_ids.join("`, `"),
                    item.setting("policy", "RULE")
                ));
            }
            cx.report(problem);
        }
    }
    Some(Endorsement::Signature(policy))
}

/// Reports an MSP ID in a policy that the imported block of a followed channel lacks. This is not
/// an error: Fabric accepts any MSP ID in a definition, and the channel may have newer members.
fn check_msp_ids_in_imported_block(
    cx: &Context<'_>,
    text: &Spanned<String>,
    policy: &Policy,
    channel: &Channel,
) {
    let mut member_msp_ids = channel.external_msp_ids();
    member_msp_ids.extend(channel.config.orgs().map(|(_, org)| org.msp_id.clone()));
    let policy_msp_ids = policy.msp_ids();
    let Some(unknown_id) = policy_msp_ids
        .into_iter()
        .find(|id| !member_msp_ids.contains(*id))
    else {
        return;
    };

    let message = format!(
        "the imported block of `{}` has no member `{unknown_id}`",
        channel.name
    );
    let help = format!(
        "its MSP IDs are `{}`; if `{unknown_id}` has joined since, import the channel's newest \
         config block",
        Vec::from_iter(member_msp_ids).join("`, `")
    );
    cx.report_at(Code::UnknownFollowedMember, &text.place, message, help);
}

/// Reads a signature rule; `None` if it cannot be parsed, which is reported. Also reports MSP IDs
/// that are not in `member_msp_ids`, unless `member_msp_ids` is empty.
pub(super) fn read_signature_policy(
    cx: &Context<'_>,
    text: &Spanned<String>,
    member_msp_ids: &[&str],
) -> Option<Policy> {
    let policy = parse_signature_policy(cx, text)?;
    if let Some(problem) = non_member_problem(text, &policy, member_msp_ids) {
        cx.report(problem);
    }
    Some(policy)
}

fn parse_signature_policy(cx: &Context<'_>, text: &Spanned<String>) -> Option<Policy> {
    match Policy::parse("Signature", text) {
        Ok(policy) => Some(policy),
        Err(reason) => {
            let message = format!("invalid policy `{text}`: {reason}");
            let help = "write a rule such as `AND('Org1MSP.peer', 'Org2MSP.peer')`, or the path of \
                        a channel policy such as `/Channel/Application/Endorsement`";
            cx.report_at(Code::InvalidEndorsement, &text.place, message, help);
            None
        }
    }
}

/// The warning about the MSP IDs in a policy that are not in `member_msp_ids`. `None` if there are
/// none, or if the members are not known.
fn non_member_problem(
    text: &Spanned<String>,
    policy: &Policy,
    member_msp_ids: &[&str],
) -> Option<Problem> {
    let non_member_ids: Vec<&str> = policy
        .msp_ids()
        .into_iter()
        .filter(|id| !member_msp_ids.contains(id))
        .collect();
    if member_msp_ids.is_empty() || non_member_ids.is_empty() {
        return None;
    }

    let message = format!(
        "unknown MSP ID in a policy: `{}`",
        non_member_ids.join("`, `")
    );
    let help = format!(
        "the MSP IDs of the channel are `{}`",
        member_msp_ids.join("`, `")
    );
    let problem = Problem::new(Code::EndorserOutsideChannel, message).at(&text.place);
    Some(problem.help(help))
}

/// Reports a path to a policy that the channel does not have. Skips channels whose organizations
/// are not known here.
fn check_channel_policy_exists(cx: &Context<'_>, path: &Spanned<String>, channel: &Channel) {
    let config = &channel.config;
    let Some(application) = &config.application else {
        return;
    };
    let segments: Vec<&str> = path.split('/').collect();
    let may_exist = match segments.as_slice() {
        ["", "Channel", name] => has_policy(&config.policies, name),
        ["", "Channel", "Application", name] => has_policy(&application.policies, name),
        ["", "Channel", "Application", org_name, name] => application
            .orgs
            .iter()
            .find(|org| org.name == *org_name)
            .is_some_and(|org| {
                // The policies of an org that is defined elsewhere are unknown.
                org.is_defined_elsewhere() || has_policy(&org.policies, name)
            }),
        // The orderer's policies are not checked.
        ["", "Channel", "Orderer", ..] => true,
        _ => false,
    };

    if !may_exist {
        let policy_names: Vec<&str> = application
            .policies
            .iter()
            .map(|(name, _)| name.as_str())
            .collect();
        let message = format!(
            "the channel `{}` has no policy `{}`",
            channel.name, path.value
        );
        let help = format!(
            "the policies in `/Channel/Application/` are `{}`",
            policy_names.join("`, `")
        );
        cx.report_at(Code::InvalidEndorsement, &path.place, message, help);
    }
}

fn has_policy(policies: &[(String, Policy)], name: &str) -> bool {
    policies.iter().any(|(policy_name, _)| policy_name == name)
}
