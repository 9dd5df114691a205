//! Channels and approvals that exist before their record does.

use super::Job;
use indoc::{formatdoc, indoc};

const EXPEL: &str = "del(.Application.groups.Org2MSP)";
const SET_OWN_ANCHORS: &str = ".Application.groups.Org1MSP.values.AnchorPeers = $anchors";

/// Takes the next step for `assets`, and only logs its transactions.
const DEFINE: &str = indoc! {r#"
    transact() { say "sent $4"; }
    check_record; chaincode=assets org=org1; define
"#};

/// A channel whose genesis block lacks the anchor peers of Org1, and which was updated since.
#[derive(Clone, Copy)]
struct Past {
    /// A jq filter for the groups of the configuration.
    update: &'static str,
    newest_block: u64,
    /// A jq filter for the channel's entry in network.json.
    entry: &'static str,
}

impl Past {
    fn after(update: &'static str) -> Self {
        Self {
            update,
            newest_block: 9,
            entry: ".",
        }
    }

    /// The commands that set up the channel, up to its first record.
    fn set_up(self) -> String {
        let Self {
            update,
            newest_block,
            entry,
        } = self;
        formatdoc! {r#"
            jq '.data.data[0].payload.data.config' answers/config.json >wanted.json
            anchors=.channel_group.groups.Application.groups.Org1MSP.values.AnchorPeers
            jq "del($anchors)" wanted.json >mychannel.first
            jq '.sequence = "1" | .channel_group.groups |= ({update})' mychannel.first \
                --argjson anchors "$(jq $anchors wanted.json)" >config.block
            get 'channel | .start["value of /Channel/Application/Org1MSP AnchorPeers"] = "none"
                | {entry}' >entry
            mv entry $work/$channel.entry
            load_facts

            decode_configuration() {{ cat ${{1##*/}}; }}
            newest_block() {{ echo {newest_block}; }}
            for_each_org() {{ :; }}; update_configuration() {{ :; }}
            check_record; set_up_channel
        "#}
    }
}

impl Job {
    /// Asserts a refusal that leaves nothing behind with which the next Job would go on.
    #[track_caller]
    fn refuses(&self, commands: &str, reason: &str) {
        let ran = self.run(commands);
        assert_eq!(ran.code, 3, "{reason}: {ran:?}");
        assert_contains!(ran.stdout, reason);
        let has_written = ran.stdout.contains("PATCH") || ran.stdout.contains(" sent ");
        assert!(!has_written, "{ran:?}");
    }

    /// Asserts that the channel gets a record, and deletes it again.
    #[track_caller]
    fn adopts(&self, past: Past) {
        let commands = past.set_up() + "rm answers/$(get channel.record).json";
        assert_contains!(self.prints(&commands), "PATCH");
    }

    /// Makes the peers say that each org has approved the package that a jq filter gives.
    fn approve(&self, package: &str) {
        self.run(&formatdoc! {"
            chaincode=assets
            for org in org1 org2; do get '{package}' >$org.approved; done
        "})
            .ok();
    }
}

#[test]
#[ignore = "needs jq"]
fn a_channel_gets_no_record_if_the_files_lack_its_updates_with_jq() {
    let job = Job::new();
    for (update, reason) in [
        (EXPEL, "/Channel/Application/Org2MSP: run `fabkube apply`"),
        (
            ".Orderer.values.ConsensusType.value.metadata.consenters = []",
            "/Channel/Orderer/ConsensusType: run",
        ),
        (
            ".Orderer.values.BatchSize.value.max_message_count = 5",
            "BatchSize differs from your files",
        ),
    ] {
        job.refuses(&Past::after(update).set_up(), reason);
    }

    job.adopts(Past::after(SET_OWN_ANCHORS));
    // First anchor peers replace nothing.
    job.adopts(Past::after("."));
}

#[test]
#[ignore = "needs jq"]
fn only_an_expulsion_counts_in_a_shared_channel_with_jq() {
    let job = Job::new();
    let shared = |update| Past {
        entry: ".is_shared = true | .parts = []",
        ..Past::after(update)
    };
    job.adopts(shared(SET_OWN_ANCHORS));
    job.refuses(&shared(EXPEL).set_up(), "Org2MSP: run");
}

#[test]
#[ignore = "needs jq"]
fn an_edit_needs_a_channel_that_only_other_jobs_have_updated_with_jq() {
    let job = Job::new();
    job.edit("configtx.yaml", "300ms", "1s");
    let by_hand = Past {
        newest_block: 1,
        ..Past::after(SET_OWN_ANCHORS)
    };
    job.refuses(&by_hand.set_up(), "BatchTimeout: run");

    let by_other_job = Past {
        entry: r#".parts[] |= (.is_set_here = (.path[2] == "Orderer"))"#,
        ..by_hand
    };
    job.adopts(by_other_job);

    let in_use = Past {
        newest_block: 2,
        ..by_other_job
    };
    job.refuses(&in_use.set_up(), "BatchTimeout: run");
}

#[test]
#[ignore = "needs jq"]
fn an_updated_bft_channel_is_left_to_apply_with_jq() {
    let job = Job::new();
    let bft = Past {
        entry: ".is_bft = true",
        ..Past::after(".")
    };
    let with_config = |block: &str| format!("fetch_block() {{ cp {block} $2; }}\n{}", bft.set_up());
    job.refuses(&with_config("checksum"), "updates of a BFT channel");
    assert_contains!(job.prints(&with_config("files/mychannel.block")), "PATCH");
}

#[test]
#[ignore = "needs jq"]
fn others_may_update_a_bft_channel_but_remove_no_certificate_with_jq() {
    for entry in [
        ".is_bft = true | .is_shared = true",
        ".is_bft = true | .parts[0].is_set_here = false",
    ] {
        let job = Job::new();
        let bft = Past {
            entry,
            ..Past::after(".")
        };
        let updated_by = |filter: &str| {
            formatdoc! {"
                line=$(pem_lines files/mychannel.block | tail -n 1)
                fetch_block() {{ (echo updated; {filter} files/mychannel.block) >$2; }}
                {}
            ", bft.set_up()}
        };
        job.refuses(&updated_by("grep -avF $line"), "has lost a member");
        assert_contains!(job.prints(&updated_by("cat")), "PATCH");
    }
}

#[test]
#[ignore = "needs jq"]
fn a_foreign_approval_is_kept_with_jq() {
    let job = Job::new();
    job.0
        .replace("answers/queryapproved.json", "assets_1.0:", "old:");
    // The record of the configuration says nothing about approvals.
    job.run("check_record; announce_configuration").ok();
    job.refuses(DEFINE, "has approved the package old:");

    let on_fabric_2_1 = r#"sed -i 's/\("needs_new_version":\)false/\1true/' $work/$channel.entry"#;
    job.refuses(
        &format!("{on_fabric_2_1}; load_facts; {DEFINE}"),
        "which package",
    );

    job.0.write("answers/querycommitted.json", "{}");
    job.0.write("answers/checkcommitreadiness.json", "{}");
    job.refuses(DEFINE, "has approved the package old:");
}

#[test]
#[ignore = "needs jq"]
fn a_new_definition_replaces_only_a_recorded_approval_with_jq() {
    let job = Job::deployed();
    job.approve("chaincode.packages[$org]");
    job.edit("network.yaml", "\"1.0\"", "\"1.1\"");
    job.0.write("answers/checkcommitreadiness.json", "{}");
    let define = format!("approved_package() {{ cat $org.approved; }}; {DEFINE}");
    // The second run is the successor of a Job that was killed.
    for _ in 0..2 {
        assert_contains!(job.run(&define).stdout, "sent approveformyorg");
    }

    job.approve(r#""old:1""#);
    job.refuses(&define, "has approved the package old:1");
}
