//! Decides whether signatures satisfy a policy, and whose are missing (fabric
//! `common/cauthdsl/cauthdsl.go`, `common/policies/implicitmeta.go`).

use super::{Principal, PrincipalRole, Rule};
use std::collections::BTreeSet;

/// The most sets of peers that are tried on one policy.
const MAX_ENDORSER_SETS: usize = 4096;

impl<P> Rule<P> {
    /// The principals whose signatures are missing: those of the rule's unmet parts for which no
    /// signer is left. `None` if `signers`, who are all different, satisfy the rule. `fits` says
    /// whether a signer matches a principal.
    pub fn missing_principals<S>(
        &self,
        signers: &[S],
        fits: impl Fn(&S, &P) -> bool,
    ) -> Option<Vec<&P>> {
        let mut missing = Vec::new();
        let holds = self.evaluate(&mut Vec::new(), &mut missing, &|principal, used_signers| {
            (0..signers.len())
                .find(|index| fits(&signers[*index], principal) && !used_signers.contains(index))
        });
        (!holds).then_some(missing)
    }

    /// Whether the rule can be satisfied by only the principals that `signs` accepts, given enough
    /// signers for each.
    pub fn is_satisfiable_by(&self, signs: impl Fn(&P) -> bool) -> bool {
        self.evaluate(&mut Vec::new(), &mut Vec::new(), &|principal, _| {
            signs(principal).then_some(0)
        })
    }

    /// Whether a second signer of the same kind can help to satisfy the rule. `matches_signer`
    /// accepts the principals that such signers match.
    pub fn can_use_second_signer(&self, matches_signer: &dyn Fn(&P) -> bool) -> bool {
        let accepts_signer = |rule: &&Self| rule.principals().into_iter().any(matches_signer);
        match self {
            Rule::SignedBy(_) => false,
            Rule::OutOf { n: 2.., rules } if rules.iter().filter(accepts_signer).count() > 1 => {
                true
            }
            Rule::OutOf { rules, .. } | Rule::Policies { rules, .. } => rules
                .iter()
                .any(|rule| rule.can_use_second_signer(matches_signer)),
        }
    }

    /// Whether the rule holds. If not, adds the principals whose signatures are `missing`. Each
    /// signature counts once, for the first principal that it fits, even if the gate of that
    /// principal already holds. `find_signer` returns the first signer who fits and is not in
    /// `used_signers`.
    fn evaluate<'r>(
        &'r self,
        used_signers: &mut Vec<usize>,
        missing: &mut Vec<&'r P>,
        find_signer: &impl Fn(&P, &[usize]) -> Option<usize>,
    ) -> bool {
        let (threshold, rules) = match self {
            Rule::SignedBy(principal) => {
                let Some(signer) = find_signer(principal, used_signers) else {
                    missing.push(principal);
                    return false;
                };
                used_signers.push(signer);
                return true;
            }
            Rule::OutOf { n, rules } | Rule::Policies { n, rules } => (*n as usize, rules),
        };
        let rules_share_signers = matches!(self, Rule::Policies { .. });

        let mut satisfied_count = 0;
        let missing_count_before = missing.len();
        for rule in rules {
            let used_count_before = used_signers.len();
            let holds = rule.evaluate(used_signers, missing, find_signer);
            if !holds || rules_share_signers {
                used_signers.truncate(used_count_before);
            }
            satisfied_count += usize::from(holds);
        }

        let holds = satisfied_count >= threshold;
        if holds {
            missing.truncate(missing_count_before);
        }
        holds
    }
}

impl Rule {
    /// The principals whose signatures are still missing after `signers` have signed; `None` if
    /// they satisfy the rule. `signers` has the MSP ID of each signer, and all have `role`.
    pub fn unsatisfied_principals(
        &self,
        role: PrincipalRole,
        signers: &[&str],
    ) -> Option<Vec<&Principal>> {
        self.missing_principals(signers, |msp_id, principal| {
            principal.msp_id == *msp_id && [role, PrincipalRole::Member].contains(&principal.role)
        })
    }

    /// Whether the endorsements of these peers satisfy the rule. `peers` has the MSP ID of each
    /// peer.
    pub fn is_endorsed_by(&self, peers: &[&str]) -> bool {
        self.unsatisfied_principals(PrincipalRole::Peer, peers)
            .is_none()
    }

    /// The sorted sets of `peer_msp_ids` that satisfy the rule and have none to spare, the smallest
    /// first; only all peers together if there are too many sets to try. Add nobody to such a set:
    /// one more endorser can complete a gate, which then takes a signature that a later one needs.
    pub fn endorser_sets<'a>(&self, peer_msp_ids: &[&'a str]) -> Vec<Vec<&'a str>> {
        let principals = self.principals();
        let mut peer_msp_ids = peer_msp_ids.to_vec();
        peer_msp_ids.sort_unstable();

        // Peers of one org are interchangeable, so the sets differ only in how many each org has.
        let mut sets: Vec<Vec<&str>> = vec![Vec::new()];
        for org_peers in peer_msp_ids.chunk_by(PartialEq::eq) {
            let msp_id = org_peers[0];
            let principal_count = principals
                .iter()
                .filter(|principal| principal.msp_id == msp_id)
                .count();
            let max_useful_peers = principal_count.min(org_peers.len());

            let mut extended_sets = Vec::new();
            for set in &sets {
                for peer_count in 0..=max_useful_peers {
                    extended_sets.push([set.as_slice(), &org_peers[..peer_count]].concat());
                }
            }
            sets = extended_sets;

            if sets.len() > MAX_ENDORSER_SETS {
                // There are too many combinations to search, so all peers form the only set.
                return if self.is_endorsed_by(&peer_msp_ids) {
                    vec![peer_msp_ids]
                } else {
                    Vec::new()
                };
            }
        }

        sets.retain(|set| self.is_minimal_endorser_set(set));
        sets.sort_by_key(Vec::len);
        sets
    }

    /// Whether these peers satisfy the rule, and each of them is needed.
    fn is_minimal_endorser_set(&self, peer_msp_ids: &[&str]) -> bool {
        let is_redundant = |index: usize| {
            let mut other_peers = peer_msp_ids.to_vec();
            other_peers.remove(index);
            self.is_endorsed_by(&other_peers)
        };
        self.is_endorsed_by(peer_msp_ids) && !(0..peer_msp_ids.len()).any(is_redundant)
    }

    /// The MSP IDs that can add a signature to those of `signer_msp_ids`, which has an MSP ID for
    /// each administrator. `None` if these satisfy all `rules`.
    pub fn missing_admins<'a>(
        rules: impl IntoIterator<Item = &'a Rule>,
        signer_msp_ids: &[&str],
    ) -> Option<BTreeSet<&'a str>> {
        let missing_per_rule: Vec<_> = rules
            .into_iter()
            .filter_map(|rule| rule.unsatisfied_principals(PrincipalRole::Admin, signer_msp_ids))
            .collect();
        let are_all_rules_satisfied = missing_per_rule.is_empty();
        if are_all_rules_satisfied {
            return None;
        }

        let msp_ids = missing_per_rule
            .into_iter()
            .flatten()
            .map(|principal| principal.msp_id.as_str())
            .collect();
        Some(msp_ids)
    }
}

#[cfg(test)]
mod tests {
    use super::super::parser::parse_signature_rule;
    use super::*;

    #[test]
    fn a_signature_counts_once_and_in_order() {
        for (rule, peers, is_met) in [
            ("AND('A.peer', 'A.member')", &["A"][..], false),
            ("AND('A.peer', 'A.member')", &["A", "A"], true),
            ("AND(OR('A.peer', 'B.peer'), 'B.peer')", &["A", "B"], false),
            ("AND('B.peer', OR('A.peer', 'B.peer'))", &["A", "B"], true),
            ("OR(AND('A.peer', 'B.peer'), 'A.peer')", &["A"], true),
            ("OR('A.admin')", &["A"], false),
        ] {
            assert_eq!(
                parse_signature_rule(rule).unwrap().is_endorsed_by(peers),
                is_met,
                "{rule}"
            );
        }
    }

    #[test]
    fn a_signer_counts_twice_only_in_a_gate_that_needs_several() {
        for (text, expected) in [
            ("OR('A.admin', 'A.member')", false),
            ("AND('B.admin', OR('A.admin', 'A.member'))", false),
            ("OR('B.admin', AND('A.admin', 'A.member'))", true),
            ("OutOf(2, 'A.admin', 'B.admin', OR('A.admin'))", true),
        ] {
            let rule = parse_signature_rule(text).unwrap();
            assert_eq!(
                rule.can_use_second_signer(&|who| who.msp_id == "A"),
                expected,
                "{text}"
            );
        }
    }

    #[test]
    fn one_more_endorser_can_hurt() {
        let rule =
            parse_signature_rule("AND(OR(AND('A.peer', 'B.peer'), 'C.peer'), 'B.peer')").unwrap();
        assert!(!rule.is_endorsed_by(&["A", "B", "C"]));
        assert_eq!(rule.endorser_sets(&["C", "A", "B"]), [["B", "C"]]);
    }

    #[test]
    fn each_sub_policy_gets_all_signatures() {
        let rules = vec![parse_signature_rule("OR('A.peer')").unwrap(); 2];
        assert!(Rule::from_sub_policies(2, rules).is_endorsed_by(&["A"]));
    }

    #[test]
    fn endorser_sets_have_nobody_to_spare_and_the_smallest_is_first() {
        let rule = parse_signature_rule("OR('A.peer', AND('B.peer', 'C.peer'))").unwrap();
        assert_eq!(
            rule.endorser_sets(&["A", "B", "C"]),
            [vec!["A"], vec!["B", "C"]]
        );
    }

    #[test]
    fn too_many_peers_to_try_must_still_satisfy_the_rule() {
        let peers: Vec<_> = "A B C D E F G H I J K L M N".split(' ').collect();
        let members = peers.iter().copied().map(Rule::member_of).collect();
        let rule = Rule::from_sub_policies(peers.len(), members);
        assert!(rule.endorser_sets(&peers[1..]).is_empty());
        assert_eq!(rule.endorser_sets(&peers), [peers]);
    }
}
