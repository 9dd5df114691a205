//! The policies of a group, parsed: those that the file defines, or Fabric's defaults.
//! `network::policy` has the grammar.

use super::Reader;
use crate::diag::{Code, Place, Problem};
use crate::input::configtx::PolicySpec;
use crate::input::place_or;
use crate::network::fabric::versions::DefaultPolicies;
use crate::network::{ImplicitRule, Policy, Principal, PrincipalRole, Rule};
use crate::yaml::Ordered;

/// The group to which policies belong.
#[derive(Clone, Copy, Debug)]
pub enum Group<'a> {
    /// `/Channel` and `/Channel/Application`.
    Section,
    /// `/Channel/Orderer`.
    Orderer,
    /// An org; `AdminPrincipal` decides who its administrators are by default.
    Org {
        msp_id: &'a str,
        admin: PrincipalRole,
    },
}

impl Group<'_> {
    /// The policies that configtxgen 2.x requires (fabric
    /// `internal/configtxgen/encoder/encoder.go`, `AddPolicies`).
    fn needed(self) -> &'static [&'static str] {
        match self {
            Group::Section | Group::Org { .. } => &["Admins", "Readers", "Writers"],
            Group::Orderer => &["Admins", "Readers", "Writers", "BlockValidation"],
        }
    }

    /// The usual definition of a policy, for the help of a message.
    fn usual(self, name: &str) -> String {
        let rule = match (self, name) {
            (Group::Org { msp_id, .. }, name) => {
                let role = match name {
                    "Admins" => "admin",
                    "Endorsement" => "peer",
                    _ => "member",
                };
                return format!("`{name}: {{Type: Signature, Rule: \"OR('{msp_id}.{role}')\"}}`");
            }
            (_, "Admins") => "MAJORITY Admins",
            (_, "Readers") => "ANY Readers",
            (_, "Endorsement" | "LifecycleEndorsement") => "MAJORITY Endorsement",
            _ => "ANY Writers",
        };
        format!("`{name}: {{Type: ImplicitMeta, Rule: \"{rule}\"}}`")
    }

    /// The policies that configtxgen 1.4 adds to a group without policies (fabric 1.4
    /// `common/tools/configtxgen/encoder/encoder.go`).
    fn defaults(self) -> Vec<(String, Policy)> {
        let implicit = |name: &str, rule, sub_policy: &str| {
            (
                name.to_owned(),
                Policy::ImplicitMeta {
                    rule,
                    sub_policy: sub_policy.to_owned(),
                },
            )
        };
        match self {
            Group::Section | Group::Orderer => {
                let mut policies = vec![
                    implicit("Readers", ImplicitRule::Any, "Readers"),
                    implicit("Writers", ImplicitRule::Any, "Writers"),
                    implicit("Admins", ImplicitRule::Majority, "Admins"),
                ];
                if let Group::Orderer = self {
                    policies.push(implicit("BlockValidation", ImplicitRule::Any, "Writers"));
                }
                policies
            }
            Group::Org { msp_id, admin } => {
                let signed_by = |name: &str, role| {
                    let principal = Principal {
                        msp_id: msp_id.to_owned(),
                        role,
                    };
                    (
                        name.to_owned(),
                        Policy::Signature(Rule::OutOf {
                            n: 1,
                            rules: vec![Rule::SignedBy(principal)],
                        }),
                    )
                };
                vec![
                    signed_by("Readers", PrincipalRole::Member),
                    signed_by("Writers", PrincipalRole::Member),
                    signed_by("Admins", admin),
                ]
            }
        }
    }
}

impl Reader<'_> {
    /// Reads the policies of the group `whose`, and reports missing and invalid ones.
    pub fn policies(
        &self,
        specs: &Option<Ordered<PolicySpec>>,
        whose: &str,
        group: Group<'_>,
        place: &Place,
    ) -> Vec<(String, Policy)> {
        let written = || specs.iter().flat_map(|specs| specs.iter());
        let fills_in = self.configtxgen().policies == DefaultPolicies::FilledIn;
        if fills_in && written().next().is_none() {
            return group.defaults();
        }
        let mut policies = Vec::new();
        for (name, spec) in written() {
            super::keys::check_key(self.cx, name, "policy");
            // Fabric 3 reads `and` and `or` as operators of its expression library.
            let has_operator = self.cx.version.is_from(3, 0)
                && spec.kind.value == "Signature"
                && Policy::has_lower_case_gate(&spec.rule);
            let parsed = match Policy::parse(&spec.kind, &spec.rule) {
                Ok(_) if has_operator => {
                    Err("Fabric 3 does not accept `and` and `or` in lower case".to_owned())
                }
                parsed => parsed,
            };
            match parsed {
                Ok(policy) => policies.push((name.value.clone(), policy)),
                Err(reason) => self.cx.report(
                    Problem::new(
                        Code::FK0240,
                        format!("invalid policy `{}` of {whose}: {reason}", name.value),
                    )
                    .at(place_or(&spec.rule, &name.place))
                    .help(format!("write, for example, {}", group.usual(&name.value))),
                ),
            }
        }
        let is_missing = |wanted: &&&str| !written().any(|(name, _)| name.value == **wanted);
        let missing: Vec<&str> = group.needed().iter().filter(is_missing).copied().collect();
        if !missing.is_empty() && !fills_in {
            self.cx.report(
                Problem::new(
                    Code::FK0241,
                    format!(
                        "{whose} lacks the {} `{}`",
                        if missing.len() == 1 {
                            "policy"
                        } else {
                            "policies"
                        },
                        missing.join("`, `")
                    ),
                )
                .at(place)
                .help(format!(
                    "add to its `Policies`: {}",
                    missing
                        .iter()
                        .map(|name| group.usual(name))
                        .collect::<Vec<_>>()
                        .join(", ")
                )),
            );
        }
        policies
    }
}
