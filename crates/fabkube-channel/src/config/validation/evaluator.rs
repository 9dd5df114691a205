//! The identities that act in a channel, and the principals that they fit.

use crate::config::orgs::{msp_id_of, msp_of, msp_version, orgs_in, orgs_with_paths};
use crate::config::policy::{decode_rule, resolve_policy};
use fabkube_crypto::{Certificate, ChannelMsp, OwnCertificates};
use fabkube_network::{PrincipalRole, Rule};
use fabkube_project::memo::Memo;
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::msp::{
    MspPrincipal, MspRole, OrganizationUnit, PRINCIPAL_IDENTITY, PRINCIPAL_ORGANIZATION_UNIT,
    PRINCIPAL_ROLE, SerializedIdentity,
};
use fabric_proto::peer::ApplicationPolicy;
use fabric_proto::policies::{POLICY_SIGNATURE, Policy, SignaturePolicyEnvelope};
use prost::Message;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// How many identities of each kind [`Assumption::ManyOfEachKind`] gives an organization.
const ASSUMED_IDENTITY_COUNT: usize = 8;

/// The prefix, before its name, of the key of the requirement that a chaincode can be endorsed.
pub(super) const CHAINCODE_KEY_PREFIX: &str = "chaincode ";

/// The project's identities and endorsement policies, with which a channel's configuration is
/// tried. It contains no secrets.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct ValidationInputs {
    /// The project's nodes and users that act in the channel.
    #[prost(message, repeated, tag = "1")]
    pub identities: Vec<Identity>,
    /// The encoded `ApplicationPolicy` of each chaincode, by its name.
    #[prost(btree_map = "string, bytes", tag = "2")]
    pub chaincodes: BTreeMap<String, Vec<u8>>,
}

impl ValidationInputs {
    /// The chaincode that the requirement with this key is about, if it has a signature policy.
    /// Other chaincodes endorse by a policy in configtx.yaml.
    pub(super) fn chaincode_with_own_policy<'k>(&self, key: &'k str) -> Option<&'k str> {
        let chaincode = key.strip_prefix(CHAINCODE_KEY_PREFIX)?;
        let policy = ApplicationPolicy::decode(self.chaincodes.get(chaincode)?.as_slice()).ok()?;
        policy.signature_policy.is_some().then_some(chaincode)
    }
}

/// A node or a user of the project.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Identity {
    #[prost(string, tag = "1")]
    pub msp_id: String,
    /// The number of the [`IdentityKind`].
    #[prost(enumeration = "IdentityKind", tag = "2")]
    pub kind: i32,
    /// The identity's signing certificate, as PEM.
    #[prost(bytes = "vec", tag = "3")]
    pub certificate: Vec<u8>,
}

/// What an identity is used for, whatever role a channel gives it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, prost::Enumeration)]
#[repr(i32)]
pub enum IdentityKind {
    Client = 0,
    Admin = 1,
    Peer = 2,
    Orderer = 3,
}

/// What has to be assumed about identities that the project does not have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Assumption {
    /// Only the project's own identities exist.
    ProjectOnly,
    /// Each other company has one identity of each kind, with the usual role for that kind.
    OneOfEachKind,
    /// Each other company has many identities of each kind, with any role that its MSP can give
    /// them. So do the project's organizations, for the kinds of which they have none.
    ManyOfEachKind,
}

/// A real or assumed identity, with the roles that one configuration gives it.
#[derive(Clone)]
pub(super) struct ChannelSigner {
    pub msp_id: String,
    pub kind: IdentityKind,
    /// The roles that the channel gives the identity. Empty if the channel does not accept it.
    roles: BTreeSet<PrincipalRole>,
    certificate: Option<Certificate>,
    assumption: Assumption,
}

/// Evaluates the policies of one configuration with all real and assumed identities that may act in
/// it.
pub(super) struct PolicyEvaluator<'a> {
    /// The root group of the configuration: `/Channel`.
    pub root: &'a ConfigGroup,
    /// The MSP IDs of the members of which the project has no identity.
    pub external_msp_ids: BTreeSet<String>,
    /// The cache of parsed certificates.
    pub certificates: &'a OwnCertificates<'a>,
    signers: Vec<ChannelSigner>,
    /// The rules of the policies that were evaluated, by policy name. They are cached because a
    /// policy can have a part for each organization.
    rule_cache: Memo<String, Rc<Rule<Rc<DecodedPrincipal>>>>,
}

/// An organization in a configuration. It can be in several sections.
struct Member<'a> {
    group: &'a ConfigGroup,
    /// The kinds of identities that act for it.
    identity_kinds: BTreeSet<IdentityKind>,
}

impl<'a> PolicyEvaluator<'a> {
    pub(super) fn new(
        root: &'a ConfigGroup,
        identities: &[Identity],
        certificates: &'a OwnCertificates<'a>,
    ) -> Self {
        let mut members = BTreeMap::new();
        for (path, group) in orgs_with_paths(root) {
            let msp_id = msp_id_of(group).unwrap_or_default();
            let member = members.entry(msp_id).or_insert(Member {
                group,
                identity_kinds: [IdentityKind::Client, IdentityKind::Admin].into(),
            });
            let section = path[0].as_str();
            member.identity_kinds.insert(match section {
                "Orderer" => IdentityKind::Orderer,
                _ => IdentityKind::Peer,
            });
        }

        let mut evaluator = Self {
            root,
            external_msp_ids: BTreeSet::new(),
            certificates,
            signers: Vec::new(),
            rule_cache: Memo::new(),
        };
        for (msp_id, member) in &members {
            evaluator.add_member(msp_id, member, identities);
        }
        evaluator
    }

    /// Adds the identities of a member that the project has, and those that may exist elsewhere.
    fn add_member(&mut self, msp_id: &str, member: &Member<'_>, identities: &[Identity]) {
        let msp_config = msp_of(member.group);
        let msp = msp_config.as_ref().map(|msp_config| {
            ChannelMsp::new(msp_config, msp_version(self.root), self.certificates)
        });
        let certified_roles = |certificate: &Certificate| {
            msp.as_ref()
                .map(|msp| msp.roles(certificate))
                .unwrap_or_default()
        };

        let member_identities: Vec<_> = identities
            .iter()
            .filter(|identity| identity.msp_id == msp_id)
            .collect();
        let is_external = member_identities.is_empty();
        if is_external {
            self.external_msp_ids.insert(msp_id.to_owned());
        }

        for &kind in &member.identity_kinds {
            let certified_signer = |certificate: Certificate, assumption| ChannelSigner {
                msp_id: msp_id.to_owned(),
                kind,
                roles: certified_roles(&certificate),
                certificate: Some(certificate),
                assumption,
            };
            let assumed_signer = |assumption| ChannelSigner {
                msp_id: msp_id.to_owned(),
                kind,
                roles: assumed_roles(msp.as_ref(), kind, assumption),
                certificate: None,
                assumption,
            };

            let project_certificates: Vec<_> = member_identities
                .iter()
                .filter(|identity| identity.kind() == kind)
                .filter_map(|identity| self.certificates.get_or_parse(&identity.certificate))
                .collect();
            // The MSP may list administrators whose keys are kept outside the project.
            let admins_outside_project = match &msp_config {
                Some(msp_config) if kind == IdentityKind::Admin && !is_external => {
                    let admins = msp_config.admins.iter();
                    let has_project_key = |admin: &Certificate| {
                        let mut certificates = project_certificates.iter();
                        certificates.any(|own| own.key_fingerprint == admin.key_fingerprint)
                    };
                    admins
                        .filter_map(|pem| self.certificates.get_or_parse(pem))
                        .filter(|admin| !has_project_key(admin))
                        .collect()
                }
                _ => Vec::new(),
            };

            let signers = &mut self.signers;
            if is_external {
                signers.push(assumed_signer(Assumption::OneOfEachKind));
            }
            if project_certificates.is_empty() {
                let signer = assumed_signer(Assumption::ManyOfEachKind);
                signers.extend(std::iter::repeat_n(signer, ASSUMED_IDENTITY_COUNT));
            }
            for certificate in project_certificates {
                signers.push(certified_signer(certificate, Assumption::ProjectOnly));
            }
            // The project cannot sign for these, so they count only under the widest assumption.
            for certificate in admins_outside_project {
                signers.push(certified_signer(certificate, Assumption::ManyOfEachKind));
            }
        }
    }

    /// The signers of these kinds that exist under an assumption.
    pub(super) fn signers(
        &self,
        kinds: &[IdentityKind],
        assumption: Assumption,
    ) -> Vec<&ChannelSigner> {
        self.signers
            .iter()
            .filter(|signer| [Assumption::ProjectOnly, assumption].contains(&signer.assumption))
            .filter(|signer| kinds.contains(&signer.kind))
            .collect()
    }

    /// Whether the signature of one signer satisfies all these policies.
    pub(super) fn signer_satisfies_all(&self, signer: &ChannelSigner, policies: &[&str]) -> bool {
        policies
            .iter()
            .all(|policy| self.satisfies(&[signer], policy))
    }

    /// Whether the signatures of `signers` satisfy a policy. `policy_path` is absolute, or relative
    /// to `/Channel`. Nothing satisfies one that is missing or invalid.
    pub(super) fn satisfies(&self, signers: &[&ChannelSigner], policy_path: &str) -> bool {
        let signature_policy_to_rule = |policy: &Policy| {
            if policy.r#type == POLICY_SIGNATURE
                && let Ok(envelope) = SignaturePolicyEnvelope::decode(policy.value.as_slice())
            {
                decode_signature_rule(&envelope)
            } else {
                Rule::unsatisfiable()
            }
        };
        let rule = self.rule_cache.get_or_compute(policy_path, || {
            let base_path = &[];
            resolve_policy(self.root, base_path, policy_path, &signature_policy_to_rule).into()
        });

        let missing_principals = rule.missing_principals(signers, |signer, principal| {
            signer.matches_principal(principal)
        });
        missing_principals.is_none()
    }
}

/// The roles that an assumed identity of this kind has. `x509_msp` is `None` for Idemix, whose
/// credentials state their roles.
fn assumed_roles(
    x509_msp: Option<&ChannelMsp<'_>>,
    kind: IdentityKind,
    assumption: Assumption,
) -> BTreeSet<PrincipalRole> {
    use PrincipalRole::{Admin, Client, Member, Orderer, Peer};
    let (usual_role, other_possible_roles): (_, &[_]) = match kind {
        IdentityKind::Client => (Client, &[]),
        IdentityKind::Admin => (Admin, &[Client]),
        IdentityKind::Peer => (Peer, &[]),
        // Before Fabric 1.4.3 added the orderer role, orderers were clients or peers.
        IdentityKind::Orderer => (Orderer, &[Client, Peer]),
    };

    let mut roles = BTreeSet::from([usual_role]);
    if assumption == Assumption::ManyOfEachKind {
        roles.extend(other_possible_roles);
    }
    // An MSP without NodeOUs still has administrators: those in `admincerts`.
    roles.retain(|role| {
        *role == Admin || x509_msp.is_none_or(|x509_msp| x509_msp.defines_role(*role))
    });
    roles.insert(Member);
    roles
}

/// Whether the signatures of `signers` satisfy a signature policy.
pub(super) fn satisfies_signature_policy(
    signers: &[&ChannelSigner],
    policy: &SignaturePolicyEnvelope,
) -> bool {
    decode_signature_rule(policy)
        .missing_principals(signers, |signer, principal| {
            signer.matches_principal(principal)
        })
        .is_none()
}

/// Decodes a signature policy into a rule. Nothing satisfies an invalid one. The principals are
/// shared, because a policy can name a huge one many times.
fn decode_signature_rule(policy: &SignaturePolicyEnvelope) -> Rule<Rc<DecodedPrincipal>> {
    let principals: Vec<_> = policy
        .identities
        .iter()
        .map(DecodedPrincipal::decode)
        .map(Rc::new)
        .collect();
    let rule = policy.rule.clone().unwrap_or_default();
    decode_rule(&rule, &|index| principals.get(index).cloned()).unwrap_or_else(Rule::unsatisfiable)
}

impl ChannelSigner {
    /// An assumed member of an MSP with one role.
    pub(super) fn with_role(msp_id: &str, kind: IdentityKind, role: PrincipalRole) -> Self {
        Self {
            msp_id: msp_id.to_owned(),
            kind,
            roles: [PrincipalRole::Member, role].into(),
            certificate: None,
            assumption: Assumption::OneOfEachKind,
        }
    }

    pub(super) fn has_role(&self, role: PrincipalRole) -> bool {
        self.roles.contains(&role)
    }

    /// The signer for a BFT consenter, from its signing certificate `pem` in the configuration.
    pub(super) fn for_consenter(evaluator: &PolicyEvaluator<'_>, msp_id: &str, pem: &[u8]) -> Self {
        let channel_group = evaluator.root;
        let msp_config = orgs_in(channel_group, "Orderer")
            .filter_map(msp_of)
            .find(|msp_config| msp_config.name == msp_id);
        let certificate = evaluator.certificates.get_or_parse(pem);
        let roles = match (&msp_config, &certificate) {
            (Some(msp_config), Some(certificate)) => ChannelMsp::new(
                msp_config,
                msp_version(channel_group),
                evaluator.certificates,
            )
            .roles(certificate),
            _ => BTreeSet::new(),
        };

        Self {
            msp_id: msp_id.to_owned(),
            kind: IdentityKind::Orderer,
            roles,
            certificate,
            assumption: Assumption::ProjectOnly,
        }
    }

    /// Whether the channel accepts this identity in any role.
    pub(super) fn is_valid(&self) -> bool {
        !self.roles.is_empty()
    }

    /// Whether this identity is only assumed to exist, because the project does not have it.
    pub(super) fn is_assumed(&self) -> bool {
        self.assumption != Assumption::ProjectOnly
    }

    fn matches_principal(&self, principal: &DecodedPrincipal) -> bool {
        let certificate = self.certificate.as_ref();
        // Among many assumed identities, one can have whichever certificate the principal needs.
        let may_have_any_certificate =
            certificate.is_none() && self.assumption == Assumption::ManyOfEachKind;
        let is_match = match principal {
            DecodedPrincipal::Role(msp_role) => {
                msp_role.msp_identifier == self.msp_id
                    && self.roles.iter().any(|role| *role as i32 == msp_role.role)
            }
            DecodedPrincipal::OrganizationalUnit(unit) => {
                let is_in_unit = certificate.is_some_and(|certificate| {
                    certificate
                        .organizational_units
                        .contains(&unit.organizational_unit_identifier)
                });
                unit.msp_identifier == self.msp_id && (may_have_any_certificate || is_in_unit)
            }
            DecodedPrincipal::Identity(identity) => {
                let is_principal_cert = |certificate: &Certificate| {
                    Certificate::parse(&identity.id_bytes)
                        .is_ok_and(|principal_cert| principal_cert.is_same_as(certificate))
                };
                identity.mspid == self.msp_id
                    && (may_have_any_certificate || certificate.is_some_and(is_principal_cert))
            }
            DecodedPrincipal::Other => may_have_any_certificate,
            DecodedPrincipal::Invalid => false,
        };
        is_match && self.is_valid()
    }
}

/// A decoded [`MspPrincipal`].
enum DecodedPrincipal {
    Role(MspRole),
    OrganizationalUnit(OrganizationUnit),
    Identity(SerializedIdentity),
    Other,
    Invalid,
}

impl DecodedPrincipal {
    fn decode(principal: &MspPrincipal) -> Self {
        let bytes = principal.principal.as_slice();
        let decoded = match principal.principal_classification {
            PRINCIPAL_ROLE => MspRole::decode(bytes).map(Self::Role),
            PRINCIPAL_ORGANIZATION_UNIT => {
                OrganizationUnit::decode(bytes).map(Self::OrganizationalUnit)
            }
            PRINCIPAL_IDENTITY => SerializedIdentity::decode(bytes).map(Self::Identity),
            _ => Ok(Self::Other),
        };
        decoded.unwrap_or(Self::Invalid)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fabkube_fs::testing::{read, repository};

    #[test]
    fn only_a_valid_identity_in_a_unit_signs_for_it() {
        let file = "tests/fixtures/samples/crypto-config/peerOrganizations/org1.example.com/users/\
                    User1@org1.example.com/msp/signcerts/User1@org1.example.com-cert.pem";
        let mut signer = ChannelSigner {
            msp_id: "Org1MSP".into(),
            kind: IdentityKind::Client,
            roles: [PrincipalRole::Member].into(),
            certificate: Certificate::parse(&read(&repository().join(file)).unwrap()).ok(),
            assumption: Assumption::ProjectOnly,
        };
        let unit = |name: &str| {
            DecodedPrincipal::OrganizationalUnit(OrganizationUnit {
                msp_identifier: "Org1MSP".into(),
                organizational_unit_identifier: name.into(),
                ..OrganizationUnit::default()
            })
        };
        assert!(signer.matches_principal(&unit("client")));
        assert!(!signer.matches_principal(&unit("audit")));
        signer.roles.clear();
        assert!(!signer.matches_principal(&unit("client")));
    }
}
