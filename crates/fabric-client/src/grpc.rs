//! gRPC calls with deadlines, on a connection that is replaced after a failure.

use crate::endpoint::Endpoint;
use crate::{Error, Result};
use hyper::http::uri::PathAndQuery;
use hyper_util::rt::TokioIo;
use prost::Message;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::io::{AsyncBufReadExt, BufReader};
use tonic::transport::{self, Channel};
use tonic::{Request, Streaming};
use tonic_prost::ProstCodec;

/// The maximum size of an answer, as in Fabric's own clients (`internal/pkg/comm/config.go`).
const MAX_MESSAGE_BYTES: usize = 100 << 20;

/// A gRPC client for one endpoint, which connects at its first call. Clones share the connection.
#[derive(Clone)]
pub(crate) struct Grpc {
    pub endpoint: Endpoint,
    channel: Arc<Mutex<Option<Channel>>>,
}

impl Grpc {
    pub(crate) fn new(endpoint: Endpoint) -> Self {
        Self {
            endpoint,
            channel: Arc::default(),
        }
    }

    /// Sends one message, and returns the first answer.
    pub(crate) async fn call<R>(
        &self,
        method: &'static str,
        request: impl Message + 'static,
    ) -> Result<R>
    where
        R: Message + Default + 'static,
    {
        self.run_with_timeout(async {
            let mut responses = self.open_stream(method, request).await?;
            next_response(&mut responses).await
        })
        .await
    }

    /// Sends one message, and returns the stream of answers. This may wait for the first answer, so
    /// use it within [`Self::run_with_timeout`].
    pub(crate) async fn open_stream<R>(
        &self,
        method: &'static str,
        request: impl Message + 'static,
    ) -> Result<Streaming<R>>
    where
        R: Message + Default + 'static,
    {
        tracing::debug!("calling {method} at {}", self.endpoint.host);
        let grpc_channel = self
            .lock_channel()
            .get_or_insert_with(|| self.connect())
            .clone();
        let mut client =
            tonic::client::Grpc::new(grpc_channel).max_decoding_message_size(MAX_MESSAGE_BYTES);
        client
            .ready()
            .await
            .map_err(|error| Error::from_transport(&error))?;

        let path = PathAndQuery::from_static(method);
        let response = client
            .server_streaming(Request::new(request), path, ProstCodec::default())
            .await
            .map_err(Error::from_grpc)?;
        Ok(response.into_inner())
    }

    /// Awaits `call` for at most the endpoint's timeout. After a timeout or a connection error,
    /// drops the connection, so that the next call opens a new one.
    pub(crate) async fn run_with_timeout<T>(
        &self,
        call: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let result = self.endpoint.run_with_timeout(call).await;
        // A tunnel can stay open after the node behind it is gone.
        if let Err(Error::Timeout(_) | Error::Connection(_)) = result {
            *self.lock_channel() = None;
        }
        result
    }

    fn lock_channel(&self) -> MutexGuard<'_, Option<Channel>> {
        self.channel.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn connect(&self) -> Channel {
        let endpoint = self.endpoint.clone();
        let connector = tower::service_fn(move |_| {
            let endpoint = endpoint.clone();
            async move {
                let mut stream = BufReader::new(endpoint.connect("h2").await?);
                // With TLS 1.3, a node rejects a client certificate only after the handshake. Wait
                // for its first bytes here, because hyper would lose that error. A node that
                // accepts the certificate sends its HTTP/2 settings at once.
                if endpoint.tls.is_some() {
                    stream
                        .fill_buf()
                        .await
                        .map_err(|error| Error::from_transport(&error))?;
                }
                Ok::<_, Error>(TokioIo::new(stream))
            }
        });
        // The URI is a placeholder: the connector chooses the real address.
        transport::Endpoint::from_static("http://fabric").connect_with_connector_lazy(connector)
    }
}

/// The next answer of a stream that must have one.
pub(crate) async fn next_response<R>(answers: &mut Streaming<R>) -> Result<R> {
    let answer = answers.message().await.map_err(Error::from_grpc)?;
    answer.ok_or_else(|| Error::Connection("the node sent no answer".to_owned()))
}
