//! Merges the steps of Kubernetes objects, so that a change of many objects is printed once.

use fabkube_reconcile::action::{Action, Step};
use std::collections::BTreeMap;

/// Stands for the name of each object in a line that several of them share.
const OWN_NAME: &str = "<name>";

/// The steps to print. Those of objects with the same title become one step for each set of objects
/// that has lines in common, and name all of these objects.
pub(super) fn group_object_steps(steps: &[&Step]) -> Vec<Step> {
    let is_groupable = |step: &Step| {
        let has_object = matches!(
            step.action,
            Action::Apply(_) | Action::Recreate(_) | Action::Delete(_)
        );
        has_object && step.hazards.is_empty()
    };
    let mut steps_by_title = BTreeMap::<_, Vec<&Step>>::new();
    for &step in steps.iter().filter(|step| is_groupable(step)) {
        steps_by_title.entry(&step.title).or_default().push(step);
    }

    let mut grouped = Vec::new();
    for &step in steps {
        if !is_groupable(step) {
            grouped.push(step.clone());
        } else if let Some(alike_steps) = steps_by_title.remove(&step.title) {
            for (indexes, details) in lines_by_steps(&alike_steps) {
                let subjects = indexes.iter().map(|&index| &*alike_steps[index].subject);
                grouped.push(Step {
                    subject: subjects.collect::<Vec<_>>().join(", "),
                    reason: String::new(),
                    details,
                    ..step.clone()
                });
            }
        }
    }
    grouped
}

/// The reason and the details of a step; an empty line if it has neither.
fn lines_of(step: &Step) -> Vec<&String> {
    let has_reason = !step.reason.is_empty() || step.details.is_empty();
    let reason = has_reason.then_some(&step.reason);
    reason.into_iter().chain(&step.details).collect()
}

/// The indexes of each set of steps, with the lines that exactly these steps have.
fn lines_by_steps(steps: &[&Step]) -> Vec<(Vec<usize>, Vec<String>)> {
    let mut counts = BTreeMap::<_, usize>::new();
    for line in steps.iter().flat_map(|step| lines_of(step)) {
        *counts.entry(line).or_default() += 1;
    }

    // Each line in its general form, with its first text and its steps, in the order of appearance.
    let mut lines: Vec<(String, &String, Vec<usize>)> = Vec::new();
    let mut positions = BTreeMap::new();
    for (index, step) in steps.iter().enumerate() {
        for line in lines_of(step) {
            let general = match counts[line] {
                1 => line.replace(&step.subject, OWN_NAME),
                _ => line.clone(),
            };
            let position = *positions.entry(general.clone()).or_insert(lines.len());
            if position == lines.len() {
                lines.push((general, line, Vec::new()));
            }
            let indexes = &mut lines[position].2;
            if indexes.last() != Some(&index) {
                indexes.push(index);
            }
        }
    }

    let mut groups: Vec<(Vec<usize>, Vec<String>)> = Vec::new();
    for (general, first_text, indexes) in lines {
        let text = match indexes.len() {
            1 => first_text.clone(),
            _ => general,
        };
        let text = (!text.is_empty()).then_some(text);
        match groups.iter_mut().find(|(others, _)| *others == indexes) {
            Some((_, texts)) => texts.extend(text),
            None => groups.push((indexes, text.into_iter().collect())),
        }
    }
    groups
}
