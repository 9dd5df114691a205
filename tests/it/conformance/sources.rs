//! Checks that fabkube and `peer lifecycle chaincode package` package the same files from a source
//! directory. Requires `go`, which Fabric uses to inspect modules. Building the packages needs
//! Docker and is not tested here.

use super::programs::{legacy_programs, programs_from};
use super::system_channel;
use crate::support::{Project, indented, stdout_of, words, write_program};
use indoc::formatdoc;
use std::collections::BTreeMap;
use std::io::Read;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;

/// Stray files in a source tree. The language determines which of them are packaged.
const STRAY_FILES: [&str; 22] = [
    ".env",
    ".git/HEAD",
    ".gitignore",
    ".github/workflows/ci.yml",
    "META-INF/statedb/couchdb/indexes/.hidden",
    "README.md",
    "build/made",
    "lib/.cache/made",
    "lib/.class",
    "lib/.dot",
    "lib/META-INF/notes",
    "lib/Some.class",
    "lib/build/made",
    "lib/grüße/世界.txt",
    "lib/node_modules/a/index.js",
    "lib/target/made",
    "node_modules/a/index.js",
    "out/made",
    "src/test/java/SomeTest.java",
    "target/made",
    "testdata/some",
    "tests/some.test.js",
];

const INDEXES: [&str; 3] = [
    "indexes/owner.json",
    "indexes/owner.json~",
    "collections/private_1/indexes/owner.json",
];

const MAIN: &str = "package main\n\nfunc main() {}\n";

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn go_module_package_matches_fabric() {
    let files = [
        (
            "go.mod",
            "module example.com/store // its name\n\ngo 1.20\n",
        ),
        ("go.sum", ""),
        ("main.go", MAIN),
        ("main_test.go", "package main\n"),
        ("nested/go.mod", "module example.com/nested\n"),
        ("nested/nested.go", "package nested\n"),
    ];
    is_packed_alike("golang", "store", &files);
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn vendored_go_module_package_matches_fabric() {
    let files = [
        (
            "go.mod",
            "module example.com/store\n\ngo 1.20\n\nrequire example.com/lib v1.0.0\n",
        ),
        (
            "main.go",
            "package main\n\nimport _ \"example.com/lib\"\n\nfunc main() {}\n",
        ),
        (
            "vendor/modules.txt",
            "# example.com/lib v1.0.0\n## explicit; go 1.20\nexample.com/lib\n",
        ),
        ("vendor/example.com/lib/lib.go", "package lib\n"),
        ("vendor/example.com/lib/.golangci.yml", ""),
    ];
    is_packed_alike("golang", "store", &files);
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn go_subdirectory_package_matches_fabric() {
    let files = [
        ("../go.mod", "module \"example.com/contracts\"\n\ngo 1.20\n"),
        ("../lib/lib.go", "package lib\n"),
        ("../META-INF/notes", ""),
        ("main.go", MAIN),
    ];
    is_packed_alike("golang", "contracts/store", &files);
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn node_package_matches_fabric() {
    is_packed_alike(
        "node",
        "store",
        &[("package.json", "{}"), ("index.js", ""), ("go.mod", "")],
    );
}

#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn java_package_matches_fabric() {
    is_packed_alike(
        "java",
        "store",
        &[
            ("pom.xml", "<project/>"),
            ("src/main/java/Some.java", ""),
            ("src/main/java/out/Some.java", ""),
        ],
    );
}

/// A Fabric 1.4 package is a single protobuf message, with Go sources under `src/<import path>`.
#[test]
#[ignore = "needs FABKUBE_FABRIC_BIN"]
fn legacy_package_matches_fabric_1_4() {
    let bin = legacy_programs();
    require_go();
    let project = system_channel::solo();
    let go = "gopath/src/example.com/store";
    let node = "node";
    for (path, text) in [
        (
            "main.go",
            "package main\n\nimport _ \"example.com/lib\"\n\nfunc main() {}\n",
        ),
        ("main_test.go", "package main\n"),
        ("README.md", ""),
        ("go.mod", "module example.com/store\n"),
        ("vendor/example.com/lib/lib.go", "package lib\n"),
        (
            "META-INF/statedb/couchdb/indexes/owner.json",
            r#"{"index": {"fields": ["owner"]}, "type": "json"}"#,
        ),
    ] {
        project.write(&format!("{go}/{path}"), text);
    }
    for path in [
        "package.json",
        "index.js",
        "lib/more.js",
        "node_modules/a/index.js",
    ] {
        project.write(&format!("{node}/{path}"), "{}");
    }
    let listed = [("golang", go), ("node", node)].map(|(language, path)| {
        indented(
            4,
            &formatdoc! {"
                - name: {language}
                  language: {language}
                  path: {path}
                  channels: [{{name: mychannel}}]
            "},
        )
    });
    project.append(
        "network.yaml",
        &format!("  chaincodes:\n{}", listed.concat()),
    );
    // Every `peer` command needs an identity.
    project.ok("crypto generate");
    for (language, path) in [("golang", "example.com/store"), ("node", node)] {
        let theirs = format!("{language}.theirs");
        let ours = format!("{language}.ours");
        let package =
            format!("chaincode package -n {language} -v 1.0 -l {language} -p {path} {theirs}");
        peer(&bin, &project, &words(&package));
        project.ok(&format!("chaincode package {language} -o {ours}"));
        let [theirs, ours] = [theirs, ours].map(|name| std::fs::read(project.join(name)).unwrap());
        // The gzipped sources follow the chaincode spec.
        let [(their_spec, theirs), (our_spec, ours)] = [&theirs, &ours].map(|bytes| {
            let begin = bytes
                .windows(3)
                .position(|bytes| bytes == [0x1f, 0x8b, 8])
                .unwrap();
            (
                &bytes[..2 + usize::from(bytes[1])],
                unpacked(&bytes[begin..]),
            )
        });
        assert!(
            ours == theirs,
            "{:?} differs from {:?}",
            ours.keys(),
            theirs.keys()
        );
        // For languages other than Go, Fabric records the user's local path.
        assert!(our_spec == their_spec || language != "golang");
    }
}

/// Adds stray files to a source directory, packages it with both tools and compares the results.
fn is_packed_alike(language: &str, folder: &str, files: &[(&str, &str)]) {
    let bin = programs_from(2, 5);
    require_go();
    let project = Project::sample_with_stores();
    let chaincode = indented(
        2,
        &formatdoc! {"
            - name: store
              language: {language}
              path: {folder}
              channels: [{{name: mychannel}}]
        "},
    );
    project.append("network.yaml", &format!("  chaincodes:\n{chaincode}"));
    project.write("own.yaml", "chaincode: {runtime: dind}\n");
    for path in STRAY_FILES {
        // As a comment, the text of the `.gitignore` excludes nothing.
        project.write(&format!("{folder}/{path}"), &format!("# {path}"));
    }
    for path in INDEXES {
        project.write(
            &format!("{folder}/META-INF/statedb/couchdb/{path}"),
            r#"{"index": {"fields": ["owner"]}, "type": "json"}"#,
        );
    }
    for (path, text) in files {
        project.write(&format!("{folder}/{path}"), text);
    }
    let long = "long/".repeat(50);
    project.write(&format!("{folder}/{long}file"), "long");
    let dir = project.join(folder);
    std::fs::create_dir(dir.join("empty")).unwrap();
    symlink("../.gitignore", dir.join("lib/link")).unwrap();
    std::fs::set_permissions(dir.join("README.md"), PermissionsExt::from_mode(0o755)).unwrap();

    let peer = |args: &[&str]| {
        peer(
            &bin,
            &project,
            &[&["lifecycle", "chaincode"], args].concat(),
        )
    };
    peer(&[
        "package",
        "fabric.tgz",
        "--lang",
        language,
        "--path",
        folder,
        "--label",
        "store_1.0",
    ]);
    let id = project.stdout("chaincode package store -o fabkube.tgz -f own.yaml");
    assert_eq!(
        peer(&["calculatepackageid", "fabkube.tgz"]).trim(),
        id.trim()
    );

    let [mut theirs, mut ours] =
        ["fabric.tgz", "fabkube.tgz"].map(|name| Package::read(&project.join(name)));
    // Peers only use the path for Go modules. For other languages Fabric records the path as typed,
    // which would affect the package ID.
    if language != "golang" {
        assert_eq!(theirs.metadata["path"].take(), folder);
        assert_eq!(ours.metadata["path"].take(), "");
        // fabkube packs no hidden folders, because they can contain tokens.
        for hidden in ["src/.github/workflows/ci.yml", "src/lib/.cache/made"] {
            theirs.files.remove(hidden).unwrap();
        }
    }
    assert_eq!(ours.metadata, theirs.metadata);
    let names = |package: &Package| package.files.keys().cloned().collect::<Vec<_>>();
    assert_eq!(names(&ours), names(&theirs));
    assert!(
        ours.files == theirs.files,
        "file names match, but contents or modes differ"
    );
}

fn require_go() {
    Command::new("go")
        .arg("version")
        .output()
        .expect("Fabric's packager requires `go`");
}

/// Runs `peer` in the project directory and returns its stdout.
fn peer(bin: &Path, project: &Project, args: &[&str]) -> String {
    let folder = project.path();
    // Every `peer` command needs a core.yaml.
    project.write(
        "config/core.yaml",
        "peer: {BCCSP: {Default: SW, SW: {Hash: SHA2, Security: 256}}}\n",
    );
    let msp = "crypto-config/peerOrganizations/org1.example.com/users/Admin@org1.example.com/msp";
    let mut peer = Command::new(bin.join("peer"));
    peer.args(args).current_dir(folder);
    peer.env("FABRIC_CFG_PATH", folder.join("config"))
        .env("CORE_PEER_LOCALMSPID", "Org1MSP");
    peer.env("CORE_PEER_MSPCONFIGPATH", folder.join(msp))
        .env("GOPROXY", "off");
    if args[0] == "chaincode" {
        // Fabric 1.4 does not support modules, and expects the old quoting in `go env` output.
        peer.env("GO111MODULE", "off")
            .env("GOPATH", folder.join("gopath"));
        let go = Command::new("sh")
            .args(["-c", "command -v go"])
            .output()
            .unwrap()
            .stdout;
        write_program(
            &folder.join("bin/go"),
            &format!(
                "#!/bin/sh\n{} \"$@\" | tr \"'\" '\"'\n",
                String::from_utf8(go).unwrap().trim()
            ),
        );
        peer.env(
            "PATH",
            format!(
                "{}:{}",
                folder.join("bin").display(),
                std::env::var("PATH").unwrap()
            ),
        );
    }
    stdout_of(&mut peer)
}

/// The contents of a package.
struct Package {
    metadata: serde_json::Value,
    /// The mode and contents of each file, by path.
    files: BTreeMap<String, (u32, Vec<u8>)>,
}

impl Package {
    fn read(path: &Path) -> Self {
        let outer = unpacked(&std::fs::read(path).unwrap());
        Self {
            metadata: serde_json::from_slice(&outer["metadata.json"].1).unwrap(),
            files: unpacked(&outer["code.tar.gz"].1),
        }
    }
}

/// The files in a gzipped tar archive. Skips directory entries, which Fabric only writes for Go and
/// which are not needed for extraction.
fn unpacked(gzip: &[u8]) -> BTreeMap<String, (u32, Vec<u8>)> {
    let mut files = BTreeMap::new();
    let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(gzip));
    for entry in archive.entries().unwrap() {
        let mut entry = entry.unwrap();
        if entry.header().entry_type().is_file() {
            let mut bytes = Vec::new();
            entry.read_to_end(&mut bytes).unwrap();
            files.insert(
                entry.path().unwrap().to_str().unwrap().to_owned(),
                (entry.header().mode().unwrap(), bytes),
            );
        }
    }
    files
}
