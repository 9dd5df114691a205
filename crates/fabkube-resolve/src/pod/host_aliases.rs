//! Entries of the pods' hosts files, which take precedence over DNS.

use crate::context::Context;
use fabkube_diagnostics::{Code, Place};
use fabkube_network::{HostAlias, addresses, names};
use fabkube_project::values::HostAliasSettings;
use fabkube_project::{lock, place_or_fallback};
use fabkube_yaml::Spanned;
use std::collections::BTreeMap;
use std::net::IpAddr;

/// A pod's `hostAliases`: the user's own, and the `ips_from_lock_file` (IP address by host) that
/// the user does not set. Reports invalid addresses and hosts.
pub(crate) fn resolve(
    cx: &Context<'_>,
    settings: &[Spanned<HostAliasSettings>],
    ips_from_lock_file: Option<&BTreeMap<String, String>>,
) -> Vec<HostAlias> {
    let mut aliases: Vec<HostAlias> = Vec::new();
    for setting in settings {
        if setting.ip.parse::<IpAddr>().is_err() {
            let message = format!("invalid IP address `{}` in `hostAliases`", setting.ip);
            let help = "write one address, such as `ip: 203.0.113.7`";
            cx.report_at(
                Code::InvalidAddress,
                place_or_fallback(&setting.ip, &setting.place),
                message,
                help,
            );
        }
        for host in &setting.hostnames {
            add_host(
                &mut aliases,
                &setting.ip,
                read_host(cx, host),
                &setting.place,
            );
        }
    }

    for (host, ip) in ips_from_lock_file.into_iter().flatten() {
        let has_alias = aliases.iter().any(|alias| alias.hostnames.contains(host));
        if !has_alias {
            add_host(&mut aliases, ip, host.clone(), &lock::place());
        }
    }
    aliases
}

/// A host in lower case and without a final dot, as Kubernetes requires. Reports an invalid one.
fn read_host(cx: &Context<'_>, setting: &Spanned<String>) -> String {
    let host = addresses::normalize_host(setting);
    if let Err(reason) = names::check_subdomain(&host) {
        let message = format!("invalid host `{setting}` in `hostAliases`: {reason}");
        let help = "write a DNS name without a port, such as `orderer0.partner.example.com`";
        cx.report_at(Code::InvalidAddress, &setting.place, message, help);
    }
    host
}

/// Adds a host to the entry of its IP address. Kubernetes merges aliases by that address
/// (`patchMergeKey`), so each has only one entry.
fn add_host(aliases: &mut Vec<HostAlias>, ip: &str, host: String, place: &Place) {
    match aliases.iter_mut().find(|alias| alias.ip == ip) {
        Some(alias) => alias.hostnames.push(host),
        None => aliases.push(HostAlias {
            ip: ip.to_owned(),
            hostnames: vec![host],
            place: place.clone(),
        }),
    }
}
