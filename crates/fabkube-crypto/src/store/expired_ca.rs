//! What it takes to replace a CA's certificate in channels after it has expired.

use super::layout;
use super::reader::{StoredOrg, retired};
use crate::msp::folder::read_secret_files;
use crate::x509::certificate::Certificate;
use crate::x509::lifetime::Lifetime;
use crate::x509::profile::Usage;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Stop, ValuesFile, advice, command};
use fabkube_network::{FabricVersion, Org};
use fabkube_project::store::Store;
use time::{Duration, OffsetDateTime};

/// How long before the end of an expired CA the certificates for its repair start.
const BACKDATING: Duration = Duration::days(30);

/// An expired certificate of a CA. Channels contain it until an update replaces it.
#[derive(Clone, Debug)]
pub struct ExpiredCa {
    pub msp_id: String,
    /// The CA's common name.
    pub name: String,
    pub usage: Usage,
    pub key_fingerprint: String,
    pub not_after: OffsetDateTime,
}

impl ExpiredCa {
    /// Describes the certificate of a CA; `None` if it has not expired.
    pub fn of(msp_id: &str, usage: Usage, ca: &Certificate, now: OffsetDateTime) -> Option<Self> {
        (ca.not_after <= now).then(|| Self {
            msp_id: msp_id.to_owned(),
            name: ca.common_name.clone(),
            usage,
            key_fingerprint: ca.key_fingerprint.clone(),
            not_after: ca.not_after,
        })
    }
}

/// The last certificate of an org's present CA that has expired, among the current one and those
/// that renewals have replaced.
pub(crate) fn last_expired_ca(
    store: &Store,
    org: &Org,
    stored_org: &StoredOrg,
    usage: Usage,
    now: OffsetDateTime,
) -> Result<Option<ExpiredCa>, Stop> {
    let Some(current) = stored_org.ca_pair(usage).certificate() else {
        return Ok(None);
    };
    let mut certificates = vec![current.clone()];
    for dir in retired::archive_dirs(store, &org.dir())? {
        for file in read_secret_files(store, &dir.join(layout::ca_dir_name(usage)))? {
            certificates.extend(Certificate::parse(file.bytes.expose()));
        }
    }
    Ok(certificates
        .iter()
        .filter(|ca| ca.key_fingerprint == current.key_fingerprint)
        .filter_map(|ca| ExpiredCa::of(&org.msp_id, usage, ca, now))
        .max_by_key(|ca| ca.not_after))
}

/// The start of a certificate that a channel accepts while it still has the expired `ca`. Fabric
/// verifies a chain as of the start of its leaf (`getValidityOptsForCert`).
pub(crate) fn start_under_expired_ca(ca: Lifetime) -> OffsetDateTime {
    (ca.not_after - BACKDATING).max(ca.not_before)
}

/// The steps that let orderers connect to each other until their channels have a renewed TLS CA.
/// Their certificates and the expired CA were all valid from `start` to `end`.
pub fn time_shift_help(start: OffsetDateTime, end: OffsetDateTime, now: OffsetDateTime) -> Advice {
    // The middle leaves time for the repair, and for clocks that differ.
    let hours = (now - start - (end - start) / 2_i32).whole_hours();
    let shift = format!("{{TLSHandshakeTimeShift: {hours}h}}");
    advice!(
        "write `orderer: {{config: {{General: {{TLS: {shift}, Cluster: {shift}}}}}}}` in {}, so \
         that the orderers accept the expired CA;\nthen run {}, remove these two settings, and run \
         it again",
        ValuesFile,
        command::apply()
    )
}

/// The first step for a release that cannot start with an expired TLS CA; `None` for the others.
pub fn upgrade_for_expired_tls_ca(version: FabricVersion) -> Option<Advice> {
    let later_release = if version.is_at_least(2, 3) {
        "2.4.9"
    } else {
        "2.2.15"
    };
    (!version.features().starts_with_expired_tls_ca).then(|| {
        advice!(
            "restart no node, because Fabric {version} cannot start while a channel has an \
             expired TLS CA; first set `fabric.version` to {later_release} in {}",
            ValuesFile
        )
    })
}
