//! Renewals by date: what is due, what is skipped, and years of a daily schedule.

use crate::support::{Project, Ran, read, root, words};
use fabkube_crypto::Certificate;
use serde_json::Value;
use std::collections::BTreeMap;

/// The start of 2027, in seconds since 1970.
const FIRST_DAY: i64 = 1_798_761_600;
const SECONDS_PER_DAY: i64 = 86_400;
const RENEW: &str = "crypto renew --due";
const CHECK: &str = "check --deny-warnings";

/// A small project, and the day on which its commands run.
struct Calendar {
    project: Project,
    day: i64,
}

impl Calendar {
    /// A project whose files are written, but whose keys are not generated yet.
    fn new(init_options: &str, lifetime: &str) -> Self {
        let project = Project::empty();
        project.ok(&format!("init --org Org1 --peers 1 {init_options}"));
        let setting = format!("certificates: {{lifetime: {lifetime}}}\n");
        project.append("values.yaml", &setting);
        Self { project, day: 0 }
    }

    fn rendered(lifetime: &str) -> Self {
        let calendar = Self::new("--orderers 1", lifetime);
        calendar.run("render").ok();
        calendar
    }

    fn run(&self, line: &str) -> Ran {
        let now = FIRST_DAY + self.day * SECONDS_PER_DAY;
        let mut command = self.project.command();
        command.args(words(line));
        command.env("FABKUBE_TEST_TIME", now.to_string());
        Ran::new(command.output().unwrap())
    }

    /// The days that each certificate has left, by its holder and usage.
    fn days_left(&self) -> BTreeMap<String, i64> {
        let rows: Vec<Value> =
            serde_json::from_str(&self.run("crypto list -o json").stdout).unwrap();
        rows.iter()
            .map(|row| {
                let name = format!("{} {}", row["commonName"], row["usage"]).replace('"', "");
                (name, row["daysLeft"].as_i64().unwrap())
            })
            .collect()
    }

    /// The day on which the signing certificate of a user or an orderer starts.
    fn start_day(&self, holder_dir: &str) -> i64 {
        let dir = format!("crypto-config/ordererOrganizations/example.com/{holder_dir}");
        let files = self.project.tree(&format!("{dir}/msp/signcerts"));
        let certificate = Certificate::parse(files.values().next().unwrap()).unwrap();
        (certificate.not_before.unix_timestamp() - FIRST_DAY + 3600).div_euclid(SECONDS_PER_DAY)
    }

    /// Runs the renewal that a message suggests.
    fn follow_help(&self, message: &str) {
        let command = message
            .split('`')
            .find_map(|part| part.strip_prefix("fabkube crypto renew"))
            .unwrap_or_else(|| panic!("no command in {message}"));
        self.run(&format!("crypto renew{command}")).ok();
    }
}

#[test]
fn a_schedule_renews_only_what_is_due_and_keeps_check_quiet() {
    for (lifetime, due_days) in [(30, 10), (90, 30), (365, 90)] {
        let mut calendar = Calendar::rendered(&format!("{lifetime}d"));
        // The lock file has the end of each user's certificate.
        let lock_of = |project: &Project| {
            crate::support::without_lines(&project.read("fabkube.lock"), "- \"20")
        };
        let lock = lock_of(&calendar.project);
        for _ in 0..2 {
            calendar.day += lifetime - due_days - 1;
            let before = calendar.project.tree("crypto-config");
            calendar.run("crypto list --due").ok();
            assert_contains!(calendar.run(RENEW).ok().stderr, "nothing to renew");
            assert_eq!(calendar.project.tree("crypto-config"), before);

            calendar.day += 1;
            calendar.run(CHECK).ok();
            calendar.run("crypto list --due").wrong();
            calendar.run(RENEW).ok();
            calendar.run("crypto list --due").ok();
            assert!(
                calendar
                    .days_left()
                    .values()
                    .all(|&days| days >= lifetime - 1)
            );
        }
        assert_eq!(lock_of(&calendar.project), lock);
        assert_lacks!(calendar.run("render --frozen").ok().stdout, "InFirstBlock");
    }
}

#[test]
fn certificates_past_half_their_lifetime_come_along_within_their_org() {
    let mut calendar = Calendar::rendered("90d");
    calendar.day = 10;
    calendar
        .run("crypto renew --org Orderer --node org1-peer0")
        .ok();
    calendar.day = 20;
    calendar
        .run("crypto renew --node Admin@org1.example.com")
        .ok();
    calendar.day = 60;
    calendar.run(RENEW).ok();

    let days_left = calendar.days_left();
    assert_eq!(days_left["User1@org1.example.com identity"], 89);
    assert_eq!(days_left["peer0.org1.example.com tls"], 89);
    assert_eq!(days_left["Admin@org1.example.com identity"], 49);
    assert_eq!(days_left["orderer0.example.com tls"], 39);
}

#[test]
fn one_message_with_one_command_covers_all_that_end() {
    for (lifetime, day, code) in [
        ("90d", 76, "FK0363"),
        ("90d", 91, "FK0310"),
        ("10y", 3500, "FK0363"),
        ("10y", 3640, "FK0363"),
        ("10y", 3700, "FK0310"),
    ] {
        let mut calendar = Calendar::rendered(lifetime);
        calendar.day = day;
        let report = calendar.run(CHECK).wrong().stdout;
        assert_contains!(report, code);
        assert_eq!(report.matches("help:").count(), 1, "{report}");
        calendar.follow_help(&report);
        calendar.run(CHECK).ok();
    }
}

const ADMIN: &str = "users/Admin@example.com";
const ORDERER: &str = "orderers/orderer0.example.com";
const CAS: &str = "--ca ca.example.com --ca tlsca.example.com";

#[test]
fn certificates_start_before_the_end_of_an_expired_ca_and_are_not_due() {
    for (lifetime, day, days_left) in [("7d", 3651, 31), ("90d", 3651, 90), ("90d", 4000, 180)] {
        let mut calendar = Calendar::rendered(lifetime);
        calendar.day = day;
        calendar.follow_help(&calendar.run(CHECK).wrong().stdout);
        assert_eq!(
            [ADMIN, ORDERER].map(|dir| calendar.start_day(dir)),
            [3620; 2]
        );
        assert_eq!(calendar.days_left()["orderer0.example.com tls"], days_left);
        calendar.run("crypto list --due").ok();

        // The channels have got the renewed CA meanwhile.
        calendar.day += days_left - 1;
        calendar.run(RENEW).ok();
        assert_eq!(calendar.start_day(ORDERER), calendar.day);
    }
}

#[test]
fn certificates_also_start_earlier_if_their_ca_was_renewed_before_them() {
    let mut calendar = Calendar::rendered("10y");
    calendar.day = 3660;
    calendar.run(&format!("crypto renew {CAS}")).ok();
    calendar.day = 3661;
    calendar.run(RENEW).wrong();
    assert_eq!(calendar.start_day(ADMIN), 3620);

    // `apply` advises the second command for the result of the first.
    calendar.run("crypto renew --org Orderer").ok();
    assert_eq!(calendar.start_day(ADMIN), 3661);
    calendar
        .run(&format!("crypto renew {CAS} --org OrdererMSP"))
        .ok();
    assert_eq!(calendar.start_day(ADMIN), 3620);
}

#[test]
fn several_orderers_get_a_time_shift_into_the_last_days_of_their_ca() {
    for (orderers, needs_shift) in [(1, false), (3, true)] {
        let mut calendar = Calendar::new(&format!("--orderers {orderers}"), "10y");
        calendar.run("render").ok();
        calendar.day = 3660;
        let report = calendar.run(CHECK).wrong().stdout;
        // Ten days since the CA's end, and half of the 30 days before it.
        let has_shift = |text: &str| text.contains("TimeShift: 600h");
        assert_eq!(has_shift(&report), needs_shift, "{report}");
        for command in [RENEW, "crypto list --due"] {
            assert_eq!(has_shift(&calendar.run(command).stderr), needs_shift);
        }

        let renewal = format!("{RENEW} {CAS} --ca ca.org1.example.com --ca tlsca.org1.example.com");
        assert_eq!(has_shift(&calendar.run(&renewal).ok().stderr), needs_shift);
        assert_contains!(calendar.run(&renewal).ok().stderr, "which expired on");
        if let Some(line) = report.split('`').find(|part| part.contains("TimeShift")) {
            calendar.project.append("values.yaml", line);
        }
        calendar.run(CHECK).ok();
    }
}

#[test]
fn an_expired_tls_ca_is_not_renewed_for_a_fabric_that_could_not_start_again() {
    let mut calendar = Calendar::rendered("10y");
    calendar.day = 3660;
    let before = calendar.project.tree("crypto-config");
    let report = calendar.run("crypto verify --fabric-version 2.4.2").wrong();
    assert_contains!(report.stderr, "restart no node");

    let renewal = format!("crypto renew {CAS} --fabric-version");
    let refusal = calendar.run(&format!("{renewal} 2.4.2")).wrong().stderr;
    assert_contains!(refusal, "FK1322");
    assert_contains!(refusal, "2.4.9");
    assert_eq!(calendar.project.tree("crypto-config"), before);
    calendar.run(&format!("{renewal} 2.4.9")).ok();
}

#[test]
fn a_shorter_lifetime_says_nothing_of_new_cas() {
    let calendar = Calendar::rendered("10y");
    calendar.project.replace("values.yaml", "10y", "90d");
    assert_lacks!(
        calendar.run("crypto renew --expiring 11y").ok().stderr,
        "FK"
    );
    assert_eq!(calendar.days_left()["peer0.org1.example.com tls"], 89);
}

#[test]
fn a_long_period_names_the_cas_that_are_due() {
    let mut calendar = Calendar::rendered("90d");
    calendar.day = 3345;
    let warning = calendar.run("crypto renew --expiring 1y").ok().stderr;
    assert_contains!(warning, "warning[FK0345]");
    calendar.follow_help(&warning);
    calendar.run(RENEW).ok();
}

#[test]
fn certificate_days_decides_when_check_warns() {
    let mut calendar = Calendar::rendered("90d");
    let setting = "monitoring: {prometheusRule: {certificateDays: 50}}\n";
    calendar.project.append("values.yaml", setting);
    calendar.day = 39;
    calendar.run(CHECK).ok();
    calendar.day = 41;
    calendar.follow_help(&calendar.run(CHECK).wrong().stdout);
    calendar.run(CHECK).ok();
}

#[test]
fn a_renewal_that_gains_no_time_changes_nothing_and_its_help_does() {
    for selection in ["--due", "--expiring 90d"] {
        let mut calendar = Calendar::rendered("10y");
        calendar.day = 3570;
        let before = calendar.project.tree("crypto-config");
        let refusal = calendar.run(&format!("crypto renew {selection}")).wrong();
        assert_contains!(refusal.stderr, "FK1260");
        assert_eq!(calendar.project.tree("crypto-config"), before);

        calendar.follow_help(&refusal.stderr);
        assert!(calendar.days_left().values().all(|&days| days > 3000));
    }
}

#[test]
fn a_due_ca_fails_the_run_after_the_others_are_renewed() {
    let mut calendar = Calendar::rendered("90d");
    calendar.day = 3284;
    calendar.run(RENEW).ok();
    calendar.day = 3345;
    let refusal = calendar.run(RENEW).wrong().stderr;
    assert_eq!(calendar.days_left()["peer0.org1.example.com tls"], 89);
    calendar.run(CHECK).ok();

    calendar.follow_help(&refusal);
    calendar.run(RENEW).ok();
}

#[test]
fn no_selection_lets_a_required_signer_count_twice() {
    for selection in ["--due", "--expiring 40d", "--org Org1"] {
        let mut calendar = Calendar::new("--orderers 1", "90d");
        let project = &calendar.project;
        project.append("values.yaml", "orgs: {Org1: {users: {bob: {role: admin}}}}");
        let two_admins = "AND('Org1MSP.admin', 'Org1MSP.admin')";
        project.replace("configtx.yaml", "OR('Org1MSP.admin')", two_admins);
        calendar.run("render").ok();
        calendar.day = 61;

        let refusal = calendar.run(&format!("crypto renew {selection}")).wrong();
        assert_contains!(refusal.stderr, "FK1261");
        let days_left = calendar.days_left();
        assert_eq!(days_left["Admin@org1.example.com identity"], 28);
        assert_eq!(days_left["peer0.org1.example.com identity"], 89);

        calendar.follow_help(&refusal.stderr);
        assert_eq!(calendar.days_left()["Admin@org1.example.com identity"], 89);
        calendar.run(CHECK).ok();
    }
}

#[test]
fn unreadable_policies_stop_a_renewal() {
    let mut calendar = Calendar::rendered("90d");
    calendar.day = 61;
    let project = &calendar.project;
    project.replace(
        "configtx.yaml",
        "OR('Org1MSP.admin')",
        "AND('Org1MSP.admin'",
    );
    let before = project.tree("crypto-config");
    calendar.run(RENEW).wrong();
    assert_eq!(project.tree("crypto-config"), before);
}

#[test]
fn bft_consenters_are_skipped_before_fabric_3_1_2() {
    let mut calendar = Calendar::new("--consensus bft --fabric-version 3.1.1", "90d");
    calendar.run("render").ok();
    calendar.day = 61;
    let refusal = calendar.run(RENEW).wrong().stderr;
    assert_contains!(refusal, "FK1262");
    let days_left = calendar.days_left();
    assert_eq!(days_left["orderer0.example.com identity"], 28);
    assert_eq!(days_left["peer0.org1.example.com identity"], 89);

    calendar.project.replace("values.yaml", "3.1.1", "3.1.5");
    calendar.run(RENEW).ok();
    assert_eq!(calendar.days_left()["orderer0.example.com identity"], 89);
    assert_lacks!(calendar.run("render --frozen").ok().stdout, "InFirstBlock");
}

#[test]
fn a_ca_without_its_key_does_not_hold_up_the_others() {
    let mut calendar = Calendar::rendered("90d");
    calendar.day = 61;
    let ca_dir = "crypto-config/peerOrganizations/org1.example.com/ca";
    calendar.project.remove_private_keys(ca_dir);
    assert_contains!(
        calendar.run(RENEW).wrong().stderr,
        "fabric-ca-client reenroll"
    );
    let days_left = calendar.days_left();
    assert_eq!(days_left["peer0.org1.example.com identity"], 28);
    assert_eq!(days_left["orderer0.example.com identity"], 89);
}

#[test]
fn an_unattended_renewal_adds_no_host_name() {
    let mut calendar = Calendar::rendered("90d");
    calendar.day = 61;
    let exposure = "--set peer.expose.type=ingress,peer.expose.domain=other.example.org";
    calendar.run(&format!("{RENEW} {exposure}")).ok();
    assert_lacks!(
        calendar.run("crypto list -o wide").stdout,
        "other.example.org"
    );
}

#[test]
fn renewed_administrators_and_cas_show_no_other_rights() {
    let mut calendar = Calendar::new("--orderers 1", "90d");
    let project = &calendar.project;
    let config = project.read("crypto-config.yaml");
    project.write(
        "crypto-config.yaml",
        &config.replace("OUs: true", "OUs: false"),
    );
    let mut configtx = project.read("configtx.yaml");
    for role in ["peer", "client", "orderer"] {
        configtx = configtx.replace(&format!("MSP.{role}'"), "MSP.member'");
    }
    project.write("configtx.yaml", &configtx);
    calendar.run("render").ok();
    // Sealing pins the genesis block, which would otherwise follow the files.
    let recipient = read(&root().join("tests/fixtures/age/owner.pub"));
    calendar
        .run(&format!("crypto seal --to {}", recipient.trim()))
        .ok();
    calendar.day = 61;

    calendar
        .run(&format!("{RENEW} --ca ca.org1.example.com"))
        .ok();
    assert_lacks!(calendar.run("render --frozen").ok().stdout, "InFirstBlock");
    calendar
        .run("crypto renew --new-key --node Admin@org1.example.com")
        .ok();
    assert_contains!(
        calendar.run("render --frozen").ok().stdout,
        "NotInFirstBlock"
    );
}
