//! Nodes that hang, disappear, send malformed data, or have the wrong certificate.

use super::Anybody;
use super::tape::{Tape, served_by};
use fabric_client::Error;
use fabric_client::endpoint::{ClientTls, Connection, Endpoint};
use fabric_client::operations::OperationsClient;
use fabric_client::peer::PeerClient;
use fabric_proto::signer::TlsIdentity;
use rcgen::{CertificateParams, PublicKeyData, SigningKey};
use ring::signature::{Ed25519KeyPair, KeyPair};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::{RootCertStore, ServerConfig, crypto};

const SHORT: Duration = Duration::from_millis(50);
const CHANNELS: &str = "cscc GetChannels";
/// A proposal response with the status 200.
const NO_CHANNELS: &[u8] = b"\0\0\0\0\x05\x22\x03\x08\xc8\x01";

fn peer(endpoint: Endpoint) -> PeerClient {
    PeerClient::new(endpoint, Arc::new(Anybody))
}

/// Checks that both a gRPC call and an HTTP call fail with this error.
async fn both_fail(endpoint: Endpoint, error: &str) {
    let grpc = peer(endpoint.clone()).channels().await.unwrap_err();
    let http = OperationsClient::new(endpoint).version().await.unwrap_err();
    let both = [grpc, http].map(|failure| format!("{failure:?}"));
    assert!(
        both.iter().all(|failure| failure.starts_with(error)),
        "{error}: {both:?}"
    );
}

async fn freeze(mut stream: impl Connection) {
    drop(stream.read_to_end(&mut Vec::new()).await);
}

#[tokio::test]
async fn a_frozen_node_times_out() {
    for tls in [None, Some(TlsNode::new(4000).trusted())] {
        both_fail(
            Endpoint {
                tls,
                timeout: SHORT,
                ..served_by(freeze)
            },
            "Timeout",
        )
        .await;
    }
    let tape = Tape::default();
    tape.push(CHANNELS, &NO_CHANNELS[..7]);
    let halfway = peer(tape.endpoint(None)).with_timeout(SHORT);
    assert_eq!(halfway.channels().await, Err(Error::Timeout(SHORT)));
}

#[tokio::test]
async fn refused_and_closed_connections_fail_immediately() {
    let closing = served_by(async |_| ());
    both_fail(closing.clone(), "Connection").await;
    let tape = Tape::default();
    tape.push(CHANNELS, &[]).lock().unwrap().status = [("no".into(), "status".into())].into();
    assert!(
        peer(tape.endpoint(None))
            .channels()
            .await
            .unwrap_err()
            .is_transient()
    );

    // Reserve a port without listening on it.
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let dialer = Arc::new(socket.local_addr().unwrap());
    both_fail(Endpoint { dialer, ..closing }, "Connection").await;
}

#[tokio::test]
async fn client_reconnects_only_after_a_failure() {
    let tape = Tape::default();
    let dials = Arc::new(AtomicUsize::new(0));
    let node = tape.endpoint(None).dialer;
    let counter = dials.clone();
    let peer = peer(served_by(move |mut stream| {
        let node = node.clone();
        let dial = counter.fetch_add(1, Relaxed);
        async move {
            match dial {
                0 => drop(stream.read_exact(&mut [0; 150]).await),
                1 => freeze(stream).await,
                _ => drop(
                    tokio::io::copy_bidirectional(&mut stream, &mut node.dial().await.unwrap())
                        .await,
                ),
            }
        }
    }));
    assert!(matches!(peer.channels().await, Err(Error::Connection(_))));
    assert!(
        peer.clone()
            .with_timeout(SHORT)
            .channels()
            .await
            .unwrap_err()
            .is_transient()
    );
    for _ in 0..2 {
        tape.push(CHANNELS, NO_CHANNELS);
        assert_eq!(peer.channels().await, Ok(Vec::new()));
    }
    assert_eq!(dials.load(Relaxed), 3);
}

#[tokio::test]
async fn invalid_responses_are_reported_as_malformed() {
    for (grpc, http) in [
        (&b"\0\0\0\0\x01\xff"[..], "no HTTP\r\n\r\n"),
        (b"\0\0\0\0\0", "HTTP/1.0 200 OK\r\n\r\n{}"),
        (b"\0\xff\xff\xff\xff", "HTTP/1.0 200 OK\r\n\r\n<html>"),
    ] {
        let tape = Tape::default();
        tape.push(CHANNELS, grpc);
        tape.push("GET /version", http.as_bytes());
        both_fail(tape.endpoint(None), "Malformed").await;
    }
    let other_protocol = served_by(async |mut stream| {
        stream.read_u8().await.unwrap();
        stream.write_all(b"SSH-2.0-OpenSSH\r\n").await.unwrap();
        freeze(stream).await;
    });
    let tls = Some(TlsNode::new(4000).trusted());
    both_fail(
        Endpoint {
            tls,
            ..other_protocol
        },
        "Malformed",
    )
    .await;
}

#[tokio::test]
async fn failed_health_checks_are_listed() {
    let tape = Tape::default();
    let body = r#"{"failed_checks":[{"component":"couchdb","reason":"down"}]}"#;
    tape.push(
        "GET /healthz",
        format!("HTTP/1.0 503\r\n\r\n{body}").as_bytes(),
    );
    let checks = OperationsClient::new(tape.endpoint(None))
        .failed_checks()
        .await;
    assert_eq!(checks.unwrap(), ["couchdb: down"]);
}

#[tokio::test]
async fn tls_failures_have_distinct_errors() {
    both_fail(TlsNode::new(2000).endpoint(), "CertificateExpired").await;
    let node = TlsNode::new(4000);
    let tls = Some(TlsNode::new(4000).trusted());
    both_fail(
        Endpoint {
            tls,
            ..node.endpoint()
        },
        "UnknownAuthority",
    )
    .await;
    let host = "other".into();
    both_fail(
        Endpoint {
            host,
            ..node.endpoint()
        },
        "Tls(\"invalid peer certificate",
    )
    .await;
    both_fail(
        node.endpoint(),
        "Tls(\"received fatal alert: CertificateRequired",
    )
    .await;

    let pem = node.certificate.pem();
    let identity = TlsIdentity {
        certificate: pem.as_bytes(),
        key: b"no key",
    };
    for unusable in [
        ClientTls::new(b"", None),
        ClientTls::new(pem.as_bytes(), Some(identity)),
    ] {
        assert!(matches!(unusable, Err(Error::Credentials(_))));
    }
}

/// A node that is its own CA, and requires a client certificate.
struct TlsNode {
    certificate: rcgen::Certificate,
    key: Vec<u8>,
}

impl TlsNode {
    fn new(last_year: i32) -> Self {
        let key = Ed25519KeyPair::generate_pkcs8(&ring::rand::SystemRandom::new())
            .unwrap()
            .as_ref()
            .to_vec();
        let mut params = CertificateParams::new(["node".into()]).unwrap();
        params.serial_number = Some(1.into());
        params.not_after = rcgen::date_time_ymd(last_year, 1, 1);
        let certificate = params
            .self_signed(&Key(Ed25519KeyPair::from_pkcs8(&key).unwrap()))
            .unwrap();
        Self { certificate, key }
    }

    fn trusted(&self) -> ClientTls {
        ClientTls::new(self.certificate.pem().as_bytes(), None).unwrap()
    }

    fn endpoint(&self) -> Endpoint {
        #[allow(deprecated, reason = "the client uses ring too")]
        let provider = Arc::new(crypto::ring::default_provider());
        let mut roots = RootCertStore::empty();
        roots.add(self.certificate.der().clone()).unwrap();
        let clients = WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone());
        let config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_client_cert_verifier(clients.build().unwrap())
            .with_single_cert(
                vec![self.certificate.der().clone()],
                self.key.clone().try_into().unwrap(),
            );
        let acceptor = TlsAcceptor::from(Arc::new(config.unwrap()));
        Endpoint {
            tls: Some(self.trusted()),
            ..served_by(move |stream| acceptor.accept(stream))
        }
    }
}

struct Key(Ed25519KeyPair);

impl PublicKeyData for Key {
    fn der_bytes(&self) -> &[u8] {
        self.0.public_key().as_ref()
    }

    fn algorithm(&self) -> &'static rcgen::SignatureAlgorithm {
        &rcgen::PKCS_ED25519
    }
}

impl SigningKey for Key {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
        Ok(self.0.sign(message).as_ref().to_vec())
    }
}
