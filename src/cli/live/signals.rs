//! Ctrl-C, and the other signals that ask the program to stop.

use crate::cli::terminal::Text;
use crate::cli::{Exit, report};

/// Ends at Ctrl-C or SIGTERM. From its first poll on, these no longer end the program.
pub(super) async fn interrupted() {
    tokio::select! {
        () = terminated() => {}
        _ = tokio::signal::ctrl_c() => {}
    }
}

/// Ends at SIGTERM or SIGHUP (Unix only). From its first poll on, these no longer end the program.
pub(super) async fn terminated() {
    #[cfg(unix)]
    {
        use tokio::signal::unix::{SignalKind, signal};
        if let (Ok(mut term), Ok(mut hangup)) = (
            signal(SignalKind::terminate()),
            signal(SignalKind::hangup()),
        ) {
            tokio::select! {
                _ = term.recv() => return,
                _ = hangup.recv() => return,
            }
        }
    }
    // Without these signals, there is nothing that could end the wait.
    std::future::pending::<()>().await;
}

/// Sends SIGTERM to a program. Unlike `Child::kill`, this lets it stop its own children.
#[cfg(unix)]
pub(super) fn terminate(child: &tokio::process::Child) {
    use rustix::process::{Pid, Signal, kill_process};

    if let Some(pid) = child.id().and_then(|id| Pid::from_raw(id.cast_signed())) {
        // The program may have ended meanwhile, and the caller waits for it in any case.
        let _ = kill_process(pid, Signal::TERM);
    }
}

/// Prints a text, and returns the error for the exit code after Ctrl-C.
pub(super) fn report_interruption(text: impl Into<Text>) -> anyhow::Error {
    report::print_error_or_warning(text);
    Exit::INTERRUPTED.into()
}
