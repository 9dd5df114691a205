//! Finds and replaces certificates in files with several of them, such as chains.

use super::certificate::Certificate;
use fabric_proto::pem;

/// Whether a PEM file contains a certificate for which `is_meant` returns true.
pub(crate) fn holds(file: &[u8], is_meant: impl Fn(&Certificate) -> bool) -> bool {
    Certificate::parse_all(file).iter().any(is_meant)
}

/// A copy of a PEM file with `new` in place of each certificate for which `is_meant` returns true.
/// Everything else stays, including text between blocks.
pub(crate) fn with_replaced(
    file: &[u8],
    is_meant: impl Fn(&Certificate) -> bool,
    new: &[u8],
) -> Vec<u8> {
    let mut whole = Vec::new();
    let mut done = 0;
    for block in pem::read(file).unwrap_or_default() {
        if holds(&file[block.range.clone()], &is_meant) {
            whole.extend_from_slice(&file[done..block.range.start]);
            whole.extend_from_slice(new);
            done = block.range.end;
        }
    }
    whole.extend_from_slice(&file[done..]);
    whole
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::x509::issue;
    use crate::crypto::x509::key::signer;
    use crate::crypto::x509::profile::{CertProfile, Usage};
    use fabkube_model::network::{KeyAlgorithm, sample};

    fn certificate() -> String {
        let key = signer::new_key(KeyAlgorithm::Ecdsa).unwrap();
        let org = sample::two_orgs().orgs.remove(1);
        let profile = CertProfile::of_authority(&org, Usage::Identity);
        issue::root_ca(&profile, &key, issue::now())
            .unwrap()
            .block()
    }

    #[test]
    fn only_the_matching_certificate_is_replaced() {
        let [leaf, ca, new] = [certificate(), certificate(), certificate()];
        let fingerprint = crate::crypto::key_fingerprint(leaf.as_bytes()).unwrap();
        let is_meant = |certificate: &Certificate| certificate.key_fingerprint == fingerprint;
        assert!(
            holds(format!("{ca}{leaf}").as_bytes(), is_meant) && !holds(ca.as_bytes(), is_meant)
        );
        let replaced = |file: String| {
            String::from_utf8(with_replaced(file.as_bytes(), is_meant, new.as_bytes())).unwrap()
        };
        assert_eq!(replaced(leaf.clone()), new);
        assert_eq!(
            replaced(format!("# a chain\n{leaf}{ca}")),
            format!("# a chain\n{new}{ca}")
        );
        assert_eq!(
            replaced(format!("{ca}\n{leaf}# end\n")),
            format!("{ca}\n{new}# end\n")
        );
        assert_eq!(replaced(ca.clone()), ca);
    }
}
