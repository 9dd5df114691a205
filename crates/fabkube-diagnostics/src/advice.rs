//! Text that suggests commands and edits. They stay values until the text is printed, because only
//! the command line knows the user's options and environment.

use crate::command::{ProjectSelection, SuggestedCommand};
use serde::{Serialize, Serializer};
use std::cell::RefCell;
use std::fmt::{self, Write as _};
use std::ops::AddAssign;

/// Builds an [`Advice`] as `format!` builds a string. The arguments for `{}` can also be commands,
/// which get backticks, [`ValuesFile`], and other advice.
///
/// ```text
/// advice!("restore `{name}`, and run {}", command::apply())
/// ```
#[macro_export]
macro_rules! advice {
    ($format:literal $(, $argument:expr)* $(,)?) => {{
        let builder = $crate::advice::AdviceBuilder::default();
        builder.build(format_args!($format $(, builder.slot(&$argument))*))
    }};
}

/// A remedy or a next step for the user: text with suggested commands. It does not implement
/// `Display`, so that `format!` cannot drop the options of its commands unnoticed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Advice {
    parts: Vec<Part>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Text(String),
    Command(SuggestedCommand),
    ValuesFile,
    ByEnvironment { without: Advice, with: Advice },
}

/// In advice, the file for settings of one cluster or running network: the environment's
/// values.yaml, or else the project's. In the shared file, they would change all environments.
#[derive(Clone, Copy, Debug)]
pub struct ValuesFile;

impl ValuesFile {
    /// What pods call the file. Manifests do not name their environment, so that a network can
    /// become one without a change in the cluster.
    pub const IN_PODS: &'static str = "this network's values.yaml";
}

impl Advice {
    /// Advice that reads as `with` if an environment is selected, and otherwise as `without`. Pods
    /// cannot know that, and so give both.
    pub fn by_environment(without: Advice, with: Advice) -> Self {
        let parts = vec![Part::ByEnvironment { without, with }];
        Self { parts }
    }

    /// The advice as text, with each command in backticks and with the options of `selection`.
    pub fn text(&self, selection: &ProjectSelection) -> String {
        self.text_for(Some(selection))
    }

    /// The advice as text, for a reader whose options are unknown, such as the reader of a pod's
    /// log.
    pub fn text_without_options(&self) -> String {
        self.text_for(None)
    }

    fn text_for(&self, selection: Option<&ProjectSelection>) -> String {
        self.parts.iter().map(|part| part.text(selection)).collect()
    }
}

impl Part {
    /// The part as text. `selection` is `None` if the reader's options are unknown.
    fn text(&self, selection: Option<&ProjectSelection>) -> String {
        let environment_file = selection.and_then(|known| known.environment_values_file.as_deref());
        match self {
            Self::Text(words) => words.clone(),
            Self::Command(command) => {
                let selection = selection.cloned().unwrap_or_default();
                format!("`{}`", command.shell_line(&selection))
            }
            Self::ValuesFile if selection.is_none() => ValuesFile::IN_PODS.to_owned(),
            Self::ValuesFile => environment_file.unwrap_or("values.yaml").to_owned(),
            Self::ByEnvironment { without, with } if selection.is_none() => format!(
                "{} (in an environment, {})",
                without.text_for(None),
                with.text_for(None)
            ),
            Self::ByEnvironment { with, .. } if environment_file.is_some() => {
                with.text_for(selection)
            }
            Self::ByEnvironment { without, .. } => without.text_for(selection),
        }
    }
}

impl<T: AsRef<str>> From<T> for Advice {
    fn from(text: T) -> Self {
        let parts = vec![Part::Text(text.as_ref().to_owned())];
        Self { parts }
    }
}

impl From<&Advice> for Advice {
    fn from(advice: &Advice) -> Self {
        advice.clone()
    }
}

impl From<SuggestedCommand> for Advice {
    fn from(command: SuggestedCommand) -> Self {
        let parts = vec![Part::Command(command)];
        Self { parts }
    }
}

impl<T: Into<Advice>> AddAssign<T> for Advice {
    fn add_assign(&mut self, other: T) {
        for part in other.into().parts {
            // Adjacent texts are joined, so that equal advice has equal parts.
            match (self.parts.last_mut(), part) {
                (Some(Part::Text(last)), Part::Text(text)) => last.push_str(&text),
                (_, part) => self.parts.push(part),
            }
        }
    }
}

/// Serializes [`Advice::text_without_options`].
impl Serialize for Advice {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.text_without_options())
    }
}

/// An argument of [`advice!`](crate::advice!).
pub trait AdviceArgument {
    /// The advice that replaces this argument's `{}` in the format string.
    fn to_advice(&self) -> Advice;
}

impl<T: fmt::Display> AdviceArgument for T {
    fn to_advice(&self) -> Advice {
        self.to_string().into()
    }
}

impl AdviceArgument for SuggestedCommand {
    fn to_advice(&self) -> Advice {
        self.clone().into()
    }
}

impl AdviceArgument for ValuesFile {
    fn to_advice(&self) -> Advice {
        let parts = vec![Part::ValuesFile];
        Advice { parts }
    }
}

impl AdviceArgument for Advice {
    fn to_advice(&self) -> Advice {
        self.clone()
    }
}

/// Collects the parts for [`advice!`](crate::advice!). Rust formats text and arguments in their
/// order, so each argument adds itself when its turn comes.
#[doc(hidden)]
#[derive(Default)]
pub struct AdviceBuilder(RefCell<Advice>);

impl AdviceBuilder {
    /// Wraps an argument so that formatting it appends the argument to this builder.
    pub fn slot(&self, argument: &impl AdviceArgument) -> impl fmt::Display {
        Slot {
            builder: self,
            advice: argument.to_advice(),
        }
    }

    /// Formats `text`, whose arguments come from `slot`, and returns the collected advice.
    pub fn build(&self, text: fmt::Arguments<'_>) -> Advice {
        let mut writer = self;
        // Neither this writer nor a slot can fail.
        let _ = writer.write_fmt(text);
        self.0.take()
    }
}

impl fmt::Write for &AdviceBuilder {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        *self.0.borrow_mut() += text;
        Ok(())
    }
}

struct Slot<'a> {
    builder: &'a AdviceBuilder,
    advice: Advice,
}

impl fmt::Display for Slot<'_> {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        *self.builder.0.borrow_mut() += &self.advice;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command;

    #[test]
    fn commands_get_the_options_but_text_that_looks_like_one_does_not() {
        let name = "`fabkube x`";
        let inner = advice!("run {} {} times", command::apply(), 2);
        let advice = advice!("{{{name}}} and {}: {}.", name, inner);

        let selection = ProjectSelection::default().with_option("-e", &["a"]);
        assert_eq!(
            advice.text(&selection),
            "{`fabkube x`} and `fabkube x`: run `fabkube apply -e a` 2 times."
        );
    }
}
