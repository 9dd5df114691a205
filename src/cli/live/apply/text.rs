//! A plan as text and as Markdown.

use crate::cli::report::{self, Reporter};
use crate::cli::terminal::{self, Text, one_line};
use anstyle::AnsiColor;
use fabkube_diagnostics::words::{count, list_all, list_at_most};
use fabkube_reconcile::action::{Action, Effect, Step};
use fabkube_reconcile::{Plan, approval_hint};
use std::collections::BTreeSet;
use std::fmt::Write;

/// The most signers that one line names.
pub(super) const MAX_LISTED_SIGNERS: usize = 10;

/// The maximum number of subjects that a line of additions names. Changes and removals name all.
const MAX_LISTED_ADDITIONS: usize = 6;

/// The steps of a plan that users see, with changes in Fabric before those of Kubernetes objects.
/// Empty for a refused plan.
pub(crate) fn visible_steps(plan: &Plan) -> Vec<&Step> {
    if !plan.refusals.is_empty() {
        return Vec::new();
    }

    let mut steps: Vec<_> = plan
        .steps
        .iter()
        .filter(|step| step.effect != Effect::None)
        .collect();
    // Changes come before waits, and changes to Kubernetes objects after other changes.
    steps.sort_by_key(|step| {
        let is_wait = !step.is_change();
        let changes_object = step.action.kind().changes_object();
        let is_display_only = step.action == Action::DisplayOnly;
        (is_wait, changes_object, is_display_only)
    });
    steps
}

/// A plan for the terminal, in color: the heading, the steps and the summary.
pub(crate) fn plan_text(plan: &Plan, heading: &str) -> Text {
    let lines = format_plan(plan);
    let gap = if lines.is_empty() { "" } else { "\n" };
    let mut text = Text::from(format!("{heading}\n{gap}"));
    text.push(lines)
        .push(format!("{gap}{}\n", plan_summary(plan)));
    if let Some(digest) = plan.hazard_digest().filter(|_| plan.refusals.is_empty()) {
        text.push(format!("digest of the destructive steps: {digest}\n"));
    }
    text.wrapped(terminal::stdout_width())
}

/// The visible steps of a plan, followed by the channels whose steps are still unknown.
fn format_plan(plan: &Plan) -> Text {
    let mut text = format_steps(&visible_steps(plan));
    if plan.refusals.is_empty()
        && let Some(hint) = approval_hint(&plan.steps)
    {
        let note = one_line(&hint.text_without_options());
        text.push(format!("note: {note}\n"));
    }
    if plan.refusals.is_empty() && !plan.unread_channels.is_empty() {
        let channels = list_all(plan.unread_channels.iter());
        text.paint(AnsiColor::Cyan.on_default(), "? not read yet")
            .push(format!(": {channels}\n"))
            .push("    if the ledgers lead to a destructive step or a new member, `apply` asks again\n")
            .push("    an organization with anchor peers in neither the channel nor configtx.yaml gets its first peer as one\n");
    }
    text
}

/// The steps and the problems of a plan, without colors. The first character of a line shows its
/// kind: `+`, `~`, `-`, `?` for a wait, or `!` for a problem.
pub(crate) fn diff_lines(plan: &Plan, reporter: &Reporter) -> String {
    let mut lines = format_plan(plan).to_string();
    for problem in plan.problems() {
        let _ = writeln!(lines, "! {}", report::format_problem(problem, reporter));
    }
    lines
}

/// A plan as Markdown for a pull request. The steps are in a `diff` block, whose lines GitHub and
/// GitLab color by their first character.
pub(crate) fn markdown(plan: &Plan, heading: &str, reporter: &Reporter) -> String {
    let mut text = format!("### fabkube plan: {}\n\n{heading}\n", plan_summary(plan));
    let lines = diff_lines(plan, reporter);
    if !lines.is_empty() {
        // Others control some of these texts, and must not be able to end the block.
        let _ = write!(text, "\n```diff\n{}```\n", lines.replace("```", "'''"));
    }
    text
}

/// Groups the steps that are alike. The groups are in the order of their first steps.
pub(crate) fn group_steps<'a>(
    steps: &[&'a Step],
    is_alike: impl Fn(&Step, &Step) -> bool,
) -> Vec<Vec<&'a Step>> {
    let mut groups: Vec<Vec<&Step>> = Vec::new();
    for &step in steps {
        match groups.iter_mut().find(|group| is_alike(group[0], step)) {
            Some(group) => group.push(step),
            None => groups.push(vec![step]),
        }
    }
    groups
}

/// Steps as colored text: one line for all steps that differ only in their subject, followed by
/// indented lines with their details.
pub(crate) fn format_steps(steps: &[&Step]) -> Text {
    let mut text = Text::default();
    let is_alike = |left: &Step, right: &Step| {
        left.title == right.title
            && step_notes(left) == step_notes(right)
            && destructive_effects(left) == destructive_effects(right)
    };
    for group in group_steps(steps, is_alike) {
        let first_step = group[0];
        let (sign, color) = match first_step.effect {
            Effect::Add => ('+', AnsiColor::Green),
            Effect::Change => ('~', AnsiColor::Yellow),
            Effect::Remove => ('-', AnsiColor::Red),
            Effect::Wait | Effect::None => ('?', AnsiColor::Cyan),
        };
        let max_subjects = if first_step.effect == Effect::Add {
            MAX_LISTED_ADDITIONS
        } else {
            usize::MAX
        };
        let subjects = one_line(&list_at_most(
            max_subjects,
            group.iter().map(|step| &step.subject),
        ));
        let title = format!("{sign} {}", one_line(&first_step.title));
        text.paint(color.on_default(), &title)
            .push(format!(": {subjects}\n"));

        for note in step_notes(first_step) {
            text.push("    ").push(one_line(&note)).push("\n");
        }
        if let Some(effects) = destructive_effects(first_step) {
            let warning = one_line(&format!("destructive: {effects}"));
            text.push("    ")
                .paint(AnsiColor::Red.on_default().bold(), &warning)
                .push("\n");
        }
    }
    text
}

fn step_notes(step: &Step) -> Vec<String> {
    let mut notes = Vec::new();
    if !step.reason.is_empty() {
        notes.push(step.reason.clone());
    }
    notes.extend(step.details.iter().cloned());
    notes.extend(signature_notes(step));
    if step.interrupts_clients {
        notes.push("interrupts clients".to_owned());
    }
    notes
}

fn signature_notes(step: &Step) -> Vec<String> {
    // An MSP ID is repeated for each of its administrators who signs.
    let signers: Vec<_> = step
        .signers
        .chunk_by(|left, right| left == right)
        .map(|equal_msp_ids| signer_label(&equal_msp_ids[0], equal_msp_ids.len()))
        .collect();
    let missing_signers: Vec<_> = step
        .awaited_orgs
        .iter()
        .map(|msp_id| {
            if step.signers.contains(msp_id) {
                format!("another administrator of {msp_id}")
            } else {
                msp_id.clone()
            }
        })
        .collect();

    let mut notes = Vec::new();
    for (label, names) in [("signed by", &signers), ("needs", &missing_signers)] {
        let only_repeats_subject = *names == [step.subject.as_str()];
        if !names.is_empty() && !only_repeats_subject {
            notes.push(format!(
                "{label} {}",
                list_at_most(MAX_LISTED_SIGNERS, names.iter())
            ));
        }
    }
    notes
}

/// Names who signs for an organization: its MSP ID for one administrator, or a text such as `2
/// administrators of Org1MSP`.
pub(crate) fn signer_label(msp_id: &str, admins: usize) -> String {
    match admins {
        1 => msp_id.to_owned(),
        _ => format!("{admins} administrators of {msp_id}"),
    }
}

/// The harms for which a step needs consent, joined by semicolons. `None` if it is not destructive.
pub(crate) fn destructive_effects(step: &Step) -> Option<String> {
    let harms: BTreeSet<_> = step
        .hazards
        .iter()
        .map(|hazard| hazard.harm.to_string())
        .collect();
    harms
        .into_iter()
        .reduce(|text, harm| format!("{text}; {harm}"))
}

/// A plan in one line, such as `2 to add, 0 to change, 0 to remove`, `no changes` or `refused`.
pub(crate) fn plan_summary(plan: &Plan) -> String {
    if !plan.refusals.is_empty() {
        return "refused".to_owned();
    }
    let steps = visible_steps(plan);
    let problem_count = plan.problems().count();
    if steps.is_empty() && problem_count == 0 {
        return "no changes".to_owned();
    }

    let count_steps = |effect| steps.iter().filter(|step| step.effect == effect).count();
    let mut summary = format!(
        "{} to add, {} to change, {} to remove",
        count_steps(Effect::Add),
        count_steps(Effect::Change),
        count_steps(Effect::Remove)
    );
    let destructive_count = steps.iter().filter(|step| !step.hazards.is_empty()).count();
    if destructive_count > 0 {
        summary += &format!("; {destructive_count} destructive");
    }
    if !plan.unread_channels.is_empty() {
        summary += &format!(
            "; {} not read yet",
            count(plan.unread_channels.len(), "channel")
        );
    }
    if count_steps(Effect::Wait) > 0 {
        summary += "; more can follow when the nodes work";
    }
    if problem_count > 0 {
        summary += &format!("; {}", count(problem_count, "problem"));
    }
    summary
}
