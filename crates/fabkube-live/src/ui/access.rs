//! Who may see the pages. They run beside private keys, so the rules are those of Jupyter.

use http::header::{COOKIE, HOST};
use http::{Method, Request};
use rand_core::{OsRng, RngCore};
use sha2::{Digest, Sha256};

/// The secret of one run. It cannot be printed.
pub(super) struct Guard {
    token: String,
    port: u16,
}

/// The verdict on a request.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Access {
    Granted,
    /// Its URL has the token, which it exchanges for a cookie.
    Login,
    NoToken,
    /// Another site's name leads to this machine (DNS rebinding).
    ForeignHost,
    NotGet,
}

impl Guard {
    pub fn new(port: u16) -> Self {
        let mut token = [0; 24];
        OsRng.fill_bytes(&mut token);
        Self {
            token: hex::encode(token),
            port,
        }
    }

    /// The address of the first page, with the token.
    pub fn url(&self) -> String {
        format!("http://127.0.0.1:{}/?token={}", self.port, self.token)
    }

    /// The value of `Set-Cookie`. Browsers share cookies between ports, so the name has the port.
    pub fn cookie(&self) -> String {
        let Self { token, port } = self;
        format!("fabkube-{port}={token}; Path=/; HttpOnly; SameSite=Strict")
    }

    pub fn check<B>(&self, request: &Request<B>) -> Access {
        let header = |name| {
            let values = request.headers().get_all(name).iter();
            values.map(|value| value.to_str().unwrap_or_default())
        };
        let hosts: Vec<_> = header(HOST).collect();
        let is_own_host = ["127.0.0.1", "localhost"].into_iter().any(|name| {
            hosts == [format!("{name}:{}", self.port)] || (self.port == 80 && hosts == [name])
        });
        let name = format!("fabkube-{}=", self.port);
        let mut cookies = header(COOKIE)
            .flat_map(|line| line.split(';'))
            .filter_map(|cookie| cookie.trim().strip_prefix(&name));
        let pairs = request.uri().query().unwrap_or_default().split('&');
        let mut given = pairs.filter_map(|pair| pair.strip_prefix("token="));

        if !is_own_host {
            Access::ForeignHost
        } else if request.method() != Method::GET {
            Access::NotGet
        } else if given.any(|token| self.is_token(token)) {
            Access::Login
        } else if cookies.any(|token| self.is_token(token)) {
            Access::Granted
        } else {
            Access::NoToken
        }
    }

    /// Compares digests, so that the time that it takes reveals nothing about the token.
    fn is_token(&self, text: &str) -> bool {
        Sha256::digest(text) == Sha256::digest(&self.token)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_needs_the_host_and_the_token() {
        let guard = Guard::new(8080);
        let cookie = format!("a=b; fabkube-8080={}", guard.token);
        let check = |method: &str, host: &str, path: &str, cookie: &str| {
            let request = Request::builder().method(method).uri(path);
            guard.check(
                &request
                    .header(HOST, host)
                    .header(COOKIE, cookie)
                    .body(())
                    .unwrap(),
            )
        };
        let own = "localhost:8080";
        assert_eq!(check("GET", own, "/events", &cookie), Access::Granted);
        assert_eq!(check("GET", own, &guard.url(), ""), Access::Login);
        assert_eq!(
            check("GET", own, "/?token=", "fabkube-8080="),
            Access::NoToken
        );
        assert_eq!(check("POST", own, "/", &cookie), Access::NotGet);
        for host in [
            "localhost",
            "localhost:8080.example.com",
            "example.com:8080",
        ] {
            assert_eq!(check("GET", host, "/", &cookie), Access::ForeignHost);
        }
    }
}
