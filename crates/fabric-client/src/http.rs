//! HTTP requests with deadlines.

use crate::endpoint::Endpoint;
use crate::{Error, Result};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Bytes;
use hyper::client::conn::http1::{self, SendRequest};
use hyper::http::request::Builder;
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use serde::Deserialize;
use serde::de::DeserializeOwned;

/// Far more than the metrics of a node with hundreds of channels.
const MAX_BODY_BYTES: usize = 64 << 20;

/// An HTTP/1.1 client for one endpoint, which reuses its connection between requests.
pub(crate) struct Http {
    endpoint: Endpoint,
    idle_sender: Option<SendRequest<Full<Bytes>>>,
}

/// An HTTP response with its whole body.
pub(crate) struct HttpResponse {
    pub status: StatusCode,
    pub body: Bytes,
}

impl Http {
    pub(crate) fn new(endpoint: Endpoint) -> Self {
        Self {
            endpoint,
            idle_sender: None,
        }
    }

    pub(crate) async fn get(&mut self, path: &str) -> Result<HttpResponse> {
        self.send(Request::get(path), Vec::new()).await
    }

    /// Sends a request, and reads the response within the endpoint's timeout. An error status is
    /// not a failure; see [`HttpResponse::error_for_status`].
    pub(crate) async fn send(&mut self, request: Builder, body: Vec<u8>) -> Result<HttpResponse> {
        let Self {
            endpoint,
            idle_sender,
        } = self;
        let request: Request<Full<Bytes>> = request
            .header("host", &endpoint.host)
            .body(body.into())
            .map_err(|error| Error::Refused(error.to_string()))?;
        tracing::debug!(
            "calling {} {} at {}",
            request.method(),
            request.uri(),
            endpoint.host
        );

        let call = async {
            let mut sender = if let Some(mut reused_sender) = idle_sender.take()
                && reused_sender.ready().await.is_ok()
            {
                reused_sender
            } else {
                Self::open_connection(endpoint).await?
            };

            let response = sender
                .send_request(request)
                .await
                .map_err(|error| Error::from_transport(&error))?;
            let (head, body) = response.into_parts();
            let body = Limited::new(body, MAX_BODY_BYTES)
                .collect()
                .await
                .map_err(|error| Error::from_transport(&*error))?;
            *idle_sender = Some(sender);
            Ok(HttpResponse {
                status: head.status,
                body: body.to_bytes(),
            })
        };
        endpoint.run_with_timeout(call).await
    }

    async fn open_connection(endpoint: &Endpoint) -> Result<SendRequest<Full<Bytes>>> {
        let stream = TokioIo::new(endpoint.connect("http/1.1").await?);
        let (sender, connection) = http1::handshake(stream)
            .await
            .map_err(|error| Error::from_transport(&error))?;
        tokio::spawn(connection);
        Ok(sender)
    }
}

impl HttpResponse {
    /// Returns the response if its status is 2xx, and otherwise the error that it describes.
    pub(crate) fn error_for_status(self) -> Result<Self> {
        #[derive(Default, Deserialize)]
        struct Failure {
            error: String,
        }

        if self.status.is_success() {
            return Ok(self);
        }

        let Failure { error } = self.json().unwrap_or_default();
        Err(Error::from_status(self.status.as_u16().into(), &error))
    }

    pub(crate) fn json<T: DeserializeOwned>(&self) -> Result<T> {
        serde_json::from_slice(&self.body).map_err(|error| Error::Malformed(error.to_string()))
    }
}
