//! `fabkube apply --watch`.

use super::Args;
use crate::cli::live_args::interrupted;
use crate::cli::project_args::ProjectArgs;
use crate::cli::{exit_code, report};
use crate::input::watch::Watch;
use crate::project::Project;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

const PERIOD: Duration = Duration::from_millis(250);

/// Applies until Ctrl-C. A change also ends the run before it, which may be waiting for a
/// chaincode that crashes.
pub fn run(apply: &Args, project: &Project, args: &ProjectArgs) -> anyhow::Result<()> {
    let cluster_args = &apply.scope.cluster;
    cluster_args.run(args, async |cluster| {
        let (mut watch, namespaces) = (Watch::default(), RefCell::new(BTreeSet::new()));
        loop {
            watch.restart(project);
            let once = async {
                let ended = match apply.rehearse(project, args) {
                    Ok(prepared) => {
                        let managed = prepared.desired.managed_namespaces();
                        namespaces.borrow_mut().extend(managed.into_iter().map(str::to_owned));
                        apply.apply(prepared, cluster.clone(), project, args).await
                    }
                    Err(error) => Err(error),
                };
                if let Err(error) = ended {
                    exit_code(cluster_args.with_help(error, args));
                }
                report::line("watching for changes; press Ctrl-C to stop");
                std::future::pending().await
            };
            tokio::select! {
                biased;
                () = interrupted() => break,
                () = once => {}
                file = change(&watch) => report::line(format!("\n`{}` has changed", file.display())),
            }
        }
        let namespaces = namespaces.take();
        cluster.release(&namespaces.iter().map(String::as_str).collect()).await;
        Ok(())
    })
}

async fn change(watch: &Watch) -> PathBuf {
    loop {
        tokio::time::sleep(PERIOD).await;
        if let Some(file) = watch.change() {
            return file;
        }
    }
}
