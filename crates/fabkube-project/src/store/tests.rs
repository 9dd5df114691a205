//! Tests of the store.

use super::*;
use fabkube_fs::testing::plain_path;

#[test]
fn an_existing_file_is_never_overwritten() {
    let dir = tempfile::tempdir().unwrap();
    let store = Store::open(&plain_path(dir.path())).unwrap();
    let key = Path::new("ca/key");
    store.add(key, b"one", FileMode::Secret).unwrap();
    assert!(store.add(key, b"two", FileMode::Secret).is_err());
    assert_eq!(store.read(key).unwrap().unwrap(), b"one");
}

#[cfg(unix)]
#[test]
fn dir_lock_is_exclusive_and_leaves_no_files() {
    let dir = tempfile::tempdir().unwrap();
    let folder = dir.path().join("store");
    let lock = || Dir::from_user_path(&plain_path(&folder))?.try_lock_exclusive();
    let first = lock().unwrap();
    assert!(first.is_some() && lock().unwrap().is_none());
    drop(first);
    assert!(!folder.exists());
}

#[test]
fn staged_files_are_readable_and_only_written_by_a_commit() {
    let dir = tempfile::tempdir().unwrap();
    let mut store = Store::open(&plain_path(dir.path()))
        .unwrap()
        .begin_staging();
    let key = Path::new("ca/key");
    store.add(key, b"one", FileMode::Secret).unwrap();
    assert_eq!(store.read(key).unwrap().unwrap(), b"one");
    assert_eq!(store.list(Path::new("ca")).unwrap(), ["key"]);
    assert!(fabkube_fs::testing::walk(dir.path()).unwrap().is_empty());
    assert_eq!(store.find_conflict().unwrap(), None);
    store.commit().unwrap();
    assert!(dir.path().join("ca/key").exists());
}

#[test]
fn a_file_that_another_run_has_written_is_a_conflict() {
    let dir = tempfile::tempdir().unwrap();
    let open = || Store::open(&plain_path(dir.path())).unwrap();
    let path = Path::new("file");

    let adding = open().begin_staging();
    adding.add(path, b"ours", FileMode::Public).unwrap();
    open().add(path, b"theirs", FileMode::Public).unwrap();
    assert_eq!(adding.find_conflict().unwrap(), Some(adding.path(path)));

    let removing = open().begin_staging();
    removing.remove(path).unwrap();
    assert!(removing.list(Path::new("")).unwrap().is_empty());
    assert_eq!(removing.find_conflict().unwrap(), None);
    open().replace(path, b"newer").unwrap();
    assert_eq!(removing.find_conflict().unwrap(), Some(removing.path(path)));
}

#[test]
fn add_all_creates_or_extends_a_folder() {
    let dir = tempfile::tempdir().unwrap();
    let store = Store::open(&plain_path(dir.path())).unwrap();
    let file = |path: &'static str, bytes| NewFile {
        path: Path::new(path),
        bytes,
        mode: FileMode::Public,
    };
    let add_all = |files: &[NewFile<'_>]| store.add_all(Path::new("a/b"), files);
    add_all(&[file("c/d", b"1"), file("e", b"2")]).unwrap();
    add_all(&[file("c/f", b"3")]).unwrap();
    assert!(add_all(&[file("c/g", b"4"), file("e", b"5")]).is_err());
    drop(store);
    let paths = fabkube_fs::testing::walk(dir.path()).unwrap();
    assert_eq!(
        paths,
        ["a/b/c/d", "a/b/c/f", "a/b/c/g", "a/b/e"].map(PathBuf::from)
    );
    assert_eq!(
        fabkube_fs::testing::read(&dir.path().join("a/b/e")).unwrap(),
        b"2"
    );
    assert!(!dir.path().join(".fabkube-new").exists());
}

#[test]
fn replacement_is_staged_in_the_scratch_folder() {
    let dir = tempfile::tempdir().unwrap();
    let store = Store::open(&plain_path(dir.path())).unwrap();
    let path = Path::new("signcerts/cert.pem");
    store.add(path, b"old", FileMode::Public).unwrap();
    store.replace(path, b"new").unwrap();
    assert_eq!(store.read(path).unwrap().unwrap(), b"new");
    // Without the scratch folder, nothing is written beside the file instead.
    store
        .lock_exclusive(&fabkube_diagnostics::NoProgress)
        .unwrap();
    fabkube_fs::testing::write(&dir.path().join(".fabkube-new"), b"").unwrap();
    assert!(store.replace(path, b"newer").is_err());
    assert_eq!(store.read(path).unwrap().unwrap(), b"new");
}

#[cfg(target_os = "linux")]
#[test]
fn non_utf8_file_name_is_not_skipped() {
    use std::os::unix::ffi::OsStrExt;
    let dir = tempfile::tempdir().unwrap();
    let store = Store::open(&plain_path(dir.path())).unwrap();
    store
        .add(
            Path::new(std::ffi::OsStr::from_bytes(b"Schl\xfcssel.pem")),
            b"",
            FileMode::Public,
        )
        .unwrap();
    assert!(store.list(Path::new("")).is_err());
}

#[cfg(unix)]
#[test]
fn secret_is_readable_only_by_its_owner() {
    use std::os::unix::fs::PermissionsExt;
    let dir = tempfile::tempdir().unwrap();
    Store::open(&plain_path(dir.path()))
        .unwrap()
        .add(Path::new("key"), b"k", FileMode::Secret)
        .unwrap();
    assert_eq!(
        dir.path()
            .join("key")
            .metadata()
            .unwrap()
            .permissions()
            .mode()
            & 0o777,
        0o600
    );
}
