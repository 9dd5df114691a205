use super::*;

#[test]
fn job_names_are_labels_unique_per_run_and_step() {
    assert_eq!(
        job("fabric", "roll", "20261120-202415"),
        "fabric-roll-20261120-202415"
    );
    let network = format!("{}-{}", "a".repeat(41), "b".repeat(21));
    for mark in ["1", &"m".repeat(32)] {
        let job_names = [
            "roll",
            "org1-peers",
            "org2-peers",
            &format!("{}-peers", "o".repeat(60)),
        ]
        .map(|what| job(&network, what, mark));
        for (index, name) in job_names.iter().enumerate() {
            assert_eq!(
                check_dns_1035_label(name, MAX_LABEL_LENGTH),
                Ok(()),
                "{name}"
            );
            assert!(
                name.ends_with(mark) && !job_names[index + 1..].contains(name),
                "{name}"
            );
        }
    }
}

#[test]
fn a_slug_keeps_letters_digits_and_dashes() {
    assert_eq!(slug("Org_1.Example"), "org-1-example");
    assert_eq!(slug("Zürich"), "z-rich");
}
