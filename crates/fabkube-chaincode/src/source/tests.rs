//! Tests of the files that belong to the source of a chaincode.

use super::*;
use fabkube_fs::UserPath;
use fabkube_yaml::Variants;

fn folder(files: &[(&str, &str)]) -> tempfile::TempDir {
    let dir = tempfile::TempDir::with_prefix("chaincode").unwrap();
    for (path, text) in files {
        let path = dir.path().join(path);
        fabkube_fs::testing::write(&path, text.as_bytes()).unwrap();
    }
    dir
}

/// The packed files without their contents.
#[derive(Debug, Default, PartialEq)]
struct Packed {
    path: String,
    files: Vec<String>,
    codes: Vec<Code>,
}

/// The folder of a project that is beside it.
fn named(dir: &Path) -> SourceFolder {
    SourceFolder {
        base_dir: UserPath::without_project(std::env::temp_dir().join("project")),
        path: dir.to_owned(),
        ..SourceFolder::default()
    }
}

fn packed(language: Language, dir: &Path) -> Packed {
    packed_for(language, Lifecycle::Definition, dir)
}

fn packed_for(language: Language, lifecycle: Lifecycle, dir: &Path) -> Packed {
    let mut problems = Problems::new();
    let source = read(
        language,
        lifecycle,
        &named(dir),
        &Place::file(dir),
        &mut problems,
    )
    .unwrap();
    let codes = problems.iter().map(|problem| problem.code).collect();
    match source {
        Some(Source {
            import_path: path,
            files,
        }) => Packed {
            path,
            files: files.into_iter().map(|(path, _)| path).collect(),
            codes,
        },
        None => Packed {
            codes,
            ..Packed::default()
        },
    }
}

const INDEX: (&str, &str) = (
    "META-INF/statedb/couchdb/indexes/a.json",
    r#"{"index": {"fields": ["a"]}}"#,
);

#[test]
fn go_package_contains_the_module_without_hidden_folders() {
    let files = [
        ("go.mod", "// x\nmodule example.com/cc // y\n"),
        ("main.go", ""),
        (".git/x", ""),
        (".env", ""),
        ("a/b.go", ""),
        INDEX,
    ];
    let dir = folder(&files);
    let Packed { path, files, codes } = packed(Language::Golang, dir.path());
    assert_eq!((path.as_str(), codes), ("example.com/cc", vec![]));
    assert_eq!(
        files,
        [
            "META-INF/statedb/couchdb/indexes/a.json",
            "src/.env",
            "src/a/b.go",
            "src/go.mod",
            "src/main.go"
        ]
    );
}

#[test]
fn go_chaincode_can_be_a_subpackage_of_its_module() {
    let dir = folder(&[
        ("go.mod", "module example.com/m"),
        ("lib/l.go", ""),
        ("cc/main.go", ""),
    ]);
    let Packed { path, files, .. } = packed(Language::Golang, &dir.path().join("cc"));
    assert_eq!(
        (path.as_str(), files.join(" ").as_str()),
        ("example.com/m/cc", "src/cc/main.go src/go.mod src/lib/l.go")
    );
}

/// Fabric 1.4 builds folders below `src` by their import path.
#[test]
fn fabric_1_4_stores_go_sources_by_import_path() {
    let dir = folder(&[
        ("store/main.go", ""),
        ("store/README.md", ""),
        ("store/vendor/a/a.go", ""),
        ("m/go.mod", "module b.com/m"),
        ("m/cc/main.go", ""),
    ]);
    let packed = |name| {
        packed_for(
            Language::Golang,
            Lifecycle::Instantiation,
            &dir.path().join(name),
        )
    };
    let Packed { path, files, .. } = packed("store");
    assert_eq!(
        (path.as_str(), files.join(" ").as_str()),
        ("store", "src/store/main.go src/store/vendor/a/a.go")
    );
    let Packed { path, files, .. } = packed("m/cc");
    assert_eq!(
        (path.as_str(), files.join(" ").as_str()),
        ("b.com/m/cc", "src/b.com/m/cc/main.go")
    );
}

#[test]
fn packages_never_contain_network_keys() {
    const KEY: (&str, &str) = ("crypto-config/peerOrganizations/a.com/ca/priv_sk", "key");
    let dir = folder(&[
        ("go.mod", "module m"),
        ("chaincode/cc/main.go", ""),
        ("package.json", "{}"),
        KEY,
    ]);
    assert_eq!(
        packed(Language::Golang, &dir.path().join("chaincode/cc")).codes,
        [Code::KeysInChaincode]
    );
    assert_eq!(
        packed(Language::Node, dir.path()).codes,
        [Code::KeysInChaincode]
    );
}

#[cfg(unix)]
#[test]
fn module_lookup_uses_the_canonical_path() {
    let dir = folder(&[
        ("outer/go.mod", "module outer"),
        ("m/go.mod", "module m"),
        ("m/cc/main.go", ""),
        ("bare/main.go", ""),
    ]);
    let outer = dir.path().join("outer");
    std::os::unix::fs::symlink("../m/cc", outer.join("linked")).unwrap();
    assert_eq!(packed(Language::Golang, &outer.join("linked")).path, "m/cc");
    assert_eq!(
        packed(Language::Golang, &outer.join("../bare")).codes,
        [Code::UnbuildableSources]
    );
}

#[test]
fn dependencies_build_output_and_hidden_folders_are_excluded() {
    let dir = folder(&[
        ("package.json", "{}"),
        ("index.js", ""),
        ("node_modules/a/b.js", ""),
        (".vscode/launch.json", ""),
        ("META-INF/statedb/.x", ""),
    ]);
    assert_eq!(
        packed(Language::Node, dir.path()).files,
        ["src/index.js", "src/package.json"]
    );
    let built = ["A.class", ".class", "target/x", "build/x"].map(|path| (path, ""));
    let dir = folder(&[&[("pom.xml", ""), ("src/A.java", "")], &built[..]].concat());
    assert_eq!(
        packed(Language::Java, dir.path()).files,
        ["src/pom.xml", "src/src/A.java"]
    );
}

#[test]
fn unbuildable_folder_is_reported() {
    let dir = folder(&[("a.txt", ""), ("META-INF/b.json", "{}")]);
    for &language in Language::ALL {
        assert!(
            packed(language, dir.path())
                .codes
                .contains(&Code::UnbuildableSources),
            "{language:?}"
        );
    }
    assert_eq!(
        packed(Language::Node, &dir.path().join("none")).codes,
        [Code::UnbuildableSources]
    );
    assert_eq!(
        read_metadata_files(&named(dir.path()), &mut Problems::new())
            .unwrap()
            .len(),
        1
    );
    assert!(
        read_metadata_files(&named(&dir.path().join("none")), &mut Problems::new())
            .unwrap()
            .is_empty()
    );
}

/// The package depends only on the files, not on the path of their folder.
#[test]
fn source_path_can_be_relative() {
    let files = [
        ("go.mod", "module m"),
        ("main.go", ""),
        ("package.json", "{}"),
        INDEX,
    ];
    let dir = folder(&files);
    let here = std::env::current_dir().unwrap();
    let up: PathBuf = here.components().skip(1).map(|_| "..").collect();
    let relative = up.join(dir.path().strip_prefix("/").unwrap());
    for language in [Language::Golang, Language::Node] {
        assert_eq!(
            packed(language, &relative),
            packed(language, dir.path()),
            "{language:?}"
        );
        assert!(
            !packed(language, &relative)
                .files
                .iter()
                .any(|path| path.starts_with("src/META-INF")),
            "{language:?}"
        );
    }
}

#[cfg(unix)]
#[test]
fn a_link_to_a_folder_is_not_followed() {
    let dir = folder(&[("package.json", "{}")]);
    std::os::unix::fs::symlink(".", dir.path().join("up")).unwrap();
    assert_eq!(
        packed(Language::Node, dir.path()).codes,
        [Code::LinkInSources]
    );
}

#[test]
fn ignored_files_stay_out_unless_the_dockerignore_includes_them() {
    let rules = "\u{feff}.env\r\n.*ignore\n*.log\nvendor/\n/cc/out\n*.{js,ts}\nbin\\\n";
    let dir = folder(&[
        (".git/info/exclude", "index.js"),
        (".gitignore", rules),
        ("cc/.dockerignore", "!vendor/a\nnotes\nMETA-INF"),
        ("cc/lib/.gitignore", "!kept.log"),
        ("cc/out/.gitignore", "!*"),
    ]);
    let names = ".env META-INF/a META-INF/b.log index.js lib/.git lib/kept.log lib/other.log \
                 lib/out lib/vendor notes out/a package.json vendor/a/a vendor/b";
    let chaincode = dir.path().join("cc");
    for name in names.split(' ') {
        fabkube_fs::testing::write(&chaincode.join(name), b"").unwrap();
    }
    assert_eq!(
        packed(Language::Node, &chaincode).files.join(" "),
        "META-INF/a src/index.js src/lib/kept.log src/lib/out src/lib/vendor src/package.json \
         src/vendor/a/a"
    );
}

#[test]
fn an_ignored_build_file_is_reported() {
    let dir = folder(&[("package.json", "{}"), (".gitignore", "*")]);
    assert_eq!(
        packed(Language::Node, dir.path()).codes,
        [Code::UnbuildableSources]
    );
}

#[test]
fn leaving_out_files_that_git_may_track_is_reported() {
    let dir = folder(&[
        (".git/index", "damaged"),
        (".gitignore", "lib.js"),
        ("lib.js", ""),
        ("package.json", "{}"),
    ]);
    assert_eq!(
        packed(Language::Node, dir.path()).codes,
        [Code::UnreadableRepository]
    );
}
