//! How to reach one port of a node.

use crate::{Error, Result};
use fabric_proto::pem;
use fabric_proto::signer::TlsIdentity;
use futures_util::future::BoxFuture;
use sha2::{Digest, Sha256};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, ToSocketAddrs};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore, crypto};
use tracing::debug;

/// A stream of bytes to and from a node.
pub trait Connection: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Connection for T {}

/// Opens connections to one port.
pub trait Dialer: Send + Sync {
    /// Opens a new connection, without TLS. Fails with [`Error::NoRoute`] or [`Error::Connection`].
    fn dial(&self) -> BoxFuture<'_, Result<Box<dyn Connection>>>;
}

impl Dialer for SocketAddr {
    fn dial(&self) -> BoxFuture<'_, Result<Box<dyn Connection>>> {
        Box::pin(dial_tcp(self))
    }
}

/// Dials a `host:port`, and resolves the host again for each connection.
impl Dialer for String {
    fn dial(&self) -> BoxFuture<'_, Result<Box<dyn Connection>>> {
        Box::pin(dial_tcp(self))
    }
}

async fn dial_tcp(address: impl ToSocketAddrs) -> Result<Box<dyn Connection>> {
    let transport_error = |error| Error::from_transport(&error);
    let stream = TcpStream::connect(address).await.map_err(transport_error)?;
    stream.set_nodelay(true).map_err(transport_error)?;
    Ok(Box::new(stream))
}

/// The CAs that a client trusts, and the certificate that it presents.
#[derive(Clone)]
pub struct ClientTls {
    config: ClientConfig,
    certificate_hash: Vec<u8>,
}

impl ClientTls {
    /// Trusts the CA certificates in `roots` (PEM), and presents `identity` if there is one. Fails
    /// with [`Error::Credentials`] if there is no valid root, or if the identity is unusable.
    pub fn new(roots: &[u8], identity: Option<TlsIdentity<'_>>) -> Result<Self> {
        fn credentials_error(error: impl std::fmt::Display) -> Error {
            Error::Credentials(error.to_string())
        }

        let mut root_store = RootCertStore::empty();
        root_store.add_parsable_certificates(parse_certificates(roots));
        if root_store.is_empty() {
            return Err(credentials_error("no TLS root certificate"));
        }

        // rustls deprecates ring for its lack of post-quantum key exchange, but the alternative
        // would add a second, large C library.
        #[allow(deprecated)]
        let provider = crypto::ring::default_provider();
        let builder = ClientConfig::builder_with_provider(provider.into())
            .with_safe_default_protocol_versions()
            .map_err(credentials_error)?
            .with_root_certificates(root_store);

        let Some(identity) = identity else {
            return Ok(Self {
                config: builder.with_no_client_auth(),
                certificate_hash: Vec::new(),
            });
        };
        let chain = parse_certificates(identity.certificate);
        let key =
            parse_private_key(identity.key).ok_or_else(|| credentials_error("invalid TLS key"))?;
        Ok(Self {
            certificate_hash: chain
                .first()
                .map(|leaf| Sha256::digest(leaf).to_vec())
                .unwrap_or_default(),
            config: builder
                .with_client_auth_cert(chain, key)
                .map_err(credentials_error)?,
        })
    }
}

/// The certificates in a PEM text; empty if the text is invalid.
fn parse_certificates(text: &[u8]) -> Vec<CertificateDer<'static>> {
    pem::certificates(text)
        .unwrap_or_default()
        .iter()
        .map(|block| block.der.to_vec().into())
        .collect()
}

fn parse_private_key(text: &[u8]) -> Option<PrivateKeyDer<'static>> {
    pem::read(text)
        .ok()?
        .iter()
        .find_map(|block| match block.label {
            "PRIVATE KEY" => Some(PrivateKeyDer::Pkcs8(block.der.to_vec().into())),
            "EC PRIVATE KEY" => Some(PrivateKeyDer::Sec1(block.der.to_vec().into())),
            "RSA PRIVATE KEY" => Some(PrivateKeyDer::Pkcs1(block.der.to_vec().into())),
            _ => None,
        })
}

/// How to reach one port of a node: the connection, its TLS settings and the timeout.
#[derive(Clone)]
pub struct Endpoint {
    pub dialer: Arc<dyn Dialer>,
    /// The name or IP address that the node's TLS certificate must have. `dialer` chooses the
    /// address to connect to.
    pub host: String,
    /// The client's TLS settings; `None` if the port does not use TLS.
    pub tls: Option<ClientTls>,
    /// The limit for each call, including the time to connect.
    pub timeout: Duration,
}

impl Endpoint {
    /// Opens a new connection, with TLS if the endpoint has it, and without a deadline. `protocol`
    /// is the name for ALPN, such as `h2`.
    pub async fn connect(&self, protocol: &str) -> Result<Box<dyn Connection>> {
        match &self.tls {
            Some(tls) => Ok(Box::new(self.handshake(tls, protocol).await?)),
            None => self.dialer.dial().await,
        }
    }

    /// The certificate that the node presents, as DER. `None` without TLS.
    pub async fn certificate(&self) -> Result<Option<Vec<u8>>> {
        let Some(tls) = &self.tls else {
            return Ok(None);
        };
        let stream = self.run_with_timeout(self.handshake(tls, "h2")).await?;
        let (_, connection) = stream.get_ref();
        let chain = connection.peer_certificates().unwrap_or_default();
        Ok(chain.first().map(|certificate| certificate.to_vec()))
    }

    async fn handshake(
        &self,
        tls: &ClientTls,
        alpn_protocol: &str,
    ) -> Result<TlsStream<Box<dyn Connection>>> {
        let plain_connection = self.dialer.dial().await?;
        let server_name = ServerName::try_from(self.host.clone())
            .map_err(|_| Error::Tls(format!("invalid host name `{}`", self.host)))?;
        let mut config = tls.config.clone();
        config.alpn_protocols = vec![alpn_protocol.into()];

        let connector = TlsConnector::from(Arc::new(config));
        connector
            .connect(server_name, plain_connection)
            .await
            .map_err(|error| Error::from_transport(&error))
    }

    /// The SHA-256 of the client's TLS certificate; empty if it has none. With mutual TLS, signed
    /// requests must contain this hash (fabric `common/deliver/binding.go`).
    pub(crate) fn certificate_hash(&self) -> Vec<u8> {
        self.tls
            .as_ref()
            .map(|tls| tls.certificate_hash.clone())
            .unwrap_or_default()
    }

    /// Awaits `call` and logs how it ended. Fails with [`Error::Timeout`] after the endpoint's
    /// timeout.
    pub(crate) async fn run_with_timeout<T>(
        &self,
        call: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let started_at = Instant::now();
        let result = tokio::time::timeout(self.timeout, call)
            .await
            .unwrap_or(Err(Error::Timeout(self.timeout)));

        let host = &self.host;
        let elapsed = started_at.elapsed();
        match &result {
            Ok(_) => debug!("{host} has answered after {elapsed:.0?}"),
            Err(error) if error.is_transient() => {
                debug!("{host} has failed after {elapsed:.0?}: {error}");
            }
            // The error is not logged, because a chaincode's message can quote private data.
            Err(_) => debug!("{host} has refused after {elapsed:.0?}"),
        }
        result
    }
}
