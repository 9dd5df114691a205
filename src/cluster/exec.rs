//! Runs programs in containers: for backups, and for the few tasks that Fabric has no call for.

use super::{Cluster, DEADLINE, Error};
use crate::reconcile::desired::Key;
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::{AttachParams, AttachedProcess};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

/// The size of the buffers between two pods.
const BUFFER: usize = 1 << 20;

/// A shell script in a container. Its arguments are `$1` and following.
#[derive(Clone, Copy)]
pub struct Script<'a> {
    pub pod: &'a Key,
    pub container: &'static str,
    pub text: &'static str,
    pub arguments: &'a [&'a str],
}

/// How long a stream may stall. Disks can be slow, and a restore first deletes all files.
const STALL: Duration = Duration::from_secs(600);

/// The input or the output of a running script.
pub struct Stream<'a, T> {
    script: Script<'a>,
    process: AttachedProcess,
    pipe: T,
}

impl<T: AsyncRead + Unpin> Stream<'_, T> {
    /// The next `size` bytes; fewer only at the end.
    pub async fn read(&mut self, size: usize) -> Result<Vec<u8>, Error> {
        let mut bytes = Vec::with_capacity(size);
        let mut limited = (&mut self.pipe).take(size as u64);
        let read = tokio::time::timeout(STALL, limited.read_to_end(&mut bytes)).await;
        read.map_err(super::unexpected)?
            .map_err(super::unexpected)?;
        Ok(bytes)
    }
}

impl<T: AsyncWrite + Unpin> Stream<'_, T> {
    /// Returns whether the script still reads. If not, [`Self::finish`] says why.
    pub async fn write(&mut self, bytes: &[u8]) -> bool {
        matches!(
            tokio::time::timeout(STALL, self.pipe.write_all(bytes)).await,
            Ok(Ok(()))
        )
    }
}

impl<T> Stream<'_, T> {
    /// Waits until the script has succeeded. Its input stays open, because before Kubernetes 1.30,
    /// the end of the input ends the connection.
    pub async fn finish(self) -> Result<(), Error> {
        let ended = tokio::time::timeout(STALL, finish(self.script, self.process)).await;
        ended.map_err(super::unexpected)?
    }
}

impl Cluster {
    /// Starts a script, for its output.
    pub async fn output_of<'a>(
        &self,
        script: Script<'a>,
    ) -> Result<Stream<'a, impl AsyncRead + Unpin + use<>>, Error> {
        let options = AttachParams::default().max_stdout_buf_size(BUFFER);
        let mut process = self.start(script, options).await?;
        let pipe = process
            .stdout()
            .ok_or_else(|| super::unexpected("a stream is missing"))?;
        Ok(Stream {
            script,
            process,
            pipe,
        })
    }

    /// Starts a script, for its input. It must know how much to read.
    pub async fn input_of<'a>(
        &self,
        script: Script<'a>,
    ) -> Result<Stream<'a, impl AsyncWrite + Unpin + use<>>, Error> {
        let options = AttachParams::default()
            .stdin(true)
            .max_stdin_buf_size(BUFFER);
        let mut process = self.start(script, options).await?;
        let pipe = process
            .stdin()
            .ok_or_else(|| super::unexpected("a stream is missing"))?;
        Ok(Stream {
            script,
            process,
            pipe,
        })
    }

    /// Returns the output of a short script.
    pub async fn exec(&self, script: Script<'_>) -> Result<String, Error> {
        let run = async {
            let mut stream = self.output_of(script).await?;
            let output = stream.read(BUFFER).await?;
            stream
                .finish()
                .await
                .map(|()| String::from_utf8_lossy(&output).into_owned())
        };
        let late = |_| self.unreachable(format!("no answer from `{}`", script.pod));
        tokio::time::timeout(DEADLINE * 3, run)
            .await
            .map_err(late)?
    }

    /// Passes the output of one script to another. It has no deadline, because its data has no limit.
    pub async fn pipe(&self, from: Script<'_>, to: Script<'_>) -> Result<(), Error> {
        let (mut sender, mut receiver) = (self.output_of(from).await?, self.input_of(to).await?);
        let copied = tokio::io::copy(&mut sender.pipe, &mut receiver.pipe).await;
        if copied.is_ok() {
            sender.finish().await?;
        }
        receiver.finish().await?;
        copied.map(drop).map_err(super::unexpected)
    }

    pub(super) async fn start(
        &self,
        script: Script<'_>,
        options: AttachParams,
    ) -> Result<AttachedProcess, Error> {
        let pods = Api::<Pod>::namespaced(self.client.clone(), &script.pod.namespace);
        let command = [&["sh", "-ec", script.text, "sh"], script.arguments].concat();
        let options = options
            .container(script.container)
            .max_stderr_buf_size(BUFFER);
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
