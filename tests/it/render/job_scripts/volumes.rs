//! The finalizers of volume claims, and empty orderers beside peers that have blocks.

use super::Job;
use serde_json::json;

const FINALIZER: &str = "fabkube/run-fabkube-status-to-rescue-or-delete";

#[test]
#[ignore = "needs jq"]
fn pinned_blocks_protect_the_claims_that_nobody_has_deleted_with_jq() {
    let job = Job::new();
    let claims = json!({"items": [
        {"metadata": {"name": "data-orderer-orderer0-0", "resourceVersion": "17", "finalizers": [FINALIZER]}},
        {"metadata": {"name": "data-org1-ca-0"}},
        {"metadata": {"name": "data-orderer-ca-0"}, "status": {"phase": "Pending"}},
        {"metadata": {"name": "data-org1-peer0-0", "deletionTimestamp": "now", "finalizers": [FINALIZER]}},
        {"metadata": {"name": "of-others"}},
    ]});
    job.set_answer("persistentvolumeclaims", &claims);
    let protect = "protect_volumes";
    assert_eq!(job.prints(protect), "");

    job.0.ok("render --secrets omit");
    job.0.append("values.yaml", "ca: {enabled: true}\n");
    job.render();
    assert_eq!(job.prints(protect), "PATCH data-org1-ca-0");

    job.0.append("values.yaml", "protectVolumes: false\n");
    job.render();
    assert_eq!(job.prints(protect), "PATCH data-orderer-orderer0-0");
    assert_contains!(job.0.stdout("render --secrets redact"), "protectVolumes:");

    let show_patch = r#"listed=$(api GET /persistentvolumeclaims); exec 3>&1
        api() { if [[ $1 == GET ]]; then echo "$listed"; else echo "$4" >&3; fi; }; protect_volumes"#;
    let patch = job.prints(show_patch);
    assert_contains!(patch, "$deleteFromPrimitiveList");
    assert_contains!(patch, r#""resourceVersion":"17""#);
}

#[test]
#[ignore = "needs jq"]
fn an_empty_orderer_joins_no_channel_that_a_peer_has_used_with_jq() {
    let job = Job::new();
    let check = |namespace: &str, answer: &str| {
        format!(
            "check_record; echo 'orderer 0' >$work/$channel@orderer.heights; NAMESPACE={namespace}
            peer_at() {{ if [[ $3 == list ]]; then printf 'Channels:\\nmychannel\\n'; else {answer}; fi; }}
            check_empty_orderers"
        )
    };
    job.run(&check("p", r#"echo '{"height":1}'"#)).ok();
    job.stops(
        &check("p", r#"echo '{"height":2}'"#),
        "the channel is in use",
    );

    job.run(&check("other", "echo '&{NOT_FOUND}' >&2; false"))
        .ok();
    job.stops(
        &check("other", "echo '&{FORBIDDEN}' >&2; false"),
        "the channel is in use",
    );
    assert_eq!(job.run(&check("other", "echo refused >&2; false")).code, 1);
}
