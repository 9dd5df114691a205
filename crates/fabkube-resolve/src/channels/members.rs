//! The orgs in a channel's configuration: their MSPs, endpoints and anchor peers.

use super::consenters::join_with_and;
use super::guesses::only_matching_node;
use super::policies::PolicyOwner;
use super::{HostFallback, ProfileReader, keys};
use crate::context::Context;
use crate::endpoints::hosts::ResolvedHost;
use crate::topology::drafts::NodeDraft;
use fabkube_diagnostics::{Code, Place, Problem};
use fabkube_network::{
    Address, AnchorPeer, ChannelConfig, CreatedBy, HostPort, MemberOrg, MspSource, NodeId, OrgKind,
    Policy, PrincipalRole, Role,
};
use fabkube_project::configtx::{self, OrganizationEntry};
use fabkube_project::{is_non_empty, non_empty_text, place_or_fallback};
use fabkube_yaml::Spanned;

/// The help for a company that wants one MSP, but has an org in each section of crypto-config.yaml.
pub(super) const ONE_MSP_HELP: &str = "for one MSP, list the orderers with the peers in one org under `PeerOrgs` \
                            (`fabkube explain orderers`)";

/// The section of a profile that lists orgs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Section {
    Orderer,
    /// The Application section, with the way in which its channel is created.
    Application(CreatedBy),
    Consortium,
}

impl ProfileReader<'_> {
    /// Reads the organizations of a profile's section, in their order. Reports and leaves out
    /// invalid ones and duplicates, although Fabric silently uses the last one with a name.
    pub(super) fn read_member_orgs(
        &self,
        orgs: &[Spanned<OrganizationEntry>],
        section: Section,
    ) -> Vec<MemberOrg> {
        let mut members: Vec<MemberOrg> = Vec::new();
        for org in orgs {
            let Some(member) = self.read_member(org, section) else {
                continue;
            };

            let duplicate = members.iter().find(|earlier| {
                let are_both_defined_here =
                    !earlier.is_defined_elsewhere() && !member.is_defined_elsewhere();
                earlier.name == member.name
                    || (are_both_defined_here && earlier.msp_id == member.msp_id)
            });
            if let Some(duplicate) = duplicate {
                report_duplicate_member(self.cx, &member, duplicate);
                continue;
            }
            members.push(member);
        }
        members
    }

    /// Reads one organization of a profile's section; `None` if it is incomplete or its MSP is
    /// invalid, which is reported.
    pub(super) fn read_member(
        &self,
        org: &Spanned<OrganizationEntry>,
        section: Section,
    ) -> Option<MemberOrg> {
        let place = if is_non_empty(&org.name) {
            place_or_fallback(&org.name, &org.place)
        } else {
            place_or_fallback(&org.id, &org.place)
        };
        let skip_as_foreign_place = Self::skip_as_foreign_place(org);
        let is_defined_elsewhere = skip_as_foreign_place.is_some();

        let missing_keys = Self::missing_org_keys(org);
        if !missing_keys.is_empty() {
            let message = format!("an organization lacks {}", join_with_and(&missing_keys));
            let help = "every organization needs Name, ID and MSPDir";
            self.cx.report_at(Code::IncompleteOrg, place, message, help);
            return None;
        }

        keys::check_config_name(self.cx, &org.name, "organization");
        let msp = self.msp_source(org)?;
        let policies = if is_defined_elsewhere {
            Vec::new()
        } else {
            self.read_org_policies(org, place)
        };

        let mut orderer_endpoints = Vec::new();
        let mut anchor_peers = Vec::new();
        match section {
            Section::Orderer => {
                for text in &org.orderer_endpoints {
                    if let Some(endpoint) = self.read_endpoint(text, std::slice::from_ref(org)) {
                        orderer_endpoints.push(endpoint);
                    }
                }
            }
            Section::Application(_) => anchor_peers = self.read_anchor_peers(org),
            Section::Consortium => {}
        }

        Some(MemberOrg {
            name: org.name.value.clone(),
            msp_id: org.id.value.clone(),
            msp,
            msp_dir: self.resolve_path(&org.msp_dir),
            policies,
            orderer_endpoints,
            anchor_peers,
            skip_as_foreign: skip_as_foreign_place,
            msp_id_place: place_or_fallback(&org.id, place).clone(),
            place: place.clone(),
        })
    }

    fn missing_org_keys(org: &Spanned<OrganizationEntry>) -> Vec<&'static str> {
        let mut required_keys = vec![("Name", &org.name)];
        let is_foreign = Self::skip_as_foreign_place(org).is_some();
        if !is_foreign {
            required_keys.extend([("ID", &org.id), ("MSPDir", &org.msp_dir)]);
        }

        required_keys
            .into_iter()
            .filter(|(_, text)| !is_non_empty(text))
            .map(|(key, _)| key)
            .collect()
    }

    fn read_org_policies(&self, org: &OrganizationEntry, place: &Place) -> Vec<(String, Policy)> {
        let group_description = format!("the organization `{}`", org.name.value);
        // Fabric 1.4 reads any `AdminPrincipal` other than exactly `Role.ADMIN` as the member role.
        let requires_admin_role = non_empty_text(&org.admin_principal)
            .is_none_or(|principal| principal.value == "Role.ADMIN");
        let admin_role = if requires_admin_role {
            PrincipalRole::Admin
        } else {
            PrincipalRole::Member
        };
        let group = PolicyOwner::Org {
            msp_id: &org.id,
            admin_role,
        };
        self.read_policies(org.policies.as_ref(), &group_description, group, place)
    }

    /// Where `SkipAsForeign` is set, if it is. It leaves out the org's definition: an update keeps
    /// the one of the channel, a transaction needs none, but a genesis block does.
    pub(super) fn skip_as_foreign_place(org: &OrganizationEntry) -> Option<Place> {
        org.skip_as_foreign
            .as_ref()
            .filter(|foreign| foreign.value)
            .map(|foreign| foreign.place.clone())
    }

    fn msp_source(&self, org: &OrganizationEntry) -> Option<MspSource> {
        if let Some(msp_type) = non_empty_text(&org.msp_type) {
            match msp_type.as_str() {
                "bccsp" => {}
                "idemix" => return Some(MspSource::Idemix(self.resolve_path(&org.msp_dir))),
                _ => {
                    let message = format!("unknown MSPType `{msp_type}`");
                    let help = "write `bccsp` or `idemix`";
                    self.cx
                        .report_at(Code::UnknownMspType, &msp_type.place, message, help);
                    return None;
                }
            }
        }
        if self.report_if_misspelt_msp_dir(org) {
            return None;
        }

        Some(match self.parse_crypto_store_path(&org.msp_dir) {
            Some(store_path) if store_path.is_msp() => MspSource::Org(store_path.org.id),
            _ => MspSource::Folder(self.resolve_path(&org.msp_dir)),
        })
    }

    /// Whether the Application section has only the orderers' MSP of a company that also has peers.
    /// If so, it is reported: the peers cannot join, because their certificates come from other
    /// CAs.
    pub(super) fn report_if_orderer_msp_used_for_peers(
        &self,
        application_orgs: &[MemberOrg],
    ) -> bool {
        let checkpoint = self.cx.problem_checkpoint();
        for member in application_orgs {
            let Some(orderer_org) = member
                .local_org_id()
                .map(|id| &self.orgs[id.index()])
                .filter(|org| org.kind == OrgKind::Orderer)
            else {
                continue;
            };
            let Some(peer_org) = self
                .orgs
                .iter()
                .find(|org| org.has_peers() && org.domain == orderer_org.domain)
            else {
                continue;
            };
            let is_peer_org_member = application_orgs
                .iter()
                .any(|candidate| candidate.local_org_id() == Some(peer_org.id));
            if is_peer_org_member {
                continue;
            }

            let message = format!(
                "peers of `{}` cannot join as `{}`: its `MSPDir` belongs to the orderers, which \
                 have another CA",
                peer_org.short_name, member.name
            );
            let dir = peer_org.kind.dir(&peer_org.domain);
            let help = format!(
                "add an organization for the peers, with its own `ID` and `MSPDir: \
                 crypto-config/{}/msp`; {ONE_MSP_HELP}",
                dir.display()
            );
            self.cx
                .report_at(Code::NotAMember, &member.place, message, help);
        }
        self.cx.has_errors_since(checkpoint)
    }

    fn read_anchor_peers(&self, org: &Spanned<OrganizationEntry>) -> Vec<AnchorPeer> {
        let mut anchors: Vec<AnchorPeer> = Vec::new();
        for entry in &org.anchor_peers {
            let place = place_or_fallback(&entry.host, &entry.place);
            let Some(written_address) = self.read_anchor_address(org, entry, place) else {
                continue;
            };
            let address = self.resolve_anchor_address(org, written_address, &anchors, place);
            anchors.push(AnchorPeer { address });
        }
        anchors
    }

    fn resolve_anchor_address(
        &self,
        org: &Spanned<OrganizationEntry>,
        written_address: HostPort,
        earlier_anchors: &[AnchorPeer],
        place: &Place,
    ) -> Address {
        let resolved_host = self.hosts.resolve(&written_address, Role::Peer);
        let is_bare_name = !written_address.host.contains('.');
        let is_pivt_service = written_address.host.starts_with("hlf-");
        let guessed_peer = match resolved_host {
            // A loopback host comes from a single-machine setup, and means a peer of this org.
            ResolvedHost::Loopback => self.bootstrap_peer(org),
            // An unknown bare name is usually a Service from another deployment, so guess its peer.
            // Don't guess for PIVT's Service names, which identify a specific node.
            ResolvedHost::Unknown
                if is_bare_name && !is_pivt_service && !self.cx.mimics_configtxgen() =>
            {
                self.first_non_anchor_peer(org, earlier_anchors)
            }
            ResolvedHost::External
                if self.is_old_service(&written_address, Role::Peer)
                    && !self.cx.mimics_configtxgen() =>
            {
                self.nodes_if_all_orgs_local(std::slice::from_ref(org), Role::Peer)
                    .and_then(|peers| only_matching_node(&peers, &written_address.host))
                    .or_else(|| self.first_non_anchor_peer(org, earlier_anchors))
            }
            _ => None,
        };
        if let Some(peer) = guessed_peer {
            let message = "unknown anchor peers are treated as peers of their orgs";
            let problem = Problem::new(Code::GuessedAnchorPeer, message)
                .at(place)
                .help("write the names of these peers as `Host`");
            let list_item = format!("`{written_address}` as `{}`", peer.common_name);
            self.cx.report_grouped(problem, &list_item);
            return self.address_for_node(written_address, Some(peer.id));
        }

        match resolved_host {
            ResolvedHost::OtherNamespace(peer) if self.owns_node(org, peer) => {
                self.warn_of_other_namespace(
                    &written_address.host,
                    peer,
                    HostFallback::LocalNode,
                    place,
                );
                self.address_for_node(written_address, Some(peer))
            }
            _ => {
                let owner = std::slice::from_ref(org);
                self.warn_of_unknown_own_address(&written_address, Role::Peer, owner, place);
                self.resolve_address(written_address, Role::Peer, place)
            }
        }
    }

    /// The address of an anchor peer as written; `None` if a problem was reported.
    fn read_anchor_address(
        &self,
        org: &Spanned<OrganizationEntry>,
        entry: &configtx::AnchorPeerEntry,
        place: &Place,
    ) -> Option<HostPort> {
        let port = u16::try_from(entry.port.value).unwrap_or(0);
        let is_complete = is_non_empty(&entry.host) && port != 0;
        if !is_complete {
            let example_host = self
                .bootstrap_peer(org)
                .map_or("peer0.org1.example.com", |peer| &peer.common_name);
            let message = format!(
                "an anchor peer of `{}` has no host or no valid port",
                org.name.value
            );
            let help = format!("write `- {{Host: {example_host}, Port: 7051}}`");
            self.cx
                .report_at(Code::IncompleteAnchorPeer, place, message, help);
            return None;
        }

        let is_host_valid = self.check_host(&entry.host, Role::Peer, place);
        if !is_host_valid {
            return None;
        }
        if self.report_if_misspelt_host(&entry.host, Role::Peer, std::slice::from_ref(org), place) {
            return None;
        }
        Some(HostPort::new(entry.host.value.clone(), port))
    }

    /// Whether a node belongs to the org in whose folder this organization's `MSPDir` is.
    pub(super) fn owns_node(&self, org: &OrganizationEntry, node: NodeId) -> bool {
        self.parse_crypto_store_path(&org.msp_dir)
            .is_some_and(|store_path| store_path.org.id == node.org())
    }

    /// The first peer of an org that is not an anchor peer yet.
    fn first_non_anchor_peer(
        &self,
        org: &OrganizationEntry,
        anchors: &[AnchorPeer],
    ) -> Option<&NodeDraft> {
        let bootstrap_peer = self.bootstrap_peer(org)?;
        let peers = self.orgs[bootstrap_peer.id.org().index()].nodes_with(Role::Peer);
        std::iter::once(bootstrap_peer).chain(peers).find(|peer| {
            anchors
                .iter()
                .all(|anchor| anchor.address.node != Some(peer.id))
        })
    }

    fn bootstrap_peer(&self, org: &OrganizationEntry) -> Option<&NodeDraft> {
        let store_path = self.parse_crypto_store_path(&org.msp_dir)?;
        store_path.org.main_node(Role::Peer)
    }
}

/// Reports an MSP ID that means two different MSPs in one channel. Orderers refuse that ("Attempted
/// to define two different versions of MSP").
pub(super) fn check_unique_msp_ids(cx: &Context<'_>, config: &ChannelConfig) {
    let orgs: Vec<&MemberOrg> = config
        .orgs()
        .map(|(_, org)| org)
        .filter(|org| !org.is_defined_elsewhere())
        .collect();

    for (index, org) in orgs.iter().enumerate() {
        let conflicting_org = orgs[..index]
            .iter()
            .find(|earlier| earlier.msp_id == org.msp_id && earlier.msp != org.msp);
        if let Some(conflicting_org) = conflicting_org {
            let message = format!(
                "the MSP ID `{}` belongs to two different MSPs in one channel",
                org.msp_id
            );
            let mut help =
                "give one of the two orgs another ID: otherwise orderers refuse the channel"
                    .to_owned();
            let is_ordering = |member: &MemberOrg| {
                config
                    .orderer_orgs()
                    .iter()
                    .any(|other| other.msp == member.msp)
            };
            if is_ordering(org) != is_ordering(conflicting_org) {
                help += &format!("; {ONE_MSP_HELP}");
            }
            let places = [&org.place, &conflicting_org.place];
            cx.report_at_both(Code::DuplicateMspId, places, message, help);
        }
    }
}

fn report_duplicate_member(cx: &Context<'_>, member: &MemberOrg, earlier_member: &MemberOrg) {
    let (message, help) = if earlier_member.name == member.name {
        (
            format!("duplicate organization `{}` in one section", member.name),
            "list it only once in `Organizations`; if these are two orgs, give each its own Name",
        )
    } else {
        (
            format!(
                "the organizations `{}` and `{}` have the same MSP ID `{}`",
                earlier_member.name, member.name, member.msp_id
            ),
            "give each organization its own ID",
        )
    };
    let places = [&member.place, &earlier_member.place];
    cx.report_at_both(Code::DuplicateOrg, places, message, help);
}
