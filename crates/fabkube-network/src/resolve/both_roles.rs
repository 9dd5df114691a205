//! Explains the errors of a company that uses one MSP for its peers and its orderers.
//!
//! Fabric allows that, but cryptogen gives each kind of node its own CAs, and so does fabkube.

use super::context::Context;
use fabkube_diagnostics::Code;

/// Whether configtx.yaml gives an ordering organization with this domain in its `MSPDir`, or with
/// this `ID`, the `ID` or the `MSPDir` of an application organization. If so, it is reported.
///
/// This replaces the message of an error that the caller has found. It is not a check of its own,
/// because such an organization works if only one kind of its nodes is in the project.
pub(super) fn report_if_msp_has_both_roles(cx: &Context<'_>, domain_or_id: &str) -> bool {
    let Some(configtx) = &cx.inputs.configtx else {
        return false;
    };
    let shared_org = configtx
        .content
        .orderers()
        .flat_map(|section| &section.organizations)
        .filter(|org| {
            org.id.value == domain_or_id
                || org
                    .msp_dir
                    .split(['/', '\\'])
                    .any(|part| part == domain_or_id)
        })
        .find(|org| {
            configtx
                .content
                .applications()
                .flat_map(|section| &section.organizations)
                .any(|member| {
                    member.id.value == org.id.value || member.msp_dir.value == org.msp_dir.value
                })
        });
    let Some(org) = shared_org else {
        return false;
    };

    let message = format!(
        "peers and orderers share the MSP of `{}`, which fabkube does not support",
        org.name.value
    );
    let help = "give the orderers their own `ID` and `MSPDir`: list them under `OrdererOrgs` in \
                crypto-config.yaml, and define a separate organization for `Orderer.Organizations`, \
                with `MSPDir: crypto-config/ordererOrganizations/DOMAIN/msp`; the organization of \
                the peers has `peerOrganizations` there";
    cx.report_at(Code::MspWithBothRoles, &org.id.place, message, help);
    true
}
