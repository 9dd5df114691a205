//! Progress bars on stderr.

use super::report;
use crate::diag::Progress;
use crate::live::backup;
use indicatif::{HumanBytes, ProgressBar, ProgressDrawTarget, ProgressStyle};
use std::time::Duration;

/// A bar on stderr. Nothing is drawn if stderr is not a terminal.
pub struct Bar {
    bar: ProgressBar,
}

impl Bar {
    pub fn new() -> Self {
        let target = match report::is_quiet() {
            true => ProgressDrawTarget::hidden(),
            false => ProgressDrawTarget::stderr(),
        };
        let bar = ProgressBar::with_draw_target(None, target);
        if let Ok(style) = ProgressStyle::with_template("{msg} [{bar:30}] {pos}/{len}") {
            bar.set_style(style);
        }
        Self { bar }
    }
}

impl Progress for Bar {
    fn begin(&self, what: &str, total: usize) {
        self.bar.set_length(total as u64);
        self.bar.set_message(what.to_owned());
    }

    fn step(&self) {
        self.bar.inc(1);
    }

    fn end(&self) {
        self.bar.finish_and_clear();
    }

    fn note(&self, text: &str) {
        report::line(text);
    }
}

/// A line with the elapsed time, for work of unknown length. Only a terminal shows it.
pub fn spinner() -> ProgressBar {
    let spinner = match report::is_quiet() || tracing::enabled!(tracing::Level::DEBUG) {
        true => ProgressBar::hidden(),
        false => ProgressBar::new_spinner(),
    };
    if let Ok(style) = ProgressStyle::with_template("{elapsed:>4} {spinner} {wide_msg}") {
        spinner.set_style(style);
    }
    spinner.enable_steady_tick(Duration::from_millis(120));
    spinner
}

/// A bar for copies. It also prints a line for each, which is all that a log gets.
pub struct Bytes(Bar);

impl Bytes {
    pub fn new() -> Self {
        let Bar { bar } = Bar::new();
        if let Ok(style) =
            ProgressStyle::with_template("[{bar:30}] {bytes}/{total_bytes}, {bytes_per_sec}")
        {
            bar.set_style(style);
        }
        Self(Bar { bar })
    }
}

impl backup::Progress for Bytes {
    fn begin(&self, what: &str, bytes: u64) {
        self.note(&format!("{what} ({})", HumanBytes(bytes)));
        self.0.bar.reset();
        self.0.bar.set_length(bytes);
    }

    fn advance(&self, bytes: u64) {
        self.0.bar.inc(bytes);
    }

    fn note(&self, text: &str) {
        self.0.bar.suspend(|| report::line(text));
    }
}

impl Drop for Bytes {
    fn drop(&mut self) {
        self.0.end();
    }
}
