//! The identities that act in a channel, and Fabric's evaluation of policies with them.

use crate::channel::config::orgs::{msp_id_of, msp_of, msp_version, sections};
use crate::channel::config::policy::find;
use crate::crypto::{Certificate, ChannelMsp};
use fabkube_model::network::{ImplicitRule, PrincipalRole};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::msp::{
    MspPrincipal, MspRole, OrganizationUnit, PRINCIPAL_IDENTITY, PRINCIPAL_ORGANIZATION_UNIT,
    PRINCIPAL_ROLE, SerializedIdentity,
};
use fabric_proto::policies::{
    ImplicitMetaPolicy, POLICY_IMPLICIT_META, POLICY_SIGNATURE, SignaturePolicy,
    SignaturePolicyEnvelope,
};
use prost::Message;
use std::collections::{BTreeMap, BTreeSet};

/// How many identities of each kind an organization may have at most, for all that fabkube knows.
const MANY: usize = 8;

/// What a project knows about those who use a channel. It contains no secrets.
#[derive(Clone, PartialEq, Message)]
pub struct Known {
    #[prost(message, repeated, tag = "1")]
    pub identities: Vec<Identity>,
    /// The encoded `ApplicationPolicy` of each chaincode, by its name.
    #[prost(btree_map = "string, bytes", tag = "2")]
    pub chaincodes: BTreeMap<String, Vec<u8>>,
}

/// A node or a user of the project.
#[derive(Clone, PartialEq, Message)]
pub struct Identity {
    #[prost(string, tag = "1")]
    pub msp_id: String,
    #[prost(enumeration = "Kind", tag = "2")]
    pub kind: i32,
    /// As PEM.
    #[prost(bytes = "vec", tag = "3")]
    pub certificate: Vec<u8>,
}

/// What an identity is used for, whatever role a channel gives it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, prost::Enumeration)]
#[repr(i32)]
pub enum Kind {
    Client = 0,
    Admin = 1,
    Peer = 2,
    Orderer = 3,
}

/// What has to be assumed about identities that the project does not have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Assumption {
    Nothing,
    /// Each other company has one identity of each kind, with the role for that.
    Usual,
    /// They have many, with any role that their MSP can give them. So do the project's
    /// organizations, for the kinds of which they have none.
    Generous,
}

/// An identity in one configuration.
#[derive(Clone)]
pub(super) struct Actor {
    pub msp_id: String,
    pub kind: Kind,
    /// Empty if the channel does not accept it.
    roles: BTreeSet<PrincipalRole>,
    certificate: Option<Certificate>,
    exists_if: Assumption,
}

/// A configuration with all who may act in it.
pub(super) struct Cast<'a> {
    pub root: &'a ConfigGroup,
    /// The MSP IDs of the members of which the project has no identity.
    pub others: BTreeSet<String>,
    actors: Vec<Actor>,
}

impl<'a> Cast<'a> {
    pub fn new(root: &'a ConfigGroup, known: &[Identity]) -> Self {
        let mut members = BTreeMap::<_, (_, Vec<_>)>::new();
        for path in sections(root) {
            let node = if path[0] == "Orderer" {
                Kind::Orderer
            } else {
                Kind::Peer
            };
            for org in root
                .at(&path)
                .into_iter()
                .flat_map(|section| section.groups.values())
            {
                let member = members.entry(msp_id_of(org).unwrap_or_default());
                member
                    .or_insert((org, vec![Kind::Client, Kind::Admin]))
                    .1
                    .push(node);
            }
        }

        let (mut actors, mut others) = (Vec::new(), BTreeSet::new());
        for (msp_id, (org, kinds)) in members {
            let config = msp_of(org);
            let msp = config
                .as_ref()
                .map(|config| ChannelMsp::new(config, msp_version(root)));
            let own: Vec<_> = known
                .iter()
                .filter(|identity| identity.msp_id == msp_id)
                .collect();
            for kind in kinds.into_iter().collect::<BTreeSet<_>>() {
                let actor = |roles, certificate, exists_if| Actor {
                    msp_id: msp_id.clone(),
                    kind,
                    roles,
                    certificate,
                    exists_if,
                };
                let of_kind = own.iter().filter(|identity| identity.kind() == kind);
                let mut certificates: Vec<_> = of_kind
                    .flat_map(|identity| Certificate::parse(&identity.certificate))
                    .collect();
                if certificates.is_empty() {
                    let roles = |assumption| assumed_roles(msp.as_ref(), kind, assumption);
                    actors.extend(
                        own.is_empty()
                            .then(|| actor(roles(Assumption::Usual), None, Assumption::Usual)),
                    );
                    actors.extend(vec![
                        actor(
                            roles(Assumption::Generous),
                            None,
                            Assumption::Generous
                        );
                        MANY
                    ]);
                }
                // Somebody has the keys of the administrators that an MSP lists.
                let listed = config
                    .iter()
                    .flat_map(|config| &config.admins)
                    .flat_map(|pem| Certificate::parse(pem));
                let is_new = |admin: &Certificate| {
                    certificates
                        .iter()
                        .all(|own| own.key_fingerprint != admin.key_fingerprint)
                };
                let listed: Vec<_> = listed
                    .filter(|admin| kind == Kind::Admin && !own.is_empty() && is_new(admin))
                    .collect();
                let count = certificates.len();
                certificates.extend(listed);
                for (index, certificate) in certificates.into_iter().enumerate() {
                    let roles = msp.iter().flat_map(|msp| msp.roles(&certificate)).collect();
                    let exists_if = if index < count {
                        Assumption::Nothing
                    } else {
                        Assumption::Generous
                    };
                    actors.push(actor(roles, Some(certificate), exists_if));
                }
            }
            others.extend(own.is_empty().then_some(msp_id));
        }
        Self {
            root,
            others,
            actors,
        }
    }

    /// Those of these kinds who exist under an assumption.
    pub fn actors(&self, kinds: &[Kind], assumption: Assumption) -> Vec<&Actor> {
        let exists = |actor: &&Actor| [Assumption::Nothing, assumption].contains(&actor.exists_if);
        self.actors
            .iter()
            .filter(exists)
            .filter(|actor| kinds.contains(&actor.kind))
            .collect()
    }

    /// Whether the signatures of `signers` satisfy a policy. `name` is absolute, or relative to the
    /// group at `path`. Nothing satisfies one that is missing or invalid.
    pub fn satisfies(&self, signers: &[&Actor], path: &[&str], name: &str) -> bool {
        let Some((group, policy)) = find(self.root, path, name) else {
            return false;
        };
        match policy.r#type {
            POLICY_SIGNATURE => SignaturePolicyEnvelope::decode(&*policy.value)
                .is_ok_and(|policy| signs(signers, &policy)),
            // fabric `common/policies/implicitmeta.go`.
            POLICY_IMPLICIT_META => ImplicitMetaPolicy::decode(&*policy.value).is_ok_and(|meta| {
                let below: Vec<_> = self
                    .root
                    .at(&group)
                    .into_iter()
                    .flat_map(|found| found.groups.keys())
                    .collect();
                // A path in place of a name could refer to this policy again.
                let holds = |key: &&&String| {
                    !meta.sub_policy.contains('/')
                        && self.satisfies(signers, &[&group[..], &[key]].concat(), &meta.sub_policy)
                };
                let rules = [ImplicitRule::Any, ImplicitRule::All, ImplicitRule::Majority];
                let rule = rules.into_iter().find(|rule| *rule as i32 == meta.rule);
                rule.is_some_and(|rule| {
                    below.iter().filter(holds).count() >= rule.needed(below.len())
                })
            }),
            _ => false,
        }
    }
}

/// `msp` is `None` for Idemix, whose credentials state their roles.
fn assumed_roles(
    msp: Option<&ChannelMsp<'_>>,
    kind: Kind,
    assumption: Assumption,
) -> BTreeSet<PrincipalRole> {
    use PrincipalRole::{Admin, Client, Member, Orderer, Peer};
    let (usual, possible): (_, &[_]) = match kind {
        Kind::Client => (Client, &[]),
        Kind::Admin => (Admin, &[Client]),
        Kind::Peer => (Peer, &[]),
        // Before Fabric 1.4.3, there was no role for them.
        Kind::Orderer => (Orderer, &[Client, Peer]),
    };
    let possible = possible
        .iter()
        .copied()
        .filter(|_| assumption == Assumption::Generous);
    let roles = possible
        .chain([usual])
        .filter(|role| *role == Admin || msp.is_none_or(|msp| msp.defines(*role)));
    roles.chain([Member]).collect()
}

/// Whether the signatures of `signers` satisfy a signature policy.
pub(super) fn signs(signers: &[&Actor], policy: &SignaturePolicyEnvelope) -> bool {
    let mut unused = signers.to_vec();
    policy
        .rule
        .as_ref()
        .is_some_and(|rule| consume(rule, &policy.identities, &mut unused))
}

/// Each signature counts once, for the first principal that it fits, even if the gate of that
/// principal already holds (fabric `common/cauthdsl/cauthdsl.go`).
fn consume(rule: &SignaturePolicy, principals: &[MspPrincipal], unused: &mut Vec<&Actor>) -> bool {
    if let Some(gate) = &rule.n_out_of {
        let holds = |rule: &&SignaturePolicy| {
            let mut left = unused.clone();
            consume(rule, principals, &mut left)
                .then(|| *unused = left)
                .is_some()
        };
        return gate.rules.iter().filter(holds).count() >= usize::try_from(gate.n).unwrap_or(0);
    }
    let principal = rule
        .signed_by
        .and_then(|index| principals.get(usize::try_from(index).ok()?));
    let signer =
        principal.and_then(|principal| unused.iter().position(|actor| actor.is(principal)));
    signer.map(|index| unused.remove(index)).is_some()
}

impl Actor {
    /// A consenter of BFT, whose certificate the configuration has.
    pub fn consenter(root: &ConfigGroup, msp_id: &str, pem: &[u8]) -> Self {
        let orgs = root
            .at(&["Orderer"])
            .into_iter()
            .flat_map(|section| section.groups.values());
        let config = orgs.filter_map(msp_of).find(|config| config.name == msp_id);
        let certificate = Certificate::parse(pem).ok();
        let both = config.as_ref().zip(certificate.as_ref());
        let roles = both.map(|(config, certificate)| {
            ChannelMsp::new(config, msp_version(root)).roles(certificate)
        });
        Self {
            msp_id: msp_id.to_owned(),
            kind: Kind::Orderer,
            roles: roles.unwrap_or_default(),
            certificate,
            exists_if: Assumption::Nothing,
        }
    }

    fn is(&self, principal: &MspPrincipal) -> bool {
        let (bytes, own) = (&*principal.principal, self.certificate.as_ref());
        let may_be_anyone = own.is_none() && self.exists_if == Assumption::Generous;
        let fits = match principal.principal_classification {
            PRINCIPAL_ROLE => MspRole::decode(bytes).is_ok_and(|wanted| {
                wanted.msp_identifier == self.msp_id
                    && self.roles.iter().any(|role| *role as i32 == wanted.role)
            }),
            PRINCIPAL_ORGANIZATION_UNIT => OrganizationUnit::decode(bytes).is_ok_and(|unit| {
                let is_in =
                    |own: &Certificate| own.units.contains(&unit.organizational_unit_identifier);
                unit.msp_identifier == self.msp_id && (may_be_anyone || own.is_some_and(is_in))
            }),
            PRINCIPAL_IDENTITY => SerializedIdentity::decode(bytes).is_ok_and(|identity| {
                let is_same = |own: &Certificate| {
                    Certificate::parse(&identity.id_bytes).is_ok_and(|other| other.is_same_as(own))
                };
                identity.mspid == self.msp_id && (may_be_anyone || own.is_some_and(is_same))
            }),
            _ => may_be_anyone,
        };
        fits && !self.roles.is_empty()
    }
}
