//! Checks whether a configuration works in a running channel: whether its capabilities support the
//! MSPs, and whether external consenters can be reached. `network` checks policies and numbers.

use fabkube_crypto::{Certificate, MspFolder, OuConfig};
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{
    Code, Problem, Problems, Stop, advice, command, help_with_new_network_hint,
};
use fabkube_network::{
    Channel, Consenter, MemberOrg, MspVersion, Network, NodeOus, Org, Policy, PrincipalRole, Rule,
    enables_v2_lifecycle,
};
use fabkube_project::store::Store;
use fabric_proto::msp::MspConfig;
use rayon::prelude::*;
use std::path::Path;

/// What a channel reads from an MSP about roles.
#[derive(Clone, Copy, Debug)]
struct MspRoleSupport {
    /// Whether `admincerts` contains a certificate.
    has_admin_certs: bool,
    has_node_ous: bool,
    has_admin_ou: bool,
    has_orderer_ou: bool,
}

/// The roles in the MSP of each of the network's orgs, which all its channels need.
pub(super) struct StoredRoles(Vec<MspRoleSupport>);

impl StoredRoles {
    pub(super) fn read(network: &Network, key_store: &Store) -> Result<Self, Stop> {
        let read_org = |org| MspRoleSupport::read(org, key_store);
        let roles: Vec<_> = network.orgs.par_iter().map(read_org).collect();
        // Collecting into a `Result` in parallel could return a different error in each run.
        roles.into_iter().collect::<Result<_, _>>().map(Self)
    }

    fn of(&self, org: &Org) -> MspRoleSupport {
        self.0[org.id.index()]
    }
}

/// Checks that the channel recognizes the administrators in the MSP of one of this network's orgs,
/// as it is stored or will be generated.
pub(super) fn check_project_org_admins(
    channel: &Channel,
    member: &MemberOrg,
    org: &Org,
    stored_roles: &StoredRoles,
    problems: &mut Problems,
) {
    let Some(mut problem) = unrecognized_admins_problem(channel, member, stored_roles.of(org))
    else {
        return;
    };

    let new_role_support = MspRoleSupport::for_new_msp(org);
    let is_fixed_by_new_keys =
        unrecognized_admins_problem(channel, member, new_role_support).is_none();
    if is_fixed_by_new_keys {
        problem.help = problem.help.map(help_with_new_network_hint);
    }
    problems.push(problem);
}

impl MspRoleSupport {
    /// The roles of the MSP that fabkube would generate for an org.
    fn for_new_msp(org: &Org) -> Self {
        let has_all_ous = org.node_ous == NodeOus::On;
        MspRoleSupport {
            has_admin_certs: !has_all_ous,
            has_node_ous: org.node_ous.has_roles(org.kind),
            has_admin_ou: has_all_ous,
            has_orderer_ou: has_all_ous,
        }
    }

    fn read(org: &Org, key_store: &Store) -> Result<Self, Stop> {
        let folder = MspFolder::read_admin_files(key_store, &org.dir().join("msp"))?;
        let msp_exists = folder.config_yaml.is_some() || !folder.admincerts.is_empty();
        if !msp_exists {
            return Ok(Self::for_new_msp(org));
        }

        // An invalid config.yaml is ignored here, because the `crypto` module reports it.
        let ou_config = OuConfig::parse_or_default(folder.config_yaml.as_ref());
        let node_ous = ou_config
            .node_ous
            .as_ref()
            .filter(|node_ous| node_ous.enable == Some(true));
        Ok(Self {
            has_admin_certs: !folder.admincerts.is_empty(),
            has_node_ous: node_ous.is_some(),
            has_admin_ou: node_ous.is_some_and(|node_ous| node_ous.admin.is_some()),
            has_orderer_ou: node_ous.is_some_and(|node_ous| node_ous.orderer.is_some()),
        })
    }
}

fn msp_version(channel: &Channel) -> MspVersion {
    let capabilities = channel.config.capabilities.iter().flatten();
    MspVersion::from_capabilities(capabilities.map(String::as_str))
}

/// Checks that the channel recognizes the administrators of an MSP from outside the store. If the
/// MSP could not be read, it is empty, and the error has been reported.
pub(super) fn check_external_msp_admins(
    channel: &Channel,
    member: &MemberOrg,
    config: &MspConfig,
    problems: &mut Problems,
) {
    let Some(msp) = config.fabric_config() else {
        return;
    };
    // An MSP without root certificates has been reported already.
    if msp.root_certs.is_empty() {
        return;
    }

    let node_ous = msp.fabric_node_ous.as_ref();
    let role_support = MspRoleSupport {
        has_admin_certs: !msp.admins.is_empty(),
        has_node_ous: node_ous.is_some(),
        has_admin_ou: node_ous.is_some_and(|node_ous| node_ous.admin_ou_identifier.is_some()),
        has_orderer_ou: node_ous.is_some_and(|node_ous| node_ous.orderer_ou_identifier.is_some()),
    };
    if let Some(problem) = unrecognized_admins_problem(channel, member, role_support) {
        problems.push(problem);
    }
}

/// The problem of an MSP that has no administrators that the channel recognizes (fabric
/// `msp/mspimplsetup.go`).
fn unrecognized_admins_problem(
    channel: &Channel,
    org: &MemberOrg,
    roles: MspRoleSupport,
) -> Option<Problem> {
    let name = &org.name;
    let capabilities_help = "set the `Capabilities` of the channel itself, not those of `Orderer` \
                             or `Application`, to `{V2_0: true}`, or with Fabric 1.4 to \
                             `{V1_4_3: true}`";
    let (message, help) = match msp_version(channel) {
        MspVersion::V1_4_3 if roles.has_admin_certs || roles.has_admin_ou => return None,
        MspVersion::V1_1 if roles.has_node_ous && (roles.has_admin_ou || roles.has_orderer_ou) => (
            format!(
                "the channel's capabilities are too old for the MSP of `{name}`, which defines \
                 administrators and orderers by NodeOUs"
            ),
            capabilities_help,
        ),
        MspVersion::V1_0 if roles.has_node_ous && !roles.has_admin_certs => (
            format!(
                "the MSP of `{name}` defines administrators by NodeOUs, which a channel without \
                 capabilities ignores"
            ),
            capabilities_help,
        ),
        _ if roles.has_admin_certs => return None,
        _ => (
            format!(
                "the MSP of `{name}` has no administrators: `admincerts` is empty, and no NodeOUs \
                 define them"
            ),
            "put an administrator's certificate into the folder `admincerts` of the MSP",
        ),
    };

    Some(
        Problem::new(Code::UnrecognizedAdmins, message)
            .at(&org.place)
            .help(help),
    )
}

/// Reports the project's peer orgs whose policies require roles, although their certificates have
/// none or the channel ignores them. Orderers would answer their peers with FORBIDDEN.
pub(super) fn check_policies(
    network: &Network,
    channel: &Channel,
    key_store: &Store,
    stored_roles: &StoredRoles,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let channel_supports_roles = msp_version(channel) != MspVersion::V1_0;
    let mut locked_out_orgs: Vec<&MemberOrg> = Vec::new();
    let mut has_existing_certificates = false;
    for (_group_path, member) in channel.config.orgs() {
        let Some(org) = member.local_org_id().map(|id| network.org(id)) else {
            continue;
        };
        let has_usable_roles = channel_supports_roles && stored_roles.of(org).has_node_ous;
        let is_locked_out =
            org.has_peers() && !has_usable_roles && policies_need_roles(channel, member);
        let is_duplicate = locked_out_orgs
            .iter()
            .any(|listed_org| listed_org.msp_id == member.msp_id);
        if is_locked_out && !is_duplicate {
            has_existing_certificates |= key_store.exists(&org.dir().join("msp"))?;
            locked_out_orgs.push(member);
        }
    }

    let Some(first_org) = locked_out_orgs.first() else {
        return Ok(());
    };

    let names: Vec<&str> = locked_out_orgs
        .iter()
        .map(|org| org.name.as_str())
        .collect();
    let cause = if channel_supports_roles {
        "the certificates contain no roles"
    } else {
        "a channel without `Capabilities` ignores roles"
    };
    let message = format!(
        "no peer or client can satisfy the policies of `{}`: they require roles such as `peer`, \
         but {cause}",
        names.join("`, `")
    );

    let help = if channel_supports_roles {
        let configured_node_ous = first_org
            .local_org_id()
            .map_or(NodeOus::Off, |id| network.org(id).node_ous);
        let enable_help = enable_node_ous_help(locked_out_orgs.len());
        if !has_existing_certificates {
            enable_help
        } else if configured_node_ous == NodeOus::On {
            renew_certificates_help()
        } else {
            advice!(
                "{}, and then:\n{}\n\
                 policies with `OR('{}.member')` need no roles, but any client could then endorse",
                enable_help,
                renew_certificates_help(),
                first_org.msp_id
            )
        }
    } else {
        advice!(
            "add `Capabilities: {{V2_0: true}}` to the profile and to its Orderer and Application \
             sections; for Fabric 1.4, write `V1_4_2`"
        )
    };

    let places = locked_out_orgs.iter().map(|member| member.place.clone());
    problems.push(
        Problem::new(Code::RolesWithoutNodeOus, message)
            .at_places(places)
            .help(help),
    );
    Ok(())
}

fn enable_node_ous_help(org_count: usize) -> Advice {
    let orgs_phrase = match org_count {
        1 => "this org",
        _ => "these orgs",
    };
    advice!("set `EnableNodeOUs: true` for {orgs_phrase} in crypto-config.yaml")
}

fn renew_certificates_help() -> Advice {
    help_with_new_network_hint(advice!(
        "add roles to the certificates: {} (`fabkube explain keys`)",
        command::fabkube("crypto renew --node-ous")
    ))
}

/// Whether an org has policies that its peers and clients can only satisfy by their roles.
fn policies_need_roles(channel: &Channel, org: &MemberOrg) -> bool {
    use PrincipalRole::{Client, Member, Peer};
    let uses_endorsement_policy = channel
        .config
        .application
        .as_ref()
        .is_some_and(|config| enables_v2_lifecycle(&config.capabilities));
    let is_satisfied_by = |rule: &Rule, roles: &[PrincipalRole]| {
        rule.is_satisfiable_by(|principal| {
            principal.msp_id == org.msp_id && roles.contains(&principal.role)
        })
    };
    let is_satisfied_only_with_roles = |rule: &Rule| {
        !is_satisfied_by(rule, &[Member]) && is_satisfied_by(rule, &[Member, Client, Peer])
    };

    org.policies.iter().any(|(name, policy)| match policy {
        Policy::Signature(rule) => {
            let applies_to_peers_or_clients = name == "Readers"
                || name == "Writers"
                || (name == "Endorsement" && uses_endorsement_policy);
            applies_to_peers_or_clients && is_satisfied_only_with_roles(rule)
        }
        Policy::ImplicitMeta { .. } => false,
    })
}

/// Reports an external consenter whose TLS certificate, `certificate_pem`, does not contain its
/// host. Consenters of this network are checked together with their keys.
pub(super) fn check_consenter_host(
    consenter: &Consenter,
    certificate_path: &Path,
    certificate_pem: &[u8],
    problems: &mut Problems,
) {
    let address = consenter.address.deployed_host_port();
    let Ok(certificate) = Certificate::parse(certificate_pem) else {
        return;
    };
    if certificate.is_valid_for_host(&address.host) {
        return;
    }

    let message = format!(
        "the certificate `{}` of consenter `{address}` does not contain this host",
        certificate_path.display()
    );
    let reissue_help = "ask the operator of this orderer for a certificate that contains the host";
    let help = match certificate.sans().first() {
        Some(name) => {
            format!("set `Host` to a name in the certificate, such as `{name}`, or {reissue_help}")
        }
        None => reissue_help.to_owned(),
    };
    problems.report_at(Code::ConsenterLacksSan, &consenter.place, message, help);
}
