//! Tests of what backups may reuse and delete in a store that others have written to.

use super::*;
use crate::plan::{Flaw, FlawKind, PART_SIZE};

#[tokio::test]
async fn a_drill_deletes_only_its_own_backups_and_no_upload_under_way() {
    let fixture = Fixture::new();
    let store = &fixture.store;
    let drill = || origin(store, "fabric", "drill");
    fixture.save("daily-0", &["real"]).await;
    let under_way = begin(store, "daily-1", production(store)).await;
    let content = add_volume(&under_way, &["uploaded"]).await;
    for name in ["daily-2", "daily-3"] {
        let pool = begin(store, name, drill()).await;
        commit(&pool, name, add_volume(&pool, &[name]).await)
            .await
            .unwrap();
    }

    let pruned = store.prune("daily-", 1, &drill()).await.unwrap();
    assert_eq!(pruned.deleted, ["daily-2"]);
    assert_eq!(pruned.other_series, ["daily-0"]);
    store.free_unused_parts(&drill()).await.unwrap_err();

    let index = commit(&under_way, "daily-1", content).await.unwrap();
    assert!(index.claim_uids.contains("production"));
    store.free_unused_parts(&drill()).await.unwrap();
    assert!(!fixture.part("daily-2").exists());
    assert_eq!(fixture.verify("daily-1").await, Ok(()));
    assert_eq!(fixture.prune().await, ["daily-0"]);
}

#[tokio::test]
async fn the_warning_about_an_upload_of_a_lost_cluster_says_how_to_free_the_parts() {
    let fixture = Fixture::new();
    let store = &fixture.store;
    let pool = begin(store, "daily-0", origin(store, "fabric", "lost")).await;
    add_volume(&pool, &["left-over"]).await;

    let warning = unfreed_parts_warning(&fixture.free().await.unwrap_err()).text_without_options();
    assert!(
        warning.ends_with("`fabkube backup delete daily-0`"),
        "{warning}"
    );
    assert!(fixture.part("left-over").exists());

    store.delete_backup("daily-0").await.unwrap();
    fixture.free().await.unwrap();
    assert!(!fixture.part("left-over").exists());
}

#[tokio::test]
async fn neither_a_marked_backup_nor_an_emptied_volume_expires_a_whole_backup() {
    let fixture = Fixture::new();
    let store = &fixture.store;
    fixture.save("daily-0", &["real"]).await;
    let mut marked = BackupIndex {
        name: "daily-1".to_owned(),
        flaws: vec![Flaw {
            node: "peer".to_owned(),
            kind: FlawKind::Skipped,
        }],
        ..BackupIndex::default()
    };
    let pool = begin(store, "daily-1", production(store)).await;
    pool.commit(&mut marked).await.unwrap();
    assert!(fixture.prune().await.is_empty());

    let pool = begin(store, "daily-2", production(store)).await;
    pool.record_volume(&data_claim(), "another token");
    commit(&pool, "daily-2", VolumeContent::default())
        .await
        .unwrap();
    assert!(fixture.prune().await.is_empty());
}

#[tokio::test]
async fn a_claim_with_the_same_name_does_not_hide_an_emptied_volume() {
    let fixture = Fixture::new();
    let store = &fixture.store;
    for (name, token) in [("daily-0", "full"), ("daily-1", "emptied")] {
        let pool = begin(store, name, production(store)).await;
        pool.record_volume(&data_claim(), token);
        pool.record_volume(&NamespacedName::new("other", "data"), "unchanged");
        commit(&pool, name, VolumeContent::default()).await.unwrap();
    }

    assert!(fixture.prune().await.is_empty());
}

#[tokio::test]
async fn a_part_with_a_wrong_size_is_not_reused() {
    let fixture = Fixture::new();
    fixture.save("monday", &["indexed"]).await;
    add_volume(&fixture.pool().await, &["left-over"]).await;
    for (text, lost_bytes) in [("indexed", 1), ("left-over", 1000)] {
        let file = testing::read(&fixture.part(text)).unwrap();
        testing::write(&fixture.part(text), &file[lost_bytes..]).unwrap();
    }
    fixture.save("friday", &["indexed", "left-over"]).await;
    assert_eq!(fixture.verify("friday").await, Ok(()));
}

#[tokio::test]
async fn parts_that_cannot_be_compressed_have_possible_sizes() {
    let key = BackupKey::random();
    for size in [1, 62_000, 66_000, 300_000, PART_SIZE] {
        let mut content = vec![0; size];
        fastrand::Rng::with_seed(0).fill(&mut content);
        let file = parts::pack(content, KeyedHash::default(), &key)
            .await
            .unwrap();
        assert!(parts::is_plausible_file_size(file.len() as u64), "{size}");
    }
}
