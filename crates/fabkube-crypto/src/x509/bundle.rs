//! Finds and replaces certificates in files with several of them, such as chains.

use super::certificate::Certificate;
use fabric_proto::pem;

/// Whether a PEM file contains a certificate for which `predicate` returns true.
pub(crate) fn contains_certificate(file: &[u8], predicate: impl Fn(&Certificate) -> bool) -> bool {
    Certificate::parse_all(file).iter().any(predicate)
}

/// A copy of a PEM file with `replacement` in place of each certificate for which `should_replace`
/// returns true. Everything else stays, including text between blocks.
pub(crate) fn replace_certificates(
    file: &[u8],
    should_replace: impl Fn(&Certificate) -> bool,
    replacement: &[u8],
) -> Vec<u8> {
    let mut output = Vec::new();
    let mut copied_up_to = 0;
    for block in pem::read(file).unwrap_or_default() {
        if contains_certificate(&file[block.range.clone()], &should_replace) {
            output.extend_from_slice(&file[copied_up_to..block.range.start]);
            output.extend_from_slice(replacement);
            copied_up_to = block.range.end;
        }
    }
    output.extend_from_slice(&file[copied_up_to..]);
    output
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::x509::issue;
    use crate::x509::key::signer;
    use crate::x509::profile::{CertProfile, Usage};
    use fabkube_network::KeyAlgorithm;
    use fabkube_resolve::sample;

    fn certificate() -> String {
        let key = signer::new_key(KeyAlgorithm::Ecdsa).unwrap();
        let org = sample::two_orgs().orgs.remove(1);
        let profile = CertProfile::for_ca(&org, Usage::Identity);
        issue::root_ca(&profile, &key, issue::now())
            .unwrap()
            .pem_block()
    }

    #[test]
    fn only_the_matching_certificate_is_replaced() {
        let [leaf, ca, new] = [certificate(), certificate(), certificate()];
        let fingerprint = crate::key_fingerprint(leaf.as_bytes()).unwrap();
        let is_meant = |certificate: &Certificate| certificate.key_fingerprint == fingerprint;
        assert!(
            contains_certificate(format!("{ca}{leaf}").as_bytes(), is_meant)
                && !contains_certificate(ca.as_bytes(), is_meant)
        );
        let replaced = |file: String| {
            String::from_utf8(replace_certificates(
                file.as_bytes(),
                is_meant,
                new.as_bytes(),
            ))
            .unwrap()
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
