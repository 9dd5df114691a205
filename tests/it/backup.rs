//! The `backup` commands that need no cluster.

use crate::support::Project;
use fabkube_backup::plan::{BackupIndex, Flaw, FlawKind};
use fabkube_deploy::DeployOptions;
use fabkube_diagnostics::Problems;
use fabkube_pipeline::commands;

#[test]
fn list_shows_the_heights_and_like_verify_warns_of_a_marked_backup() {
    let project = Project::sample_with_stores();
    project.add_backup_key();
    let files = fabkube_project::Project::in_dir(project.path());
    let prepared =
        fabkube_deploy::prepare(DeployOptions::new(files.clone()), &mut Problems::new()).unwrap();
    let key = commands::backup_key(&files, &prepared.generated.network)
        .unwrap()
        .unwrap();

    let mut index = BackupIndex::new("friday", &prepared.input, 0);
    index.heights = [("audit".to_owned(), 3), ("trade".to_owned(), 42)].into();
    index.flaws.push(Flaw {
        node: "orderer0".to_owned(),
        kind: FlawKind::FailedToRecover,
    });
    let index_file = String::from_utf8(index.to_bytes(&key).unwrap()).unwrap();
    project.write("backups/friday/index.json", &index_file);

    let table = project.stdout("backup list");
    assert_contains!(table, "  HEIGHTS  ");
    assert_contains!(table, "  audit=3,trade=42  ");
    assert_contains!(table, "warning: `orderer0` did not come back");

    let messages = project.stderr("backup verify friday");
    assert_contains!(messages, "marked, because `orderer0` did not come back");
}
