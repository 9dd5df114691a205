//! The progress of backups, restores and repairs on stderr.

use crate::cli::progress::Bar;
use crate::cli::report;
use fabkube_live::live::backup;
use fabkube_model::diag::Progress;
use indicatif::{HumanBytes, ProgressStyle};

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
