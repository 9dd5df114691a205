//! An address: a host and a port.

use crate::addresses::{check_host, parse_port};
use serde::Serialize;
use std::fmt;
use std::str::FromStr;

/// A host and a port.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct HostPort {
    pub host: String,
    pub port: u16,
}

impl HostPort {
    pub fn new(host: impl Into<String>, port: u16) -> Self {
        let host = host.into();
        Self { host, port }
    }

    /// Parses `host:port`, and also requires that the host is a DNS name or an IP address.
    pub fn parse_dialable(text: &str) -> Result<Self, String> {
        let address: Self = text.parse()?;
        check_host(&address.host)?;
        Ok(address)
    }
}

impl FromStr for HostPort {
    type Err = String;

    /// Splits `host:port` as Go's `net.SplitHostPort` does, IPv6 in brackets included.
    fn from_str(text: &str) -> Result<Self, String> {
        let (host, port) = text
            .rsplit_once(':')
            .ok_or_else(|| format!("`{text}` has no port: write `host:port`"))?;

        let ipv6_address = host
            .strip_prefix('[')
            .and_then(|rest| rest.strip_suffix(']'));
        let host = match ipv6_address {
            Some(address) => address,
            None if host.contains(':') => {
                return Err(format!(
                    "`{text}` has too many colons: write an IPv6 address in brackets"
                ));
            }
            None => host,
        };
        if host.is_empty() {
            return Err(format!("`{text}` has no host: write `host:port`"));
        }
        Ok(Self::new(host, parse_port(port)?))
    }
}

impl fmt::Display for HostPort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.host.contains(':') {
            write!(f, "[{}]:{}", self.host, self.port)
        } else {
            write!(f, "{}:{}", self.host, self.port)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_and_port_are_split_at_the_last_colon() {
        for text in ["a.b:7050", "[::1]:7050"] {
            assert_eq!(text.parse::<HostPort>().unwrap().to_string(), text);
        }
        for wrong in ["a.b", "a:b:1", ":7050", "a:0", "a:70500", "a:", ""] {
            assert!(wrong.parse::<HostPort>().is_err(), "{wrong}");
        }
    }
}
