//! Invalid projects: each file in `tests/diagnostics/` describes a mistake in the sample and the
//! report the user sees. `tests/diagnostics/README.md` documents the format; `just bless` updates
//! the reports.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "tests may panic"
)]
#![allow(
    clippy::disallowed_methods,
    reason = "tests inspect fabkube's output files directly"
)]
#![allow(unreachable_pub, reason = "a test binary exports nothing")]

#[expect(dead_code, unused_macros, reason = "the other tests use the rest")]
#[path = "it/support/mod.rs"]
mod support;

use crate::support::{Project, Ran, compare_with_file, files, read, root, unlines};
use fabkube_diagnostics::Code;
use fabkube_project::test_sampling;
use libtest_mimic::{Arguments, Trial};
use std::path::PathBuf;
use std::process::ExitCode;

/// Codes that no case file can trigger, with the reason.
const ELSEWHERE: &[(Code, &str)] = &[
    (Code::UnknownFollowedMember, "needs an imported block"),
    (Code::SameOrdererAddress, "needs an imported block"),
    (Code::ForeignRights, "needs a running channel"),
    (Code::ConsenterNeedsTwoEdits, "needs a running channel"),
    (Code::LockLacksOrderer, "needs a running channel"),
    (Code::SignerLeftFiles, "needs a running channel"),
    (
        Code::UnknownFabkubeCommit,
        "needs a program without a commit",
    ),
    (Code::UnusableBase, "only in the report of `diff`"),
    (Code::UnknownEffect, "only in the report of `diff`"),
    (Code::UnconfirmedRecipients, "needs sealed keys"),
    (Code::OutdatedLockFile, "only from `generate --check`"),
    (Code::InvalidPipeline, "only from `ci`"),
    (Code::EditedPipeline, "only from `ci`"),
    (Code::PipelineWithoutRenewal, "needs a pipeline"),
    (Code::DeletedClaim, "needs a running pod"),
    (Code::VolumeNotGrown, "needs a running network"),
    (Code::ClashingBudget, "needs a running network"),
    (Code::UnloadedLedger, "needs a running peer"),
    (Code::CollectionChangesHands, "needs a running peer"),
    (Code::UncheckedPrivateData, "needs a running peer"),
    (Code::PurgeBreaksRebuild, "needs a running peer"),
    (Code::PrivateDataLoss, "needs a running peer"),
    (Code::MemberBeforeClosing, "needs a running peer"),
    (Code::SnapshotPeerLacksData, "needs a running peer"),
    (Code::ForeignRightsInBlock, "needs an imported block"),
    (Code::UnusedImport, "needs the certificates of a partner"),
    (Code::CanEnrollAgain, "needs a certificate from another CA"),
    (Code::CannotAdopt, "needs a certificate from another CA"),
    (Code::ReplacedKey, "needs a copy of a replaced key"),
    (
        Code::KeysInReplaced,
        "needs a checkout of an earlier network",
    ),
    (
        Code::TxRemovesPolicies,
        "only reported when a transaction is generated",
    ),
    (
        Code::ExpiresSoon,
        "needs a certificate that is about to expire",
    ),
    (
        Code::RenewalBreaksConsenter,
        "needs a certificate that is due",
    ),
    (
        Code::MemberLacksPolicy,
        "tests/it/render/members.rs has each kind of member",
    ),
    (
        Code::WrongDiscoveryPort,
        "only reported for a local profile",
    ),
    (Code::AuditorAnchorPeers, "needs a system channel or BFT"),
    (Code::OrgKeepsName, "needs an earlier render"),
    (Code::KeptBlockMissing, "needs a replaced draft"),
    (Code::DraftReplaced, "needs a rendered draft"),
    (Code::ExportOfReplacedDraft, "needs a replaced draft"),
    (
        Code::UnusedGenesisBlock,
        "needs a block that the lock file lacks",
    ),
    (Code::RemovedOrgIsMember, "needs a rendered draft"),
    (Code::KeptCertificateLifetime, "needs a rendered draft"),
    (Code::KeysInOutputFile, "needs a file as stdout"),
    (Code::KeysInManifestFile, "only in the report of `check`"),
    (Code::ExportWithoutDatabase, "needs two projects"),
    (Code::TrialPodRefused, "needs a cluster"),
    (Code::LeftoverObject, "needs a cluster"),
    (Code::LinkInSources, "needs a symlink to a folder"),
    (Code::ImportConflict, "needs two files from other parties"),
    (Code::UnsealedKeys, "needs keys that were sealed"),
    (Code::RecipientsDiffer, "needs keys that were sealed"),
    (
        Code::MissingInClone,
        "needs sealed keys or a git repository",
    ),
    (Code::FabricCaSealed, "needs keys that were sealed"),
    (Code::MissingBackupProof, "needs keys that were sealed"),
    (Code::NoBackupKey, "needs a key for backups"),
    (Code::CaPartlyReplaced, "needs an interrupted run"),
    (
        Code::OutdatedTemplate,
        "needs a template from another version",
    ),
    (Code::TrackedSecrets, "needs a git repository"),
    (Code::OtherManifests, "needs an earlier run"),
    (Code::KeysNotIgnored, "needs a git repository"),
    (Code::UnreadableRepository, "needs a git repository"),
    (Code::IgnoredSourcesIncluded, "needs a git repository"),
    (Code::TrackedSourcesLeftOut, "needs a git repository"),
    (
        Code::ProjectLocked,
        "needs a concurrent run that lasts two minutes",
    ),
    (Code::ChangedMeanwhile, "needs a concurrent run"),
    (Code::PartialOrdererRestore, "needs a cluster"),
    (Code::ProposalDoesNotFit, "needs a running network"),
    (Code::UndoesRevocation, "needs two projects"),
    (Code::NewTrust, "needs two projects"),
    (Code::PartnerShutOut, "needs two projects"),
    (Code::CompanyCanHaltBft, "needs a BFT network"),
    (
        Code::BlockForExistingKeys,
        "comes with a new block: tests/it/channel/artifacts.rs",
    ),
    (Code::OtherNetwork, "needs a running network"),
    (Code::UnreadableMark, "needs a running network"),
    (Code::ImmutableVolume, "needs a running network"),
    (Code::ObjectRejected, "needs a cluster"),
    (Code::ChangeNotPermitted, "needs a running network"),
    (Code::UpgradeSkipsStage, "needs a running network"),
    (Code::WrongSequence, "needs a running network"),
    (Code::CommittedVersionDown, "needs a running network"),
    (Code::OutdatedImport, "needs a running network"),
    (Code::MissingChaincode, "needs a running network"),
    (Code::ChannelDrift, "needs a running network"),
    (Code::UnrecordedChannel, "needs a running network"),
    (Code::Damage, "needs a running network"),
    (Code::OperatorDiffers, "needs a cluster"),
    (Code::OutdatedFiles, "needs a cluster"),
    (Code::NeedsSeveralAdmins, "needs a running network"),
    (Code::KeyInPublicText, "needs a private key"),
    (Code::ForbiddenRedirect, "needs two projects"),
    (Code::BlockWithoutOwnOrg, "needs two projects"),
    (Code::ClockSkew, "needs a cluster"),
    (Code::HelmRelease, "needs a cluster"),
    (Code::UnconfirmedBackupKey, "needs a cluster"),
    (Code::MergeConflict, "needs a merge"),
    (Code::GeneratedFileConflict, "needs a merge"),
    (Code::MergeSidesDisagree, "needs a merge"),
    (Code::PortAssignedTwice, "needs a merge"),
    (Code::RestoreWithoutNamespace, "needs a cluster"),
    (Code::StaleSecret, "needs a cluster"),
    (Code::RestoreNeedsSecret, "needs a cluster"),
    (Code::CollectionNeedsAllPeers, "only `check` repeats it"),
    (Code::MarkedBackup, "needs a cluster"),
    (Code::SharedEnvironmentKey, "needs a copied folder"),
    (Code::CiWouldLoseKeys, "needs a git repository"),
    (Code::KeysEndWithJob, "needs a git repository"),
    (Code::BlockDiffers, "changes the lock file"),
    (Code::RemovalNeedsApply, "changes the lock file"),
    (Code::UnusableBlock, "needs an earlier run"),
    (Code::InputFileGone, "needs an earlier run"),
    (Code::CaExpiresSoon, "needs a later day"),
    (Code::OldCaInChannels, "renews a CA"),
    (Code::ExpiredCaInChannel, "needs a later day"),
    (Code::StuckPlan, "needs a cluster"),
    (Code::ForeignFields, "needs a cluster"),
];

fn main() -> ExitCode {
    let mut trials = vec![Trial::test("every_code_has_a_test_case", || {
        every_code_has_a_test_case();
        Ok(())
    })];
    for file in case_files() {
        trials.push(file.trial("report", report_is_as_recorded));
    }
    for file in test_sampling::cases(case_files(), 12) {
        let case = Case::parse(&file.text);
        if !case.remedies().is_empty() {
            trials.push(file.trial("help", following_the_help_fixes_the_problem));
        }

        let has_passed = file.text.ends_with("\n0\n");
        if case.args == ["render"] || (case.args == ["render", "--frozen"] && has_passed) {
            trials.push(file.trial("check_and_plan", check_and_plan_agree_with_render));
        }
    }

    libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
}

fn report_is_as_recorded(file: &CaseFile) {
    let case = Case::parse(&file.text);
    let project = case.project();
    let before = project.state();
    let Ran {
        code,
        stdout,
        stderr,
    } = project.run(&case.args);

    assert!(
        !stdout.contains("[FK"),
        "only stderr is recorded, so use `fabkube render` instead of `check`"
    );
    assert!(
        code == 0 || stdout.is_empty(),
        "exit {code} with output on stdout:\n{stdout}"
    );

    let after = project.state();
    let changed_files: Vec<_> = after
        .keys()
        .filter(|path| before.get(*path) != after.get(*path))
        .collect();
    assert!(
        before == after,
        "the project was changed: {changed_files:?}\n{stderr}"
    );

    let actual = format!("{}-- stderr --\n{stderr}-- exit --\n{code}\n", case.input);
    compare_with_file(&file.path, &actual);
}

fn following_the_help_fixes_the_problem(file: &CaseFile) {
    let case = Case::parse(&file.text);
    let project = case.project();
    for (heading, body) in case.remedies() {
        change(&project, heading, body);
    }

    let ran = project.run(&case.args).ok();
    if let Some(code) = file.text.split(['[', ']']).find(|word| is_code(word)) {
        assert!(!ran.stderr.contains(code), "{}", ran.stderr);
    }
}

/// The problems that a command cannot share with `render`.
const EXCEPTIONS: &[(&str, &[Code])] = &[
    // It opens no private key.
    (
        "check",
        &[
            Code::MissingPrivateKey,
            Code::CaCannotIssue,
            Code::KeyMismatch,
            Code::FabricCaWithoutKeys,
        ],
    ),
    // It checks all environments.
    ("check", &[Code::NeedsEnvironment]),
    // It needs the sources of chaincodes.
    ("plan", &[Code::UnbuildableSources]),
];

fn check_and_plan_agree_with_render(CaseFile { text, .. }: &CaseFile) {
    let mut case = Case::parse(text);
    // The report is then from after keys and blocks exist, and these commands run before.
    case.sections
        .pop_if(|(heading, _)| *heading == "run render");
    let project = case.project();
    let expected = verdict(text);
    for command in ["check", "plan"] {
        let mut exceptions = EXCEPTIONS
            .iter()
            .filter(|(of, _)| *of == command)
            .flat_map(|(_, codes)| *codes);
        if exceptions.any(|code| text.contains(&format!("[{code}]"))) {
            continue;
        }
        // `plan` reports the problems of the files before it looks for a cluster.
        let output = project
            .command()
            .arg(command)
            .env("KUBECONFIG", "nowhere")
            .env_remove("KUBERNETES_SERVICE_HOST")
            .output();
        let ran = Ran::new(output.unwrap());
        let report = ran.stdout + &ran.stderr;
        assert_eq!(verdict(&report), expected, "`{command}` says:\n{report}");
    }
}

/// The first line of each problem, except for notes, which `render` does not repeat.
fn verdict(report: &str) -> Vec<&str> {
    let mut lines: Vec<_> = report
        .lines()
        .filter(|line| line.contains("[FK") && !line.starts_with("note"))
        .collect();
    lines.sort_unstable();
    lines
}

/// Whether a word is a diagnostic code, such as `FK0101`.
fn is_code(word: &str) -> bool {
    let digits = word.strip_prefix("FK").unwrap_or_default();
    digits.len() == 4 && digits.bytes().all(|byte| byte.is_ascii_digit())
}

fn every_code_has_a_test_case() {
    let reports: String = case_files().into_iter().map(|file| file.text).collect();
    let shown = |code: Code| reports.contains(&format!("[{code}]"));
    let listed = |code: Code| ELSEWHERE.iter().any(|(elsewhere, _)| *elsewhere == code);
    let missing: Vec<Code> = Code::ALL
        .iter()
        .copied()
        .filter(|code| !shown(*code) && !listed(*code))
        .collect();
    assert!(
        missing.is_empty(),
        "no case in tests/diagnostics covers {missing:?}"
    );
    let needless: Vec<Code> = ELSEWHERE
        .iter()
        .map(|(code, _)| *code)
        .filter(|code| shown(*code))
        .collect();
    assert!(
        needless.is_empty(),
        "covered by a case, so remove from `ELSEWHERE`: {needless:?}"
    );
}

/// A file of `tests/diagnostics/`.
#[derive(Clone)]
struct CaseFile {
    path: PathBuf,
    text: String,
}

impl CaseFile {
    /// The test `GROUP::FILE`, which runs `check` on this file.
    fn trial(&self, group: &str, check: fn(&Self)) -> Trial {
        let name = format!("{group}::{}", self.path.file_stem().unwrap().display());
        let file = self.clone();
        Trial::test(name, move || {
            check(&file);
            Ok(())
        })
    }
}

fn case_files() -> Vec<CaseFile> {
    let dir = root().join("tests/diagnostics");
    let is_case = |path: &PathBuf| path.extension().is_some_and(|ending| ending == "txt");
    files(&dir)
        .into_keys()
        .filter(is_case)
        .map(|path| CaseFile {
            text: read(&dir.join(&path)),
            path: dir.join(path),
        })
        .collect()
}

/// A parsed case file.
struct Case<'a> {
    /// Everything before the report. Blessing only rewrites what follows.
    input: &'a str,
    args: Vec<&'a str>,
    /// Heading and body of each section, in order.
    sections: Vec<(&'a str, &'a str)>,
}

impl<'a> Case<'a> {
    fn parse(text: &'a str) -> Self {
        let input = text.find("-- stderr --\n").map_or(text, |at| &text[..at]);
        let (head, _) = input.split_once("\n-- ").unwrap_or((input, ""));
        let command = head
            .lines()
            .find_map(|line| line.strip_prefix("$ fabkube "))
            .expect("missing `$ fabkube …` line");
        let mut sections: Vec<(&str, &str)> = Vec::new();
        let mut rest = &input[head.len()..];
        while let Some((before, after)) = rest.split_once("-- ") {
            assert!(before.trim().is_empty(), "text between sections: {before}");
            let (heading, body) = after
                .split_once(" --\n")
                .expect("a heading must end with ` --`");
            let end = body
                .match_indices("-- ")
                .map(|(at, _)| at)
                .find(|at| *at == 0 || body[..*at].ends_with('\n'))
                .unwrap_or(body.len());
            sections.push((heading, &body[..end]));
            rest = &body[end..];
        }
        Self {
            input,
            args: command.split_whitespace().collect(),
            sections,
        }
    }

    /// Builds the project that the case describes.
    fn project(&self) -> Project {
        let with_stores = self
            .sections
            .iter()
            .any(|(heading, _)| *heading == "stores");
        let project = if with_stores {
            Project::sample_with_stores()
        } else {
            Project::sample()
        };
        for (heading, body) in &self.sections {
            if *heading != "stores" && !heading.starts_with(REMEDY) {
                change(&project, heading, body);
            }
        }
        project
    }

    /// The sections that apply the fix suggested in the report.
    fn remedies(&self) -> Vec<(&'a str, &'a str)> {
        let of_remedy =
            |(heading, body): &(&'a str, &'a str)| Some((heading.strip_prefix(REMEDY)?, *body));
        self.sections.iter().filter_map(of_remedy).collect()
    }
}

/// The heading prefix of sections that apply the suggested fix.
const REMEDY: &str = "then ";

/// Applies a section to a project.
fn change(project: &Project, heading: &str, body: &str) {
    match heading.split_once(' ') {
        None => project.write(heading, body),
        Some(("patch", file)) => patch(project, file, body),
        Some(("remove", path)) => project.remove(path),
        Some(("copy", paths)) => {
            let (from, to) = paths
                .split_once(" to ")
                .expect("expected `copy FROM to TO`");
            let from = project.join(from);
            let to = project.join(to);
            std::fs::create_dir_all(to.parent().unwrap()).unwrap();
            std::fs::copy(from, to).unwrap();
        }
        Some(("run", args)) => drop(project.ok(args)),
        Some(("cut", path)) => cut(
            project,
            path,
            body.trim().parse().expect("expected a byte count"),
        ),
        Some(_) => panic!("unknown section: {heading}"),
    }
}

/// Replaces `-` lines with `+` lines. Empty lines separate hunks; lines that start with a space are
/// context.
fn patch(project: &Project, file: &str, body: &str) {
    for hunk in body.split("\n\n").filter(|hunk| !hunk.trim().is_empty()) {
        let side = |other: char| -> String {
            let lines = hunk.lines().filter(|line| !line.starts_with(other));
            unlines(lines.map(|line| &line[1..]))
        };
        let old = side('+');
        let new = side('-');
        let count = project.read(file).matches(&old).count();
        assert_eq!(
            count, 1,
            "these lines occur {count} times in {file}:\n{old}"
        );
        project.replace(file, &old, &new);
    }
}

/// Truncates a file to `length` bytes.
fn cut(project: &Project, file: &str, length: usize) {
    let bytes = project.bytes(file);
    std::fs::write(project.join(file), &bytes[..length]).unwrap();
}
