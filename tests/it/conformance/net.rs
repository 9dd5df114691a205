//! Loopback addresses, and forwarding from Services to pods. `cluster` decides what is forwarded
//! where.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, SocketAddrV4, TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

pub const PATIENCE: Duration = Duration::from_secs(5);

/// Allocates a loopback address that is unique in this process. Other test processes use other
/// blocks. The full suite needs more than a thousand.
pub fn loopback() -> Ipv4Addr {
    static LAST: AtomicU32 = AtomicU32::new(0);
    let number = 1 + LAST.fetch_add(1, Ordering::Relaxed);
    assert!(number < (1 << OWN_BITS) - 1, "no loopback address is left");
    // A block in 127.0.0.0/8, excluding the one that contains 127.0.0.1.
    let block = 1 + std::process::id() % ((1 << (24 - OWN_BITS)) - 1);
    Ipv4Addr::from_bits(u32::from(Ipv4Addr::new(127, 0, 0, 0)) | block << OWN_BITS | number)
}

/// The number of address bits that each process allocates from.
const OWN_BITS: u32 = 12;

/// Accepts connections until dropped.
pub struct Listener {
    pub at: SocketAddr,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Listener {
    /// Handles connections sequentially.
    pub fn start(at: (Ipv4Addr, u16), mut take: impl FnMut(TcpStream) + Send + 'static) -> Self {
        let listener = TcpListener::bind(at)
            .unwrap_or_else(|e| panic!("cannot listen on {}:{}: {e}", at.0, at.1));
        let stop = Arc::new(AtomicBool::new(false));
        let stopped = Arc::clone(&stop);
        let thread = std::thread::spawn(move || {
            for client in listener.incoming().flatten() {
                if stopped.load(Ordering::Relaxed) {
                    break;
                }
                take(client);
            }
        });
        Self {
            at: SocketAddrV4::new(at.0, at.1).into(),
            stop,
            thread: Some(thread),
        }
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        // Connect once to unblock the accepting thread.
        if TcpStream::connect_timeout(&self.at, PATIENCE).is_ok()
            && let Some(thread) = self.thread.take()
        {
            drop(thread.join());
        }
    }
}

/// Forwards a Service port to the first pod that accepts the connection.
pub fn forward(from: (Ipv4Addr, u16), to: Vec<(Ipv4Addr, u16)>) -> Listener {
    Listener::start(from, move |client| {
        // If no pod is listening yet, close the client's connection.
        let Some(server) = to.iter().find_map(|to| connect(*to).ok()) else {
            return;
        };
        if let (Ok(answers), Ok(questions)) = (server.try_clone(), client.try_clone()) {
            std::thread::spawn(move || pump(questions, server));
            std::thread::spawn(move || pump(answers, client));
        }
    })
}

fn pump(mut from: TcpStream, mut to: TcpStream) {
    // The two endpoints handle connection errors themselves.
    drop(io::copy(&mut from, &mut to));
    drop(to.shutdown(Shutdown::Write));
}

/// Connects to an address, with a timeout.
pub fn connect(at: (Ipv4Addr, u16)) -> Result<TcpStream, String> {
    TcpStream::connect_timeout(&SocketAddrV4::new(at.0, at.1).into(), PATIENCE)
        .map_err(|e| format!("{}:{}: {e}", at.0, at.1))
}

/// Returns the body of a 200 response, or any other response as an error.
pub fn get(at: (Ipv4Addr, u16), path: &str) -> Result<String, String> {
    let answer =
        exchange(at, path).map_err(|e| format!("GET {path} from {}:{}: {e}", at.0, at.1))?;
    let (head, body) = answer.split_once("\r\n\r\n").unwrap_or((&answer, ""));
    match head.split(' ').nth(1) {
        Some("200") => Ok(body.to_owned()),
        _ => Err(format!(
            "GET {path} from {}:{} returned {answer}",
            at.0, at.1
        )),
    }
}

/// TLS client settings.
#[derive(Clone, Debug, Default)]
pub struct Tls {
    /// The trusted CA and the server name. `None` skips verification, as the kubelet does.
    pub server: Option<(PathBuf, String)>,
    /// The client certificate and key.
    pub client: Option<(PathBuf, PathBuf)>,
}

/// Like [`get`], but over TLS, using `curl`.
pub fn get_by_tls((ip, port): (Ipv4Addr, u16), path: &str, tls: &Tls) -> Result<String, String> {
    let mut curl = Command::new("curl");
    curl.args([
        "--silent",
        "--show-error",
        "--max-time",
        "5",
        "--write-out",
        "\n%{http_code}",
    ]);
    let host = if let Some((ca, name)) = &tls.server {
        curl.arg("--cacert").arg(ca);
        curl.args(["--resolve", &format!("{name}:{port}:{ip}")]);
        name.clone()
    } else {
        curl.arg("--insecure");
        ip.to_string()
    };
    if let Some((certificate, key)) = &tls.client {
        curl.arg("--cert").arg(certificate).arg("--key").arg(key);
    }
    let url = format!("https://{host}:{port}{path}");
    let output = curl
        .arg(&url)
        .output()
        .expect("curl is required for TLS requests");
    let answer = String::from_utf8_lossy(&output.stdout);
    match answer.rsplit_once('\n') {
        Some((body, "200")) if output.status.success() => Ok(body.to_owned()),
        _ => Err(format!(
            "GET {url} from {ip} returned {answer} {}",
            String::from_utf8_lossy(&output.stderr).trim()
        )),
    }
}

fn exchange(at: (Ipv4Addr, u16), path: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect_timeout(&SocketAddrV4::new(at.0, at.1).into(), PATIENCE)?;
    stream.set_read_timeout(Some(PATIENCE))?;
    stream.set_write_timeout(Some(PATIENCE))?;
    write!(stream, "GET {path} HTTP/1.0\r\nHost: {}\r\n\r\n", at.0)?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    Ok(answer)
}

/// Reads a request and returns its method, target and body.
pub fn request(client: impl Read) -> io::Result<(String, String, Vec<u8>)> {
    let mut reader = BufReader::new(client);
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") && reader.read_line(&mut head)? > 0 {}
    let length = head
        .lines()
        .find_map(|line| line.strip_prefix("Content-Length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    reader.read_exact(&mut body)?;
    let mut words = head.split(' ').map(str::to_owned);
    let method = words.next().unwrap_or_default();
    let target = words.next().unwrap_or_default();
    Ok((method, target, body))
}
