//! The size of the tests that try every setting, edit, command or fault. `cargo test` takes a fixed
//! sample of their cases, and `FABKUBE_FULL_TESTS=1` selects all of them, as `.ci/run` does. Only
//! tests use this module; it is here so that all crates share one switch.

/// Whether sweeps try all of their cases.
pub fn is_full() -> bool {
    std::env::var_os("FABKUBE_FULL_TESTS").is_some_and(|value| value == "1")
}

/// The number of cases to generate: `quick` in `cargo test`, and `full` in a full run.
pub fn size<T>(quick: T, full: T) -> T {
    if is_full() { full } else { quick }
}

/// The cases to try: all in a full run, and otherwise every `stride`th, beginning with the first.
pub fn cases<T>(all: impl IntoIterator<Item = T>, stride: usize) -> Vec<T> {
    all.into_iter().step_by(size(stride, 1)).collect()
}
