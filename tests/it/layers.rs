//! Architecture rules that Cargo cannot check: within a crate, each module uses only earlier ones,
//! and no function takes a tuple.

use crate::support::{files, read, root};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The crates whose `lib.rs` lists its modules in dependency order.
const CRATES: [&str; 4] = [
    "crates/fabkube-model",
    "crates/fabkube-generate",
    "crates/fabkube-live",
    ".",
];

#[test]
fn modules_use_only_earlier_modules() {
    let libraries = CRATES
        .map(|dir| read(&root().join(dir).join("src/lib.rs")))
        .concat();
    let rank = |module: &str| libraries.find(&format!("mod {module};"));
    let mut wrong = Vec::new();
    for line in lines() {
        for rest in line.text.split("crate::").skip(1) {
            let used = rest.split([':', ';', ' ']).next().unwrap();
            // Tests of earlier modules use the simulation.
            if used != "simulation" && rank(used) > rank(&line.module) {
                wrong.push(format!("{}: uses `{used}`", line.place()));
            }
        }
    }
    assert!(wrong.is_empty(), "imports of later modules: {wrong:#?}");
}

/// Only imports of the form `super::file` and `crate::module::file` are seen.
#[test]
fn the_files_of_the_engine_have_no_import_cycles() {
    let name = |path: &Path| {
        let path = path.with_extension("");
        let path = path.strip_prefix("src").unwrap().to_str().unwrap();
        path.trim_end_matches("/mod").replace('/', "::")
    };
    let mut imports = BTreeMap::<String, BTreeSet<String>>::new();
    let is_checked = |line: &&Line| {
        ["cluster", "reconcile", "live"].contains(&&*line.module)
            && !name(&line.path).contains("tests")
    };
    for line in lines().iter().filter(is_checked) {
        let own = name(&line.path);
        let parent = own.rsplit_once("::").map_or("", |(parent, _)| parent);
        let used = line.text.strip_prefix("use ").unwrap_or_default();
        let used = used.replace("super", parent).replace("crate::", "");
        imports.entry(own).or_default().insert(used);
    }

    // A file may use the types of the module that it is in.
    let uses = |file: &str, other: &str| {
        let is_it = |used: &String| {
            used.strip_prefix(other)
                .is_some_and(|rest| rest.starts_with([':', ';']))
        };
        !file.starts_with(other) && imports[file].iter().any(is_it)
    };
    let mut left: Vec<_> = imports.keys().collect();
    while let Some(index) = left
        .iter()
        .position(|file| !left.iter().any(|other| uses(file, other)))
    {
        left.remove(index);
    }
    assert!(
        left.is_empty(),
        "these are in a cycle, or depend on one: {left:?}"
    );
}

#[test]
fn crate_imports_are_not_grouped() {
    let grouped: Vec<String> = lines()
        .iter()
        .filter(|line| line.text.contains("crate::{"))
        .map(Line::place)
        .collect();
    assert!(
        grouped.is_empty(),
        "write `use crate::module::…`, so that dependencies can be checked: {grouped:?}"
    );
}

#[test]
fn no_function_takes_a_tuple() {
    let lines = lines();
    let mut wrong = Vec::new();
    for (i, line) in lines.iter().enumerate() {
        let Some((_, name)) = line.text.split_once("fn ") else {
            continue;
        };
        // No signature is longer than 40 lines.
        let rest = lines[i + 1..].iter().take(40);
        let function: String = std::iter::once(name)
            .chain(rest.map(|next| next.text.as_str()))
            .collect();
        let takes_tuple = parameter_types(&function.replace("->", "")).any(is_tuple);
        if takes_tuple {
            wrong.push(line.place());
        }
    }
    assert!(
        wrong.is_empty(),
        "use separate parameters or a struct with named fields instead of a tuple:\n{}",
        wrong.join("\n")
    );
}

/// A line of code.
struct Line {
    module: String,
    path: PathBuf,
    number: usize,
    text: String,
}

impl Line {
    fn place(&self) -> String {
        format!("{}:{}", self.path.display(), self.number)
    }
}

/// Every source line that is not a comment.
fn lines() -> Vec<Line> {
    CRATES.into_iter().flat_map(lines_of_crate).collect()
}

fn lines_of_crate(dir: &str) -> Vec<Line> {
    let src = root().join(dir).join("src");
    let mut all = Vec::new();
    for path in files(&src)
        .into_keys()
        .filter(|path| path.extension().is_some_and(|e| e == "rs"))
    {
        let first = path
            .components()
            .next()
            .unwrap()
            .as_os_str()
            .to_string_lossy()
            .into_owned();
        let module = first.strip_suffix(".rs").unwrap_or(&first).to_owned();
        if module == "main" || module == "lib" {
            continue;
        }
        for (i, line) in read(&src.join(&path)).lines().enumerate() {
            if !line.trim_start().starts_with("//") {
                all.push(Line {
                    module: module.clone(),
                    path: Path::new("src").join(&path),
                    number: i + 1,
                    text: line.to_owned(),
                });
            }
        }
    }
    all
}

/// The steps of `network::resolve`, in dependency order. No step may use `resolve` itself.
const STEPS: &[&str] = &[
    "others",
    "wanted",
    "context",
    "pod",
    "roster",
    "reach",
    "channels",
    "chaincodes",
    "kafka",
    "plan",
    "workloads",
    "cluster",
    "checks",
];

#[test]
fn resolve_steps_use_only_earlier_steps() {
    let at = |name: &str| STEPS.iter().position(|step| *step == name);
    let mut wrong = Vec::new();
    for line in steps() {
        let own = at(&line.module).unwrap_or_else(|| panic!("`{}` is not listed", line.module));
        // `resolve/pod/mod.rs` is as deep as `resolve/context.rs`.
        let depth = line.path.components().count() - usize::from(line.path.ends_with("mod.rs"));
        let from_resolve = "super::".repeat(depth - 3);
        for start in ["crate::network::resolve::", from_resolve.as_str()] {
            for (found, _) in line.text.match_indices(start) {
                if line.text[..found].ends_with("super::") {
                    continue;
                }
                let rest = &line.text[found + start.len()..];
                let used = rest.split([':', ';', ',', '{', ' ', '(']).next().unwrap();
                if !used.is_empty() && at(used).is_none_or(|used| used > own) {
                    wrong.push(format!("{}: uses `{used}`", line.place()));
                }
            }
        }
    }
    assert!(
        wrong.is_empty(),
        "imports of later steps or of `resolve` itself:\n{}",
        wrong.join("\n")
    );
}

/// Each part of the model is built once. Mutating a finished part would make the result depend on
/// statement order.
#[test]
fn resolve_steps_do_not_mutate_finished_model_parts() {
    let model: Vec<String> = lines()
        .into_iter()
        .filter(|line| line.path.starts_with("src/network") && !line.path.starts_with(RESOLVE))
        .filter_map(|line| {
            let rest = line.text.strip_prefix("pub struct ")?;
            let end = rest.find(|c: char| !c.is_alphanumeric())?;
            Some(rest[..end].to_owned())
        })
        .collect();
    assert!(model.iter().any(|part| part == "Org"), "{model:?}");

    let mut wrong = Vec::new();
    for line in steps() {
        let text = &line.text;
        for (found, _) in text.match_indices("&mut ") {
            let rest = text[found + "&mut ".len()..].trim_start_matches(['[', 'V', 'e', 'c', '<']);
            let is_type = text[..found].trim_end().ends_with(':');
            let end = rest
                .find(|c: char| !c.is_alphanumeric())
                .unwrap_or(rest.len());
            if is_type && model.iter().any(|part| part == &rest[..end]) {
                wrong.push(format!("{}: {}", line.place(), text.trim()));
            }
        }
    }
    assert!(
        wrong.is_empty(),
        "finished parts of the model are mutated:\n{}",
        wrong.join("\n")
    );
}

const RESOLVE: &str = "src/network/resolve";

/// Every line of `resolve` except its `mod.rs` and tests, with `module` set to the step.
fn steps() -> Vec<Line> {
    let mut in_tests = PathBuf::new();
    let mut all = Vec::new();
    for line in lines() {
        let Ok(below) = line.path.strip_prefix(RESOLVE) else {
            continue;
        };
        if line.text.starts_with("mod tests {") {
            in_tests.clone_from(&line.path);
        }
        let first = below.components().next().unwrap().as_os_str();
        let step = first.to_string_lossy().trim_end_matches(".rs").to_owned();
        let is_test = step == "testing" || line.path.ends_with("tests.rs") || line.path == in_tests;
        if step != "mod" && !is_test {
            all.push(Line {
                module: step,
                ..line
            });
        }
    }
    all
}

/// The parts of `channel`, in dependency order.
const CHANNEL: &[&str] = &[
    "file",
    "config::block",
    "config::orgs",
    "config::policy",
    "config::consensus",
    "config::addresses",
    "config::membership",
    "config::outline",
    "config::signatures",
    "config::delta",
    "config::trial",
    "config::update_file",
    "inspect::json",
    "inspect::summary",
    "inspect::inspection",
    "encode::input",
    "encode::msp",
    "encode::consensus",
    "encode::groups",
    "encode::genesis",
    "encode::creation",
    "encode::organization",
    "encode::deployment",
    "encode::definition",
    "encode::known",
    "encode::compatibility",
    "encode::preflight",
    "update::current",
    "update::normalize",
    "update::changes",
    "update::words",
    "update::steps",
    "update::checks",
    "update::foreign",
    "update::wanted",
    "update::compute",
    "update::settings",
    "update::signing",
    "update::proposal",
    "update::edit",
    "update::start",
    "stored::genesis",
    "stored::brokers",
    "stored::history",
    "stored::founding",
    "stored::drift",
    "stored::imported",
    "stored::artifacts",
];

#[test]
fn channel_parts_use_only_earlier_parts() {
    let rank = |path: &str| {
        let contains = |part| format!("{path}::").starts_with(&format!("{part}::"));
        CHANNEL.iter().position(contains)
    };
    let dir = root().join("crates/fabkube-generate/src/channel");
    let mut wrong = Vec::new();
    for file in files(&dir).into_keys() {
        let stem = file.with_extension("");
        let mut module: Vec<&str> = stem.iter().map(|name| name.to_str().unwrap()).collect();
        module.retain(|name| *name != "mod");
        if module.iter().any(|name| name.starts_with("test")) {
            continue;
        }

        let text = read(&dir.join(&file));
        let code = text.split("mod tests {").next().unwrap();
        let own = rank(&module.join("::"));
        for used in channel_paths(code, &module) {
            if rank(&used).is_none() || rank(&used) > own {
                wrong.push(format!("{}: uses `{used}`", file.display()));
            }
        }
    }
    assert!(
        wrong.is_empty(),
        "imports that involve later parts, re-exports or unlisted parts:\n{}",
        wrong.join("\n")
    );
}

/// The items a module uses from `channel`, as paths relative to `channel`.
fn channel_paths(code: &str, module: &[&str]) -> Vec<String> {
    let mut paths = Vec::new();
    for (start, base) in [("crate::channel::", &[][..]), ("super::", module)] {
        for (at, _) in code.match_indices(start) {
            if code[..at].ends_with("::") {
                continue;
            }

            let text = code[at..].trim_start_matches("crate::channel::");
            let rest = text.trim_start_matches(|c: char| c.is_alphanumeric() || "_:".contains(c));
            let mut path = base.to_vec();
            for name in text[..text.len() - rest.len()].split("::") {
                if name == "super" {
                    path.pop();
                } else {
                    path.push(name);
                }
            }

            let path = path.join("::");
            if rest.starts_with('{') {
                let names = split(inside(rest).trim().trim_end_matches(','), ',');
                paths.extend(names.iter().map(|name| format!("{path}{}", name.trim())));
            } else {
                paths.push(path);
            }
        }
    }
    paths
}

/// The parameter types of a function. The text must start with the function name and contain no
/// `->`, whose `>` would count as a closing bracket.
fn parameter_types(function: &str) -> impl Iterator<Item = &str> {
    let mut rest = function.trim_start_matches(|c: char| c.is_alphanumeric() || c == '_');
    if rest.starts_with('<') {
        rest = &rest[inside(rest).len() + 2..];
    }
    split(inside(rest), ',')
        .into_iter()
        .filter_map(|parameter| split(parameter, ':').get(1).copied())
}

/// Whether a type is a tuple of two or more, or a reference to one.
fn is_tuple(of: &str) -> bool {
    let Some(at) = of.find('(') else {
        return false;
    };
    let is_reference = |word: &str| ["&", "&mut", "mut"].contains(&word) || word.starts_with("&'");
    of[..at].split_whitespace().all(is_reference) && split(inside(&of[at..]), ',').len() > 1
}

/// The text between the leading bracket and its matching closing bracket.
fn inside(text: &str) -> &str {
    let mut depth = 0;
    let end = text.find(|c| {
        depth += nesting(c);
        depth == 0
    });
    end.map_or("", |end| text.get(1..end).unwrap_or_default())
}

/// Splits a text at separators outside brackets.
fn split(text: &str, separator: char) -> Vec<&str> {
    let mut depth = 0;
    text.split(|c| {
        depth += nesting(c);
        depth == 0 && c == separator
    })
    .collect()
}

fn nesting(c: char) -> i32 {
    match c {
        '(' | '[' | '{' | '<' => 1,
        ')' | ']' | '}' | '>' => -1,
        _ => 0,
    }
}
