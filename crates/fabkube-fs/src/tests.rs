//! Tests of the access to files.

use super::*;
use crate::testing::{make_dir, plain_path, write};
use std::os::unix::fs::{MetadataExt, symlink};
use tempfile::TempDir;

/// A folder with these files; `name -> target` is a link.
fn tree(files: &[&str]) -> TempDir {
    let root = tempfile::tempdir().unwrap();
    for file in files {
        let (name, target) = file.split_once(" -> ").unwrap_or((file, ""));
        let path = root.path().join(name);
        make_dir(parent(&path)).unwrap();
        match target {
            "" => write(&path, name.as_bytes()).unwrap(),
            _ => symlink(target.replace('$', root.path().to_str().unwrap()), path).unwrap(),
        }
    }
    root
}

/// `ok`, the name of the broken rule, or the failure.
fn outcome<T>(result: Result<T, Error>) -> String {
    match result {
        Ok(_) => "ok".to_owned(),
        Err(Error::Failed { source, .. }) => source.to_string(),
        Err(Error::Refused(refusal)) => {
            let reason = format!("{:?}", refusal.reason);
            reason.split('(').next().unwrap().to_owned()
        }
    }
}

/// The outcomes of all ways to read a path, if they are equal.
fn look(dir: &Dir, path: &str) -> String {
    let path = Path::new(path);
    let mut outcomes = vec![
        outcome(dir.read(path)),
        outcome(crate::KeyDir::new(dir).read(path)),
        outcome(dir.exists(path)),
        outcome(dir.is_dir(path)),
        outcome(dir.list(path)),
    ];
    outcomes.dedup();
    outcomes.join(", ")
}

#[test]
fn missing_path_is_not_an_error() {
    let root = tree(&["file"]);
    let dir = Dir::from_user_path(&plain_path(root.path())).unwrap();
    for path in ["a", "a/b", "file/c"] {
        assert_eq!(look(&dir, path), "ok");
        assert!(!dir.exists(path.as_ref()).unwrap() && dir.read(path.as_ref()).unwrap().is_none());
    }
}

#[test]
fn a_broken_link_is_an_error() {
    let root = tree(&["link -> /gone/keys", "loop -> loop"]);
    let dir = Dir::from_user_path(&plain_path(root.path())).unwrap();
    for path in ["link", "link/a", "link/a/b"] {
        let expected = "it points to `/gone/keys`, which does not exist";
        assert_eq!(look(&dir, path), expected);
        assert_eq!(
            outcome(Dir::from_user_path(&plain_path(root.path().join(path)))),
            expected
        );
    }
    assert!(!look(&dir, "loop").contains("ok"));
}

#[test]
fn a_folder_cannot_be_left() {
    let root = tree(&[
        "secret",
        "msp/.git/config",
        "msp/file -> ../secret",
        "msp/absolute -> $/secret",
        "msp/folder -> ..",
        "msp/token -> .git/config",
    ]);
    let dir = Dir::from_user_path(&plain_path(root.path().join("msp"))).unwrap();
    let absolute = root.path().join("secret").display().to_string();
    for path in ["../secret", &absolute, "file", "absolute", "folder/secret"] {
        assert_eq!(look(&dir, path), "LeadsOutside", "{path}");
        assert_ne!(
            outcome(dir.write(path.as_ref(), b"", FileMode::Public)),
            "ok"
        );
    }
    assert_eq!(outcome(dir.read("token".as_ref())), "EntersHiddenDir");
}

#[test]
fn links_within_a_folder_are_read_but_not_written() {
    let root = tree(&[
        "..2026/ca/key",
        "..data -> ..2026",
        "ca -> ..data/ca",
        "absolute -> $/ca/key",
    ]);
    let dir = Dir::from_user_path(&plain_path(root.path())).unwrap();
    for path in ["ca/key", "absolute"].map(Path::new) {
        assert_eq!(dir.read(path).unwrap().unwrap(), b"..2026/ca/key");
        assert_eq!(outcome(dir.write(path, b"", FileMode::Public)), "Link");
        assert_eq!(outcome(dir.remove(path)), "Link");
    }
}

#[test]
fn links_in_a_repository_stay_inside_it_and_keep_their_type() {
    let root = tree(&[
        "other.yaml",
        "own.yaml -> other.yaml",
        "repo/.git/token.yaml",
        "repo/key.pem",
        "repo/common.yml",
        "repo/net/shared.yaml -> ../common.yml",
        "repo/net/out.yaml -> ../../other.yaml",
        "repo/net/git.yaml -> ../.git/token.yaml",
        "repo/net/key.yaml -> ../key.pem",
    ]);
    for (path, read, written) in [
        ("own.yaml", "ok", "ok"),
        ("repo/net/shared.yaml", "ok", "Link"),
        ("repo/net/out.yaml", "LeadsOutside", "LeadsOutside"),
        ("repo/net/git.yaml", "EntersHiddenDir", "EntersHiddenDir"),
        (
            "repo/net/key.yaml",
            "LinkToOtherFileType",
            "LinkToOtherFileType",
        ),
    ] {
        let path = &root.path().join(path);
        assert_eq!(outcome(named::read(&plain_path(path))), read, "{path:?}");
        assert_eq!(
            outcome(named::write(&plain_path(path), b"", FileMode::Public)),
            written
        );
    }
}

#[test]
fn nearby_folders_are_in_the_work_tree_or_beside_the_project() {
    let root = tree(&[
        "repo/.git/config",
        "repo/a/net/network.yaml",
        "a/net/network.yaml",
    ]);
    for (project, path, expected) in [
        ("repo/a/net", "../../chaincode", "ok"),
        ("repo/a/net", "../../.git", "EntersHiddenDir"),
        ("repo/a/net", "../../../chaincode", "LeadsOutside"),
        ("a/net", "../chaincode", "ok"),
        ("a/net", "../../chaincode", "LeadsOutside"),
    ] {
        let project = Dir::from_user_path(&plain_path(root.path().join(project))).unwrap();
        assert_eq!(
            outcome(project.dir_in_work_tree(path.as_ref())),
            expected,
            "{path}"
        );
    }
}

#[test]
fn a_pipe_in_a_project_is_not_opened() {
    let root = tree(&["network.yaml"]);
    let path = root.path().join("values.yaml");
    let made = crate::process::command("mkfifo").arg(&path).status();
    assert!(made.unwrap().success());
    assert_eq!(outcome(named::read(&plain_path(&path))), "SpecialFile");
    let dir = Dir::from_user_path(&plain_path(root.path())).unwrap();
    assert_eq!(outcome(dir.read("values.yaml".as_ref())), "SpecialFile");
}

#[test]
fn other_users_cannot_enter_a_private_folder() {
    let root = tree(&[]);
    let path = root.path().join("private");
    let dir = Dir::from_user_path(&plain_path(&path)).unwrap();
    dir.create_private().unwrap();
    assert_eq!(path.metadata().unwrap().mode() & 0o077, 0);
}

#[test]
fn a_public_file_cannot_get_a_private_key() {
    let root = tree(&[]);
    let dir = Dir::from_user_path(&plain_path(root.path())).unwrap();
    let key = format!("AGE-SECRET-KEY-1{}", "Q".repeat(58));
    let written = dir.write("notes".as_ref(), key.as_bytes(), FileMode::Public);
    assert_eq!(outcome(written), "ContainsPrivateKey");
}

#[test]
fn three_stars_in_a_gitignore_match_any_folders() {
    let rules = gitignore::parse("***/.env").unwrap();
    assert!(rules.matched("a/b/.env", false).is_ignore());
}

#[test]
fn the_rules_of_a_clone_apply_if_git_does_not_answer() {
    // Git refuses this repository.
    let root = tree(&[".git/HEAD", "keys/cert.pem", "keys/priv_sk"]);
    let dir = Dir::from_user_path(&plain_path(root.path().join("keys"))).unwrap();
    dir.add_git_excludes(&["*_sk"]).unwrap();
    assert_eq!(dir.ignored_files().unwrap(), [Path::new("priv_sk")]);
}
