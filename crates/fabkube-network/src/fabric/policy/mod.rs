//! Policies of a channel's configuration. `parser` reads Fabric's policy strings; `channel` encodes
//! policies.

mod evaluate;
mod parser;

use serde::Serialize;
use std::collections::BTreeSet;
use std::fmt;

/// A policy of a channel or a chaincode, in one of Fabric's two types.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Policy {
    /// `MAJORITY Admins`: how many of the sub-groups' policies of that name must hold.
    ImplicitMeta {
        rule: ImplicitRule,
        sub_policy: String,
    },
    /// A rule about whose signatures are needed: `OR('Org1MSP.admin', …)`.
    Signature(Rule),
}

impl Policy {
    /// Reads `Type` and `Rule` of configtx.yaml as Fabric does.
    pub fn parse(kind: &str, rule: &str) -> Result<Self, String> {
        match kind {
            "ImplicitMeta" => parser::parse_implicit_meta(rule),
            "Signature" => parser::parse_signature_rule(rule).map(Policy::Signature),
            "" => Err("it has no `Type`".to_owned()),
            _ => Err(format!(
                "unknown policy type `{kind}`: use `ImplicitMeta` or `Signature`"
            )),
        }
    }

    /// The MSP IDs that a signature policy names, each once.
    pub fn msp_ids(&self) -> BTreeSet<&str> {
        match self {
            Policy::Signature(rule) => rule.msp_ids(),
            Policy::ImplicitMeta { .. } => BTreeSet::new(),
        }
    }
}

impl fmt::Display for Policy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Policy::ImplicitMeta { rule, sub_policy } => write!(f, "{rule} {sub_policy}"),
            Policy::Signature(rule) => write!(f, "{rule}"),
        }
    }
}

/// How many sub-policies must hold. The numbers are those of `common.ImplicitMetaPolicy.Rule`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum ImplicitRule {
    Any = 0,
    All = 1,
    Majority = 2,
}

impl ImplicitRule {
    /// How many sub-policies must hold, if there are `policy_count` in total (fabric
    /// `common/policies/implicitmeta.go`, NewImplicitMetaPolicy).
    pub fn threshold(self, policy_count: usize) -> usize {
        if policy_count == 0 {
            return 0;
        }
        match self {
            ImplicitRule::Any => 1,
            ImplicitRule::All => policy_count,
            ImplicitRule::Majority => policy_count / 2 + 1,
        }
    }
}

impl fmt::Display for ImplicitRule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            ImplicitRule::Any => "ANY",
            ImplicitRule::All => "ALL",
            ImplicitRule::Majority => "MAJORITY",
        })
    }
}

/// A signature rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Rule<P = Principal> {
    /// A signature of this principal.
    SignedBy(P),
    /// At least `n` of the rules hold; `AND` is all of them, `OR` one of them.
    OutOf { n: u32, rules: Vec<Self> },
    /// An `ImplicitMeta` policy: at least `n` of the rules hold, and each gets all signatures.
    Policies { n: u32, rules: Vec<Self> },
}

impl<P> Rule<P> {
    /// The rule that needs `n` of some policies.
    pub fn from_sub_policies(n: usize, rules: Vec<Self>) -> Self {
        let n = n.try_into().unwrap_or(u32::MAX);
        Rule::Policies { n, rules }
    }

    /// The rule that nothing satisfies.
    pub fn unsatisfiable() -> Self {
        Self::from_sub_policies(1, Vec::new())
    }

    /// The principals in the rule, with repetitions.
    pub fn principals(&self) -> Vec<&P> {
        match self {
            Rule::SignedBy(principal) => vec![principal],
            Rule::OutOf { rules, .. } | Rule::Policies { rules, .. } => {
                rules.iter().flat_map(Rule::principals).collect()
            }
        }
    }
}

impl Rule {
    /// The rule that any identity of an MSP satisfies.
    pub fn member_of(msp_id: &str) -> Self {
        Rule::SignedBy(Principal::new(msp_id, PrincipalRole::Member))
    }

    /// The rule for committing chaincode definitions in a channel without the policy
    /// `LifecycleEndorsement`: a majority of its members (fabric
    /// `core/chaincode/lifecycle/lifecycle.go`, LifecycleEndorsementPolicyAsBytes).
    pub fn default_for_commits(msp_ids: impl Iterator<Item = impl AsRef<str>>) -> Self {
        let members: Vec<_> = msp_ids.map(|id| Self::member_of(id.as_ref())).collect();
        Self::from_sub_policies(ImplicitRule::Majority.threshold(members.len()), members)
    }

    /// The MSP IDs that it names, each once.
    pub fn msp_ids(&self) -> BTreeSet<&str> {
        self.principals()
            .iter()
            .map(|principal| &*principal.msp_id)
            .collect()
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Rule::SignedBy(principal) => write!(f, "'{principal}'"),
            Rule::OutOf { n, rules } | Rule::Policies { n, rules } => {
                let rules: Vec<String> = rules.iter().map(ToString::to_string).collect();
                f.write_str(&format_n_out_of(*n, &rules))
            }
        }
    }
}

/// The text of a rule that needs `n` of `rules`: `OR(…)`, `AND(…)` or `OutOf(n, …)`.
pub fn format_n_out_of(n: u32, rules: &[String]) -> String {
    let operands = rules.join(", ");
    match n {
        1 => format!("OR({operands})"),
        _ if n as usize == rules.len() => format!("AND({operands})"),
        _ => format!("OutOf({n}, {operands})"),
    }
}

/// `Org1MSP.admin`: a role in an MSP.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Principal {
    pub msp_id: String,
    pub role: PrincipalRole,
}

impl Principal {
    pub fn new(msp_id: impl Into<String>, role: PrincipalRole) -> Self {
        let msp_id = msp_id.into();
        Self { msp_id, role }
    }

    /// Whether Fabric's grammar of rules accepts this MSP ID. An MSP itself can have any.
    pub fn can_name(msp_id: &str) -> bool {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '.' || c == '-';
        !msp_id.is_empty() && msp_id.chars().all(is_allowed)
    }
}

impl fmt::Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.msp_id, self.role.as_str())
    }
}

/// The roles of a principal. The numbers are those of `msp.MSPRole.MSPRoleType`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum PrincipalRole {
    Member = 0,
    Admin = 1,
    Client = 2,
    Peer = 3,
    Orderer = 4,
}

impl PrincipalRole {
    /// Every role.
    pub const ALL: [PrincipalRole; 5] = [
        PrincipalRole::Member,
        PrincipalRole::Admin,
        PrincipalRole::Client,
        PrincipalRole::Peer,
        PrincipalRole::Orderer,
    ];

    /// Whether a peer's signature satisfies this role: true for `member` and `peer`.
    pub fn is_satisfied_by_peers(self) -> bool {
        matches!(self, PrincipalRole::Member | PrincipalRole::Peer)
    }

    /// The role as policy strings spell it, such as `admin`.
    pub fn as_str(self) -> &'static str {
        match self {
            PrincipalRole::Member => "member",
            PrincipalRole::Admin => "admin",
            PrincipalRole::Client => "client",
            PrincipalRole::Peer => "peer",
            PrincipalRole::Orderer => "orderer",
        }
    }
}
