//! Tests of what a restore does without some of a backup's volumes.

use super::{Fixture, add_volume};
use crate::plan::{BackupIndex, Flaw, FlawKind, RestoreTarget, SavedVolume};
use crate::transfer::UnusableCopies::{self, Accept, Refuse};
use fabkube_desired::{DesiredWorkload, NamespacedName};
use std::fs;

const ALL_NODES: &str = "orderer0 peer0 peer1 ca0";

fn workload(name: &str) -> DesiredWorkload {
    DesiredWorkload {
        key: NamespacedName::new("fabric", name),
        org: "org".to_owned(),
        component: name.trim_end_matches(['0', '1']).to_owned(),
        stateful_replicas: 1,
        ..DesiredWorkload::default()
    }
}

/// Saves the backup `dayDAY`. Each node has one volume with its name, and `peer0` a second one with
/// the text `state`.
async fn save(fixture: &Fixture, day: i64, state: &str) -> BackupIndex {
    let pool = fixture.pool().await;
    let mut index = BackupIndex {
        name: format!("day{day}"),
        created: day,
        ..BackupIndex::default()
    };
    for (node, text) in ALL_NODES
        .split(' ')
        .map(|node| (node, node))
        .chain([("peer0", state)])
    {
        index.volumes.push(SavedVolume {
            owner: workload(node).backup_owner(0),
            content: add_volume(&pool, &[text]).await,
            ..SavedVolume::default()
        });
    }
    pool.commit(&mut index).await.unwrap();
    index
}

/// The nodes that a restore changes, with `-` before the emptied ones, or its whole error.
async fn outcome(
    fixture: &Fixture,
    index: &BackupIndex,
    nodes: &str,
    copies: UnusableCopies,
) -> String {
    let workloads: Vec<_> = nodes.split(' ').map(workload).collect();
    let targets: Vec<_> = workloads
        .iter()
        .map(|stateful_set| RestoreTarget {
            workload: stateful_set,
            channels_with_logs_to_discard: Vec::new(),
            rebuilds_state: stateful_set.key.name == "peer0",
        })
        .collect();
    let salvage = match fixture
        .store
        .find_restorable_subset(index, &targets, copies, &())
        .await
    {
        Ok(salvage) => salvage,
        Err(error) => return format!("{error:?}"),
    };

    let mut names = Vec::new();
    for target in &salvage.targets {
        let is_saved = salvage.index.has_volumes_of(target.workload);
        let prefix = if is_saved { "" } else { "-" };
        names.push(format!("{prefix}{}", target.workload.key.name));
    }
    names.join(" ")
}

#[tokio::test]
async fn a_missing_part_affects_only_its_node() {
    let fixture = Fixture::new();
    save(&fixture, 1, "oldest").await;
    save(&fixture, 2, "old").await;
    save(&fixture, 3, "new").await;
    let index = save(&fixture, 4, "new").await;
    let restore = async |nodes, copies| outcome(&fixture, &index, nodes, copies).await;

    fs::remove_file(fixture.part("new")).unwrap();
    assert_eq!(restore("peer1", Refuse).await, "peer1");
    let refusal = restore(ALL_NODES, Refuse).await;
    for words in ["private data", "--allow-destructive", "older backup `day2`"] {
        assert!(refusal.contains(words), "{refusal}");
    }

    fs::remove_file(fixture.part("ca0")).unwrap();
    assert_eq!(restore(ALL_NODES, Accept).await, "orderer0 -peer0 peer1");

    fs::remove_file(fixture.part("orderer0")).unwrap();
    assert!(
        restore(ALL_NODES, Accept)
            .await
            .contains("cannot restore `orderer0`")
    );
}

#[tokio::test]
async fn emptying_needs_consent_for_a_skipped_peer_but_not_for_a_later_one() {
    let fixture = Fixture::new();
    let mut index = save(&fixture, 1, "state").await;
    assert_eq!(outcome(&fixture, &index, "peer10", Refuse).await, "-peer10");

    index.flaws.push(Flaw {
        node: "peer10".to_owned(),
        kind: FlawKind::Skipped,
    });
    assert!(
        outcome(&fixture, &index, "peer10", Refuse)
            .await
            .contains("has skipped it")
    );
    assert_eq!(outcome(&fixture, &index, "peer10", Accept).await, "-peer10");
}

#[tokio::test]
async fn the_copy_of_an_orderer_that_did_not_come_back_needs_consent() {
    let fixture = Fixture::new();
    let mut index = save(&fixture, 1, "state").await;
    index.flaws.push(Flaw {
        node: "orderer0".to_owned(),
        kind: FlawKind::FailedToRecover,
    });
    assert!(
        outcome(&fixture, &index, ALL_NODES, Refuse)
            .await
            .contains("may not start")
    );
    assert_eq!(
        outcome(&fixture, &index, ALL_NODES, Accept).await,
        ALL_NODES
    );

    // The consent would also empty a peer, so the same refusal must say that.
    fs::remove_file(fixture.part("state")).unwrap();
    let refusal = outcome(&fixture, &index, ALL_NODES, Refuse).await;
    for words in ["may not start", "private data"] {
        assert!(refusal.contains(words), "{refusal}");
    }
}

#[cfg(unix)]
#[tokio::test]
async fn a_failing_store_empties_no_peer() {
    let fixture = Fixture::new();
    let index = save(&fixture, 1, "state").await;
    let restore = async || outcome(&fixture, &index, "peer0", Accept).await;

    // Nobody can open a socket, although the store still accepts files.
    let socket = fixture.dir.path().join("socket");
    std::os::unix::net::UnixListener::bind(&socket).unwrap();
    fs::rename(socket, fixture.part("state")).unwrap();
    assert!(restore().await.starts_with("Store("));

    fs::remove_dir_all(fixture.dir.path()).unwrap();
    assert!(restore().await.starts_with("Store("));
}

#[tokio::test]
async fn a_backup_without_the_nodes_names_an_older_one() {
    let fixture = Fixture::new();
    save(&fixture, 1, "state").await;
    let mut index = save(&fixture, 2, "state").await;
    index.volumes.clear();
    for (node, is_in_older) in [("peer0", true), ("peer10", false)] {
        let problem = fixture
            .store
            .unsaved_nodes_problem(&index, &[&workload(node)])
            .await
            .unwrap();
        assert_eq!(format!("{problem:?}").contains("`day1`"), is_in_older);
    }
}

#[tokio::test]
async fn a_purge_makes_a_copy_unusable_only_without_its_state() {
    let fixture = Fixture::new();
    let blocks = |end| format!("blockfile_0\x12\x26\x0a\x20{}\x10\x01{end}", "h".repeat(32));
    let with_deletion = save(&fixture, 1, &blocks("")).await;
    save(&fixture, 2, &blocks("\x20\x01")).await;
    let mut with_purge = save(&fixture, 3, &blocks("\x20\x01")).await;

    assert_eq!(
        outcome(&fixture, &with_deletion, "peer0", Refuse).await,
        "peer0"
    );
    let refusal = outcome(&fixture, &with_purge, "peer0", Refuse).await;
    for words in ["after a purge", "older backup `day1`"] {
        assert!(refusal.contains(words), "{refusal}");
    }

    with_purge.volumes.last_mut().unwrap().owner = workload("peer1").backup_owner(0);
    assert_eq!(
        outcome(&fixture, &with_purge, "peer1", Refuse).await,
        "peer1"
    );
}
