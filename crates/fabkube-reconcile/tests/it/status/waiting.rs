//! When `status --wait` accepts that the network has the rendered files.

use super::*;

#[test]
fn waiting_lasts_until_the_network_has_the_files() {
    let awaited = |case: &Case| {
        let mut status = case.expect("Healthy");
        status.check_files_are_deployed(&case.rendered(), &case.observed);
        status
            .problem_worth_waiting_for()
            .map(|finding| finding.subjects.join(" "))
    };
    let mut case = healthy();
    let record = key(&fabkube_network::names::digests_config_map(
        "sample", "trade",
    ));
    let digests = fabkube_desired::Digests::parse("1 BatchTimeout\nran version 0 of assets");
    case.observed
        .inventory
        .channel_digests
        .insert(record, digests);
    case.input.channels.digests.insert(
        "trade".into(),
        fabkube_desired::Digests::parse("1 BatchTimeout"),
    );
    assert_eq!(awaited(&case), None);
    case.input.channels.digests.insert(
        "trade".into(),
        fabkube_desired::Digests::parse("7 BatchTimeout"),
    );
    assert_eq!(awaited(&case).as_deref(), Some("trade"));
    let workload = case.input.desired.workloads[0].key.clone();
    case.input
        .checksums
        .by_workload
        .insert(workload, "new".into());
    assert_eq!(awaited(&case).as_deref(), Some("o0"));
}

#[test]
fn only_the_job_of_these_files_ends_the_wait() {
    for (state, summary) in [
        (
            JobState::Failed("set `clusterDomain: a`".into()),
            "Unhealthy; JobFailed job",
        ),
        (
            JobState::HeldBySidecar("proxy".into()),
            "Unhealthy; JobHeld job",
        ),
        (JobState::Complete, "Healthy"),
    ] {
        let mut case = healthy();
        let job = observed::ObservedJob {
            name: "job".into(),
            state,
        };
        case.observed.activity.jobs.insert("fabric".into(), job);
        let ends = ["job", "newer"].map(|rendered| {
            case.jobs = [rendered.to_owned()].into();
            let mut status = case.expect(summary);
            status.check_files_are_deployed(&case.rendered(), &case.observed);
            status.problem_worth_waiting_for().is_none() || status.is_stuck()
        });
        assert_eq!(ends, [true, false], "{summary}");
    }
}

#[test]
fn pruned_records_end_the_wait() {
    let mut case = healthy();
    case.input.channels.digests.insert(
        "trade".into(),
        fabkube_desired::Digests::parse("1 BatchTimeout"),
    );
    let mut status = case.expect("Healthy");
    status.check_files_are_deployed(&case.rendered(), &case.observed);
    assert!(status.is_stuck());

    case.observed
        .inventory
        .records
        .entry("trade".into())
        .or_default();
    let mut status = case.expect("Healthy");
    status.check_files_are_deployed(&case.rendered(), &case.observed);
    assert!(status.problem_worth_waiting_for().is_none());
}

#[test]
fn an_unfinished_change_ends_the_wait_and_needs_apply() {
    let mut case = healthy();
    case.input.channels.digests.insert(
        "trade".into(),
        fabkube_desired::Digests::parse("2 BatchTimeout"),
    );
    let recorded = fabkube_desired::Digests::parse("1 BatchTimeout").with_unfinished_mark();
    let name = fabkube_network::names::digests_config_map(&case.input.desired.name, "trade");
    case.observed.inventory.channel_digests = [(key(&name), recorded)].into();
    let mut status = Status::new(case.input.scope(), &case.input.project, &case.observed, NOW);
    status.check_files_are_deployed(&case.rendered(), &case.observed);
    assert!(status.is_stuck());
    assert_eq!(
        status.problems[0].help.text_without_options(),
        "run `fabkube apply`"
    );
}

#[test]
fn a_removed_channel_is_not_an_unfinished_change() {
    let mut case = healthy();
    let name = fabkube_network::names::digests_config_map("sample", "removed");
    let digests = fabkube_desired::Digests::default().with_unfinished_mark();
    case.observed.inventory.channel_digests = [(key(&name), digests)].into();
    case.expect("Healthy");
}

#[test]
fn a_mark_in_the_namespace_of_a_former_member_is_not_an_unfinished_change() {
    let mut case = healthy();
    let name = fabkube_network::names::digests_config_map(&case.input.desired.name, "trade");
    let key = fabkube_desired::NamespacedName::new("leaver", &name);
    let digests = fabkube_desired::Digests::default().with_unfinished_mark();
    case.observed.inventory.channel_digests = [(key, digests)].into();
    case.expect("Healthy");
}

#[test]
fn a_refused_edit_gets_the_remedy_of_its_job() {
    let helps = |reason: &str| {
        let mut case = healthy();
        case.input.project.kept_blocks.insert("sha256:ab".into());
        let job = observed::ObservedJob {
            name: "job".into(),
            state: JobState::Failed(reason.into()),
        };
        case.observed.activity.jobs.insert("fabric".into(), job);
        case.observed.workloads.remove(&key("server"));
        let status = case.expect("Unhealthy; NotDeployed server; JobFailed job");
        status
            .problems
            .iter()
            .map(|problem| problem.help.text_without_options())
            .collect::<String>()
    };
    assert!(helps("the genesis block sha256:ab (FK0920)").contains("`cp` command"));
    assert!(!helps("whether an update can make this edit").contains("fabkube apply"));
}
