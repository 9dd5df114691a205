//! The marks that tie volumes to their network.

use super::*;
use fabkube_desired::{DesiredOrg, VolumeMark};
use fabkube_reconcile::status::{Cause, Finding, Status};
use time::OffsetDateTime;

/// The simulation has neither first blocks nor an org for each node.
fn with_blocks(mut case: Case) -> Case {
    case.input.desired.genesis_fingerprints = ["one".into()].into();
    let org = case.input.desired.orgs.remove(0);
    case.input
        .desired
        .orgs
        .extend(["a", "b", "o"].map(|name| DesiredOrg {
            name: name.into(),
            ..org.clone()
        }));
    case
}

fn marked() -> Case {
    let mut case = with_blocks(Case::running());
    for claim in case.observed.inventory.claims.values_mut() {
        claim.network.clone_from(&case.input.desired.name);
        claim.mark = case.input.desired.volume_mark(&case.input.desired.nodes[0]);
        claim.mark.as_mut().unwrap().channels = [("one".into(), "one".into())].into();
    }
    case
}

fn worst_finding(case: &Case) -> Finding {
    let now = OffsetDateTime::UNIX_EPOCH;
    Status::new(case.input.scope(), &case.input.project, &case.observed, now)
        .problems
        .remove(0)
}

#[test]
fn new_blocks_or_keys_are_another_network_whatever_its_nodes_are_called() {
    let [mut blocks, mut names, mut keys] = [marked(), marked(), marked()];
    blocks.input.desired.genesis_fingerprints = ["new".into()].into();
    blocks.ledger("o0").genesis_data_hash = Some(vec![1]);
    names.input.desired.genesis_fingerprints = ["new".into()].into();
    for node in &mut names.input.desired.nodes {
        node.key.name += "x";
    }
    for org in &mut keys.input.desired.orgs {
        org.ca_fingerprints = ["new".into()].into();
    }
    for mut case in [blocks, names, keys] {
        assert_eq!(case.refusals(), [Code::OtherNetwork]);
        assert!(
            worst_finding(&case)
                .help
                .text_without_options()
                .contains("--delete-volumes")
        );
    }
}

#[test]
fn only_destroy_accepts_an_org_without_a_ca() {
    let is_other = |case: &Case| {
        let completed = case
            .observed
            .desired_with_cas_from_marks(&case.input.desired);
        fabkube_reconcile::other_network_problem(&completed, &case.observed).is_some()
    };
    let mut case = marked();
    case.input.desired.orgs[0].ca_fingerprints.clear();
    assert!(!is_other(&case));
    assert!(!case.refusals().is_empty());
    case.input.desired.orgs[0]
        .ca_fingerprints
        .insert("new".into());
    assert!(is_other(&case));
}

#[test]
fn a_further_block_is_added_to_the_marks() {
    let mut case = marked();
    assert!(case.plan().is_empty());
    case.input.desired.genesis_fingerprints.insert("two".into());
    assert!(case.ready().contains(&"mark volume: a0".to_owned()));
}

#[test]
fn an_empty_volume_is_marked_before_the_join_and_unknown_ledgers_are_not() {
    let mut case = with_blocks(Case::new(|world| world.volume("a0").heights.clear()));
    let ready = case.ready();
    let mut steps = ready
        .iter()
        .filter(|step| step.starts_with("mark") || step.starts_with("join"));
    assert_eq!(steps.next().unwrap(), "mark volume: a0");
    assert_eq!(steps.next(), None);
}

#[test]
fn only_the_volumes_whose_ledgers_were_compared_get_a_mark() {
    let mut case = with_blocks(Case::running());
    case.ledger("o0").genesis_data_hash = Some(Vec::new());
    assert_eq!(case.ready(), ["mark volume: o0"]);
}

#[test]
fn the_owner_restarts_nodes_with_foreign_keys_without_a_quorum() {
    let mut case = marked();
    case.observed.ca_fingerprints_by_secret = [(key("msp"), ["theirs".into()].into())].into();
    for name in ["o0", "o1"] {
        case.observed.nodes.get_mut(&key(name)).unwrap().ledgers = Err(Error::UnknownAuthority);
    }
    assert_eq!(worst_finding(&case).cause, Cause::OtherSecrets);
    assert_eq!(case.ready(), ["restart: o0", "restart: o1"]);
}

/// A network whose marks have the block `one`, while the files have `real`.
fn wrongly_marked() -> Case {
    let mut case = marked();
    case.input.desired.genesis_fingerprints = ["real".into()].into();
    case
}

#[test]
fn a_ledger_corrects_the_blocks_of_its_mark_but_not_the_cas() {
    let mut case = wrongly_marked();
    case.ledger("o0").genesis_data_hash = Some(Vec::new());
    let desired = &case.input.desired;
    let correction = Action::MarkVolume {
        claim: key("o0").data_claim(),
        mark: VolumeMark {
            channels: [("one".into(), "one".into())].into(),
            ..desired.volume_mark(&desired.nodes[0]).unwrap()
        },
        wrong_fingerprints: ["one".into()].into(),
    };
    assert_eq!(case.ready(), ["mark volume: o0"]);
    assert!(
        case.plan()
            .steps
            .iter()
            .any(|step| step.action == correction)
    );

    case.input.desired.orgs[1].ca_fingerprints = ["new".into()].into();
    assert_eq!(case.refusals(), [Code::OtherNetwork]);
}

#[test]
fn only_stopped_nodes_start_before_a_ledger_is_compared() {
    let mut case = wrongly_marked();
    case.observed.inventory.objects.clear();
    assert!(case.refusals().is_empty() && case.ready().is_empty());

    case.observed.nodes.clear();
    case.observed.channels.clear();
    case.observed.workloads.clear();
    let plan = case.plan();
    assert!(plan.refusals.is_empty() && plan.ready_steps().count() > 0);
    assert!(
        plan.ready_steps()
            .all(|step| matches!(step.action, Action::Apply(_)))
    );
}

#[test]
fn empty_volumes_and_other_channels_correct_no_mark() {
    let [mut empty, mut renamed] = [wrongly_marked(), wrongly_marked()];
    for node in empty.observed.nodes.values_mut() {
        node.ledgers.as_mut().unwrap().clear();
    }
    renamed.ledger("o0").genesis_data_hash = Some(Vec::new());
    let ledger = renamed.ledger("a0").clone();
    renamed.observed.nodes.get_mut(&key("a0")).unwrap().ledgers =
        Ok([("other".to_owned(), Ok(ledger))].into());

    for mut case in [empty, renamed] {
        assert_eq!(case.refusals(), [Code::OtherNetwork]);
    }
}

#[test]
fn a_new_volume_does_not_speak_for_the_others() {
    let mut case = wrongly_marked();
    let claim = key("o0").data_claim();
    case.observed.inventory.claims.get_mut(&claim).unwrap().mark = None;
    case.ledger("o0").genesis_data_hash = Some(Vec::new());
    case.ledger("o0").height = 1;
    assert!(case.ready().is_empty());
}

/// A network whose marks have the block `one`, which the files have replaced by `new`.
fn with_replaced_block() -> Case {
    let mut case = marked();
    case.input.desired.genesis_fingerprints.insert("new".into());
    let genesis = case.input.channels.genesis.get_mut("one").unwrap();
    genesis.fingerprint = "new".into();
    genesis.data_hash = vec![2];
    case
}

impl Case {
    /// Takes the channel from all nodes except these, as if a Job had been killed.
    fn keep_only_ledgers_of(&mut self, names: &[&str]) {
        self.observed.channels.clear();
        self.observed.inventory.records.clear();
        for (key, node) in &mut self.observed.nodes {
            if !names.contains(&key.name.as_str()) {
                node.ledgers.as_mut().unwrap().clear();
            }
        }
    }

    fn joins_a_node(&mut self) -> bool {
        self.plan()
            .ready_steps()
            .any(|step| matches!(step.action, Action::Join { .. }))
    }

    fn takes_kept_block_back(&self) -> bool {
        let file = "../../tests/fixtures/samples/channel-artifacts/mychannel.block";
        let bytes = fabkube_fs::testing::read(file.as_ref()).unwrap();
        let mut content = fabkube_channel::read_genesis_block(&bytes).unwrap();
        content.channel = "one".into();
        let kept = fabkube_channel::KeptBlock {
            path: file.into(),
            bytes,
            fingerprint: "one".into(),
            data_hash: vec![1],
            content,
        };
        !self
            .observed
            .running_kept_blocks(&self.input, &[kept])
            .is_empty()
    }
}

#[test]
fn a_mark_stands_while_its_node_cannot_show_its_block() {
    let mut case = with_replaced_block();
    case.keep_only_ledgers_of(&["o0"]);
    assert!(case.takes_kept_block_back());
    assert_eq!(case.ready(), [""; 0]);

    // Marks may lack a channel.
    for claim in case.observed.inventory.claims.values_mut() {
        claim.mark.as_mut().unwrap().channels.clear();
    }
    case.ledger("o0").has_leader = Some(false);
    case.ledger("o0").height = 1;
    assert_eq!(case.ready(), [""; 0]);
}

#[test]
fn the_marks_of_empty_nodes_yield_to_a_person_but_not_to_an_agent() {
    let mut case = with_replaced_block();
    case.keep_only_ledgers_of(&[]);
    assert!(!case.takes_kept_block_back());
    assert!(case.ready().contains(&"mark volume: o0".to_owned()));
    assert!(!case.joins_a_node());

    case.hand_to_operator();
    assert_eq!(case.refusals(), [Code::OtherNetwork]);
}

#[test]
fn the_mark_of_a_removed_node_yields_only_with_consent() {
    let mut case = with_replaced_block();
    case.keep_only_ledgers_of(&[]);
    let claims = &mut case.observed.inventory.claims;
    let old_claim = claims[&key("o0").data_claim()].clone();
    for mark in claims.values_mut().flat_map(|claim| &mut claim.mark) {
        mark.channels.insert("one".into(), "new".into());
        mark.genesis_fingerprints.insert("new".into());
    }
    assert!(case.joins_a_node());

    case.observed
        .inventory
        .claims
        .insert(key("o9").data_claim(), old_claim);
    assert!(case.hazards()[0].starts_with("abandon-ledger"));
    assert!(!case.joins_a_node());
}

#[test]
fn a_peers_ledger_decides_after_the_orderers_and_all_marks_are_lost() {
    let mut case = with_replaced_block();
    case.keep_only_ledgers_of(&["a0"]);
    case.ledger("a0").genesis_data_hash = Some(vec![2]);
    assert!(!case.takes_kept_block_back());

    case.ledger("a0").genesis_data_hash = Some(vec![1]);
    for claim in case.observed.inventory.claims.values_mut() {
        claim.mark = None;
    }
    assert!(case.takes_kept_block_back());
    assert_eq!(case.refusals(), [Code::OtherNetwork]);
}

#[test]
fn no_volume_is_marked_with_a_block_that_cannot_start() {
    let mut case = with_blocks(Case::running());
    case.keep_only_ledgers_of(&[]);
    let slow_orderer = case.observed.nodes.remove(&key("o0")).unwrap();
    let step = "mark volume: a0".to_owned();
    assert!(case.ready().contains(&step));

    let genesis = case.input.channels.genesis.get_mut("one").unwrap();
    genesis.comparison.as_mut().unwrap().wanted.clear();
    assert!(!case.ready().contains(&step));
    assert!(!case.joins_a_node());

    case.observed.nodes.insert(key("o0"), slow_orderer);
    assert!(case.refusals().contains(&Code::UnusableBlock));
}

#[test]
fn an_unreadable_mark_stops_only_deployments() {
    let mut case = marked();
    let (key, claim) = case.observed.inventory.claims.iter_mut().next().unwrap();
    let removal = format!("annotate pvc {} fabkube/ledgers-", key.name);
    claim.mark = None;
    claim.has_unreadable_mark = true;
    assert_eq!(case.refusals(), [Code::UnreadableMark]);
    assert!(
        fabkube_reconcile::other_network_problem(&case.input.desired, &case.observed).is_none()
    );

    let now = OffsetDateTime::UNIX_EPOCH;
    let status = Status::new(case.input.scope(), &case.input.project, &case.observed, now);
    assert_eq!(status.nodes.len(), case.input.desired.nodes.len());
    let is_about_mark = |finding: &&Finding| finding.cause == Cause::UnreadableMark;
    let finding = status.problems.iter().find(is_about_mark).unwrap();
    assert!(finding.help.text_without_options().contains(&removal));
}
