//! `fabkube apply --watch`.

use super::Args;
use crate::cli::live::live_args::{block_on, interrupted};
use crate::cli::project_args::ProjectArgs;
use crate::cli::{exit_code, report};
use fabkube_model::input::watch::Watch;
use fabkube_model::project::Project;
use futures_util::FutureExt;
use std::path::PathBuf;
use std::time::Duration;

const POLL_PERIOD: Duration = Duration::from_millis(250);

/// Applies until Ctrl-C. A change also ends the run before it, which may be waiting for a
/// chaincode that crashes.
pub(super) fn run(apply: &Args, project: &Project, args: &ProjectArgs) -> anyhow::Result<()> {
    block_on(async {
        let mut watch = apply.new_watch(project);
        let interrupted = interrupted().shared();
        loop {
            watch.restart(project);
            // The changed file, or `None` after Ctrl-C.
            let stop = async {
                tokio::select! {
                    biased;
                    () = interrupted.clone() => None,
                    file = change(&watch) => Some(file),
                }
            };
            let stop = stop.shared();
            if let Err(error) = Box::pin(apply.apply(project, args, stop.clone())).await {
                exit_code(error, &args.reporter);
            }

            if stop.peek().is_none() {
                report::line("watching for changes; press Ctrl-C to stop");
            }
            match stop.await {
                Some(file) => report::line(format!("\n`{}` has changed", file.display())),
                None => return Ok(()),
            }
        }
    })
}

async fn change(watch: &Watch) -> PathBuf {
    loop {
        tokio::time::sleep(POLL_PERIOD).await;
        if let Some(file) = watch.change() {
            return file;
        }
    }
}
