//! Encodes and decodes policies (fabric `common/policydsl`, `common/policies`). `network` parses
//! and prints the policies of configtx.yaml.

use super::orgs::msp_id_of;
use fabkube_network::{Endorsement, ImplicitRule, Principal, PrincipalRole, Rule};
use fabric_proto::configtx::{Config, ConfigGroup};
use fabric_proto::msp::{
    MspPrincipal, MspRole, PRINCIPAL_IDENTITY, PRINCIPAL_ROLE, SerializedIdentity,
};
use fabric_proto::peer::ApplicationPolicy;
use fabric_proto::policies::{
    ImplicitMetaPolicy, NOutOf, POLICY_IMPLICIT_META, POLICY_SIGNATURE, Policy, SignaturePolicy,
    SignaturePolicyEnvelope,
};
use fabric_proto::smartbft::Consenter;
use prost::Message;
use std::collections::BTreeMap;

/// The longest principal that [`signature_rule`] reads, in bytes.
const MAX_PRINCIPAL_LENGTH: usize = 128;

/// Encodes a policy of configtx.yaml.
pub(crate) fn encode_policy(policy: &fabkube_network::Policy) -> Policy {
    match policy {
        fabkube_network::Policy::ImplicitMeta { rule, sub_policy } => {
            let value = ImplicitMetaPolicy {
                sub_policy: sub_policy.clone(),
                rule: *rule as i32,
            };
            Policy {
                r#type: POLICY_IMPLICIT_META,
                value: value.encode_to_vec(),
            }
        }
        fabkube_network::Policy::Signature(rule) => wrap_signature_policy(&signature_policy(rule)),
    }
}

fn wrap_signature_policy(policy: &SignaturePolicyEnvelope) -> Policy {
    Policy {
        r#type: POLICY_SIGNATURE,
        value: policy.encode_to_vec(),
    }
}

/// Encodes the endorsement policy for a chaincode's definition, as an `ApplicationPolicy`. For
/// `None`, peers use the channel's own policy (fabric `core/chaincode/lifecycle/lifecycle.go`,
/// SetChaincodeDefinitionDefaults).
pub fn encode_endorsement(endorsement: Option<&Endorsement>) -> Vec<u8> {
    application_policy(endorsement).encode_to_vec()
}

/// The endorsement policy of a chaincode or a collection as Fabric's message. For `None`, it refers
/// to `/Channel/Application/Endorsement`.
pub(crate) fn application_policy(endorsement: Option<&Endorsement>) -> ApplicationPolicy {
    let mut policy = ApplicationPolicy::default();
    match endorsement {
        Some(Endorsement::Signature(fabkube_network::Policy::Signature(rule))) => {
            policy.signature_policy = Some(signature_policy(rule));
        }
        Some(Endorsement::Channel(path)) => {
            policy.channel_config_policy_reference = Some(path.clone());
        }
        // An `ApplicationPolicy` cannot hold an implicit meta policy, so Fabric's default applies.
        Some(Endorsement::Signature(fabkube_network::Policy::ImplicitMeta { .. })) | None => {
            policy.channel_config_policy_reference =
                Some("/Channel/Application/Endorsement".to_owned());
        }
    }
    policy
}

/// A signature policy that needs no signature (fabric `common/policydsl`, `AcceptAllPolicy`).
pub(crate) fn accept_all_policy() -> Policy {
    wrap_signature_policy(&SignaturePolicyEnvelope {
        version: 0,
        rule: Some(n_out_of(0, Vec::new())),
        identities: Vec::new(),
    })
}

/// The policy `BlockValidation` for BFT: the signatures of a quorum of these consenters, by their
/// identities (fabric `common/policies/bft.go`).
pub(crate) fn bft_block_validation(consenters: &[Consenter]) -> Policy {
    let consenter_count = consenters.len();
    let max_faulty = consenter_count.saturating_sub(1) / 3;
    // Any two quorums of this size share at least one consenter that is not faulty.
    let quorum = (consenter_count + max_faulty + 1).div_ceil(2);

    let identities = consenters.iter().map(|consenter| {
        let identity = SerializedIdentity {
            mspid: consenter.msp_id.clone(),
            id_bytes: consenter.identity.clone(),
        };
        MspPrincipal {
            principal_classification: PRINCIPAL_IDENTITY,
            principal: identity.encode_to_vec(),
        }
    });
    wrap_signature_policy(&SignaturePolicyEnvelope {
        version: 0,
        rule: Some(n_out_of(
            quorum,
            (0..consenter_count).map(signed_by).collect(),
        )),
        identities: identities.collect(),
    })
}

fn n_out_of(n: impl TryInto<i32>, rules: Vec<SignaturePolicy>) -> SignaturePolicy {
    let n = n.try_into().unwrap_or(i32::MAX);
    SignaturePolicy {
        signed_by: None,
        n_out_of: Some(NOutOf { n, rules }),
    }
}

/// A rule that needs the signature of the identity at this index.
fn signed_by(index: usize) -> SignaturePolicy {
    SignaturePolicy {
        signed_by: Some(i32::try_from(index).unwrap_or(i32::MAX)),
        n_out_of: None,
    }
}

/// Converts a signature rule of configtx.yaml to Fabric's message.
pub(crate) fn signature_policy(rule: &Rule) -> SignaturePolicyEnvelope {
    let mut identities = Vec::new();
    SignaturePolicyEnvelope {
        version: 0,
        rule: Some(encode_rule(rule, &mut identities)),
        identities,
    }
}

/// Encodes a rule, and appends its principals to `identities`. Numbers them in the same order as
/// Fabric's expression library: first those of inner gates, then those of the gate itself. An
/// identity that is named twice gets two numbers.
fn encode_rule(rule: &Rule, identities: &mut Vec<MspPrincipal>) -> SignaturePolicy {
    match rule {
        Rule::SignedBy(Principal { msp_id, role }) => {
            let principal = MspRole {
                msp_identifier: msp_id.clone(),
                role: *role as i32,
            };
            identities.push(MspPrincipal {
                principal_classification: PRINCIPAL_ROLE,
                principal: principal.encode_to_vec(),
            });
            signed_by(identities.len() - 1)
        }
        Rule::OutOf { n, rules } | Rule::Policies { n, rules } => {
            // Fabric numbers the identities of nested `OutOf`s first, but keeps the rule order.
            let (nested_out_ofs, other_rules): (Vec<_>, Vec<_>) = rules
                .iter()
                .enumerate()
                .partition(|(_, subrule)| matches!(subrule, Rule::OutOf { .. }));
            let mut encoded_rules = vec![SignaturePolicy::default(); rules.len()];
            for (index, subrule) in nested_out_ofs.into_iter().chain(other_rules) {
                encoded_rules[index] = encode_rule(subrule, identities);
            }
            n_out_of(*n, encoded_rules)
        }
    }
}

/// Decodes a policy. `None` if configtx.yaml has no notation for its type or for one of its
/// principals.
pub(crate) fn decode_policy(policy: &Policy) -> Option<fabkube_network::Policy> {
    match policy.r#type {
        POLICY_IMPLICIT_META => {
            let ImplicitMetaPolicy {
                sub_policy,
                rule: rule_number,
            } = ImplicitMetaPolicy::decode(policy.value.as_slice()).ok()?;
            let rule = [ImplicitRule::Any, ImplicitRule::All, ImplicitRule::Majority]
                .into_iter()
                .find(|rule| *rule as i32 == rule_number)?;
            Some(fabkube_network::Policy::ImplicitMeta { rule, sub_policy })
        }
        POLICY_SIGNATURE => {
            let envelope = SignaturePolicyEnvelope::decode(policy.value.as_slice()).ok()?;
            let principal_at = |index: usize| decode_role(envelope.identities.get(index)?);
            decode_rule(&envelope.rule?, &principal_at).map(fabkube_network::Policy::Signature)
        }
        _ => None,
    }
}

/// Finds a policy in a configuration, and returns it with the path of its group; `None` if it is
/// missing. `reference` is absolute, or relative to the group at `base_path`.
pub(crate) fn find_policy<'a>(
    root: &'a ConfigGroup,
    base_path: &[&'a str],
    reference: &'a str,
) -> Option<(Vec<&'a str>, &'a Policy)> {
    let mut path: Vec<_> = match reference.strip_prefix("/Channel/") {
        Some(path_from_root) => path_from_root.split('/').collect(),
        None => base_path
            .iter()
            .copied()
            .chain(reference.split('/'))
            .collect(),
    };
    let policy_name = path.pop()?;
    let group_path = path;
    let group = root.group_at(&group_path)?;
    let policy = group.policies.get(policy_name)?.policy.as_ref()?;
    Some((group_path, policy))
}

/// The rule that signatures must meet to satisfy the policy `name`, which is absolute, or relative
/// to the group at `path`. Nothing satisfies a missing policy. One that cannot be read needs no
/// signature, so that orderers decide.
pub(crate) fn required_signatures(root: &ConfigGroup, path: &[&str], name: &str) -> Rule {
    resolve_policy(root, path, name, &|policy| match decode_policy(policy) {
        Some(fabkube_network::Policy::Signature(rule)) => rule,
        _ => Rule::from_sub_policies(0, Vec::new()),
    })
}

/// Turns the policy `reference` into a single rule: follows `ImplicitMeta` policies down to the
/// others, which `leaf_policy_to_rule` converts. `reference` is absolute, or relative to the group
/// at `base_path`. Nothing satisfies a missing policy.
pub(crate) fn resolve_policy<P>(
    root: &ConfigGroup,
    base_path: &[&str],
    reference: &str,
    leaf_policy_to_rule: &impl Fn(&Policy) -> Rule<P>,
) -> Rule<P> {
    let Some((group_path, policy)) = find_policy(root, base_path, reference) else {
        return Rule::unsatisfiable();
    };
    // Checking the type first avoids decoding a signature policy twice.
    if policy.r#type != POLICY_IMPLICIT_META {
        return leaf_policy_to_rule(policy);
    }
    let Some(fabkube_network::Policy::ImplicitMeta { rule, sub_policy }) = decode_policy(policy)
    else {
        return leaf_policy_to_rule(policy);
    };

    // A `sub_policy` that is a path could lead back to this policy and recurse endlessly.
    if sub_policy.contains('/') {
        return Rule::unsatisfiable();
    }

    let subgroup_rules: Vec<_> = root
        .subgroups_at(&group_path)
        .keys()
        .map(|subgroup| {
            let subgroup_path = [&group_path[..], &[subgroup]].concat();
            resolve_policy(root, &subgroup_path, &sub_policy, leaf_policy_to_rule)
        })
        .collect();
    Rule::from_sub_policies(rule.threshold(subgroup_rules.len()), subgroup_rules)
}

/// The signatures that satisfy the endorsement policy of a chaincode or a collection. `None` if it
/// cannot be read.
pub fn endorsement_rule(config: &Config, policy: &ApplicationPolicy) -> Option<Rule> {
    endorsement_rule_in(config.channel_group.as_ref()?, policy)
}

/// Like [`endorsement_rule`], for the root group of a configuration.
pub(crate) fn endorsement_rule_in(root: &ConfigGroup, policy: &ApplicationPolicy) -> Option<Rule> {
    match &policy.channel_config_policy_reference {
        Some(name) => Some(simplify_rule(required_signatures(root, &[], name))),
        None => signature_rule(policy.signature_policy.as_ref()?),
    }
}

/// Who must endorse the commit of a chaincode definition.
pub fn commit_policy(root: &ConfigGroup) -> Rule {
    let path = ["Application"];
    if find_policy(root, &path, "LifecycleEndorsement").is_some() {
        return simplify_rule(required_signatures(root, &path, "LifecycleEndorsement"));
    }
    Rule::default_for_commits(root.subgroups_at(&path).values().filter_map(msp_id_of))
}

/// By MSP ID, who must endorse writes to a member's implicit collection, such as its approvals
/// (fabric `core/chaincode/lifecycle/deployedcc_infoprovider.go`).
pub fn implicit_collection_policies(root: &ConfigGroup) -> BTreeMap<String, Rule> {
    let mut policies = BTreeMap::new();
    for (name, org) in root.subgroups_at(&["Application"]) {
        let Some(msp_id) = msp_id_of(org) else {
            continue;
        };
        let rule = if org.policies.contains_key("Endorsement") {
            let org_path = ["Application", name.as_str()];
            simplify_rule(required_signatures(root, &org_path, "Endorsement"))
        } else {
            Rule::member_of(&msp_id)
        };
        policies.insert(msp_id, rule);
    }
    policies
}

/// The signatures that satisfy a signature policy. `None` if it cannot be read.
pub fn signature_rule(policy: &SignaturePolicyEnvelope) -> Option<Rule> {
    // Anybody can send a policy that repeats a huge name until the memory is full.
    if policy
        .identities
        .iter()
        .any(|identity| identity.principal.len() > MAX_PRINCIPAL_LENGTH)
    {
        return None;
    }

    let principal_at = |index: usize| decode_role(policy.identities.get(index)?);
    decode_rule(policy.rule.as_ref()?, &principal_at).map(simplify_rule)
}

/// Removes gates around a single rule.
fn simplify_rule(mut rule: Rule) -> Rule {
    if let Rule::OutOf { n, rules } | Rule::Policies { n, rules } = &mut rule {
        *rules = rules.drain(..).map(simplify_rule).collect();
        if *n == 1 && rules.len() == 1 {
            return rules.remove(0);
        }
    }
    rule
}

/// The MSP IDs of the roles in a signature policy.
pub fn msp_ids(policy: &SignaturePolicyEnvelope) -> impl Iterator<Item = String> {
    policy
        .identities
        .iter()
        .filter(|principal| principal.principal_classification == PRINCIPAL_ROLE)
        .filter_map(|principal| Some(MspRole::decode(&*principal.principal).ok()?.msp_identifier))
}

fn decode_role(principal: &MspPrincipal) -> Option<Principal> {
    if principal.principal_classification != PRINCIPAL_ROLE {
        return None;
    }
    let msp_role = MspRole::decode(principal.principal.as_slice()).ok()?;
    Some(Principal {
        role: PrincipalRole::ALL
            .into_iter()
            .find(|role| *role as i32 == msp_role.role)?,
        msp_id: msp_role.msp_identifier,
    })
}

/// Decodes a signature rule. `principal_at` returns the principal at an index of the policy's
/// identities. `None` if the rule is malformed, or `principal_at` returns `None`.
pub(crate) fn decode_rule<P>(
    rule: &SignaturePolicy,
    principal_at: &impl Fn(usize) -> Option<P>,
) -> Option<Rule<P>> {
    match (&rule.signed_by, &rule.n_out_of) {
        (Some(index), None) => principal_at(usize::try_from(*index).ok()?).map(Rule::SignedBy),
        (None, Some(NOutOf { n, rules })) => {
            let rules = rules
                .iter()
                .map(|rule| decode_rule(rule, principal_at))
                .collect::<Option<_>>()?;
            Some(Rule::OutOf {
                n: u32::try_from(*n).ok()?,
                rules,
            })
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::AddressForm;
    use crate::testing::group;
    use fabkube_resolve::sample::raft_two_orgs;

    fn described(rule: &SignaturePolicy) -> String {
        let Some(NOutOf { n, rules }) = &rule.n_out_of else {
            return rule.signed_by.unwrap().to_string();
        };
        format!(
            "{n}({})",
            rules.iter().map(described).collect::<Vec<_>>().join(",")
        )
    }

    /// The rule with the indices of its identities, and the MSPs of the identities in order.
    fn encoded(rule: &str) -> (String, String) {
        let policy = encode_policy(&fabkube_network::Policy::parse("Signature", rule).unwrap());
        assert_eq!(policy.r#type, 1);
        let envelope = SignaturePolicyEnvelope::decode(policy.value.as_slice()).unwrap();

        let roles = envelope
            .identities
            .iter()
            .map(|p| MspRole::decode(p.principal.as_slice()).unwrap())
            .map(|r| format!("{}{}", r.msp_identifier, r.role));
        (
            described(&envelope.rule.unwrap()),
            roles.collect::<Vec<_>>().join(" "),
        )
    }

    #[test]
    fn inner_gates_number_their_identities_first() {
        assert_eq!(
            encoded("AND('A.member', OR('B.member','C.peer'))"),
            ("2(2,1(0,1))".into(), "B0 C3 A0".into())
        );
        assert_eq!(
            encoded("OR('A.admin', AND('B.admin'))"),
            ("1(1,1(0))".into(), "B1 A1".into())
        );
        assert_eq!(
            encoded(
                "OutOf(2, 'A.member', AND('B.member', OR('C.client', 'D.orderer')), 'E.member', \
                 OR('F.member'))"
            ),
            ("2(4,2(2,1(0,1)),5,1(3))".into(), "C2 D4 B0 F0 A0 E0".into())
        );
    }

    #[test]
    fn a_decoded_policy_equals_the_original() {
        let signature = "OutOf(2, 'A.member', AND('B.member', OR('C.client', 'D.orderer')), \
                         'E.member', OR('F.member'))";
        for (kind, rule) in [
            ("ImplicitMeta", "MAJORITY Admins"),
            ("Signature", signature),
            ("Signature", "OR('A.admin')"),
        ] {
            let policy = fabkube_network::Policy::parse(kind, rule).unwrap();
            assert_eq!(decode_policy(&encode_policy(&policy)), Some(policy));
        }
        for value in [
            Vec::new(),
            vec![0xff],
            SignaturePolicyEnvelope::default().encode_to_vec(),
            hex::decode("12020805").unwrap(),
        ] {
            assert_eq!(
                decode_policy(&Policy {
                    r#type: POLICY_SIGNATURE,
                    value
                }),
                None
            );
        }
    }

    #[test]
    fn an_identity_named_twice_is_listed_twice() {
        assert_eq!(
            encoded("OR('A.member', 'A.member')"),
            ("1(0,1)".into(), "A0 A0".into())
        );
    }

    #[test]
    fn identity_index_zero_is_still_encoded() {
        let policy =
            encode_policy(&fabkube_network::Policy::parse("Signature", "OR('A.member')").unwrap());
        assert_eq!(
            hex::encode(policy.value),
            "120812060801120208001a0512030a0141"
        );
    }

    #[test]
    fn implicit_meta_policy_omits_the_default_rule() {
        let any =
            encode_policy(&fabkube_network::Policy::parse("ImplicitMeta", "ANY Readers").unwrap());
        assert_eq!(
            (any.r#type, hex::encode(any.value)),
            (3, "0a0752656164657273".into())
        );
        let majority = encode_policy(
            &fabkube_network::Policy::parse("ImplicitMeta", "MAJORITY Admins").unwrap(),
        );
        assert_eq!(hex::encode(majority.value), "0a0641646d696e731002");
    }

    #[test]
    fn bft_policy_requires_a_quorum_of_consenters() {
        let quorum = |total: usize| {
            let policy = bft_block_validation(&vec![Consenter::default(); total]);
            let envelope = SignaturePolicyEnvelope::decode(policy.value.as_slice()).unwrap();
            let NOutOf { n, rules } = envelope.rule.unwrap().n_out_of.unwrap();
            (n, rules.len(), envelope.identities.len())
        };
        for (total, n) in [
            (1, 1),
            (2, 2),
            (3, 2),
            (4, 3),
            (5, 4),
            (6, 4),
            (7, 5),
            (10, 7),
        ] {
            assert_eq!(quorum(total), (n, total, total));
        }
    }

    #[test]
    fn accept_all_policy_has_an_empty_gate() {
        assert_eq!(hex::encode(accept_all_policy().value), "12021200");
    }

    #[test]
    fn a_majority_of_no_organizations_needs_no_signature() {
        let mut root = group(&raft_two_orgs(), AddressForm::AsWritten);
        root.group_at_mut(&["Application"]).unwrap().groups.clear();
        assert!(
            required_signatures(&root, &["Application"], "Admins").is_satisfiable_by(|_| false)
        );
    }

    #[test]
    fn nothing_satisfies_a_policy_that_refers_to_itself() {
        let mut root = group(&raft_two_orgs(), AddressForm::AsWritten);
        let policy = encode_policy(&fabkube_network::Policy::ImplicitMeta {
            rule: ImplicitRule::Any,
            sub_policy: "/Channel/Admins".into(),
        });
        root.policies.get_mut("Admins").unwrap().policy = Some(policy);
        assert!(!required_signatures(&root, &[], "Admins").is_satisfiable_by(|_| true));
    }

    #[test]
    fn any_member_approves_for_an_organization_without_an_endorsement_policy() {
        let mut root = group(&raft_two_orgs(), AddressForm::AsWritten);
        for org in root
            .group_at_mut(&["Application"])
            .unwrap()
            .groups
            .values_mut()
        {
            org.policies.remove("Endorsement");
        }
        assert_eq!(
            implicit_collection_policies(&root)["Org1MSP"],
            Rule::member_of("Org1MSP")
        );
    }

    #[test]
    fn a_policy_with_a_huge_name_is_not_read() {
        let policy = signature_policy(&Rule::member_of(&"A".repeat(1000)));
        assert_eq!(signature_rule(&policy), None);
    }
}
