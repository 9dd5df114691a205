//! Runs programs in the container of a peer, for the few tasks that Fabric has no call for.

use super::{Cluster, DEADLINE, Error};
use crate::reconcile::desired::Key;
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::{AttachParams, AttachedProcess};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// The size of the buffers between two pods.
const BUFFER: usize = 1 << 20;

/// A shell script in a peer's pod. Its arguments are `$1` and following.
#[derive(Clone, Copy)]
pub struct Script<'a> {
    pub pod: &'a Key,
    pub text: &'static str,
    pub arguments: &'a [&'a str],
}

impl Cluster {
    /// Returns the output of a short script.
    pub async fn exec(&self, script: Script<'_>) -> Result<String, Error> {
        let run = async {
            let mut process = self.start(script, AttachParams::default()).await?;
            let mut output = String::new();
            if let Some(stdout) = process.stdout() {
                stdout
                    .take(BUFFER as u64)
                    .read_to_string(&mut output)
                    .await
                    .map_err(super::unexpected)?;
            }
            finish(script, process).await.map(|()| output)
        };
        let late = |_| self.unreachable(format!("no answer from `{}`", script.pod));
        tokio::time::timeout(DEADLINE * 3, run)
            .await
            .map_err(late)?
    }

    /// Passes the output of one script to another. It has no deadline, because its data has no limit.
    pub async fn pipe(&self, from: Script<'_>, to: Script<'_>) -> Result<(), Error> {
        let mut sender = self
            .start(from, AttachParams::default().max_stdout_buf_size(BUFFER))
            .await?;
        let input = AttachParams::default()
            .stdin(true)
            .max_stdin_buf_size(BUFFER);
        let mut receiver = self.start(to, input).await?;
        let (Some(mut output), Some(mut input)) = (sender.stdout(), receiver.stdin()) else {
            return Err(super::unexpected("a stream is missing"));
        };
        let copied = tokio::io::copy(&mut output, &mut input).await;
        let _ = input.flush().await;
        if copied.is_ok() {
            finish(from, sender).await?;
        }
        // Before Kubernetes 1.30, the end of the input ends the connection. So it stays open.
        finish(to, receiver).await?;
        copied.map(drop).map_err(super::unexpected)
    }

    async fn start(
        &self,
        script: Script<'_>,
        options: AttachParams,
    ) -> Result<AttachedProcess, Error> {
        let pods = Api::<Pod>::namespaced(self.client.clone(), &script.pod.namespace);
        let command = [&["sh", "-ec", script.text, "sh"], script.arguments].concat();
        let options = options.container("peer").max_stderr_buf_size(BUFFER);
        self.in_time(pods.exec(&script.pod.name, command, &options))
            .await
    }
}

async fn finish(script: Script<'_>, mut process: AttachedProcess) -> Result<(), Error> {
    let status = match process.take_status() {
        Some(status) => status.await,
        None => None,
    };
    if status.is_some_and(|it| it.status.as_deref() == Some("Success")) {
        return Ok(());
    }

    let mut reason = String::new();
    if let Some(stderr) = process.stderr() {
        let _ = tokio::time::timeout(DEADLINE, stderr.take(500).read_to_string(&mut reason)).await;
    }
    Err(Error::Rejected(format!(
        "a command in `{}` failed: {}",
        script.pod,
        reason.trim()
    )))
}
