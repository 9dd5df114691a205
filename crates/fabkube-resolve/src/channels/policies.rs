//! The policies of a group, parsed: those that the file defines, or Fabric's defaults.
//! `network::fabric::policy` has the grammar.

use super::ProfileReader;
use fabkube_diagnostics::{Code, Place};
use fabkube_network::fabric::versions::DefaultPolicies;
use fabkube_network::{ImplicitRule, Policy, Principal, PrincipalRole, Rule};
use fabkube_project::configtx::PolicySpec;
use fabkube_project::place_or_fallback;
use fabkube_yaml::{OrderedMap, Spanned};

/// The group to which policies belong.
#[derive(Clone, Copy, Debug)]
pub(super) enum PolicyOwner<'a> {
    /// `/Channel` and `/Channel/Application`.
    ChannelOrApplication,
    /// `/Channel/Orderer`.
    Orderer,
    /// An org's group. `admin_role` is the role in its default `Admins` policy, from
    /// `AdminPrincipal`.
    Org {
        msp_id: &'a str,
        admin_role: PrincipalRole,
    },
}

impl PolicyOwner<'_> {
    /// The policies that configtxgen 2.x requires (fabric
    /// `internal/configtxgen/encoder/encoder.go`, `AddPolicies`).
    fn required_policies(self) -> &'static [&'static str] {
        match self {
            PolicyOwner::ChannelOrApplication | PolicyOwner::Org { .. } => {
                &["Admins", "Readers", "Writers"]
            }
            PolicyOwner::Orderer => &["Admins", "Readers", "Writers", "BlockValidation"],
        }
    }

    /// The usual definition of a policy, for the help of a message.
    fn example_policy(self, name: &str) -> String {
        let rule = match (self, name) {
            (PolicyOwner::Org { msp_id, .. }, name) => {
                let role = example_role(&[name]);
                return format!("`{name}: {{Type: Signature, Rule: \"OR('{msp_id}.{role}')\"}}`");
            }
            (_, "Admins") => "MAJORITY Admins",
            (_, "Readers") => "ANY Readers",
            (_, "Endorsement" | "LifecycleEndorsement") => "MAJORITY Endorsement",
            _ => "ANY Writers",
        };
        format!("`{name}: {{Type: ImplicitMeta, Rule: \"{rule}\"}}`")
    }

    fn invalid_policy_help(self, name: &str) -> String {
        match self {
            PolicyOwner::Org { msp_id, .. } if !Principal::can_name(msp_id) => format!(
                "no rule can name the ID `{msp_id}`: change it in `ID` and in the rules; if the \
                 organization is already deployed, see `fabkube explain FK0240`"
            ),
            _ => format!("write, for example, {}", self.example_policy(name)),
        }
    }

    /// The policies that configtxgen 1.4 adds to a group without policies (fabric 1.4
    /// `common/tools/configtxgen/encoder/encoder.go`).
    fn default_policies(self) -> Vec<(String, Policy)> {
        match self {
            PolicyOwner::ChannelOrApplication | PolicyOwner::Orderer => {
                let mut policies = vec![
                    implicit_meta_policy("Readers", ImplicitRule::Any, "Readers"),
                    implicit_meta_policy("Writers", ImplicitRule::Any, "Writers"),
                    implicit_meta_policy("Admins", ImplicitRule::Majority, "Admins"),
                ];
                if let PolicyOwner::Orderer = self {
                    policies.push(implicit_meta_policy(
                        "BlockValidation",
                        ImplicitRule::Any,
                        "Writers",
                    ));
                }
                policies
            }
            PolicyOwner::Org { msp_id, admin_role } => vec![
                signature_policy("Readers", msp_id, PrincipalRole::Member),
                signature_policy("Writers", msp_id, PrincipalRole::Member),
                signature_policy("Admins", msp_id, admin_role),
            ],
        }
    }
}

/// The role that a help suggests for an org's policy, by the name of that policy or of one that
/// refers to it. Any other unusual policy may decide on endorsements, where `member` would let
/// clients endorse.
pub(super) fn example_role(policy_names: &[&str]) -> &'static str {
    let any_contains = |word: &str| {
        policy_names
            .iter()
            .any(|name| name.to_ascii_lowercase().contains(word))
    };
    match policy_names {
        _ if any_contains("admin") => "admin",
        ["Readers" | "Writers", ..] => "member",
        _ if any_contains("order") || any_contains("block") => "orderer",
        _ => "peer",
    }
}

fn implicit_meta_policy(name: &str, rule: ImplicitRule, sub_policy: &str) -> (String, Policy) {
    let sub_policy = sub_policy.to_owned();
    (name.to_owned(), Policy::ImplicitMeta { rule, sub_policy })
}

fn signature_policy(name: &str, msp_id: &str, role: PrincipalRole) -> (String, Policy) {
    let msp_id = msp_id.to_owned();
    let rules = vec![Rule::SignedBy(Principal { msp_id, role })];
    let policy = Policy::Signature(Rule::OutOf { n: 1, rules });
    (name.to_owned(), policy)
}

impl ProfileReader<'_> {
    /// Reads the policies of a group, each with its name, and reports missing and invalid ones.
    /// `group_description` names the group in messages.
    pub(super) fn read_policies(
        &self,
        specs: Option<&OrderedMap<PolicySpec>>,
        group_description: &str,
        group: PolicyOwner<'_>,
        place: &Place,
    ) -> Vec<(String, Policy)> {
        let specs = specs.map(|specs| specs.as_slice()).unwrap_or_default();
        let configtxgen_adds_defaults =
            self.configtxgen_defaults().policies == DefaultPolicies::FilledIn;
        if configtxgen_adds_defaults && specs.is_empty() {
            return group.default_policies();
        }

        let mut policies = Vec::new();
        for (name, spec) in specs {
            super::keys::check_config_name(self.cx, name, "policy");
            match self.parse_policy_spec(spec) {
                Ok(policy) => policies.push((name.value.clone(), policy)),
                Err(reason) => {
                    let message =
                        format!("invalid policy `{name}` of {group_description}: {reason}");
                    let help = group.invalid_policy_help(&name.value);
                    self.cx.report_at(
                        Code::InvalidPolicy,
                        place_or_fallback(&spec.rule, &name.place),
                        message,
                        help,
                    );
                }
            }
        }

        if !configtxgen_adds_defaults {
            self.check_required_policies(specs, group_description, group, place);
        }
        policies
    }

    fn parse_policy_spec(&self, spec: &PolicySpec) -> Result<Policy, String> {
        let policy = Policy::parse(&spec.kind, &spec.rule)?;

        // Fabric 3 reads `and` and `or` as operators of its expression library.
        let has_lower_case_gate =
            spec.kind.value == "Signature" && Policy::has_lower_case_gate(&spec.rule);
        if has_lower_case_gate && self.cx.version.is_at_least(3, 0) {
            return Err("Fabric 3 does not accept `and` and `or` in lower case".to_owned());
        }
        Ok(policy)
    }

    fn check_required_policies(
        &self,
        specs: &[(Spanned<String>, PolicySpec)],
        group_description: &str,
        group: PolicyOwner<'_>,
        place: &Place,
    ) {
        let is_defined =
            |required_name: &str| specs.iter().any(|(name, _)| name.value == required_name);
        let missing_names: Vec<&str> = group
            .required_policies()
            .iter()
            .copied()
            .filter(|name| !is_defined(name))
            .collect();
        if missing_names.is_empty() {
            return;
        }

        let noun = if missing_names.len() == 1 {
            "policy"
        } else {
            "policies"
        };
        let message = format!(
            "{group_description} lacks the {noun} `{}`",
            missing_names.join("`, `")
        );
        let examples: Vec<String> = missing_names
            .iter()
            .map(|name| group.example_policy(name))
            .collect();
        let help = format!("add to its `Policies`: {}", examples.join(", "));
        self.cx
            .report_at(Code::MissingPolicies, place, message, help);
    }
}
