//! `fabkube --help` with its commands in groups, and the help of a command without the global
//! options. clap can do neither.

use clap::Command;
use std::fmt::Write;

/// The sections of `fabkube --help`: each heading, and its commands separated by spaces. Together
/// they list every command that is not hidden, in the order in which users need them.
const COMMAND_GROUPS: [(&str, &str); 8] = [
    ("Deploy a network", "init render generate status env ci"),
    (
        "Manage a running network",
        "plan apply history logs backup repair destroy",
    ),
    (
        "Develop applications",
        "chaincode ledger ui bench connect profile",
    ),
    ("Adapt to your cluster", "images cluster templates flow"),
    ("Inspect your files", "check diff show graph values schema"),
    ("Manage keys and channels", "crypto channel"),
    ("Work with other companies", "export import"),
    ("Get help", "explain help completions version"),
];

/// Gives the top-level command a help template that lists its subcommands under headings.
pub(super) fn with_grouped_commands(command: Command) -> Command {
    const NAME_WIDTH: usize = 11;

    let styles = command.get_styles();
    let header_style = styles.get_header();
    let literal_style = styles.get_literal();

    // A style is switched on by `{style}`, and off by `{style:#}`.
    let mut template = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (heading, names) in COMMAND_GROUPS {
        let _ = writeln!(template, "\n{header_style}{heading}:{header_style:#}");
        for name in names.split(' ') {
            let about = match command.find_subcommand(name).and_then(Command::get_about) {
                Some(about) => about.to_string(),
                // Only `help` is not found, because clap adds it later.
                None => "Print the help of a command".to_owned(),
            };
            let _ = writeln!(
                template,
                "  {literal_style}{name:<NAME_WIDTH$}{literal_style:#}  {about}"
            );
        }
    }

    let _ = write!(
        template,
        "\n{header_style}Options:{header_style:#}\n{{options}}{{after-help}}"
    );
    command.help_template(template)
}

/// Hides the global options, to which each subcommand then refers in one line.
pub(super) fn without_global_options(command: Command) -> Command {
    fn with_reference(command: Command) -> Command {
        let examples = command.get_after_help().map(|text| format!("{text}\n\n"));
        let reference =
            "`fabkube --help` lists the options that all commands have, such as `-C` and `-e`.";
        command
            .after_help(examples.unwrap_or_default() + reference)
            .mut_subcommands(with_reference)
    }
    command
        .mut_args(|arg| {
            if arg.is_global_set() {
                arg.hide(true)
            } else {
                arg
            }
        })
        .mut_subcommands(with_reference)
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;
    use std::collections::BTreeSet;

    #[test]
    fn every_command_is_in_a_group() {
        let mut command = crate::cli::Cli::command();
        command.build();
        let shown = command
            .get_subcommands()
            .filter(|subcommand| !subcommand.is_hide_set());
        let grouped = COMMAND_GROUPS
            .iter()
            .flat_map(|(_, names)| names.split(' '));
        assert_eq!(
            shown.map(Command::get_name).collect::<BTreeSet<_>>(),
            grouped.collect::<BTreeSet<_>>()
        );
    }
}
