//! Fields that somebody has added to the network's objects. `apply` leaves them, because they may
//! be what keeps a node running.

use crate::Observed;
use fabkube_desired::ObjectKey;
use fabkube_diagnostics::words::list_at_most;
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice, command};

/// The most fields that a warning names.
const MAX_LISTED_FIELDS: usize = 5;

impl Observed {
    /// A warning for each object with such fields.
    pub(crate) fn foreign_field_warnings(&self) -> impl Iterator<Item = Problem> {
        let objects = self.inventory.foreign_fields.iter();
        objects.map(|(ObjectKey { kind, key }, paths)| {
            let fields = paths.iter().map(|path| format!("`{path}`"));
            let message = format!(
                "somebody has added {} to the {kind} `{key}`, which `apply` does not undo",
                list_at_most(MAX_LISTED_FIELDS, fields)
            );
            let name = command::shell_quoted(&key.name);
            let edit = format!("edit {} {name}", kind.to_lowercase());
            let help = advice!(
                "to keep it, write it in {}, under `extraEnv` or `patches`; otherwise, remove it \
                 with {}",
                ValuesFile,
                command::kubectl_in(&key.namespace, &edit)
            );
            Problem::new(Code::ForeignFields, message).help(help)
        })
    }
}
