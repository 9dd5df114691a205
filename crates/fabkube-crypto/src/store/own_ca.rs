//! What to ask of a CA that issues and revokes without fabkube, such as a company's own CA or a
//! Fabric CA. fabkube never connects to one, so it tells the user exactly what it needs.

use super::layout;
use super::reader::{StoredMember, StoredOrg};
use crate::x509::certificate::Certificate;
use crate::x509::profile::{CertProfile, Member, Usage};
use crate::x509::reissue::SanRetention;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::command::shell_quoted;
use fabkube_diagnostics::{advice, command};
use fabkube_network::Org;
use fabkube_project::lock::{CertificateLock, HolderLock, OrgLock};
use fabkube_project::store::Store;
use std::collections::BTreeSet;

/// The length of the serial numbers of fabkube and cryptogen, in bytes.
const GENERATED_SERIAL_LEN: usize = 16;

/// Whether the lock file records the keys of all nodes and users of an org with these two CAs. This
/// depends on no private key, so that all clones write the same lock file.
pub(crate) fn should_record_holders(
    org: &Org,
    authorities: [&Certificate; 2],
    org_lock: &OrgLock,
) -> bool {
    !org_lock.holders.is_empty()
        || !authorities
            .iter()
            .all(|ca| ca.looks_generated_for(&org.domain))
}

/// Records the present certificates of a node or a user.
pub(crate) fn record_current_certificates(
    holder_lock: &mut HolderLock,
    signing_cert: &Certificate,
    tls_cert: Option<&Certificate>,
) {
    holder_lock
        .signing_key
        .clone_from(&signing_cert.key_fingerprint);
    holder_lock.record_certificate(signing_cert.to_lock_entry());

    let Some(tls_cert) = tls_cert else { return };
    holder_lock.tls_key.clone_from(&tls_cert.key_fingerprint);
    // A Fabric CA accepts any of its certificates for re-enrollment, so record the TLS one too.
    let is_from_same_fabric_ca = tls_cert.is_enrolled() && tls_cert.issuer == signing_cert.issuer;
    if is_from_same_fabric_ca {
        holder_lock.record_certificate(CertificateLock {
            is_tls: true,
            ..tls_cert.to_lock_entry()
        });
    }
}

/// Whether a Fabric CA has issued a certificate of an org. If the holder has chosen its attributes,
/// only the serial number shows that: it has 20 bytes, and those of fabkube and cryptogen have 16.
pub(crate) fn is_from_fabric_ca(org: &Org, certificate: &Certificate) -> bool {
    certificate.is_enrolled()
        || (org.fabric_ca.is_some() && certificate.serial.len() > GENERATED_SERIAL_LEN)
}

/// The keys that a CA has to certify.
#[derive(Clone, Copy)]
pub(crate) enum KeysToCertify {
    New,
    /// The keys of the present certificates, which are renewed.
    Current,
}

/// A request to one CA of an org, whose private key is not in the store.
#[derive(Clone, Copy)]
pub(crate) struct CertificateOrder<'a> {
    pub store: &'a Store,
    pub org: &'a Org,
    pub stored_org: &'a StoredOrg,
    pub usage: Usage,
    pub keys: KeysToCertify,
    pub san_retention: SanRetention,
}

impl CertificateOrder<'_> {
    /// The help that lists the certificates of these members, one per line, with roles, hosts and
    /// the files to save them in.
    pub(crate) fn help<'m>(
        &self,
        members: impl IntoIterator<Item = (Member<'m>, &'m StoredMember)>,
    ) -> Advice {
        let (which_keys, subcommand) = match self.keys {
            KeysToCertify::New => ("new keys", "enroll"),
            KeysToCertify::Current => ("their present keys", "reenroll --csr.keyrequest.reusekey"),
        };
        let (cert_kind, options) = match self.usage {
            Usage::Identity => ("signing", ""),
            Usage::Tls => ("TLS", " --enrollment.profile tls --csr.hosts HOSTS"),
        };

        let mut help = key_recovery_help(self.org, self.stored_org, self.usage);
        help += format!(
            "have the CA issue these {cert_kind} certificates for {which_keys}, for example with \
             `fabric-ca-client {subcommand}{options}` (`fabkube explain own-ca`):"
        );
        for (member, stored_member) in members {
            help += format!("\n- {}", self.describe_certificate(member, stored_member));
        }
        help
    }

    fn describe_certificate(&self, member: Member<'_>, stored_member: &StoredMember) -> String {
        let Self { org, usage, .. } = *self;
        let pair = stored_member.pair(usage);
        let profile = CertProfile::for_member(org, member, usage);
        let mut line = format!("`{}`", member.common_name());
        if org.node_ous.has_roles(org.kind) {
            line += &format!(", role `{}`", member.role(org.node_ous));
        }
        for (name, value) in &profile.attributes {
            line += &format!(", attribute `{name}={value}`");
        }

        let mut hosts = profile.sans;
        if usage == Usage::Tls
            && self.san_retention == SanRetention::KeepOldHosts
            && let Some(old_cert) = pair.certificate()
        {
            let mut extra_hosts = old_cert.sans();
            extra_hosts.retain(|host| !hosts.contains(host));
            hosts.extend(extra_hosts);
        }
        if !hosts.is_empty() {
            line += &format!(", hosts `{}`", hosts.join(","));
        }

        line += &format!(
            ": save it as `{}`",
            self.store.path(&pair.certificate_path).display()
        );
        if matches!(self.keys, KeysToCertify::New) {
            let key_path = self.store.path(&layout::key_path(org, member, usage));
            line += &format!(", and its key as `{}`", key_path.display());
        }
        line
    }
}

/// The beginning of a help for a CA whose key is missing: how to get the key, if fabkube has
/// generated the CA. Empty for a company's CA, whose key usually stays where it is.
pub(crate) fn key_recovery_help(org: &Org, stored_org: &StoredOrg, usage: Usage) -> Advice {
    let ca = stored_org.ca_pair(usage).certificate();
    if ca.is_some_and(|ca| !ca.looks_generated_for(&org.domain)) {
        return Advice::default();
    }
    advice!(
        "set `FABKUBE_IDENTITY` if the keys are sealed `--to` you, or put the CA's key next to its \
         certificate, or do this on the machine that has the key\notherwise, "
    )
}

/// The certificates that a Fabric CA has to revoke.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RevocationTarget<'a> {
    /// All certificates with this enrollment ID. The ID can then never enroll again.
    Identity(&'a str),
    /// Only the certificate with this serial number in hex, from the CA with this key identifier.
    Serial {
        serial: &'a str,
        ca_key_id: &'a [u8],
    },
}

/// The steps that revoke certificates at a Fabric CA, and that bring its revocation list to the
/// channels. `revoke --gencrl` would write an empty file if they are already revoked. The list gets
/// a name of its own, because a restored CA may have forgotten what an earlier list has.
pub(crate) fn revocation_steps<'a>(
    store: &Store,
    org: &Org,
    targets: impl IntoIterator<Item = RevocationTarget<'a>>,
) -> Advice {
    // Each step ends with ", ", which also separates the last one from "then" below.
    let mut revoke_steps = String::new();
    let unique_targets: BTreeSet<_> = targets.into_iter().collect();
    for target in unique_targets {
        let target_options = match target {
            RevocationTarget::Identity(id) => format!("-e {}", shell_quoted(id)),
            RevocationTarget::Serial { serial, ca_key_id } => {
                format!("-s {} -a {}", shell_quoted(serial), hex::encode(ca_key_id))
            }
        };
        revoke_steps += &format!("`fabric-ca-client revoke {target_options}`, ");
    }

    let crls_dir = store.path(&layout::org_msp_dir(org).join("crls"));
    let explain_topic = match org.fabric_ca {
        Some(_) => "fabric-ca",
        None => "own-ca",
    };
    advice!(
        "as the Fabric CA's registrar, run {revoke_steps}then `fabric-ca-client gencrl`; save the \
         list (the registrar's `msp/crls/crl.pem`) under a new name in the folder `{}`, and run {} \
         (`fabkube explain {explain_topic}`)",
        crls_dir.display(),
        command::apply()
    )
}
