//! The record of hosts.

use super::Job;
use crate::render::drafts::{Files, project_with};
use serde_json::json;

#[test]
#[ignore = "needs jq"]
fn only_the_newest_job_removes_other_hosts_with_jq() {
    const OLD: &str = "old.example.com old.\n";

    let job = Job::of(project_with(&Files {
        values: json!({"addressing": "domain"}),
        ..Files::default()
    }));
    let own_hosts = job.0.read("names/names");
    let record_after = |commands| {
        job.run(&format!("channel=; {commands}")).ok();
        job.answer("p-recorded-hosts")["data"]["recorded"].clone()
    };
    assert_eq!(record_after("add_hosts"), own_hosts);

    job.set_answer("p-recorded-hosts", &json!({"data": {"recorded": OLD}}));
    let all_hosts = format!("{OLD}{own_hosts}");
    assert_eq!(record_after("add_hosts; add_hosts"), all_hosts);

    for (current_job, expected) in [("newer", all_hosts), ("own", own_hosts)] {
        job.set_answer("p-job", &json!({"data": {"current": current_job}}));
        assert_eq!(record_after("remove_other_hosts"), expected);
    }
}
