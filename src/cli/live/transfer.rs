//! The progress of backups, restores and repairs on stderr.

use crate::cli::progress::TerminalProgress;
use crate::cli::report::Reporter;
use fabkube_deploy::CopyProgress;
use fabkube_diagnostics::advice::Advice;
use indicatif::{HumanBytes, ProgressBar, ProgressStyle};

/// A progress bar for the bytes of copied volumes. It also prints a line for each copy, which is
/// all that a log gets.
pub(super) struct CopyBar {
    bar: ProgressBar,
    reporter: Reporter,
}

impl CopyBar {
    pub(super) fn new(reporter: Reporter) -> Self {
        let TerminalProgress { bar } = TerminalProgress::new();
        if let Ok(style) =
            ProgressStyle::with_template("[{bar:30}] {bytes}/{total_bytes}, {bytes_per_sec}")
        {
            bar.set_style(style);
        }
        Self { bar, reporter }
    }
}

impl CopyProgress for CopyBar {
    fn begin(&self, label: &str, bytes: u64) {
        self.note(&format!("{label} ({})", HumanBytes(bytes)));
        self.bar.reset();
        self.bar.set_length(bytes);
    }

    fn begin_concurrent(&self, label: &str, bytes: u64) {
        self.note(&format!("{label} ({})", HumanBytes(bytes)));
        self.bar
            .set_length(self.bar.length().unwrap_or(0).saturating_add(bytes));
    }

    fn advance(&self, bytes: u64) {
        self.bar.inc(bytes);
    }

    fn note(&self, text: &str) {
        self.bar.suspend(|| self.reporter.print_line(text));
    }

    fn advise(&self, advice: &Advice) {
        self.note(&self.reporter.format_advice(advice));
    }
}

impl Drop for CopyBar {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
