//! The scheduled job of the pipelines, with real git and a stand-in for `gh`.

use super::pipeline::{SERVICES, Team};
use crate::support::write_program;

/// Staging's certificates are due after 20 days, and those of production end with their CAs.
fn deployed(service: &str) -> Team {
    let team = Team::new(&format!(
        "init; mkdir -p environments/staging
        printf 'namespaces: {{name: fabric-staging}}\\ncertificates: {{lifetime: 30d}}\\n' >environments/staging/values.yaml
        fabkube env add prod; ci {service} staging prod"
    ));
    team.host.run("deploy-staging", "main", "").unwrap();

    write_program(
        &team.server.join("bin/gh"),
        "#!/bin/sh\necho \"asked to $2\"\n",
    );
    let hook = "#!/bin/bash\nfor name in ${!GIT_PUSH_OPTION_*}; do echo \"asked to ${!name##*[._]}\"; done\n";
    write_program(&team.server.join("origin.git/hooks/post-receive"), hook);
    let settings = "[receive]\nadvertisePushOptions = true\ndenyNonFastForwards = true\n";
    team.server.append("origin.git/config", settings);
    team
}

/// Runs the job some days after the first keys.
fn run_on(team: &mut Team, day: i64) -> Result<String, String> {
    let start = team.project.clock().map_or_else(
        || time::OffsetDateTime::now_utc().unix_timestamp(),
        |(_, seconds)| seconds.parse().unwrap(),
    );
    let now = (start + day * 86_400).to_string();
    team.host.variables.insert("FABKUBE_TEST_TIME".into(), now);
    team.host.run("schedule", "main", "")
}

#[test]
#[ignore = "needs git"]
fn the_job_opens_one_pull_request_and_fails_in_time_if_it_stalls_with_git() {
    for service in SERVICES {
        let mut team = deployed(service);
        team.host
            .variables
            .insert("AUTO_MERGE".into(), "true".into());
        assert_lacks!(run_on(&mut team, 19).unwrap(), "asked to");
        let log = run_on(&mut team, 20).unwrap();
        assert_contains!(log, "asked to create");
        assert_contains!(log, "asked to merge");

        // The service does not merge it, as with a required approval.
        assert_lacks!(run_on(&mut team, 21).unwrap(), "asked to");
        assert_contains!(run_on(&mut team, 26).unwrap_err(), "merge the branch");

        let merge = "git fetch -q; git merge -q $(git branch -r --list '*renew*'); git diff --name-only HEAD~";
        let files = team.sh(merge).ok().stdout;
        assert_contains!(files, "manifests/staging/");
        for part in ["prod", "priv_sk", ".key", "sealed", ".cache"] {
            assert_lacks!(files, part);
        }
        team.push("main", "");
        assert_contains!(run_on(&mut team, 27).unwrap_err(), "not been deployed");
        team.host.run("deploy-staging", "main", "").unwrap();
        run_on(&mut team, 27).unwrap();
        assert_contains!(run_on(&mut team, 41).unwrap(), "asked to create");
    }
}

#[test]
#[ignore = "needs git"]
fn the_job_opens_its_pull_request_before_it_fails_for_a_ca_with_git() {
    let log = run_on(&mut deployed("github"), 3300).unwrap_err();
    assert_contains!(log, "FK1260");
    assert_contains!(log, "asked to create");
    assert_lacks!(log, "asked to merge");
}

#[test]
#[ignore = "needs git"]
fn only_a_pure_renewal_is_accepted_with_git() {
    let mut team = deployed("gitlab");
    team.project.let_days_pass(20);
    team.sh("fabkube crypto renew --due -e staging; fabkube diff --accept renewal")
        .ok();
    let ran =
        team.sh("echo 'commonLabels: {team: a}' >>values.yaml; fabkube diff --accept renewal");
    assert_contains!(ran.wrong().stderr, "more than a renewal");
}

#[test]
#[ignore = "needs git"]
fn check_says_when_the_pipeline_must_begin_to_renew_with_git() {
    let mut team = Team::new("init; ci github");
    run_on(&mut team, 1).unwrap();
    assert_contains!(run_on(&mut team, 3300).unwrap_err(), "due for renewal");

    let edit = "printf 'certificates: {lifetime: 90d}\\norgs: {Org1: {users: {carol: {}}}}\\n' >>values.yaml";
    assert_lacks!(team.sh("fabkube check").ok().stdout, "FK1338");
    assert_contains!(
        team.sh(&format!("{edit}; fabkube generate; fabkube check"))
            .ok()
            .stdout,
        "FK1338"
    );
    let ran = team.sh("fabkube ci; fabkube check --deny-warnings").ok();
    assert_contains!(
        ran.stderr,
        "gh secret set FABKUBE_IDENTITY --env fabkube-renewal"
    );
}

#[test]
#[ignore = "needs git"]
fn the_printed_step_takes_a_dropped_environment_from_ci_with_git() {
    let team = Team::new(
        "init; echo 'certificates: {lifetime: 30d}' >>values.yaml
        fabkube env add staging; fabkube env add prod; ci github staging prod",
    );
    let step = "fabkube crypto seal --remove ci-fabkube-renewal ci-staging";
    assert_contains!(team.sh("fabkube ci github prod").ok().stderr, step);

    let ran = team.sh(&format!("{step}; fabkube ci")).ok();
    assert_contains!(ran.stderr, "FABKUBE_IDENTITY --env fabkube-renewal");
    let names_of_ci = |environment: &str| {
        let list = format!("environments/{environment}/crypto-config/sealed/recipients");
        let script =
            format!(r"sed -n '/^removed/d; s/.* \(ci-[a-z-]*\).*/\1/p' {list} | sort | xargs");
        team.sh(&script).ok().stdout
    };
    assert_eq!(names_of_ci("staging"), "\n");
    assert_eq!(names_of_ci("prod"), "ci-fabkube-renewal ci-prod\n");
}
