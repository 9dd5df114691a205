//! `allow` in values.yaml: the codes of the problems that a project accepts in each run.

use crate::values::Values;
use crate::{Project, load_values};
use fabkube_diagnostics::{Code, Exemption, Problems};

/// The valid codes of a project's `allow`, for problems that are found after its files were loaded.
pub fn allowed_codes(project: &Project) -> Vec<Code> {
    let ignored_problems = &mut Problems::new();
    load_values(project, ignored_problems)
        .map(|values| parse(&values, ignored_problems))
        .unwrap_or_default()
}

/// The valid codes of `allow`. Reports all other entries.
pub(crate) fn parse(values: &Values, problems: &mut Problems) -> Vec<Code> {
    let mut codes = Vec::new();
    for entry in &values.settings.allow {
        match entry.parse::<Code>() {
            Ok(code) if code.has(Exemption::AllowableOnce) => {
                let message =
                    format!("`allow` cannot accept `{code}`, which needs a new decision each time");
                let help = format!(
                    "remove it, and add `--allow {code}` to the one command that reports it"
                );
                problems.report_at(Code::InvalidSetting, &entry.place, message, help);
            }
            Ok(code) => codes.push(code),
            Err(message) => {
                let help = "write the code of a problem; `operator.allow` takes the IDs of destructive changes";
                problems.report_at(Code::InvalidSetting, &entry.place, message, help);
            }
        }
    }
    codes
}
