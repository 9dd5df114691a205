//! The chaincodes in network.yaml as the user has written them, for advice that is pasted there.

use crate::Project;
use crate::load::apply_network_merges;
use fabkube_diagnostics::{Problems, Stop};
use fabkube_yaml::YamlNode;

/// The indentation of each level in the network.yaml that `init` writes.
const DEFAULT_INDENT: &str = "  ";

/// The list `chaincodes` in network.yaml, without the overrides of values and options.
pub struct WrittenChaincodes {
    pub entries: Vec<YamlNode>,
    /// The spaces before the dash of an entry.
    pub indent: String,
    /// The indented line `chaincodes:`, if the file lacks it.
    pub missing_key: Option<String>,
}

impl WrittenChaincodes {
    /// Reads the list. It is empty if the file is missing or invalid, which [`crate::load`] reports.
    pub fn read(project: &Project) -> Result<Self, Stop> {
        let file = project.network_file();
        let problems = &mut Problems::new();
        let bytes = fabkube_fs::named::read(&project.user_path(&file))?.unwrap_or_default();
        let tree = fabkube_yaml::parse_bytes(&file, &bytes, problems)
            .map(|tree| apply_network_merges(tree, problems));
        let network = tree.as_ref().and_then(|tree| tree.get("network"));
        let list = network.and_then(|network| network.get("chaincodes"));

        let text = String::from_utf8_lossy(&bytes);
        let indent_of = |node: &YamlNode| {
            let line = text.lines().nth(node.place.line()? as usize - 1)?;
            Some(line.chars().take_while(|c| *c == ' ').collect::<String>())
        };
        let key_indent = network
            .and_then(|network| indent_of(&network.entries().first()?.0))
            .unwrap_or_else(|| DEFAULT_INDENT.to_owned());
        let entries = list.map(YamlNode::items).unwrap_or_default().to_vec();
        Ok(Self {
            indent: list
                .filter(|list| !list.items().is_empty())
                .and_then(indent_of)
                .unwrap_or_else(|| key_indent.clone() + DEFAULT_INDENT),
            missing_key: list.is_none().then(|| key_indent + "chaincodes:"),
            entries,
        })
    }

    /// The lines of an unindented `entry` as the file needs them.
    pub fn lines_to_paste(&self, entry: &str) -> impl Iterator<Item = String> {
        let entry_lines = entry.lines().map(|line| self.indent.clone() + line);
        self.missing_key.clone().into_iter().chain(entry_lines)
    }
}
