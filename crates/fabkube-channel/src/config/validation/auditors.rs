//! Finds the chaincodes that would wait for the approval of a member that may not write.

use super::chaincodes::defined_chaincodes;
use fabkube_diagnostics::{Code, Problem, Severity};
use fabkube_network::{ApplicationConfig, Channel, Lifecycle, Network};

/// Returns the problems that a trial with the project's identities cannot find, because other
/// companies decide who may write. They are warnings, so that a partner cannot stop our renders.
pub(crate) fn auditor_warnings(network: &Network, channel: &Channel) -> Vec<Problem> {
    let auditors = channel.read_only_members();
    if auditors.is_empty() || channel.external_msp_ids().is_empty() {
        return Vec::new();
    }
    let commit_rule = channel
        .config
        .application
        .as_ref()
        .map(ApplicationConfig::commit_rule);
    let commit_needs_auditor = !channel.belongs_to_other_party()
        && commit_rule.is_some_and(|rule| {
            !rule.is_satisfiable_by(|signer| !auditors.contains(&signer.msp_id))
        });

    let mut warnings = Vec::new();
    for definition in defined_chaincodes(network, channel) {
        let chaincode = definition.chaincode;
        if chaincode.lifecycle != Lifecycle::Definition {
            continue;
        }
        let running_auditor = definition
            .channel_settings
            .orgs
            .iter()
            .map(|id| network.org(*id))
            .find(|org| org.has_peers() && auditors.contains(&org.msp_id));
        let (reason, help) = if let Some(org) = running_auditor {
            (
                format!("`{}` may not write, and so cannot approve it", org.msp_id),
                "list only members that may write in the chaincode's `orgs`; if you have none, \
                 remove the chaincode, because peers get all blocks without it",
            )
        } else if commit_needs_auditor {
            (
                "`LifecycleEndorsement` needs members that may not write".to_owned(),
                "in configtx.yaml, make this policy a `Signature` rule that names only the others",
            )
        } else {
            continue;
        };

        let message = format!(
            "the chaincode `{}` cannot be deployed in `{}`: {reason}",
            chaincode.name, channel.name
        );
        let mut warning = Problem::new(Code::UndeployableChaincode, message)
            .at(&chaincode.place)
            .help(help);
        warning.severity = Severity::Warning;
        warnings.push(warning);
    }
    warnings
}
