//! The compiler allows cycles between the modules of a crate, so this test rules them out.

use crate::support::{files, read, root};
use std::path::Path;

/// The modules that declare their children in the order in which these may use one another.
const LAYERED: &[&str] = &[
    "crates/fabkube-resolve/src/lib.rs",
    "crates/fabkube-channel/src/lib.rs",
    "crates/fabkube-crypto/src/lib.rs",
    "crates/fabkube-crypto/src/x509/mod.rs",
    "crates/fabkube-crypto/src/msp/mod.rs",
    "crates/fabkube-crypto/src/store/mod.rs",
];

#[test]
fn modules_use_only_those_declared_before_them() {
    let wrong: Vec<_> = LAYERED.iter().copied().flat_map(later_uses).collect();
    assert!(wrong.is_empty(), "uses of later modules: {wrong:#?}");
}

/// Where a child of the module in the file `parent` uses a later one. Tests may use any module.
fn later_uses(parent: &str) -> Vec<String> {
    let declarations = read(&root().join(parent));
    let rank = |child: &str| declarations.find(&format!("mod {child};"));
    let (_, below_src) = parent.split_once("src/").unwrap();
    let absolute = format!("crate::{}", below_src.replace('/', "::"));
    let absolute = absolute.trim_end_matches(|c| c != ':');
    let dir = Path::new(parent).parent().unwrap();

    let mut wrong = Vec::new();
    for (file, bytes) in files(&root().join(dir)) {
        let stem = file.with_extension("");
        let mut module: Vec<_> = stem.iter().filter_map(|name| name.to_str()).collect();
        module.retain(|name| !["lib", "mod"].contains(name));
        if module.is_empty() || module.iter().any(|name| name.starts_with("test")) {
            continue;
        }

        let text = String::from_utf8_lossy(&bytes);
        let code = text.split("mod tests {").next().unwrap();
        let relative = "super::".repeat(module.len());
        for line in code.lines().filter(|line| !line.trim().starts_with("//")) {
            let mut used = names_after(line, absolute).chain(names_after(line, &relative));
            if used.any(|name| rank(name) > rank(module[0])) {
                wrong.push(format!("{}: {line}", dir.join(&file).display()));
            }
        }
    }
    wrong
}

/// The names that follow `prefix` in a line: `a` in `prefix::a::b`, and both in `prefix::{a, b}`.
fn names_after<'a>(line: &'a str, prefix: &'a str) -> impl Iterator<Item = &'a str> {
    line.split(prefix).skip(1).flat_map(|rest| {
        let count = if rest.starts_with('{') { usize::MAX } else { 1 };
        rest.split(|c: char| !c.is_alphanumeric() && c != '_')
            .take(count)
    })
}
