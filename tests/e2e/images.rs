//! The images that no registry has. The command in `FABKUBE_PACK`, by default the script `pack`,
//! brings them to the cluster.

use crate::process::{REPOSITORY, program, run};
use serde_json::{Value, json};
use std::hash::{DefaultHasher, Hasher};
use std::path::Path;
use std::process::Command;
use std::sync::{LazyLock, Once};

/// The tag of a `fabric-tools` with jq 1.7, which starts several times as fast as jq 1.6 in the
/// default image. The README, the guides and `scenarios::with_scripts` keep the default.
pub const FAST_TOOLS: &str = "2.5.17";

/// Gives the cluster an image, such as `store:1.0`, that starts a program of this machine.
pub fn pack(image: &str, program: &Path) {
    let command = std::env::var("FABKUBE_PACK").unwrap_or(format!("{REPOSITORY}/tests/e2e/pack"));
    let entry_point = Path::new("/usr/local/bin").join(program.file_name().unwrap());
    run(Command::new(command)
        .arg(format!("docker.io/library/{image}"))
        .arg(json!([entry_point]).to_string())
        .arg(program))
    .unwrap_or_else(|output| panic!("cannot pack `{image}`: {output}"));
}

/// Builds the Go module in a folder of the repository, and packs it under each name.
fn chaincode(folder: &str, images: &[&str]) {
    let scratch = tempfile::tempdir().unwrap();
    let program = scratch.path().join("chaincode");
    run(Command::new("go")
        .args(["build", "-buildvcs=false", "-o"])
        .arg(&program)
        .env("CGO_ENABLED", "0")
        .current_dir(Path::new(REPOSITORY).join(folder)))
    .unwrap_or_else(|output| panic!("cannot build `{folder}`: {output}"));
    for image in images {
        pack(image, &program);
    }
}

/// Packs the sample chaincode as `assets:1.0` and `assets:2.0`.
pub fn assets() {
    static PACKED: Once = Once::new();
    PACKED.call_once(|| chaincode("samples/app/chaincode", &["assets:1.0", "assets:2.0"]));
}

/// Packs the chaincode of `tests/chaincode` as `store:1.0` and `store:2.0`.
pub fn store() {
    static PACKED: Once = Once::new();
    PACKED.call_once(|| chaincode("tests/chaincode", &["store:1.0", "store:2.0"]));
}

/// Packs the program under test, and returns the value of `fabkube.image`. Its tag is a digest of
/// the program, so that no test runs an earlier build.
pub fn fabkube() -> Value {
    static TAG: LazyLock<String> = LazyLock::new(|| {
        let mut hasher = DefaultHasher::new();
        hasher.write(&std::fs::read(program()).unwrap());
        let tag = format!("e2e-{:016x}", hasher.finish());
        pack(&format!("fabkube:{tag}"), &program());
        tag
    });
    json!({"repository": "fabkube", "tag": *TAG})
}
