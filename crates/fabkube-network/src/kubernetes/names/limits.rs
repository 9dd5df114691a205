//! Kubernetes' rules for names and labels.

/// The longest name of a StatefulSet: its pods carry the label `controller-revision-hash:
/// <name>-<hash of 10>`, and a label's value has at most 63 characters
/// (kubernetes/kubernetes#64023).
pub const MAX_STATEFUL_SET_NAME_LENGTH: usize = 52;

/// The longest name of a Service or a namespace, and the longest value of a label (RFC 1035,
/// section 2.3.4).
pub const MAX_LABEL_LENGTH: usize = 63;

/// Checks that a name is a DNS-1035 label of at most `limit` characters.
pub fn check_dns_1035_label(name: &str, limit: usize) -> Result<(), String> {
    if !name.is_empty()
        && name.len() <= limit
        && !name.starts_with(|c: char| c.is_ascii_lowercase())
    {
        return Err("it must begin with a lower-case letter".to_owned());
    }
    check_dns_label_with_limit(name, limit)
}

/// Checks the name of a namespace: a DNS-1123 label (kubernetes `pkg/apis/core/validation`,
/// `ValidateNamespaceName`).
pub fn check_namespace(name: &str) -> Result<(), String> {
    check_dns_label(name)
}

/// Checks that a name is a DNS-1123 label, as for containers and volumes.
pub fn check_dns_label(name: &str) -> Result<(), String> {
    check_dns_label_with_limit(name, MAX_LABEL_LENGTH)
}

fn check_dns_label_with_limit(name: &str, limit: usize) -> Result<(), String> {
    let reason = if name.is_empty() {
        "it is empty".to_owned()
    } else if name.len() > limit {
        format!("it has {} characters, but the limit is {limit}", name.len())
    } else if name.starts_with('-') {
        "it begins with `-`".to_owned()
    } else if name.ends_with('-') {
        "it ends with `-`".to_owned()
    } else if !name.chars().all(|c| is_lower_alphanumeric(c) || c == '-') {
        "it may contain only lower-case letters, digits and `-`".to_owned()
    } else {
        return Ok(());
    };
    Err(reason)
}

pub(super) fn is_lower_alphanumeric(c: char) -> bool {
    c.is_ascii_lowercase() || c.is_ascii_digit()
}

/// Checks the name of an object of most kinds (RFC 1123 subdomain).
pub fn check_subdomain(name: &str) -> Result<(), String> {
    let is_allowed = |c: char| is_lower_alphanumeric(c) || "-.".contains(c);
    let has_valid_ends = |part: &str| {
        part.starts_with(is_lower_alphanumeric) && part.ends_with(is_lower_alphanumeric)
    };

    let reason = if name.len() > 253 {
        "it has more than 253 characters"
    } else if !name.chars().all(is_allowed) {
        "it may contain only lower-case letters, digits, `-` and `.`"
    } else if !name.split('.').all(has_valid_ends) {
        "each part between dots must begin and end with a letter or a digit"
    } else {
        return Ok(());
    };
    Err(reason.to_owned())
}

/// Checks the value of a label (apimachinery `pkg/util/validation`, IsValidLabelValue).
pub fn check_label_value(value: &str) -> Result<(), String> {
    let is_alphanumeric = |c: char| c.is_ascii_alphanumeric();
    let is_allowed = |c: char| is_alphanumeric(c) || "-_.".contains(c);
    let has_valid_ends = value.starts_with(is_alphanumeric) && value.ends_with(is_alphanumeric);

    if value.len() > MAX_LABEL_LENGTH {
        let length = value.len();
        Err(format!(
            "it has {length} characters, but the limit is {MAX_LABEL_LENGTH}"
        ))
    } else if !value.chars().all(is_allowed) {
        Err("it may contain only letters, digits, `-`, `_` and `.`".to_owned())
    } else if !value.is_empty() && !has_valid_ends {
        Err("it must begin and end with a letter or a digit".to_owned())
    } else {
        Ok(())
    }
}

/// Checks a name with an optional domain, such as the key of a label: `example.com/team`
/// (apimachinery `pkg/util/validation`, IsQualifiedName).
pub fn check_qualified_name(text: &str) -> Result<(), String> {
    let name = match text.split_once('/') {
        Some((domain, name)) => {
            check_subdomain(domain)?;
            name
        }
        None => text,
    };
    if name.is_empty() {
        return Err("it must end with a letter or a digit".to_owned());
    }
    check_label_value(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn namespaces_can_start_with_a_digit_but_services_cannot() {
        assert_eq!(
            (
                check_namespace("2nd-org"),
                check_dns_1035_label("2nd-org", MAX_LABEL_LENGTH).is_err()
            ),
            (Ok(()), true)
        );
        for wrong in ["", "-a", "a-", "a.b", "Org", "a_b", &"a".repeat(64)] {
            assert!(check_namespace(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn labels_and_names_follow_kubernetes_rules() {
        assert!(check_label_value("").is_ok() && check_label_value("v1.0_x").is_ok());
        assert!(
            check_label_value("a:b").is_err()
                && check_label_value("a.").is_err()
                && check_label_value(&"a".repeat(64)).is_err()
        );
        assert!(
            check_subdomain("0.couch-db").is_ok()
                && check_subdomain("a..b").is_err()
                && check_subdomain("A").is_err()
        );
    }

    #[test]
    fn label_starts_with_a_letter_and_fits_the_limit() {
        assert_eq!(check_dns_1035_label("org1", MAX_LABEL_LENGTH), Ok(()));
        assert!(check_dns_1035_label("1org", MAX_LABEL_LENGTH).is_err());
        assert!(check_dns_1035_label("org-", MAX_LABEL_LENGTH).is_err());
        assert!(check_dns_1035_label(&"a".repeat(53), MAX_STATEFUL_SET_NAME_LENGTH).is_err());
        assert!(check_dns_1035_label(&"a".repeat(52), MAX_STATEFUL_SET_NAME_LENGTH).is_ok());
    }
}
