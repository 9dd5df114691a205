//! Forwards connections from a port on localhost to pods. Each connection selects its pod when it
//! begins, so clients can reconnect after a restart.

use crate::manifests::resource_api;
use crate::{Cluster, REQUEST_TIMEOUT, objects};
use fabkube_network::Upstream;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use kube::api::GetParams;
use std::convert::Infallible;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// A listening port on localhost, with the pods to which its connections are forwarded.
pub struct Tunnel<'a> {
    pub listener: TcpListener,
    /// The pods for connections whose TLS server name matches none of `sni_upstreams`. The first
    /// ready one is used.
    pub default_upstreams: &'a [Upstream],
    /// The pods that a connection can select by its TLS server name (SNI). SDKs with `asLocalhost`
    /// dial all nodes at the same port, and name the node only for TLS.
    pub sni_upstreams: &'a [&'a Upstream],
}

impl Cluster {
    /// Forwards the connections of a tunnel to their pods, until the future is dropped.
    /// `report_error` gets the reason for each connection that cannot be made.
    pub async fn serve_tunnel(
        &self,
        tunnel: Tunnel<'_>,
        report_error: &dyn Fn(String),
    ) -> Infallible {
        let mut connections = FuturesUnordered::new();
        loop {
            tokio::select! {
                accepted = tunnel.listener.accept() => match accepted {
                    Ok((client, _)) => connections.push(self.forward_connection(client, &tunnel)),
                    // Back off, because the process has probably run out of file descriptors.
                    Err(_) => tokio::time::sleep(Duration::from_millis(100)).await,
                },
                Some(result) = connections.next() => {
                    if let Err(message) = result {
                        report_error(message);
                    }
                }
            }
        }
    }

    /// Forwards one connection to its pod, until it ends. Fails with the reason if the pod cannot
    /// be reached.
    async fn forward_connection(
        &self,
        mut client: TcpStream,
        tunnel: &Tunnel<'_>,
    ) -> Result<(), String> {
        let _ = client.set_nodelay(true);
        let mut hello_bytes = Vec::new();
        let read_hello = read_server_name(&mut client, &mut hello_bytes);
        let server_name = match tokio::time::timeout(REQUEST_TIMEOUT, read_hello).await {
            Ok(Some(name)) => name,
            Ok(None) | Err(_) => String::new(),
        };
        let has_client_sent_nothing = hello_bytes.is_empty();
        if has_client_sent_nothing {
            return Ok(());
        }

        let sni_upstream = tunnel.sni_upstreams.iter().find(|upstream| {
            upstream
                .hosts
                .iter()
                .any(|host| host.eq_ignore_ascii_case(&server_name))
        });
        let candidates = match sni_upstream {
            Some(sni_upstream) => std::slice::from_ref(*sni_upstream),
            None => tunnel.default_upstreams,
        };
        let Some(upstream) = self.choose_upstream(candidates).await else {
            return Ok(());
        };

        let pod = &upstream.pod;
        let dialer = self.port_forward_dialer(&upstream.namespace, pod.clone(), upstream.port);
        let mut server = tokio::time::timeout(REQUEST_TIMEOUT, dialer.dial())
            .await
            .map_err(|_| format!("no answer from the pod `{pod}`"))?
            .map_err(|error| error.to_string())?;

        // Reading the server name has consumed the ClientHello, so it is sent first.
        if server.write_all(&hello_bytes).await.is_ok() {
            let _ = tokio::io::copy_bidirectional(&mut client, &mut server).await;
        }
        Ok(())
    }

    /// The first candidate whose pod is ready, or else the first of all: a peer without a chaincode
    /// is not ready, but answers. `None` if there are no candidates.
    async fn choose_upstream<'a>(&self, candidates: &'a [Upstream]) -> Option<&'a Upstream> {
        if let [only_candidate] = candidates {
            return Some(only_candidate);
        }

        for candidate in candidates {
            let pods = resource_api("v1", "Pod", &candidate.namespace);
            let request = pods.get(&candidate.pod, &GetParams::default());
            let pod = self.send::<objects::Pod>(request).await;
            if pod.is_ok_and(|pod| pod.is_ready() && pod.metadata.deletion_timestamp.is_none()) {
                return Some(candidate);
            }
        }
        candidates.first()
    }
}

/// Reads a TLS ClientHello, and returns its server name; `None` if it has none, or the client does
/// not speak TLS. Appends the bytes that it reads to `buffer`.
async fn read_server_name(client: &mut TcpStream, buffer: &mut Vec<u8>) -> Option<String> {
    let mut acceptor = rustls::server::Acceptor::default();
    loop {
        let old_length = buffer.len();
        let bytes_read = client.read_buf(buffer).await.ok()?;
        if bytes_read == 0 {
            return None;
        }

        let mut new_bytes = &buffer[old_length..];
        while !new_bytes.is_empty() {
            acceptor.read_tls(&mut new_bytes).ok()?;
        }
        if let Some(accepted) = acceptor.accept().ok()? {
            return accepted.client_hello().server_name().map(str::to_owned);
        }
    }
}
