//! Records the responses of real nodes and replays them in the same order.

use fabric_client::endpoint::{Connection, Dialer, Endpoint};
use fabric_proto::common::Envelope;
use fabric_proto::peer::{ChaincodeInvocationSpec, ChaincodeProposalPayload};
use fabric_proto::rpc::peer::Proposal;
use flate2::{Compression, read::GzDecoder, write::GzEncoder};
use futures_util::future::BoxFuture;
use h2::{RecvStream, server::SendResponse};
use hyper::body::Bytes;
use hyper::{HeaderMap, Request, Response};
use prost::Message;
use std::collections::{BTreeMap, VecDeque};
use std::fs::File;
use std::io::{Read, Write};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, DuplexStream};

type Served = Result<(), Box<dyn std::error::Error + Send + Sync>>;

/// One recorded response.
#[derive(Clone, Message)]
pub struct Exchange {
    /// The name of the call. The rest of the request differs between runs.
    #[prost(string, tag = "1")]
    pub call: String,
    /// gRPC messages with their lengths, or a whole HTTP/1 response.
    #[prost(bytes, tag = "2")]
    pub answer: Vec<u8>,
    /// The gRPC status. Without it, the stream stays open.
    #[prost(btree_map = "string, string", tag = "3")]
    pub status: BTreeMap<String, String>,
}

/// The responses of all nodes. A stream can still grow while later calls are recorded.
#[derive(Clone, Default)]
pub struct Tape(pub Arc<Mutex<VecDeque<Arc<Mutex<Exchange>>>>>);

fn path(version: &str) -> PathBuf {
    crate::support::root().join(format!("tests/fixtures/answers/{version}.pb.gz"))
}

impl Tape {
    pub fn load(version: &str) -> Self {
        let mut bytes = Vec::new();
        GzDecoder::new(File::open(path(version)).unwrap())
            .read_to_end(&mut bytes)
            .unwrap();
        let tape = Self::default();
        let mut rest = &*bytes;
        while !rest.is_empty() {
            let exchange = Exchange::decode_length_delimited(&mut rest).unwrap();
            tape.0.lock().unwrap().push_back(Arc::new(exchange.into()));
        }
        tape
    }

    pub fn save(&self, version: &str) {
        let mut file = GzEncoder::new(File::create(path(version)).unwrap(), Compression::best());
        for exchange in self.0.lock().unwrap().iter() {
            file.write_all(&exchange.lock().unwrap().encode_length_delimited_to_vec())
                .unwrap();
        }
        file.finish().unwrap();
    }

    pub fn push(&self, call: &str, answer: &[u8]) -> Arc<Mutex<Exchange>> {
        let exchange = Arc::new(Mutex::new(Exchange {
            call: call.into(),
            answer: answer.into(),
            status: BTreeMap::new(),
        }));
        self.0.lock().unwrap().push_back(exchange.clone());
        exchange
    }

    pub fn pop(&self, call: &str) -> Exchange {
        let next = self.0.lock().unwrap().pop_front().unwrap_or_default();
        let next = next.lock().unwrap().clone();
        assert_eq!(call, next.call, "record again: see CONTRIBUTING.md");
        next
    }

    /// Records the responses of `node`, or replays them if it is `None`.
    pub fn endpoint(&self, node: Option<Endpoint>) -> Endpoint {
        let deck = Deck {
            tape: self.clone(),
            node,
        };
        served_by(move |stream| deck.clone().serve(stream))
    }
}

/// An in-memory endpoint whose connections are handled by a function.
pub fn served_by<F>(serve: impl Fn(DuplexStream) -> F + Send + Sync + 'static) -> Endpoint
where
    F: Future<Output: Send> + Send + 'static,
{
    struct InMemory(Box<dyn Fn(DuplexStream) + Send + Sync>);
    impl Dialer for InMemory {
        fn dial(&self) -> BoxFuture<'_, fabric_client::Result<Box<dyn Connection>>> {
            let (client, server) = tokio::io::duplex(1 << 16);
            self.0(server);
            Box::pin(async { Ok(Box::new(client) as _) })
        }
    }
    Endpoint {
        dialer: Arc::new(InMemory(Box::new(move |stream| {
            drop(tokio::spawn(serve(stream)));
        }))),
        host: "node".into(),
        tls: None,
        timeout: Duration::from_secs(60),
    }
}

#[derive(Clone)]
struct Deck {
    tape: Tape,
    node: Option<Endpoint>,
}

impl Deck {
    async fn serve(self, stream: DuplexStream) -> Served {
        let mut stream = BufReader::new(stream);
        if !stream.fill_buf().await?.starts_with(b"PRI") {
            return self.http(stream).await;
        }
        let mut connection = h2::server::handshake(stream).await?;
        while let Some(Ok((request, client))) = connection.accept().await {
            tokio::spawn(self.clone().grpc(request, client));
        }
        Ok(())
    }

    async fn http(self, mut client: BufReader<DuplexStream>) -> Served {
        let mut head = String::new();
        while client.read_line(&mut head).await? > 2 {}
        let length = head
            .lines()
            .find_map(|line| line.strip_prefix("content-length: "));
        let mut body = vec![0; length.unwrap_or("0").parse()?];
        client.read_exact(&mut body).await?;
        let call = head.split(" HTTP/").next().unwrap();
        let Some(node) = self.node else {
            return Ok(client.write_all(&self.tape.pop(call).answer).await?);
        };

        let mut node = node.connect("http/1.1").await?;
        let head = head.replacen("\r\n", "\r\nconnection: close\r\n", 1);
        node.write_all(&[head.as_bytes(), &body].concat()).await?;
        let mut answer = Vec::new();
        node.read_to_end(&mut answer).await?;
        self.tape.push(call, &answer);
        Ok(client.write_all(&answer).await?)
    }

    async fn grpc(self, request: Request<RecvStream>, mut client: SendResponse<Bytes>) -> Served {
        let (head, mut stream) = request.into_parts();
        let mut body = Vec::new();
        while let Some(chunk) = next_chunk(&mut stream).await {
            body.extend(chunk);
        }
        let call = match head.uri.path() {
            "/protos.Endorser/ProcessProposal" => function(&body[5..]).unwrap(),
            method => method.to_owned(),
        };
        let mut client = client.send_response(Response::new(()), false)?;

        let status = if let Some(node) = self.node {
            let exchange = self.tape.push(&call, &[]);
            let (mut node, connection) = h2::client::handshake(node.connect("h2").await?).await?;
            tokio::spawn(connection);
            let (answer, mut request) = node.send_request(Request::from_parts(head, ()), false)?;
            request.send_data(body.into(), true)?;
            let (head, mut stream) = answer.await?.into_parts();
            while let Some(chunk) = next_chunk(&mut stream).await {
                client.send_data(chunk.clone(), false)?;
                exchange.lock().unwrap().answer.extend(chunk);
            }
            let trailers = stream.trailers().await.ok().flatten();
            let status = &mut exchange.lock().unwrap().status;
            for (name, value) in &trailers.unwrap_or(head.headers) {
                status.insert(name.to_string(), value.to_str()?.into());
            }
            status.clone()
        } else {
            let exchange = self.tape.pop(&call);
            client.send_data(exchange.answer.into(), false)?;
            exchange.status
        };

        if status.is_empty() {
            std::future::pending::<()>().await;
        }
        let trailers = status
            .iter()
            .map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()));
        Ok(client.send_trailers(trailers.collect::<HeaderMap>())?)
    }
}

async fn next_chunk(stream: &mut RecvStream) -> Option<Bytes> {
    let chunk = stream.data().await?.ok()?;
    stream.flow_control().release_capacity(chunk.len()).ok()?;
    Some(chunk)
}

/// The chaincode, the function and the transient keys of a proposal: `cscc GetChannels`.
fn function(signed: &[u8]) -> Option<String> {
    let proposal = Proposal::decode(&*Envelope::decode(signed).ok()?.payload).ok()?;
    let payload = ChaincodeProposalPayload::decode(&*proposal.payload).ok()?;
    let spec = ChaincodeInvocationSpec::decode(&*payload.input)
        .ok()?
        .chaincode_spec?;
    let mut words = vec![
        spec.chaincode_id?.name,
        String::from_utf8(spec.input?.args.remove(0)).ok()?,
    ];
    words.extend(payload.transient_map.into_keys());
    Some(words.join(" "))
}
