//! Copies of built-in templates. A comment in each names its original, so that `check` notices
//! when that has changed.

use crate::{Template, Templates};
use fabkube_diagnostics::{Code, Problem, Problems, advice, command};
use sha2::{Digest, Sha256};

/// The start of the comment in an ejected template. `NAME@DIGEST` of the original follows.
const EJECTED_PREFIX: &str = "# Ejected from ";

impl Template {
    /// The text for a user's copy of this template, with a first comment that names the original
    /// and its digest. The copy renders the same as the original.
    pub fn ejected_text(&self) -> String {
        let Self { name, text, .. } = self;
        let comment = format!(
            "{EJECTED_PREFIX}{name}@{} (`fabkube check` reads this line).",
            self.digest()
        );
        if self.is_script() {
            format!("{comment}\n{text}")
        } else {
            format!("{{{comment} #}}\n{text}")
        }
    }

    /// The text of a script, without the line that [`Self::ejected_text`] has added.
    pub fn code(&self) -> &str {
        match self.text.split_once('\n') {
            Some((first, rest)) if first.starts_with(EJECTED_PREFIX) => rest,
            _ => &self.text,
        }
    }

    fn digest(&self) -> String {
        hex::encode(&Sha256::digest(&self.text)[..6])
    }

    /// Why this copy is outdated, if it is.
    fn outdated_problem(&self, built_in: &Templates) -> Option<Problem> {
        let (_, after_prefix) = self.text.split_once(EJECTED_PREFIX)?;
        let name_and_digest = after_prefix.split_whitespace().next()?;
        let (name, ejected_digest) = name_and_digest.split_once('@')?;
        let Some(current_template) = built_in.get(name) else {
            let message = "the built-in template that you ejected no longer exists";
            let help = "move your changes to a template from `fabkube templates list`, and delete \
                        this file; to keep it as an additional template, delete its line \
                        `Ejected from`";
            return Some(Problem::new(Code::OutdatedTemplate, message).help(help));
        };
        if current_template.digest() == ejected_digest {
            return None;
        }

        let message = format!("the built-in template `{name}` has changed since you ejected it");
        Some(Problem::new(Code::OutdatedTemplate, message).help(advice!(
            "run {}, repeat your changes in `new/{name}`, and move that over your file",
            command::fabkube(format!("templates eject {name} --output-dir new"))
        )))
    }
}

impl Templates {
    /// Whether these templates allow one ConfigMap to serve several peers. They do not if the user
    /// has changed core.yaml, which may then depend on the peer.
    pub(crate) fn allows_shared_peer_config(&self) -> bool {
        self.user_templates()
            .all(|template| match template.name.as_str() {
                "peer/configmap.yaml.j2" | "peer/_core.yaml.j2" => Self::built_in()
                    .get(&template.name)
                    .is_some_and(|original| original.ejected_text() == template.text),
                _ => true,
            })
    }

    /// Adds a warning for each copy whose original has changed since it was ejected.
    pub fn warn_of_outdated(&self, problems: &mut Problems) {
        let built_in = Self::built_in();
        for template in self.user_templates() {
            if let Some(problem) = template.outdated_problem(&built_in) {
                problems.push(problem.at(&template.place()));
            }
        }
    }
}
