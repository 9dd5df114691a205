//! The orgs in a channel's configuration: their MSPs, endpoints and anchor peers.

use super::consenters::join_with_and;
use super::policies::Group;
use super::{HostFallback, Reader, keys};
use crate::diag::{Code, Place, Problem};
use crate::input::configtx::{self, OrganizationEntry};
use crate::input::{given, given_text, place_or};
use crate::network::resolve::context::Context;
use crate::network::resolve::reach::hosts::ResolvedHost;
use crate::network::resolve::roster::drafts::NodeDraft;
use crate::network::{
    AnchorPeer, ChannelConfig, CreatedBy, HostPort, MemberOrg, MspSource, NodeId, OrgKind, Policy,
    PrincipalRole, Role,
};
use crate::yaml::Spanned;

/// The section of a profile that lists orgs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Section {
    Orderer,
    /// The Application section, with the way in which its channel is created.
    Application(CreatedBy),
    Consortium,
}

impl Reader<'_> {
    /// Reads the organizations of a profile's section, in their order. Reports and leaves out
    /// invalid ones and duplicates, although Fabric silently uses the last one with a name.
    pub(super) fn member_orgs(
        &self,
        orgs: &[Spanned<OrganizationEntry>],
        section: Section,
    ) -> Vec<MemberOrg> {
        let mut members: Vec<MemberOrg> = Vec::new();
        for org in orgs {
            let Some(member) = self.member(org, section) else {
                continue;
            };
            let duplicate = members.iter().find(|known| {
                known.name == member.name
                    || (known.msp_id == member.msp_id
                        && known.foreign.is_none()
                        && member.foreign.is_none())
            });
            if let Some(known) = duplicate {
                let (message, help) = if known.name == member.name {
                    (
                        format!("duplicate organization `{}` in one section", member.name),
                        "list it only once in `Organizations`; if these are two orgs, give each \
                         its own Name",
                    )
                } else {
                    let both = format!("`{}` and `{}`", known.name, member.name);
                    (
                        format!(
                            "the organizations {both} have the same MSP ID `{}`",
                            member.msp_id
                        ),
                        "give each organization its own ID",
                    )
                };
                let places = [&member.place, &known.place];
                self.cx
                    .report_at_both(Code::DuplicateOrg, places, message, help);
                continue;
            }
            members.push(member);
        }
        members
    }

    /// Reads one organization of a profile's section; `None` if it is incomplete or its MSP is
    /// invalid, which is reported.
    pub(super) fn member(
        &self,
        org: &Spanned<OrganizationEntry>,
        section: Section,
    ) -> Option<MemberOrg> {
        let name_or_id = if given(&org.name) { &org.name } else { &org.id };
        let place = place_or(name_or_id, &org.place);
        let foreign = Self::foreign(org);
        let needed = [
            ("Name", given(&org.name)),
            ("ID", foreign.is_some() || given(&org.id)),
            ("MSPDir", foreign.is_some() || given(&org.msp_dir)),
        ];
        let missing: Vec<&str> = needed
            .into_iter()
            .filter_map(|(key, given)| (!given).then_some(key))
            .collect();
        if !missing.is_empty() {
            let message = format!("an organization lacks {}", join_with_and(&missing));
            let help = "every organization needs Name, ID and MSPDir";
            self.cx.report_at(Code::IncompleteOrg, place, message, help);
            return None;
        }
        keys::check_key(self.cx, &org.name, "organization");
        let msp = self.msp_source(org)?;
        let policies = if foreign.is_some() {
            Vec::new()
        } else {
            self.policies_of(org, place)
        };
        let mut orderer_endpoints = Vec::new();
        let mut anchor_peers = Vec::new();
        match section {
            Section::Orderer => {
                for text in &org.orderer_endpoints {
                    orderer_endpoints.extend(self.endpoint(text, std::slice::from_ref(org)));
                }
            }
            Section::Application(_) => anchor_peers = self.anchor_peers(org),
            Section::Consortium => {}
        }
        Some(MemberOrg {
            name: org.name.value.clone(),
            msp_id: org.id.value.clone(),
            msp,
            msp_dir: self.path(&org.msp_dir),
            policies,
            orderer_endpoints,
            anchor_peers,
            foreign,
            place: place.clone(),
        })
    }

    fn policies_of(&self, org: &OrganizationEntry, place: &Place) -> Vec<(String, Policy)> {
        let whose = format!("the organization `{}`", org.name.value);
        // Fabric 1.4 looks for exactly this word, and treats any other as a member.
        let is_admin = given_text(&org.admin_principal).is_none_or(|who| who.value == "Role.ADMIN");
        let admin = if is_admin {
            PrincipalRole::Admin
        } else {
            PrincipalRole::Member
        };
        let group = Group::Org {
            msp_id: &org.id,
            admin,
        };
        self.policies(org.policies.as_ref(), &whose, group, place)
    }

    /// Where `SkipAsForeign` is set, if it is. It leaves out the org's definition: an update keeps
    /// the one of the channel, a transaction needs none, but a genesis block does.
    pub(super) fn foreign(org: &OrganizationEntry) -> Option<Place> {
        org.skip_as_foreign
            .as_ref()
            .filter(|foreign| foreign.value)
            .map(|foreign| foreign.place.clone())
    }

    fn msp_source(&self, org: &OrganizationEntry) -> Option<MspSource> {
        match given_text(&org.msp_type) {
            Some(kind) if kind.value == "idemix" => {
                Some(MspSource::Idemix(self.path(&org.msp_dir)))
            }
            Some(kind) if kind.value != "bccsp" => {
                let message = format!("unknown MSPType `{kind}`");
                let help = "write `bccsp` or `idemix`";
                self.cx
                    .report_at(Code::UnknownMspType, &kind.place, message, help);
                None
            }
            _ if self.is_misspelt_dir(org) => None,
            _ => Some(match self.in_store(&org.msp_dir) {
                Some(found) if found.is_msp() => MspSource::Org(found.org.id),
                _ => MspSource::Folder(self.path(&org.msp_dir)),
            }),
        }
    }

    /// Whether the Application section has only the orderers' MSP of a company that also has peers.
    /// If so, it is reported: the peers cannot join, because their certificates come from other
    /// CAs.
    pub(super) fn has_peers_of_other_cas(&self, application: &[MemberOrg]) -> bool {
        let before = self.cx.mark();
        for member in application {
            let draft = member.org().map(|id| &self.orgs[id.index()]);
            let Some(ordering) = draft.filter(|org| org.kind == OrgKind::Orderer) else {
                continue;
            };
            let Some(peers) = self
                .orgs
                .iter()
                .find(|org| org.has_peers() && org.domain == ordering.domain)
            else {
                continue;
            };
            if application
                .iter()
                .any(|known| known.org() == Some(peers.id))
            {
                continue;
            }
            let message = format!(
                "peers of `{}` cannot join as `{}`: its `MSPDir` belongs to the orderers, which \
                 have another CA",
                peers.short_name, member.name
            );
            let dir = peers.kind.dir(&peers.domain);
            let help = format!(
                "add an organization for the peers, with its own `ID` and `MSPDir: \
                 crypto-config/{}/msp`",
                dir.display()
            );
            self.cx
                .report_at(Code::NotAMember, &member.place, message, help);
        }
        !self.cx.errors_since(before).is_empty()
    }

    fn anchor_peers(&self, org: &Spanned<OrganizationEntry>) -> Vec<AnchorPeer> {
        let mut anchors: Vec<AnchorPeer> = Vec::new();
        for entry in &org.anchor_peers {
            let place = place_or(&entry.host, &entry.place);
            let Some(written) = self.anchor_address(org, entry, place) else {
                continue;
            };
            let meaning = self.hosts.meaning(&written, Role::Peer);
            let guess = match meaning {
                // The files were written for a single machine, so a peer of this org is meant.
                ResolvedHost::Loopback => self.first_peer(org),
                // Such a host is usually the name of another deployment's Service. The names of
                // PIVT's Services are excluded, because they say which node they mean.
                ResolvedHost::Unknown
                    if !written.host.contains('.')
                        && !written.host.starts_with("hlf-")
                        && !self.cx.is_as_written() =>
                {
                    self.next_peer(org, &anchors)
                }
                _ => None,
            };
            if let Some(peer) = guess {
                let message = "unknown anchor peers are treated as peers of their orgs";
                let problem = Problem::new(Code::GuessedAnchorPeer, message)
                    .at(place)
                    .help("write the names of these peers as `Host`");
                let both = format!("`{written}` as `{}`", peer.common_name);
                self.cx.report_listed(problem, &both);
                let address = self.resolved(written, Some(peer.id));
                anchors.push(AnchorPeer { address });
                continue;
            }
            let address = match meaning {
                ResolvedHost::OtherNamespace(peer) if self.owns_node(org, peer) => {
                    self.warn_of_other_namespace(&written.host, peer, HostFallback::Ours, place);
                    self.resolved(written, Some(peer))
                }
                _ => self.address(written, Role::Peer, place),
            };
            anchors.push(AnchorPeer { address });
        }
        anchors
    }

    /// The address of an anchor peer as written; `None` if a problem was reported.
    fn anchor_address(
        &self,
        org: &Spanned<OrganizationEntry>,
        entry: &configtx::AnchorPeerEntry,
        place: &Place,
    ) -> Option<HostPort> {
        let port = u16::try_from(entry.port.value).unwrap_or(0);
        if !given(&entry.host) || port == 0 {
            let host = self
                .first_peer(org)
                .map_or("peer0.org1.example.com", |peer| &peer.common_name);
            let message = format!(
                "an anchor peer of `{}` has no host or no valid port",
                org.name.value
            );
            let help = format!("write `- {{Host: {host}, Port: 7051}}`");
            self.cx
                .report_at(Code::IncompleteAnchorPeer, place, message, help);
            return None;
        }
        if !self.check_host(&entry.host, Role::Peer, place)
            || self.is_misspelt(&entry.host, Role::Peer, std::slice::from_ref(org), place)
        {
            return None;
        }
        Some(HostPort::new(entry.host.value.clone(), port))
    }

    /// Whether a node belongs to the org in whose folder this organization's `MSPDir` is.
    pub(super) fn owns_node(&self, org: &OrganizationEntry, node: NodeId) -> bool {
        self.in_store(&org.msp_dir)
            .is_some_and(|found| found.org.id == node.org())
    }

    /// The first peer of an org that is not an anchor peer yet.
    fn next_peer(&self, org: &OrganizationEntry, anchors: &[AnchorPeer]) -> Option<&NodeDraft> {
        let first = self.first_peer(org)?;
        let peers = &self.orgs[first.id.org().index()].nodes;
        std::iter::once(first).chain(peers).find(|peer| {
            anchors
                .iter()
                .all(|anchor| anchor.address.node != Some(peer.id))
        })
    }

    fn first_peer(&self, org: &OrganizationEntry) -> Option<&NodeDraft> {
        let found = self.in_store(&org.msp_dir)?;
        found.org.bootstrap().filter(|node| node.role == Role::Peer)
    }
}

/// Reports an MSP ID that means two different MSPs in one channel. Orderers refuse that ("Attempted
/// to define two different versions of MSP").
pub(super) fn check_same_msps(cx: &Context<'_>, config: &ChannelConfig) {
    let orgs: Vec<&MemberOrg> = config
        .orgs()
        .map(|(_, org)| org)
        .filter(|org| org.foreign.is_none())
        .collect();
    for (i, member) in orgs.iter().enumerate() {
        let other = orgs[..i]
            .iter()
            .find(|other| other.msp_id == member.msp_id && other.msp != member.msp);
        if let Some(other) = other {
            let message = format!(
                "the MSP ID `{}` belongs to two different MSPs in one channel",
                member.msp_id
            );
            let help = "give one of the two orgs another ID: otherwise orderers refuse the channel";
            let places = [&member.place, &other.place];
            cx.report_at_both(Code::DuplicateMspId, places, message, help);
        }
    }
}
