//! Who may see the pages. They run beside private keys, so the rules are those of Jupyter.

use http::header::{COOKIE, HOST};
use http::{Method, Request, Uri};
use rand_core::{OsRng, RngCore};
use sha2::{Digest, Sha256};

/// Checks requests against the secret token of one `fabkube ui` run. It has no `Debug`, so that the
/// token cannot be printed by accident.
pub(super) struct Guard {
    token: String,
    /// The random start of all paths. Browsers send a cookie to all ports of a host, but only for
    /// its path, which other servers do not know.
    pub root_path: String,
    port: u16,
}

/// The verdict on a request.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Access {
    /// The request is allowed. The URI is its path and query without the random root.
    Granted(Uri),
    /// The URL has the token, so the response sets the cookie.
    Login,
    /// The request lacks the right token, or its path is not below the random root.
    NoToken,
    /// The `Host` header is not this server's loopback address, as in a DNS rebinding attack.
    ForeignHost,
    /// The method is not GET.
    NotGet,
}

fn random_hex(byte_count: usize) -> String {
    let mut bytes = vec![0; byte_count];
    OsRng.fill_bytes(&mut bytes);
    hex::encode(bytes)
}

impl Guard {
    /// Creates the guard for a server on `port`, with a new random token and root.
    pub(super) fn new(port: u16) -> Self {
        Self {
            token: random_hex(24),
            root_path: format!("/{}", random_hex(12)),
            port,
        }
    }

    /// The address of the first page, with the token.
    pub(super) fn url(&self) -> String {
        format!("http://127.0.0.1:{}/?token={}", self.port, self.token)
    }

    /// The `Set-Cookie` header value that stores the token for the paths below the root.
    pub(super) fn cookie(&self) -> String {
        let Self {
            token,
            root_path: root,
            ..
        } = self;
        format!("fabkube={token}; Path={root}/; HttpOnly; SameSite=Strict")
    }

    pub(super) fn check<B>(&self, request: &Request<B>) -> Access {
        let header_values = |name| {
            request
                .headers()
                .get_all(name)
                .iter()
                .map(|value| value.to_str().unwrap_or_default())
        };

        let hosts: Vec<_> = header_values(HOST).collect();
        let [host] = hosts[..] else {
            return Access::ForeignHost;
        };
        if !self.is_own_host(host) {
            return Access::ForeignHost;
        }
        if request.method() != Method::GET {
            return Access::NotGet;
        }

        let has_cookie_token = header_values(COOKIE)
            .flat_map(|line| line.split(';'))
            .filter_map(|cookie| cookie.trim().strip_prefix("fabkube="))
            .any(|token| self.is_valid_token(token));
        let has_query_token = request
            .uri()
            .query()
            .unwrap_or_default()
            .split('&')
            .filter_map(|parameter| parameter.strip_prefix("token="))
            .any(|token| self.is_valid_token(token));

        if has_query_token {
            Access::Login
        } else if has_cookie_token && let Some(uri) = self.strip_root_path(request.uri()) {
            Access::Granted(uri)
        } else {
            Access::NoToken
        }
    }

    fn is_own_host(&self, host: &str) -> bool {
        let can_omit_port = self.port == 80;
        ["127.0.0.1", "localhost"]
            .into_iter()
            .any(|name| host == format!("{name}:{}", self.port) || (can_omit_port && host == name))
    }

    fn strip_root_path(&self, uri: &Uri) -> Option<Uri> {
        let rest = uri
            .path_and_query()?
            .as_str()
            .strip_prefix(&self.root_path)?;
        rest.parse().ok()
    }

    /// Whether `text` is the token. It compares digests, so that timing reveals nothing about the
    /// token.
    fn is_valid_token(&self, text: &str) -> bool {
        Sha256::digest(text) == Sha256::digest(&self.token)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_needs_the_host_and_the_token() {
        let guard = Guard::new(8080);
        let cookie = format!("a=b; fabkube={}", guard.token);
        let check = |method: &str, host: &str, path: &str, cookie: &str| {
            guard.check(
                &Request::builder()
                    .method(method)
                    .uri(path)
                    .header(HOST, host)
                    .header(COOKIE, cookie)
                    .body(())
                    .unwrap(),
            )
        };
        let own_host = "localhost:8080";
        let events = format!("{}/events", guard.root_path);
        assert_eq!(
            check("GET", own_host, &events, &cookie),
            Access::Granted(Uri::from_static("/events"))
        );
        assert_eq!(check("GET", own_host, &events, ""), Access::NoToken);
        assert_eq!(check("GET", own_host, "/events", &cookie), Access::NoToken);
        assert_eq!(check("GET", own_host, &guard.url(), ""), Access::Login);
        assert_eq!(
            check("GET", own_host, "/?token=", "fabkube="),
            Access::NoToken
        );
        assert_eq!(check("POST", own_host, "/", &cookie), Access::NotGet);
        for host in [
            "localhost",
            "localhost:8080.example.com",
            "example.com:8080",
        ] {
            assert_eq!(check("GET", host, "/", &cookie), Access::ForeignHost);
        }
    }
}
