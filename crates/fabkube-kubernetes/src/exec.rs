//! Runs programs in containers: for backups, and for the few tasks that Fabric has no call for.

use crate::{Cluster, Error, REQUEST_TIMEOUT};
use fabkube_desired::NamespacedName;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Status;
use kube::Api;
use kube::api::{AttachParams, AttachedProcess};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{sleep, timeout};

/// The size in bytes of the buffers for a script's input and output.
const BUFFER_BYTES: usize = 1 << 20;

/// A shell script to run with `sh -e` in a container. Its arguments are `$1` and following.
#[derive(Clone, Copy)]
pub struct Script<'a> {
    pub pod: &'a NamespacedName,
    pub container: &'a str,
    /// The source code of the script.
    pub text: &'static str,
    pub arguments: &'a [&'a str],
}

/// How long a stream may stall. Disks can be slow, and a restore first deletes all files.
const STALL_TIMEOUT: Duration = Duration::from_secs(600);

/// How a script has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
enum ScriptExit {
    Succeeded,
    /// The script has exited with an error. Holds Kubernetes' message, which has the exit code.
    Failed(String),
    /// The container runtime could not run the script, usually because the container is stopping.
    /// Holds Kubernetes' message.
    ContainerRuntimeError(String),
    /// The script was killed, or the connection broke first.
    ConnectionLost,
}

impl ScriptExit {
    /// Reads the status with which Kubernetes ends the connection, if one has arrived (kubelet
    /// `pkg/cri/streaming/remotecommand/exec.go`).
    fn from_status(status: Option<Status>) -> Self {
        let Some(status) = status else {
            return Self::ConnectionLost;
        };

        let message = status.message.unwrap_or_default();
        // The message ends with the exit code. 137 means SIGKILL, which is sent when a pod stops.
        let was_killed = message.ends_with(" 137");
        if status.status.as_deref() == Some("Success") {
            Self::Succeeded
        } else if was_killed {
            Self::ConnectionLost
        } else if status.reason.as_deref() == Some("NonZeroExitCode") {
            Self::Failed(message)
        } else {
            Self::ContainerRuntimeError(message)
        }
    }
}

/// The input or the output of a running script.
pub struct Stream<'a, T> {
    script: Script<'a>,
    process: AttachedProcess,
    /// Resolves when the script ends or the connection breaks. kube does not close the pipes of a
    /// broken connection.
    exit: Shared<BoxFuture<'static, ScriptExit>>,
    pipe: T,
}

impl<T: AsyncRead + Unpin> Stream<'_, T> {
    /// Reads the next `max_bytes` bytes of the script's output; fewer only at its end. Fails if the
    /// connection breaks or stalls.
    pub async fn read(&mut self, max_bytes: usize) -> Result<Vec<u8>, Error> {
        let mut bytes = Vec::with_capacity(max_bytes);
        let mut reader = (&mut self.pipe).take(max_bytes as u64);
        let connection_lost = async {
            let has_reported_exit = self.exit.clone().await != ScriptExit::ConnectionLost;
            if has_reported_exit {
                // The pipe still has its last bytes, so let the read finish.
                std::future::pending::<()>().await;
            }
        };

        // After a failed or stalled read, `select!` waits for the second branch, which fails.
        tokio::select! {
            Ok(Ok(_)) = timeout(STALL_TIMEOUT, reader.read_to_end(&mut bytes)) => Ok(bytes),
            _ = timeout(STALL_TIMEOUT, connection_lost) => {
                Err(Error::Disconnected(self.script.pod.clone()))
            }
        }
    }

    /// Reads the rest of the script's output. Fails if the connection breaks, or if `chunk_size`
    /// bytes do not arrive in time.
    pub async fn read_to_end(&mut self, chunk_size: usize) -> Result<Vec<u8>, Error> {
        let mut bytes = Vec::new();
        loop {
            let chunk = self.read(chunk_size).await?;
            if chunk.is_empty() {
                return Ok(bytes);
            }
            bytes.extend(chunk);
        }
    }
}

impl<T: AsyncWrite + Unpin> Stream<'_, T> {
    /// Writes bytes to the script's input. Returns `false` if the script no longer reads;
    /// [`Self::finish`] then says why.
    pub async fn write(&mut self, bytes: &[u8]) -> bool {
        tokio::select! {
            biased;
            _ = self.exit.clone() => false,
            written = timeout(STALL_TIMEOUT, self.pipe.write_all(bytes)) => matches!(written, Ok(Ok(()))),
        }
    }
}

impl<'a, T> Stream<'a, T> {
    fn new(
        script: Script<'a>,
        mut process: AttachedProcess,
        pipe: Option<T>,
    ) -> Result<Self, Error> {
        let (Some(status_future), Some(pipe)) = (process.take_status(), pipe) else {
            return Err(crate::unexpected_error("a stream is missing"));
        };
        Ok(Self {
            script,
            process,
            exit: status_future.map(ScriptExit::from_status).boxed().shared(),
            pipe,
        })
    }

    /// Waits until the script ends. Fails if it has failed, with the start of its stderr, or if the
    /// connection is lost. Its input stays open, because before Kubernetes 1.30, the end of the
    /// input ends the connection.
    pub async fn finish(mut self) -> Result<(), Error> {
        self.wait_for_exit().await
    }

    /// Waits until the script ends, and returns why it no longer reads or writes.
    pub async fn wait_for_error(&mut self) -> Error {
        let outcome = timeout(REQUEST_TIMEOUT, self.wait_for_exit()).await;
        match outcome {
            Ok(Err(error)) => error,
            Ok(Ok(())) | Err(_) => Error::Disconnected(self.script.pod.clone()),
        }
    }

    async fn wait_for_exit(&mut self) -> Result<(), Error> {
        const MAX_MESSAGE_CHARS: usize = 500;

        let pod = self.script.pod;
        let exit = timeout(STALL_TIMEOUT, self.exit.clone())
            .await
            .unwrap_or(ScriptExit::ConnectionLost);
        match exit {
            ScriptExit::Succeeded => Ok(()),
            ScriptExit::Failed(message) => {
                let reason = self.read_stderr().await.unwrap_or(message);
                Err(Error::Rejected(format!(
                    "a command in `{pod}` failed: {reason}"
                )))
            }
            // The container is usually just stopping, and a `Conflict` counts as transient.
            ScriptExit::ContainerRuntimeError(message) => Err(Error::Conflict(format!(
                "cannot run a command in `{pod}`: {message:.MAX_MESSAGE_CHARS$}"
            ))),
            ScriptExit::ConnectionLost => Err(Error::Disconnected(pod.clone())),
        }
    }

    /// The first 500 bytes of the stderr of a script that has ended; `None` if it is empty.
    async fn read_stderr(&mut self) -> Option<String> {
        let mut text = String::new();
        let mut stderr = self.process.stderr()?.take(500);
        let _ = timeout(REQUEST_TIMEOUT, stderr.read_to_string(&mut text)).await;
        Some(text.trim().to_owned()).filter(|text| !text.is_empty())
    }
}

impl Cluster {
    /// Starts a script, and returns a stream that reads its stdout.
    pub async fn exec_reader<'a>(
        &self,
        script: Script<'a>,
    ) -> Result<Stream<'a, impl AsyncRead + Unpin + use<>>, Error> {
        let options = AttachParams::default().max_stdout_buf_size(BUFFER_BYTES);
        let mut process = self.start_script(script, options).await?;
        let pipe = process.stdout();
        Stream::new(script, process, pipe)
    }

    /// Starts a script, and returns a stream that writes to its stdin. The script must know how
    /// much to read, because [`Stream::finish`] does not close its input.
    pub async fn exec_writer<'a>(
        &self,
        script: Script<'a>,
    ) -> Result<Stream<'a, impl AsyncWrite + Unpin + use<>>, Error> {
        let options = AttachParams::default()
            .stdin(true)
            .max_stdin_buf_size(BUFFER_BYTES);
        let mut process = self.start_script(script, options).await?;
        let pipe = process.stdin();
        Stream::new(script, process, pipe)
    }

    /// Starts a script, and returns a stream that writes to its stdin and reads its stdout. The
    /// input ends when the stream is dropped.
    pub async fn exec_duplex<'a>(
        &self,
        script: Script<'a>,
    ) -> Result<Stream<'a, impl AsyncRead + AsyncWrite + Unpin + use<>>, Error> {
        let options = AttachParams::default()
            .stdin(true)
            .max_stdin_buf_size(BUFFER_BYTES)
            .max_stdout_buf_size(BUFFER_BYTES);
        let mut process = self.start_script(script, options).await?;
        let duplex_pipe = process
            .stdout()
            .zip(process.stdin())
            .map(|(stdout, stdin)| tokio::io::join(stdout, stdin));
        Stream::new(script, process, duplex_pipe)
    }

    /// Starts a script that runs until its input ends, and waits for its first byte of output. The
    /// input ends when the returned stream is dropped, or when this process dies.
    pub async fn exec_until_dropped<'a>(
        &self,
        script: Script<'a>,
    ) -> Result<Stream<'a, impl Sized + use<>>, Error> {
        let mut process = self
            .start_script(script, AttachParams::default().stdin(true))
            .await?;
        let stdout = process.stdout();
        let mut stream = Stream::new(script, process, stdout)?;

        // The script prints something when it is ready.
        let first_byte = stream.read(1).await?;
        let has_ended_early = first_byte.is_empty();
        if has_ended_early {
            stream.finish().await?;
            return Err(Error::Disconnected(script.pod.clone()));
        }
        Ok(stream)
    }

    /// Runs a short script, and returns up to 1 MiB of its stdout. Fails if the script fails, or
    /// takes more than 30 seconds.
    pub async fn exec(&self, script: Script<'_>) -> Result<String, Error> {
        let run = async {
            let mut stream = self.exec_reader(script).await?;
            let output = stream.read(BUFFER_BYTES).await?;
            stream.finish().await?;
            Ok(String::from_utf8_lossy(&output).into_owned())
        };
        timeout(REQUEST_TIMEOUT * 3, run)
            .await
            .map_err(|_| self.unreachable_error(format!("no answer from `{}`", script.pod)))?
    }

    /// Streams the stdout of `from` to the stdin of `to`. Fails if either script fails or stalls;
    /// the total time has no limit. `from` must end with the shell's `read`, so that it runs until
    /// `to` has everything: Kubernetes can lose the last output of a process that has ended.
    pub async fn pipe(&self, from: Script<'_>, to: Script<'_>) -> Result<(), Error> {
        const END_OF_STREAM: usize = 0;
        let options = AttachParams::default()
            .stdin(true)
            .max_stdout_buf_size(BUFFER_BYTES);
        let mut sender_process = self.start_script(from, options).await?;
        let mut sender_stdout = sender_process
            .stdout()
            .ok_or_else(|| crate::unexpected_error("a stream is missing"))?;
        let sender_stdin = sender_process.stdin();
        let mut sender = Stream::new(from, sender_process, sender_stdin)?;
        let mut receiver = self.exec_writer(to).await?;

        let mut buffer = vec![0; BUFFER_BYTES];
        loop {
            let bytes_read = tokio::select! {
                _ = receiver.exit.clone() => break,
                _ = sender.exit.clone() => END_OF_STREAM,
                Ok(bytes_read) = sender_stdout.read(&mut buffer) => bytes_read,
                () = sleep(STALL_TIMEOUT) => return Err(Error::Disconnected(from.pod.clone())),
            };
            if bytes_read == END_OF_STREAM {
                // The sender has ended before the receiver, so its last output may be lost.
                sender.finish().await?;
                return Err(Error::Disconnected(from.pod.clone()));
            }
            let is_written = receiver.write(&buffer[..bytes_read]).await;
            if !is_written {
                break;
            }
        }

        receiver.finish().await?;
        // The sender waits for a line before it exits.
        sender.write(b"\n").await;
        sender.finish().await
    }

    async fn start_script(
        &self,
        script: Script<'_>,
        options: AttachParams,
    ) -> Result<AttachedProcess, Error> {
        let pods = Api::<Pod>::namespaced(self.client.clone(), &script.pod.namespace);
        let argv0 = "sh";
        let command = [&["sh", "-ec", script.text, argv0], script.arguments].concat();
        let options = options
            .container(script.container)
            .max_stderr_buf_size(BUFFER_BYTES);
        let description = format!("starting a command in {}", script.pod);
        self.with_deadline(&description, pods.exec(&script.pod.name, command, &options))
            .await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_script_that_exits_by_itself_has_failed() {
        let ending = |reason: &str, message: &str| {
            ScriptExit::from_status(Some(Status {
                status: Some("Failure".to_owned()),
                reason: Some(reason.to_owned()),
                message: Some(message.to_owned()),
                ..Status::default()
            }))
        };
        let exited = "container is in CONTAINER_EXITED state";
        assert_eq!(
            ending("InternalError", exited),
            ScriptExit::ContainerRuntimeError(exited.to_owned())
        );
        assert_eq!(
            ending("NonZeroExitCode", "exit code 137"),
            ScriptExit::ConnectionLost
        );
        assert_eq!(
            ending("NonZeroExitCode", "exit code 1"),
            ScriptExit::Failed("exit code 1".to_owned())
        );
    }
}
