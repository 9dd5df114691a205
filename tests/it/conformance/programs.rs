//! Finds Fabric's programs. A test fails if they are missing, or if it does not apply to their
//! version.

use crate::support::path_from;
use fabkube_network::FabricVersion;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The directory of Fabric's binaries, of any version.
pub fn programs() -> PathBuf {
    let bin = path_from("FABKUBE_FABRIC_BIN");
    for name in ["orderer", "peer"] {
        assert!(
            bin.join(name).is_file(),
            "FABKUBE_FABRIC_BIN has no `{name}`: {}",
            bin.display()
        );
    }
    bin
}

/// The version reported by `peer`, such as `3.1.5`.
pub fn version(bin: &Path) -> String {
    let output = Command::new(bin.join("peer"))
        .arg("version")
        .output()
        .expect("`peer version` runs");
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    let version = printed
        .lines()
        .find_map(|line| line.trim().strip_prefix("Version: "));
    version
        .map_or("(unknown version)", |version| {
            version.trim_start_matches('v')
        })
        .to_owned()
}

/// The directory of the binaries. Fails unless `applies` accepts their version; `needed` describes
/// the versions that it accepts.
#[track_caller]
pub fn programs_of(needed: &str, applies: impl Fn(FabricVersion) -> bool) -> PathBuf {
    let bin = programs();
    let version = version(&bin);
    assert!(
        version.parse().is_ok_and(applies),
        "this test needs Fabric {needed}, but FABKUBE_FABRIC_BIN has {version}; `just \
         conformance` selects the tests for a version by name"
    );
    bin
}

/// The directory of the binaries. Fails if they are older than this version.
#[track_caller]
pub fn programs_from(major: u32, minor: u32) -> PathBuf {
    programs_of(&format!("{major}.{minor} or later"), |version| {
        version.is_at_least(major, minor)
    })
}

/// The directory of the binaries. Fails if they do not support a system channel.
#[track_caller]
pub fn programs_with_system_channel() -> PathBuf {
    programs_of("2.5 or earlier", |version| {
        version.features().supports_system_channel
    })
}

/// The directory of the binaries. Fails unless they are Fabric 1.4.
#[track_caller]
pub fn legacy_programs() -> PathBuf {
    programs_of("1.4", |version| !version.features().has_v2_lifecycle)
}

/// The directory of the `peer` and `configtxlator` for Jobs, whose image is never older than 2.5.
pub fn tools_of_jobs(bin: &Path) -> PathBuf {
    let version: FabricVersion = version(bin).parse().unwrap();
    if version.is_at_least(2, 5) {
        bin.to_owned()
    } else {
        path_from("FABKUBE_TOOLS_BIN")
    }
}

/// The directory of `fabric-ca-server` and `fabric-ca-client`, if set.
pub fn programs_of_fabric_ca() -> Option<PathBuf> {
    std::env::var_os("FABKUBE_FABRIC_CA_BIN")
        .map(|bin| std::path::absolute(PathBuf::from(bin)).unwrap())
}

/// The `bin` directory of fabric-builder-k8s.
pub fn programs_of_k8s_builder() -> PathBuf {
    let bin = path_from("FABKUBE_K8S_BUILDER_BIN");
    let has = |name: &&str| bin.join(name).is_file();
    let is_it = bin.ends_with("bin") && ["detect", "build", "release", "run"].iter().all(has);
    assert!(
        is_it,
        "FABKUBE_K8S_BUILDER_BIN is not a `bin` directory with the builder's programs: {}",
        bin.display()
    );
    bin
}

/// Fabric's builder for chaincodes that run as services.
pub fn ccaas_builder(bin: &Path) -> PathBuf {
    let builder = bin.join("ccaas_builder");
    assert!(
        builder.join("bin/detect").is_file(),
        "FABKUBE_FABRIC_BIN has no `ccaas_builder/bin`"
    );
    builder
}

/// Prints that a case has passed, and how long it took.
pub fn passed(case: &str, begun: std::time::Instant) {
    say(&format!(
        "conformance: {case}: passed in {:.0?}",
        begun.elapsed()
    ));
}

/// Prints a line, bypassing the test harness's output capture.
pub fn say(line: &str) {
    drop(writeln!(std::io::stderr(), "{line}"));
}
