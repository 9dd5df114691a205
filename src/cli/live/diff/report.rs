//! The forecasts of `fabkube diff` as text, Markdown and JSON.

use super::groups::group_object_steps;
use crate::cli::live::apply::{plan, text};
use crate::cli::project_args::ProjectArgs;
use crate::cli::report::{Reporter, format_problem};
use crate::cli::terminal::{self, Text, one_line};
use anstyle::AnsiColor;
use fabkube_deploy::forecast::{AccessEdit, Forecast, Verdict};
use fabkube_diagnostics::words::{count, format_minute, list_all, list_at_most};
use fabkube_reconcile::action::{Action, Step};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const MAX_LISTED_NODES: usize = 20;

/// The forecast for one network of a project.
pub(super) struct NetworkForecast {
    /// `None` in a project without environments.
    pub environment: Option<String>,
    pub forecast: Forecast,
}

pub(super) struct Report<'a> {
    /// BASE, as the user has named it.
    pub base: &'a str,
    pub networks: Vec<NetworkForecast>,
    /// The files and options that both sides get.
    pub shared_names: &'a [String],
    pub project_args: &'a ProjectArgs,
}

impl Report<'_> {
    /// The first network with the worst verdict.
    fn worst(&self) -> Option<&NetworkForecast> {
        self.networks
            .iter()
            .rev()
            .max_by_key(|network| network.forecast.verdict)
    }

    pub(super) fn verdict(&self) -> Verdict {
        self.worst()
            .map_or(Verdict::Unknown, |network| network.forecast.verdict)
    }

    /// The codes of the new warnings that `--accept` does not let pass.
    pub(super) fn blocking_codes(&self) -> BTreeSet<String> {
        self.networks
            .iter()
            .flat_map(|network| network.forecast.blocking_warnings())
            .map(|warning| warning.code.to_string())
            .collect()
    }

    /// Whether nothing changes in any network, apart from renewed certificates.
    pub(super) fn changes_only_certificates(&self) -> bool {
        let mut networks = self.networks.iter();
        networks.all(|network| network.forecast.renewal.changes_nothing_else)
    }

    /// The verdict for all networks and its reason, as a sentence.
    pub(super) fn conclusion(&self) -> String {
        let Some(worst) = self.worst() else {
            return String::new();
        };
        let sentence = conclusion(&worst.forecast);
        let is_unanimous = self
            .networks
            .iter()
            .all(|network| conclusion(&network.forecast) == sentence);
        match &worst.environment {
            Some(environment) if !is_unanimous => format!("{environment}: {sentence}"),
            _ => sentence,
        }
    }

    /// The reporter whose suggested commands select this network's environment.
    fn reporter(&self, network: &NetworkForecast) -> Reporter {
        Reporter::new(
            self.project_args
                .command_options(network.environment.as_deref())
                .without_values_of(&["--set", "--set-string"]),
        )
    }

    fn assumption(&self) -> String {
        let base = self.base;
        let mut line = format!("assuming that the network runs with {base}, and is healthy");
        if !self.shared_names.is_empty() {
            let names = self.shared_names.join("`, `");
            line += &format!("; both sides get `{names}`, whose changes do not show");
        }
        one_line(&line)
    }

    pub(super) fn text(&self) -> Text {
        let mut text = Text::from(format!("{}\n\n", self.assumption()));
        let body = self.body();
        if !body.is_empty() {
            text.push(body).push("\n");
        }
        text.push(format!("{}\n", self.conclusion()));
        text.wrapped(terminal::stdout_width())
    }

    /// The report for a pull request. Others control some texts, so these stay in a code block,
    /// whose lines GitHub and GitLab color by their first character.
    pub(super) fn markdown(&self) -> String {
        let verdict = json!(self.verdict());
        let mut body = String::new();
        for line in self.body().to_string().lines() {
            body += &match line
                .strip_prefix("    ")
                .and_then(|rest| rest.split_once(' '))
            {
                Some((sign @ ("+" | "-"), rest)) => format!("{sign}     {rest}\n"),
                _ => format!("{line}\n"),
            };
        }
        let gap = if body.is_empty() { "" } else { "\n" };
        let block = format!("{}\n\n{body}{gap}{}", self.assumption(), self.conclusion());
        format!(
            "### fabkube diff: {}\n\n```diff\n{}\n```\n",
            verdict.as_str().unwrap_or_default(),
            block.replace("```", "'''")
        )
    }

    /// The steps and problems of all networks. Each of several networks also gets its verdict.
    fn body(&self) -> Text {
        let mut body = Text::default();
        for network in &self.networks {
            let lines = self.lines(network);
            if self.networks.len() == 1 {
                return lines;
            }
            if !body.is_empty() {
                body.push("\n");
            }
            let name = network.environment.as_deref().unwrap_or("the project");
            let heading = format!("# {name}: {}", conclusion(&network.forecast));
            body.paint(anstyle::Style::new().bold(), &heading)
                .push("\n")
                .push(lines);
        }
        body
    }

    fn lines(&self, network: &NetworkForecast) -> Text {
        let forecast = &network.forecast;
        let mut lines = access_lines(forecast);
        let renewal = &forecast.renewal;
        let mut steps = text::visible_steps(&forecast.plan);
        if renewal.count > 0 {
            let title = format!("~ renew {}", count(renewal.count, "certificate"));
            lines.paint(AnsiColor::Yellow.on_default(), &title);
            if renewal.changes_nothing_else {
                let is_restart = |step: &mut &Step| matches!(step.action, Action::Restart { .. });
                let restarts: Vec<_> = steps.extract_if(.., is_restart).collect();
                lines.push(", and nothing else");
                if !restarts.is_empty() {
                    let nodes = restarts.iter().map(|step| &step.subject);
                    lines.push(format!(
                        "; restart: {}",
                        list_at_most(MAX_LISTED_NODES, nodes)
                    ));
                }
                if restarts.iter().any(|step| step.interrupts_clients) {
                    lines.push("\n    interrupts clients");
                }
            }
            lines.push("\n");
        }
        if let Some(expiry) = renewal.listed_admin_expiry {
            lines.push(format!(
                "    a channel lists an administrator's old certificate, so run `fabkube apply` \
                 before {}\n",
                format_minute(expiry)
            ));
        }

        let steps = group_object_steps(&steps);
        lines.push(text::format_steps(&steps.iter().collect::<Vec<_>>()));
        for question in &forecast.open_questions {
            lines
                .paint(
                    AnsiColor::Cyan.on_default(),
                    "? depends on the running network",
                )
                .push(format!(": {question}\n"));
        }
        for problem in forecast.problems.iter().chain(&forecast.new_warnings) {
            lines
                .push("! ")
                .push(format_problem(problem, &self.reporter(network)))
                .push("\n");
        }
        lines
    }

    pub(super) fn json(&self) -> Value {
        let mut steps = Vec::new();
        let mut access = Vec::new();
        let mut problems = Vec::new();
        let mut warnings = Vec::new();
        let mut networks = Vec::new();
        for network in &self.networks {
            let NetworkForecast {
                environment,
                forecast,
            } = network;
            let reporter = self.reporter(network);
            let in_environment = |mut fields: Value| {
                fields["environment"] = json!(environment);
                fields
            };
            steps.extend(plan::steps_json(&forecast.plan).map(in_environment));
            access.extend(
                forecast
                    .access
                    .iter()
                    .map(|change| in_environment(json!(change))),
            );
            for problem in &forecast.problems {
                problems.push(in_environment(plan::problem_json(problem, &reporter)));
            }
            for warning in &forecast.new_warnings {
                warnings.push(in_environment(plan::problem_json(warning, &reporter)));
            }
            networks.push(json!({
                "environment": environment,
                "verdict": forecast.verdict,
                "reason": forecast.reason,
                "onlyRenewal": forecast.renewal.count > 0 && forecast.renewal.changes_nothing_else,
                "renewedCertificates": forecast.renewal.count,
                "dependsOnRunningNetwork": forecast.open_questions,
            }));
        }

        let forecasts = || self.networks.iter().map(|network| &network.forecast);
        let renewed_count: usize = forecasts().map(|forecast| forecast.renewal.count).sum();
        json!({
            "base": self.base,
            "verdict": self.verdict(),
            "reason": self.worst().map(|network| &network.forecast.reason),
            "onlyRenewal": renewed_count > 0 && self.changes_only_certificates(),
            "renewedCertificates": renewed_count,
            "networks": networks,
            "steps": steps,
            "access": access,
            "problems": problems,
            "warnings": warnings,
            "shared": self.shared_names,
        })
    }
}

/// One line for all holders whose access changes in the same way. It names each of them.
fn access_lines(forecast: &Forecast) -> Text {
    let mut lines = Text::default();
    let changes: Vec<_> = forecast.access.iter().collect();
    for group in changes.chunk_by(|one, next| one.change == next.change && one.role == next.role) {
        let (title, color) = match group[0].change {
            AccessEdit::NewIdentity => ("+ new identity", AnsiColor::Green),
            AccessEdit::NewKey => ("~ new key", AnsiColor::Yellow),
            AccessEdit::RemovedIdentity => ("- removed identity", AnsiColor::Red),
            AccessEdit::RevokedIdentity => ("- revoked identity", AnsiColor::Red),
            AccessEdit::RestoredIdentity => ("+ no longer revoked", AnsiColor::Green),
            AccessEdit::NewRecipient => ("+ new recipient of the sealed keys", AnsiColor::Green),
            AccessEdit::RemovedRecipient => {
                ("- removed recipient of the sealed keys", AnsiColor::Red)
            }
            AccessEdit::ResealedKey => (
                "~ sealed again, possibly for other recipients",
                AnsiColor::Yellow,
            ),
            AccessEdit::DeletedSealedKey => ("- deleted sealed key", AnsiColor::Red),
        };
        let title = match group[0].role.as_str() {
            "" => title.to_owned(),
            role => one_line(&format!("{title} ({role})")),
        };
        let names = one_line(&list_all(group.iter().map(|change| &change.name)));
        lines
            .paint(color.on_default(), &title)
            .push(format!(": {names}\n"));
    }
    lines
}

fn conclusion(forecast: &Forecast) -> String {
    let statement = match forecast.verdict {
        Verdict::None => "nothing needs to be deployed",
        Verdict::Pipe => "the pipe can deploy this change",
        Verdict::Apply => "this change needs `fabkube apply`",
        Verdict::Destructive => "this change is destructive",
        Verdict::Unknown => "the effect of this change is unknown",
        Verdict::Impossible => "this change is impossible",
    };
    format!("{statement}, because {}", one_line(&forecast.reason))
}
