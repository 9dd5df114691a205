//! Values stay data, wherever they come from.

use super::Job;
use indoc::indoc;
use serde_json::json;

/// Texts that bash could execute, split, expand or drop.
const TEXTS: [&str; 8] = [
    "$(touch executed)",
    "work[$(touch executed)0]",
    "]`touch executed`[",
    "",
    " two\nlines\n",
    "*",
    "-n",
    "'\"\\",
];

/// A deployed Job with the [`TEXTS`] in the file `texts`, as JSON.
fn job_with_texts() -> Job {
    let job = Job::deployed();
    job.0.write("texts", &json!(TEXTS).to_string());
    job
}

#[test]
#[ignore = "needs jq"]
fn values_and_keys_of_the_files_are_loaded_unchanged_with_jq() {
    let job = job_with_texts();
    let loaded = job.prints(indoc! {r#"
        get 'channel | .chaincodes[0] += {options: $texts[0], packages: ($texts[0] | INDEX(.))}
            | .creator = "a\u0000network.obstacle\u0000forged"' --slurpfile texts texts >entry
        mv entry $work/$channel.entry
        load_facts
        if has obstacle; then exit 1; fi

        chaincode=assets
        append_facts options chaincode.options
        for org in "${options[@]}"; do
            if has org.peers; then exit 1; fi
            fact "chaincode.packages.$org"
            printf '|'
        done
    "#});
    assert_eq!(loaded, TEXTS.join("|") + "|");
    assert!(!job.0.join("executed").exists());
}

#[test]
#[ignore = "needs jq"]
fn a_record_is_not_executed_with_jq() {
    let job = job_with_texts();
    let check = indoc! {r#"
        check_record
        write_record '$record + ($texts[0] | INDEX(.) | map_values(["1"]))
            | .["retired keys of Org1MSP"] += ["work[$(>executed)0]"]' --slurpfile texts texts
        check_record
    "#};
    job.stops(check, "$(touch executed)");
    assert!(!job.0.join("executed").exists());
}

#[test]
#[ignore = "needs jq"]
fn a_peers_answer_is_not_executed_with_jq() {
    let job = Job::deployed();
    let mut committed = job.answer("querycommitted");
    let text = TEXTS.concat();
    committed["sequence"] = TEXTS[1].into();
    committed["approvals"] = json!({"Org1MSP": true, "\nOrg2MSP\n": true});
    job.set_answer("querycommitted", &committed);
    let compare = "check_record; chaincode=assets; compare_definition; echo $current $unapproved";
    assert_eq!(job.prints(compare), "0 Org2MSP");

    job.0.write("answer", &text);
    let list = "peer_at() { cat answer; }; joined_channels peer >/dev/null; joined_channels peer";
    assert_eq!(job.prints(list), text);

    job.set_answer("--channelID", &json!({"height": TEXTS[1]}));
    job.stops("org=org1; await_own_peers 0", "is fetching blocks");
    assert!(!job.0.join("executed").exists());
}
