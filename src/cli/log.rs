//! `-v` and `FABKUBE_LOG`: each request, decision and wait on stderr, with its time.

use super::report;
use super::terminal::one_line;
use std::io;
use tracing::Level;
use tracing_subscriber::filter::{FilterExt, LevelFilter, Targets};
use tracing_subscriber::layer::{Layer, SubscriberExt};

/// Starts logging at this level, unless `FABKUBE_LOG` selects something else.
pub(super) fn start(level: LevelFilter) {
    let mut requested_targets = Targets::new().with_default(level);
    if let Ok(text) = std::env::var("FABKUBE_LOG")
        && !text.is_empty()
    {
        match text.parse() {
            Ok(targets) => requested_targets = targets,
            Err(_) => report::print_error_or_warning(
                "warning: invalid `FABKUBE_LOG`\n  \
                 help: set it to `debug`, or for example to `fabkube_deploy::controller=debug`",
            ),
        }
    }

    // Only fabkube's own events pass, because libraries log what they send, which includes Secrets
    // and tokens.
    let fabkube_targets =
        Targets::new().with_targets([("fabkube", Level::TRACE), ("fabric_client", Level::TRACE)]);

    let layer = tracing_subscriber::fmt::layer()
        .with_writer(|| LineWriter)
        .with_filter(fabkube_targets.and(requested_targets));
    // This fails only if a subscriber is already set.
    let _ = tracing::subscriber::set_global_default(tracing_subscriber::registry().with(layer));
}

/// The writer for log events. It gets each event in one piece, and prints it to stderr as one line.
struct LineWriter;

impl io::Write for LineWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let event = String::from_utf8_lossy(bytes);
        report::print_error_or_warning(one_line(event.trim_end()));
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
