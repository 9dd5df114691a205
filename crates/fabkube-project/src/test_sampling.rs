//! The size of the tests that try every setting, edit, command or fault. `cargo test` takes a fixed
//! sample of their cases, and `FABKUBE_FULL_TESTS=1` selects all of them, as `.ci/run` does. Only
//! tests use this module; it is here so that all crates share one switch.

use std::ops::Range;

/// Whether sweeps try all of their cases.
pub fn is_full() -> bool {
    std::env::var_os("FABKUBE_FULL_TESTS").is_some_and(|value| value == "1")
}

/// The number of cases to generate: `quick` in `cargo test`, and `full` in a full run.
pub fn size<T>(quick: T, full: T) -> T {
    if is_full() { full } else { quick }
}

/// The cases to try: all in a full run, and otherwise every `stride`th, beginning with the first.
pub fn cases<T>(all_cases: impl IntoIterator<Item = T>, stride: usize) -> Vec<T> {
    all_cases.into_iter().step_by(size(stride, 1)).collect()
}

/// The seed of each random test: `FABKUBE_SEED`, or else 0.
pub fn seed() -> u64 {
    number_in("FABKUBE_SEED").unwrap_or(0)
}

/// One seed for each case of a random test, beginning with [`seed`]. `FABKUBE_CASES` replaces the
/// test's own number of cases.
pub fn seeds(default_count: u64) -> Range<u64> {
    let count = number_in("FABKUBE_CASES").unwrap_or(default_count);
    seed()..seed().saturating_add(count)
}

fn number_in(variable: &str) -> Option<u64> {
    let text = std::env::var(variable).ok()?;
    let number = text.parse().ok();
    assert!(number.is_some(), "{variable} must be a number");
    number
}
