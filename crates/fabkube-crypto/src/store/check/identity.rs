//! Checks what Fabric and Go require of members' certificates besides issuer and dates, including
//! what Fabric checks only when an identity is used (`fabric/msp/mspimplvalidate.go`).

use super::{OrgCheck, downgraded_if_user, reissue_help};
use crate::msp::chains::ChainError;
use crate::msp::ou_config::OuIdentifier;
use crate::store::layout;
use crate::store::missing::PublicFile;
use crate::store::reader::{StoredMember, StoredPair};
use crate::x509::certificate::{Certificate, KeyKind};
use crate::x509::profile::{Member, Usage};
use fabkube_diagnostics::{Code, Problem, help_with_new_network_hint};
use fabkube_network::{PrincipalRole, Role};

impl OrgCheck<'_> {
    /// A problem with a member's certificate.
    fn member_problem(
        &self,
        member: Member<'_>,
        pair: &StoredPair,
        code: Code,
        message: String,
    ) -> Problem {
        downgraded_if_user(member, Problem::new(code, message).at(&self.place(pair)))
    }

    /// The problem of an identity with a type of key that this Fabric version cannot sign with.
    pub(super) fn key_kind_problem(
        &self,
        member: Member<'_>,
        pair: &StoredPair,
    ) -> Option<Problem> {
        let certificate = pair.certificate()?;
        let reason = match &certificate.key_kind {
            KeyKind::Ecdsa(_) => return None,
            // Fabric can sign with RSA up to 1.4, and with Ed25519 since 3.0 (`fabric/bccsp/sw`).
            KeyKind::Rsa(_) if self.fabric_version.major < 2 => return None,
            KeyKind::Ed25519 if self.fabric_version.major >= 3 => return None,
            KeyKind::Ed25519 => format!("which Fabric {} does not support", self.fabric_version),
            KeyKind::Rsa(_) | KeyKind::Other(_) => {
                "but Fabric signs only with ECDSA keys".to_owned()
            }
        };

        let message = format!(
            "the identity of `{}` has a key of type {}, {reason}",
            certificate.common_name, certificate.key_kind
        );
        let problem = self.member_problem(member, pair, Code::UnsupportedKeyType, message);
        Some(problem.help(help_with_new_network_hint(
            "have the CA issue a certificate for a new ECDSA P-256 key; only TLS certificates may \
             use other types",
        )))
    }

    /// The problem of a certificate whose extended key usages lack one that its holder needs.
    pub(super) fn extended_usage_problem(
        &self,
        member: Member<'_>,
        pair: &StoredPair,
        usage: Usage,
    ) -> Option<Problem> {
        let certificate = pair.certificate()?;
        let extended_usage = certificate.extended_usage?;
        let detail = match (usage, member) {
            (Usage::Identity, _) if !extended_usage.has_server_auth => {
                "has extended key usages, but not `serverAuth`, so Fabric rejects it"
            }
            (Usage::Tls, _) if member.is_server() && !extended_usage.has_server_auth => {
                "lacks the extended key usage `serverAuth`, so nobody can connect to it"
            }
            (Usage::Tls, Member::Node(node))
                if node.role == Role::Orderer && !extended_usage.has_client_auth =>
            {
                "lacks the extended key usage `clientAuth`, which orderers need to connect to each \
                 other"
            }
            (Usage::Tls, Member::User(_)) if !extended_usage.has_client_auth => {
                "lacks the extended key usage `clientAuth`"
            }
            _ => return None,
        };

        let cert_kind = match usage {
            Usage::Identity => "identity",
            Usage::Tls => "TLS certificate",
        };
        let message = format!("the {cert_kind} of `{}` {detail}", certificate.common_name);
        let problem = self.member_problem(member, pair, Code::MissingKeyUsages, message);
        Some(problem.help(reissue_help(member)))
    }

    /// Checks an identity as the org's MSP does: it needs exactly one chain to a root, and one role
    /// by its OUs.
    pub(super) fn chain_or_role_problem(
        &self,
        member: Member<'_>,
        pair: &StoredPair,
    ) -> Option<Problem> {
        let certificate = pair.certificate()?;
        match self.authorities.unique_chain(certificate) {
            Ok(chain) => {
                let [_leaf, issuer, ..] = chain.as_slice() else {
                    return None;
                };
                self.role_ou_problem(member, pair, issuer)
            }
            // `unknown_issuer_problem` reports this.
            Err(ChainError::UnknownIssuer) => None,
            Err(error) => {
                let message = format!("the identity of {}", error.message(certificate));
                let help = match error {
                    ChainError::MultipleChains(_) => error.help().into(),
                    _ => reissue_help(member),
                };
                let problem = self.member_problem(member, pair, error.code(), message);
                Some(problem.help(help))
            }
        }
    }

    /// Checks that the OUs of an identity give it exactly one role, and the right one.
    fn role_ou_problem(
        &self,
        member: Member<'_>,
        pair: &StoredPair,
        issuer: &Certificate,
    ) -> Option<Problem> {
        let certificate = pair.certificate()?;
        let name = &certificate.common_name;
        let role_ous = self.ou_config.role_ous();
        if role_ous.is_empty() {
            return None;
        }

        let refusal_problem =
            |message| self.member_problem(member, pair, Code::RefusedIdentity, message);
        let cert_roles: Vec<(PrincipalRole, &OuIdentifier)> = certificate
            .organizational_units
            .iter()
            .filter_map(|ou_name| {
                role_ous
                    .iter()
                    .find(|(_, ou)| ou.name() == ou_name)
                    .copied()
            })
            .collect();
        let (role, role_ou) = match cert_roles.as_slice() {
            [only_role] => *only_role,
            [] => {
                let message = format!(
                    "the identity of `{name}` has no OU that defines its role: one of {}",
                    quoted_ou_names(&role_ous)
                );
                let help = "have it reissued for the same key, with the OU of its role";
                return Some(refusal_problem(message).help(help));
            }
            conflicting_roles => {
                let message = format!(
                    "the identity of `{name}` has more than one OU that defines a role: {}",
                    quoted_ou_names(conflicting_roles)
                );
                let help = "have it reissued for the same key, with only one of them";
                return Some(refusal_problem(message).help(help));
            }
        };

        let required_issuer = self
            .planned_msp
            .file_at(role_ou.ca_path())
            .and_then(|file| file.certificate().ok());
        // A required issuer that is not a CA of the MSP is reported elsewhere.
        let has_wrong_issuer = required_issuer
            .is_some_and(|ca| self.authorities.contains(ca) && !issuer.is_same_as(ca));
        if has_wrong_issuer {
            let message = format!(
                "the OU `{}` of `{name}` is valid only if `{}` issued the certificate, but \
                 another CA did",
                role_ou.name(),
                role_ou.ca_path()
            );
            let help =
                "have it reissued by the CA that `msp/config.yaml` names, or change that file";
            return Some(refusal_problem(message).help(help));
        }
        self.wrong_role_problem(member, pair, role)
    }

    fn wrong_role_problem(
        &self,
        member: Member<'_>,
        pair: &StoredPair,
        actual_role: PrincipalRole,
    ) -> Option<Problem> {
        let certificate = pair.certificate()?;
        let expected_role = match member {
            Member::Node(node) => match node.role {
                Role::Orderer => PrincipalRole::Orderer,
                Role::Peer => PrincipalRole::Peer,
            },
            Member::User(user) if user.has_admin_rights() => PrincipalRole::Admin,
            Member::User(_) | Member::FabricCa(_) | Member::Chaincode(_) => PrincipalRole::Client,
        };
        let is_listed_admin =
            expected_role == PrincipalRole::Admin && self.stored_org.msp.lists_admin(certificate);
        // cryptogen gives this role to each node under `PeerOrgs`. The policies of a channel decide
        // whether that does harm.
        let is_from_cryptogen = expected_role == PrincipalRole::Orderer
            && actual_role == PrincipalRole::Peer
            && self.org.has_orderers_among_peers();
        if actual_role == expected_role || is_listed_admin || is_from_cryptogen {
            return None;
        }
        // `named_user_mismatch_problem` reports the roles of the users in values.yaml.
        if member.named_user().is_some() {
            return None;
        }

        let message = format!(
            "the OU of `{}` gives it the role `{}`, but your files define it as `{}`",
            certificate.common_name,
            actual_role.as_str(),
            expected_role.as_str()
        );
        let expected_ou = expected_role.as_str();
        let help = format!(
            "have the certificate reissued for the same key, with the OU `{expected_ou}`; until \
             then, policies that require the role `{expected_ou}` do not accept it"
        );
        Some(
            Problem::new(Code::WrongRole, message)
                .at(&self.place(pair))
                .help(help),
        )
    }

    /// The problem of a member whose `msp` folder or `tls/ca.crt` lacks the CA that issued its
    /// certificate. `planned_files` are the files that this run adds.
    pub(super) fn member_lacks_ca_problem(
        &self,
        member: Member<'_>,
        stored_member: &StoredMember,
        usage: Usage,
        planned_files: &[PublicFile],
    ) -> Option<Problem> {
        let pair = stored_member.pair(usage);
        let certificate = pair.certificate()?;
        let (member_cas, location) = match usage {
            Usage::Identity => (
                stored_member.msp.issuers(usage).cloned().collect(),
                "`msp/cacerts`",
            ),
            Usage::Tls => (
                Certificate::parse_all(stored_member.tls_ca_pem.as_deref()?),
                "`tls/ca.crt`",
            ),
        };
        if certificate.is_issued_by_one_of(&member_cas) {
            return None;
        }

        let ca_path = match usage {
            Usage::Identity => layout::member_msp_dir(self.org, member).join("cacerts"),
            Usage::Tls => layout::tls_ca_path(self.org, member),
        };
        let will_get_ca = planned_files
            .iter()
            .any(|file| file.path.starts_with(&ca_path));
        // A `tls/ca.crt` without certificates was already reported when it was read.
        if member_cas.is_empty() && (usage == Usage::Tls || will_get_ca) {
            return None;
        }

        let message = format!(
            "{location} does not contain the CA that issued the certificate of `{}`",
            certificate.common_name
        );
        let problem = self
            .member_problem(member, pair, Code::MspWithoutCa, message)
            .at(&self.store.place(&ca_path));
        Some(problem.help(format!(
            "save the certificate of the issuing CA in {location}"
        )))
    }
}

fn quoted_ou_names(roles: &[(PrincipalRole, &OuIdentifier)]) -> String {
    let names: Vec<_> = roles.iter().map(|(_, unit)| unit.name()).collect();
    format!("`{}`", names.join("`, `"))
}
