//! Address ranges, such as `192.0.2.0/24`.

use fabkube_diagnostics::{Code, Problems};
use fabkube_yaml::Spanned;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// Reports an address range that Kubernetes refuses, always or since version 1.36.
pub fn check_cidr(range: &Spanned<String>, problems: &mut Problems) {
    let Some((ip, prefix_length)) = parse_cidr(range.trim()) else {
        let message = format!("invalid address range `{range}`");
        let help = "write a CIDR such as `192.0.2.0/24`";
        problems.report_at(Code::InvalidAddress, &range.place, message, help);
        return;
    };

    let range_start = first_address(ip, prefix_length);
    if range_start != ip {
        let message = format!(
            "Kubernetes 1.36 and later refuse the range `{range}`, because it does not begin at \
             its first address"
        );
        let help = format!(
            "write `{range_start}/{prefix_length}` for the whole range, or `{ip}/{}` for only \
             this address",
            address_bits(ip)
        );
        problems.report_at(Code::AmbiguousRange, &range.place, message, help);
    }
}

/// The address and the prefix length of a range. Like Kubernetes, it accepts neither leading zeros
/// nor IPv4 addresses in the form of IPv6.
fn parse_cidr(range: &str) -> Option<(IpAddr, u32)> {
    let (ip, prefix) = range.split_once('/')?;
    let ip: IpAddr = ip.parse().ok()?;
    let bits: u32 = prefix.parse().ok()?;
    (bits <= address_bits(ip) && bits.to_string() == prefix && ip.to_canonical() == ip)
        .then_some((ip, bits))
}

/// The number of bits in an address.
fn address_bits(ip: IpAddr) -> u32 {
    match ip {
        IpAddr::V4(_) => Ipv4Addr::BITS,
        IpAddr::V6(_) => Ipv6Addr::BITS,
    }
}

/// The first address of the range that has this address, and a prefix of `bits`.
fn first_address(ip: IpAddr, bits: u32) -> IpAddr {
    match ip {
        IpAddr::V4(ip) => (ip & Ipv4Addr::from(!u32::MAX.unbounded_shr(bits))).into(),
        IpAddr::V6(ip) => (ip & Ipv6Addr::from(!u128::MAX.unbounded_shr(bits))).into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn codes(range: &str) -> Vec<Code> {
        let mut problems = Problems::default();
        check_cidr(&Spanned::without_place(range.to_owned()), &mut problems);
        problems.iter().map(|problem| problem.code).collect()
    }

    #[test]
    fn prefix_must_fit_the_address() {
        for fine in [
            "192.0.2.0/24",
            "192.0.2.5/32",
            "0.0.0.0/0",
            "2001:db8::/128",
        ] {
            assert_eq!(codes(fine), [], "{fine}");
        }
        for ambiguous in ["192.0.2.5/24", "1.0.0.0/0", "2001:db8::1/64"] {
            assert_eq!(codes(ambiguous), [Code::AmbiguousRange], "{ambiguous}");
        }
        for wrong in [
            "192.0.2.0",
            "192.0.2.0/33",
            "192.0.2.0/024",
            "2001:db8::/129",
            "::ffff:192.0.2.0/120",
            "all/0",
            "",
        ] {
            assert_eq!(codes(wrong), [Code::InvalidAddress], "{wrong}");
        }
    }
}
