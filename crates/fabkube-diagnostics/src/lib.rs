//! Problems in a user's files: what is wrong, where, and what to do. They are collected and
//! reported together. `cli` prints them and chooses the exit code.
//!
//! Start reading at [`Problem`] and [`Problems`]. [`Code`] lists every kind of problem.

mod alike;
mod codes;
mod excerpt;
mod near;
mod place;
mod refusal;
pub mod advice;
pub mod command;
pub mod words;

pub use advice::ValuesFile;
pub use alike::{SeenMspIds, lookalike_msp_id_warnings};
pub use codes::{Code, Exemption, Shown};
pub use excerpt::SourceText;
pub use near::{closest_match, edit_distance, resembles};
pub use place::Place;

use crate::advice::Advice;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::Path;

/// How bad a problem is. Only errors stop a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// The command fails, and generates or prints no result.
    Error,
    /// The input works, but probably not as the user wants.
    Warning,
    /// Information that needs no action.
    Note,
}

impl fmt::Display for Severity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Severity::Error => "error",
            Severity::Warning => "warning",
            Severity::Note => "note",
        })
    }
}

/// The most places in a problem; nobody reads more.
const MAX_PLACES: usize = 20;

/// The most problems that show their line. Finding a line takes as long as reading its file.
const MAX_EXCERPTS: usize = 100;

/// One thing that is wrong in the user's input. The message is lower case without a full stop,
/// literals in backticks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    pub code: Code,
    pub severity: Severity,
    /// The places in the user's files. The first is where the problem is; the others are related,
    /// such as a conflicting line.
    pub places: Vec<Place>,
    pub message: String,
    /// What the user can do about the problem.
    pub help: Option<Advice>,
    /// The text of the line at the first place, if it may be shown. It is not escaped.
    pub excerpt: Option<String>,
}

impl Problem {
    /// A problem with the usual severity of its code.
    pub fn new(code: Code, message: impl Into<String>) -> Self {
        Self {
            code,
            severity: code.severity(),
            places: Vec::new(),
            message: message.into(),
            help: None,
            excerpt: None,
        }
    }

    /// A missing file.
    pub fn not_found(file: &Path) -> Self {
        let message = format!("`{}` was not found", file.display());
        Self::new(Code::FileNotFound, message)
    }

    /// Adds a place. The first one is where the problem is. Ignores an empty place, which is all
    /// that a Job or an operator knows of the user's files.
    pub fn at(mut self, place: &Place) -> Self {
        if !place.source_name().is_empty() && !self.places.contains(place) {
            self.places.push(place.clone());
        }
        self
    }

    /// Adds the first `MAX_PLACES` of many places.
    pub fn at_places(self, places: impl IntoIterator<Item = Place>) -> Self {
        places
            .into_iter()
            .take(MAX_PLACES)
            .fold(self, |problem, place| problem.at(&place))
    }

    /// Sets the help text, which says what the user can do about the problem.
    pub fn help(mut self, help: impl Into<Advice>) -> Self {
        self.help = Some(help.into());
        self
    }
}

/// Displays the problem with its places and its help. Suggested commands lack the user's options.
impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}[{}]: {}", self.severity, self.code, self.message)?;
        for (i, place) in self.places.iter().enumerate() {
            write!(f, "\n  {} {place}", if i == 0 { "-->" } else { "and" })?;
        }
        if let Some(help) = &self.help {
            let help = help.text_without_options();
            write!(f, "\n  help: {}", help.replace('\n', "\n        "))?;
        }
        Ok(())
    }
}

/// What a Job and `status` say after the Job has refused the files. `stop` in
/// `templates/job/_common.sh` has the same text.
pub const ACT_AFTER_REFUSAL: &str = "kubectl has applied the other manifests anyway, which can \
    stop a running network, at once or when nodes restart, so act now";

/// The help for a conflict with something that keys, genesis blocks or the lock file have fixed.
/// Only the user knows whether the network has run; `remedy` is for the case that it has.
pub fn help_with_new_network_hint(remedy: impl Into<Advice>) -> Advice {
    advice!(
        "to keep the network, {}\n\
         if the network has never run, start again: {}",
        remedy.into(),
        command::fabkube("render --new-network")
    )
}

/// How the user wants warnings to be treated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WarningPolicy {
    /// The codes whose warnings and notes are not reported.
    pub allowed_codes: Vec<Code>,
    /// Whether all reported warnings count as errors.
    pub is_strict: bool,
}

/// All problems so far, in the order in which they were found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Problems {
    list: Vec<Problem>,
    /// The indexes in `list` of the problems with one message and first place, to find a duplicate
    /// among thousands.
    indexes_by_key: BTreeMap<(String, Option<Place>), Vec<usize>>,
    policy: WarningPolicy,
    /// The codes of `allow` in values.yaml, which count like those of `policy`.
    allowed_by_values: Vec<Code>,
    /// The code that is never reported, not even as an error.
    ignored_code: Option<Code>,
    /// Whether [`Self::guard_deployment`] was called.
    guards_deployment: bool,
    /// The errors that wait for that call. Until then, they are neither listed nor counted.
    deployment_errors: Vec<Problem>,
    /// The texts of the files whose lines may be shown, by name.
    sources: BTreeMap<String, SourceText>,
}

impl Problems {
    pub fn new() -> Self {
        Self::default()
    }

    /// An empty list that applies `policy` to each problem that is added.
    pub fn with_policy(policy: WarningPolicy) -> Self {
        Self {
            policy,
            ..Self::default()
        }
    }

    /// An empty list that drops all problems with this code.
    pub fn ignoring(code: Code) -> Self {
        Self {
            ignored_code: Some(code),
            ..Self::default()
        }
    }

    /// Treats these codes of `allow` in values.yaml like those of `--allow`, from now on. They
    /// replace those of an earlier call, which may have been for another environment.
    pub fn set_allowed_by_values(&mut self, codes: Vec<Code>) {
        self.allowed_by_values = codes;
    }

    /// The codes of `allow` in values.yaml.
    pub fn allowed_by_values(&self) -> &[Code] {
        &self.allowed_by_values
    }

    /// The codes of `--allow`.
    pub fn allowed_by_options(&self) -> &[Code] {
        &self.policy.allowed_codes
    }

    /// Whether `--allow` or `allow` in values.yaml names this code.
    pub fn is_allowed(&self, code: Code) -> bool {
        self.policy.allowed_codes.contains(&code) || self.allowed_by_values.contains(&code)
    }

    /// Lets the problems that are added from now on show their line of this file. See
    /// [`SourceText::new`] for the files that are allowed.
    pub fn add_excerpt_source(&mut self, file: &Path, text: &str) {
        if let Some(source) = SourceText::new(text) {
            let name = Place::file(file).source_name().to_owned();
            self.sources.insert(name, source);
        }
    }

    /// Reports the errors that stop only deployments ([`Exemption::OnlyDeployments`]): those that
    /// were added so far, and all later ones.
    pub fn guard_deployment(&mut self) {
        self.guards_deployment = true;
        let errors = self.take_deployment_errors();
        self.extend(errors);
    }

    /// Removes and returns the errors that wait for [`Self::guard_deployment`].
    pub fn take_deployment_errors(&mut self) -> Vec<Problem> {
        let errors = std::mem::take(&mut self.deployment_errors);
        // The warnings that stood for some of them must not stay beside them.
        let codes: BTreeSet<Code> = errors.iter().map(|error| error.code).collect();
        self.retain(|problem| {
            !problem.code.has(Exemption::WarnsOtherCommands) || !codes.contains(&problem.code)
        });
        errors
    }

    /// Adds a problem, unless it is already there: the same one can be found twice, for example
    /// through an alias. An error that stops only deployments waits for [`Self::guard_deployment`].
    pub fn push(&mut self, problem: Problem) {
        let stops_only_deployments =
            problem.severity == Severity::Error && problem.code.has(Exemption::OnlyDeployments);
        if stops_only_deployments && !self.guards_deployment {
            if problem.code.has(Exemption::WarnsOtherCommands) {
                self.add_to_list(Problem {
                    severity: Severity::Warning,
                    ..problem.clone()
                });
            }
            self.deployment_errors.push(problem);
        } else {
            self.add_to_list(problem);
        }
    }

    fn add_to_list(&mut self, mut problem: Problem) {
        let can_be_allowed =
            problem.severity != Severity::Error || problem.code.is_allowable_error();
        if (can_be_allowed && self.is_allowed(problem.code))
            || self.ignored_code == Some(problem.code)
        {
            return;
        }

        if problem.severity == Severity::Warning && self.policy.is_strict {
            problem.severity = Severity::Error;
        }
        // The line of a variable can contain its value, which may be a secret.
        if self.list.len() < MAX_EXCERPTS
            && !matches!(
                problem.code,
                Code::InvalidFabricValue | Code::UnknownFabricVariable
            )
            && let Some(place) = problem.places.first()
            && let Some(source) = self.sources.get(place.source_name())
        {
            problem = problem.with_excerpt(source);
        }

        self.push_unless_listed(problem);
    }

    fn push_unless_listed(&mut self, problem: Problem) {
        let key = (problem.message.clone(), problem.places.first().cloned());
        let indexes = self.indexes_by_key.entry(key).or_default();
        let is_listed = indexes.iter().any(|index| {
            let listed = &self.list[*index];
            listed.code == problem.code
                && listed.severity == problem.severity
                && listed.places == problem.places
                && listed.help == problem.help
        });
        if !is_listed {
            indexes.push(self.list.len());
            self.list.push(problem);
        }
    }

    /// Adds the usual kind of problem, which has one place and a help text.
    pub fn report_at(
        &mut self,
        code: Code,
        place: &Place,
        message: impl Into<String>,
        help: impl Into<Advice>,
    ) {
        self.push(Problem::new(code, message).at(place).help(help));
    }

    /// Adds a problem with its place and a related one, such as a conflicting line.
    pub fn report_at_both(
        &mut self,
        code: Code,
        places: [&Place; 2],
        message: impl Into<String>,
        help: impl Into<Advice>,
    ) {
        let [place, related] = places;
        self.push(Problem::new(code, message).at(place).at(related).help(help));
    }

    /// Adds a problem with `item` listed at the end of its message. If the same problem was
    /// already added for another item, that one gets `item` and the new places instead.
    pub fn push_grouped(&mut self, mut problem: Problem, item: &str) {
        // The message of a group is the common message, followed by the items so far.
        let existing_group = self.list.iter_mut().find(|earlier_problem| {
            earlier_problem.code == problem.code
                && earlier_problem.message.starts_with(&problem.message)
        });
        if let Some(group) = existing_group {
            if !group.message.contains(item) {
                group.message += &format!(", {item}");
            }
            let free_slots = MAX_PLACES.saturating_sub(group.places.len());
            let new_places = problem.places.into_iter().take(free_slots);
            *group = group.clone().at_places(new_places);
        } else {
            problem.message += &format!(": {item}");
            self.push(problem);
        }
    }

    /// Adds the problems of another list, each once.
    pub fn append(&mut self, problems: Problems) {
        self.extend(problems.deployment_errors);
        for problem in problems.list {
            // Such a warning stands for one of the errors above.
            let is_stand_in = problem.severity == Severity::Warning
                && problem.code.has(Exemption::WarnsOtherCommands);
            if !is_stand_in {
                self.add_to_list(problem);
            }
        }
    }

    /// Removes the problems that `is_kept` rejects, such as those that another problem explains.
    pub fn retain(&mut self, is_kept: impl Fn(&Problem) -> bool) {
        self.indexes_by_key.clear();
        for problem in std::mem::take(&mut self.list).into_iter().filter(&is_kept) {
            self.push_unless_listed(problem);
        }
        self.deployment_errors.retain(is_kept);
    }

    /// Adds a help text to the problems of a file that have none.
    pub fn set_default_help(&mut self, file: &Place, help: &Advice) {
        for problem in &mut self.list {
            if problem.places.first().map(Place::source_name) == Some(file.source_name()) {
                problem.help.get_or_insert_with(|| help.clone());
            }
        }
    }

    pub fn iter(&self) -> impl Iterator<Item = &Problem> {
        self.list.iter()
    }

    /// All problems, mutable, for a caller that knows a better remedy.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = &mut Problem> {
        self.list.iter_mut()
    }

    pub fn is_empty(&self) -> bool {
        self.list.is_empty()
    }

    /// The number of problems with a severity.
    pub fn count(&self, severity: Severity) -> usize {
        self.list
            .iter()
            .filter(|problem| problem.severity == severity)
            .count()
    }

    /// Whether a problem with this code was reported.
    pub fn has_code(&self, code: Code) -> bool {
        self.list.iter().any(|problem| problem.code == code)
    }

    pub fn has_errors(&self) -> bool {
        self.count(Severity::Error) > 0
    }

    /// Adds the problem of a [`Stop::Refused`] to this list, and returns [`Stop::Reported`] in its
    /// place. Returns any other result unchanged.
    pub fn report_refusal<T>(&mut self, result: Result<T, Stop>) -> Result<T, Stop> {
        let Err(Stop::Refused(problem)) = result else {
            return result;
        };
        self.add_to_list(*problem);
        Err(Stop::Reported)
    }

    /// Ends a stage: fails if there are errors.
    pub fn stop_on_errors(&self) -> Result<(), Stop> {
        if self.has_errors() {
            Err(Stop::Reported)
        } else {
            Ok(())
        }
    }
}

impl Extend<Problem> for Problems {
    fn extend<I: IntoIterator<Item = Problem>>(&mut self, problems: I) {
        problems.into_iter().for_each(|problem| self.push(problem));
    }
}

/// Why a stage has no result.
#[derive(Debug, thiserror::Error)]
pub enum Stop {
    /// The user's input is wrong; the reasons are in [`Problems`].
    #[error("the input has errors")]
    Reported,
    /// Something outside the input failed: a disk, a permission.
    #[error(transparent)]
    Failed(fabkube_fs::Error),
    /// A problem that was found where no [`Problems`] are at hand. See
    /// [`Problems::report_refusal`].
    #[error("{0}")]
    Refused(Box<Problem>),
    /// A fault in fabkube itself or in a user's template, with all details.
    #[error("{0}")]
    Internal(String),
}

/// Receives the progress of long work; the command line shows it.
pub trait Progress: Sync {
    /// Starts `total` steps of work called `what`.
    fn begin(&self, what: &str, total: usize);
    /// One step is done.
    fn step(&self);
    /// All steps are done.
    fn end(&self);
    /// Shows a message to the waiting user.
    fn note(&self, text: &str);
}

/// A [`Progress`] that shows nothing.
pub struct NoProgress;

impl Progress for NoProgress {
    fn begin(&self, _what: &str, _total: usize) {}
    fn step(&self) {}
    fn end(&self) {}
    fn note(&self, _text: &str) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_shows_no_empty_place() {
        let problem = Problem::new(Code::FileNotFound, "it is gone").at(&Place::default());
        assert_eq!(problem.to_string(), "error[FK0102]: it is gone");
    }

    fn deployment_error(message: &str) -> Problem {
        Problem::new(Code::MissingMemberOnly, message)
    }

    #[test]
    fn an_error_of_deployments_counts_only_in_a_deployment() {
        let mut stage_problems = Problems::new();
        stage_problems.push(deployment_error("earlier"));
        let mut problems = Problems::new();
        problems.append(stage_problems);
        assert!(problems.is_empty() && problems.stop_on_errors().is_ok());

        problems.guard_deployment();
        problems.push(deployment_error("later"));
        assert_eq!(problems.count(Severity::Error), 2);

        let mut all_problems = Problems::new();
        all_problems.append(problems);
        assert_eq!(all_problems.count(Severity::Error), 2);
    }

    #[test]
    fn only_some_errors_can_be_allowed() {
        let mut problems = Problems::with_policy(WarningPolicy {
            allowed_codes: vec![Code::UndeployableChaincode, Code::MissingMemberOnly],
            is_strict: false,
        });
        problems.guard_deployment();
        problems.push(Problem::new(Code::UndeployableChaincode, "allowed"));
        assert!(problems.is_empty());
        problems.push(deployment_error("not allowed"));
        assert!(problems.has_errors());
    }
}
