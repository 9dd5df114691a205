//! Progress bars on stderr.

use super::report;
use fabkube_diagnostics::Progress;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use std::time::Duration;

/// A progress bar on stderr. Nothing is drawn with `--quiet`, or if stderr is not a terminal.
pub(super) struct TerminalProgress {
    pub(super) bar: ProgressBar,
}

impl TerminalProgress {
    pub(super) fn new() -> Self {
        let target = if report::is_quiet() {
            ProgressDrawTarget::hidden()
        } else {
            ProgressDrawTarget::stderr()
        };
        let bar = ProgressBar::with_draw_target(None, target);
        if let Ok(style) = ProgressStyle::with_template("{msg} [{bar:30}] {pos}/{len}") {
            bar.set_style(style);
        }
        Self { bar }
    }
}

impl Progress for TerminalProgress {
    fn begin(&self, label: &str, total: usize) {
        self.bar.set_length(total as u64);
        self.bar.set_message(label.to_owned());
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

/// A spinner with the elapsed time, for work of unknown length. It is hidden with `--quiet` or
/// `--verbose`, or if stderr is not a terminal.
pub(super) fn spinner() -> ProgressBar {
    let spinner = if report::is_quiet() || tracing::enabled!(tracing::Level::DEBUG) {
        ProgressBar::hidden()
    } else {
        ProgressBar::new_spinner()
    };
    if let Ok(style) = ProgressStyle::with_template("{elapsed:>4} {spinner} {wide_msg}") {
        spinner.set_style(style);
    }
    spinner.enable_steady_tick(Duration::from_millis(120));
    spinner
}
