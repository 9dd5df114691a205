//! A channel in which other companies have written our definition.

use super::Job;
use crate::import::control::Admission;
use crate::support::{copy_tree, root};

/// What a Job does in a new channel, up to the step that joins its peers.
const SET_UP: &str = "for_each_org() { :; }; update_configuration() { :; }
    check_record; set_up_channel";

impl Job {
    /// Makes configtxlator answer with the configuration in a block.
    fn serve(&self, block: &[u8]) {
        std::fs::write(self.0.join("running.block"), block).unwrap();
        let json = self.0.stdout("channel inspect running.block");
        self.0.write("answers/config.json", &json);
    }
}

fn following(admission: &Admission) -> Job {
    let project = admission.follower();
    let answers = root().join("tests/fixtures/job/answers");
    copy_tree(&answers, &project.join("answers"));
    project.write(
        "values.yaml",
        "network: {name: p}\nnamespaces: {name: p, create: true}",
    );
    Job::of(project)
}

#[test]
#[ignore = "needs jq"]
fn our_definition_is_recorded_only_if_the_channel_has_it_with_jq() {
    let admission = Admission::new();
    let job = following(&admission);
    let set_up = format!("channel=trade; {SET_UP}");
    for (words, block) in admission.hostile() {
        job.serve(&block);
        let ran = job.run(&set_up);
        let is_refused = ran.stdout.contains("of MillMSP: run `fabkube apply`");
        assert!(
            is_refused && !ran.stdout.contains("PATCH"),
            "{words}: {ran:?}"
        );
    }

    for block in admission.honest() {
        job.serve(&block);
        job.run("channel=trade; rm -f answers/$(get channel.record).json")
            .ok();
        assert_contains!(job.prints(&set_up), "PATCH");
    }
    job.serve(&admission.hostile()[0].1);
    let later = "channel=trade; check_record; compare_configuration";
    job.stops(later, "a `mod_policy` of MillMSP");
}

#[test]
#[ignore = "needs jq"]
fn a_followed_bft_channel_is_left_to_apply_with_jq() {
    let job = following(&Admission::new());
    let as_bft = "sed -i 's/\"is_bft\":false/\"is_bft\":true/' $work/trade.entry";
    job.stops(
        &format!("channel=trade; {as_bft}; load_facts; check_record"),
        "defines your organization: run `fabkube apply`",
    );
}
