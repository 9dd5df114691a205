//! Listens on the loopback interface, and answers requests that the guard lets through.

use super::access::{Access, Guard};
use super::html::Html;
use super::pages::{Page, Pages};
use super::watch::Watcher;
use super::{NetworkMonitor, Site};
use crate::ledger::{BlockSource, run_blocking};
use futures_util::StreamExt;
use futures_util::stream::{self, FuturesUnordered};
use http::header::{CONTENT_TYPE, LOCATION, SET_COOKIE};
use http::{HeaderValue, Request, Response, StatusCode, Uri};
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{Full, StreamBody};
use hyper::body::{Bytes, Frame, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use std::convert::Infallible;
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

type Body = UnsyncBoxBody<Bytes, Infallible>;

const HTML_CONTENT_TYPE: &str = "text/html; charset=utf-8";

/// The static files, each with its URL path, content type and content.
const ASSETS: [(&str, &str, &str); 3] = [
    (
        "/style.css",
        "text/css; charset=utf-8",
        include_str!("assets/style.css"),
    ),
    (
        "/live.js",
        "text/javascript",
        include_str!("assets/live.js"),
    ),
    (
        "/icon.svg",
        "image/svg+xml",
        include_str!("assets/icon.svg"),
    ),
];

/// Every response has these headers.
const SECURITY_HEADERS: [(&str, &str); 5] = [
    (
        "content-security-policy",
        "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; \
         img-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
    ),
    ("cache-control", "no-store"),
    ("cross-origin-resource-policy", "same-origin"),
    ("referrer-policy", "no-referrer"),
    ("x-content-type-options", "nosniff"),
];

/// The web server of `fabkube ui`. It listens on a loopback port, and requires a random token.
pub struct Server {
    listener: TcpListener,
    guard: Guard,
    templates: Arc<Html>,
}

impl Server {
    /// Listens on this port of 127.0.0.1, or on any free port if it is 0. Fails if the port cannot
    /// be bound.
    pub async fn bind(port: u16) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
        let guard = Guard::new(listener.local_addr()?.port());
        Ok(Self {
            templates: Html::new(&guard.root_path).into(),
            listener,
            guard,
        })
    }

    /// The address of the first page, with the token.
    pub fn url(&self) -> String {
        self.guard.url()
    }

    /// An HTML document that redirects the browser to [`Self::url`], including the token.
    pub fn launcher_html(&self) -> String {
        redirect_html(&self.url())
    }

    /// Serves a site, and never returns. If this is dropped and called again, open pages reconnect.
    pub async fn serve<S: BlockSource>(&self, site: &Site<S>, monitor: &impl NetworkMonitor) {
        const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

        let watcher = Watcher::new(site);
        let pages = Pages {
            site,
            watcher: &watcher,
        };

        let accept_loop = async {
            let mut connections = FuturesUnordered::new();
            loop {
                tokio::select! {
                    accepted = self.listener.accept() => match accepted {
                        Ok((stream, _)) => connections.push(self.serve_connection(stream, &pages)),
                        Err(_) => tokio::time::sleep(ACCEPT_RETRY_DELAY).await,
                    },
                    Some(()) = connections.next() => {}
                }
            }
        };
        tokio::join!(accept_loop, watcher.run(monitor));
    }

    async fn serve_connection<S: BlockSource>(&self, stream: TcpStream, pages: &Pages<'_, S>) {
        let service = service_fn(async |request| {
            let mut response = self.respond(&request, pages).await;
            for (name, value) in SECURITY_HEADERS {
                let value = HeaderValue::from_static(value);
                response.headers_mut().insert(name, value);
            }
            Ok::<_, Infallible>(response)
        });

        // Errors are ignored, because a browser may close a connection at any time.
        let _ = http1::Builder::new()
            .serve_connection(TokioIo::new(stream), service)
            .await;
    }

    async fn respond<S: BlockSource>(
        &self,
        request: &Request<Incoming>,
        pages: &Pages<'_, S>,
    ) -> Response<Body> {
        let root_path = &self.guard.root_path;
        let uri = match self.guard.check(request) {
            Access::Granted(uri) => uri,
            // The page itself redirects: after an HTTP redirect from another site, browsers would
            // withhold the cookie.
            Access::Login => {
                let page = text_response(
                    StatusCode::OK,
                    HTML_CONTENT_TYPE,
                    redirect_html(&format!("{root_path}/")),
                );
                return with_header(page, SET_COOKIE, &self.guard.cookie());
            }
            Access::NoToken => {
                let text =
                    "This page needs a token. Open the address that `fabkube ui` has printed.";
                return error_response(StatusCode::FORBIDDEN, text);
            }
            Access::ForeignHost => return error_response(StatusCode::FORBIDDEN, "Unknown host."),
            Access::NotGet => {
                return error_response(StatusCode::METHOD_NOT_ALLOWED, "Only GET is allowed.");
            }
        };
        self.serve_path(&uri, pages).await
    }

    /// Responds to a request that has been granted access.
    async fn serve_path<S: BlockSource>(&self, uri: &Uri, pages: &Pages<'_, S>) -> Response<Body> {
        let path = uri.path();
        if let Some((_, content_type, text)) =
            ASSETS.iter().find(|(asset_path, ..)| *asset_path == path)
        {
            return text_response(StatusCode::OK, content_type, (*text).to_owned());
        }
        if path == "/events" {
            return event_stream_response(pages.watcher.subscribe());
        }

        let layout_values = pages.layout_values(uri);
        match pages.page(uri).await {
            Page::Redirect(location) => {
                let redirect =
                    text_response(StatusCode::SEE_OTHER, HTML_CONTENT_TYPE, String::new());
                let url = format!("{}{location}", self.guard.root_path);
                with_header(redirect, LOCATION, &url)
            }
            Page::Html(view) => {
                let templates = self.templates.clone();
                let status = view.status;
                match run_blocking(move || templates.render(&view, &layout_values)).await {
                    Ok(html) => text_response(status, HTML_CONTENT_TYPE, html),
                    Err(error) => {
                        error_response(StatusCode::INTERNAL_SERVER_ERROR, &error.to_string())
                    }
                }
            }
        }
    }
}

fn redirect_html(url: &str) -> String {
    format!(
        "<!doctype html><html lang=\"en\"><title>fabkube</title>\
         <meta http-equiv=\"refresh\" content=\"0; url={url}\"><a href=\"{url}\">Continue</a></html>"
    )
}

fn error_response(status: StatusCode, text: &str) -> Response<Body> {
    text_response(status, "text/plain", format!("{text}\n"))
}

fn text_response(status: StatusCode, content_type: &str, text: String) -> Response<Body> {
    let mut response = Response::new(Body::new(Full::from(text)));
    *response.status_mut() = status;
    with_header(response, CONTENT_TYPE, content_type)
}

fn with_header(
    mut response: Response<Body>,
    name: http::HeaderName,
    value: &str,
) -> Response<Body> {
    if let Ok(value) = HeaderValue::from_str(value) {
        response.headers_mut().insert(name, value);
    }
    response
}

/// Server-sent events: the current version of the site, and then each new one.
fn event_stream_response(mut versions: watch::Receiver<u64>) -> Response<Body> {
    versions.mark_changed();
    let events = stream::unfold(versions, async |mut versions| {
        versions.changed().await.ok()?;
        let event = format!("retry: 1000\ndata: {}\n\n", *versions.borrow_and_update());
        Some((Ok(Frame::data(Bytes::from(event))), versions))
    });
    let response = Response::new(Body::new(StreamBody::new(events)));
    with_header(response, CONTENT_TYPE, "text/event-stream")
}
