//! Runs a test on the cluster, and reports all results at the end.

use crate::needs::Missing;
use crate::project::AGREEMENTS;
use libtest_mimic::{Completion, Failed, Trial};
use std::any::type_name_of_val;
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Instant;
use std::{panic, thread};

/// The line of each finished test, by its name.
static RESULTS: Mutex<BTreeMap<&str, String>> = Mutex::new(BTreeMap::new());
/// What each test that could not run needs, by its name.
static NOT_RUN: Mutex<BTreeMap<&str, String>> = Mutex::new(BTreeMap::new());

/// A test with the name of its function. It runs only with `--ignored`.
pub fn trial(test: impl FnOnce() + Send + 'static) -> Trial {
    let name = type_name_of_val(&test).trim_start_matches("e2e::");
    let test: Box<dyn FnOnce() + Send> = Box::new(test);
    Trial::ignorable_test(name, move || run(name, test)).with_ignored_flag(true)
}

fn run(name: &'static str, test: Box<dyn FnOnce() + Send>) -> Result<Completion, Failed> {
    let start = Instant::now();
    let record = |result: &str, remark: &str| {
        let seconds = start.elapsed().as_secs();
        let (minutes, seconds) = (seconds / 60, seconds % 60);
        let line = format!("{result} {minutes:3}m {seconds:02}s  {name}{remark}");
        eprintln!("{line}");
        RESULTS.lock().unwrap().insert(name, line);
    };

    // A test holds its lock on the cluster until its thread ends.
    let thread = thread::Builder::new().name(name.into()).spawn(|| {
        test();
        AGREEMENTS.get()
    });
    let payload = match thread.unwrap().join() {
        Ok(agreements) => {
            record("passed", &format!(" (comparisons with diff: {agreements})"));
            return Ok(Completion::Completed);
        }
        Err(payload) => payload,
    };
    let Some(Missing(what)) = payload.downcast_ref() else {
        record("FAILED", "");
        panic::resume_unwind(payload);
    };

    NOT_RUN.lock().unwrap().insert(name, what.clone());
    let reason = format!("not run: needs {what}");
    if std::env::var_os("FABKUBE_STRICT_TESTS").is_some_and(|value| value == "1") {
        Err(reason.into())
    } else {
        Ok(Completion::ignored_with(reason))
    }
}

/// Lists the tests that have run, and then those that could not.
pub fn print_results() {
    let (results, not_run) = (RESULTS.lock().unwrap(), NOT_RUN.lock().unwrap());
    if results.is_empty() && not_run.is_empty() {
        return;
    }
    for line in results.values() {
        eprintln!("{line}");
    }
    let total = results.len() + not_run.len();
    eprintln!("not run: {} of {total}", not_run.len());
    for (name, what) in not_run.iter() {
        eprintln!("  {name} needs {what}");
    }
}
