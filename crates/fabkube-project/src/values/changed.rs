//! Lists the values in which the user's settings differ from the defaults.

use super::{DEFAULTS_SOURCE_NAME, defaults};
use fabkube_diagnostics::{Place, Problems};
use fabkube_yaml::{YamlContent, YamlNode};

/// A scalar or a list that the user has set, and that is neither empty nor the default.
#[derive(Debug)]
pub struct ChangedSetting<'a> {
    /// The domain of the org for which it is set; `None` if it is set for all orgs.
    pub domain: Option<&'a str>,
    /// The hostname of the node for which it is set; `None` if it is set for all nodes.
    pub hostname: Option<&'a str>,
    /// Its section, such as `peer` or `couchdb`. For a node's other settings, it is `nodes`.
    pub section: &'a str,
    /// Its path within the section, such as `["expose", "host"]`.
    pub path_in_section: Vec<&'a str>,
    pub place: &'a Place,
}

impl<'a> ChangedSetting<'a> {
    fn new(path: &[&'a str], place: &'a Place) -> Option<Self> {
        let (domain, path_in_org) = match path {
            ["orgs", domain, rest @ ..] => (Some(*domain), rest),
            _ => (None, path),
        };
        let (hostname, section, keys) = match path_in_org {
            ["nodes", hostname, "couchdb", keys @ ..] => (Some(*hostname), "couchdb", keys),
            ["nodes", hostname, keys @ ..] => (Some(*hostname), "nodes", keys),
            ["custom", ..] | [] => return None,
            [section, keys @ ..] => (None, *section, keys),
        };
        Some(Self {
            domain,
            hostname,
            section,
            path_in_section: keys.to_vec(),
            place,
        })
    }

    /// Whether the setting is at or below a path within its section, such as `expose.gateway`.
    pub fn is_under(&self, path: &str) -> bool {
        self.path_in_section
            .starts_with(&path.split('.').collect::<Vec<_>>())
    }

    /// The text of the setting's default. Only `peer` lists all that the components share.
    fn default_text<'d>(&self, defaults: &'d YamlNode) -> Option<&'d str> {
        [self.section, "peer"].into_iter().find_map(|section| {
            self.path_in_section
                .iter()
                .try_fold(defaults.get(section)?, |node, key| node.get(key))?
                .text()
        })
    }
}

/// The changed settings in a tree that has the defaults and the user's values.
pub(super) fn find(tree: &YamlNode) -> Vec<ChangedSetting<'_>> {
    let mut settings = Vec::new();
    if let Some(defaults) = defaults(&mut Problems::new()) {
        collect_changed_settings(tree, &mut Vec::new(), &defaults, &mut settings);
    }
    settings
}

fn collect_changed_settings<'a>(
    node: &'a YamlNode,
    path: &mut Vec<&'a str>,
    defaults: &YamlNode,
    settings: &mut Vec<ChangedSetting<'a>>,
) {
    for (key, value) in node.entries() {
        path.push(key.text().unwrap_or_default());
        collect_changed_settings(value, path, defaults, settings);
        path.pop();
    }

    let is_empty = match &node.content {
        YamlContent::Scalar(scalar) => scalar.text.is_empty() || node.is_null(),
        YamlContent::Sequence(items) => items.is_empty(),
        // A map is not a setting itself.
        YamlContent::Mapping(_) => return,
    };
    let is_set_by_user = node.place.source_name() != DEFAULTS_SOURCE_NAME;
    if is_empty || !is_set_by_user {
        return;
    }
    let Some(setting) = ChangedSetting::new(path, &node.place) else {
        return;
    };

    let equals_default = node.text().is_some_and(|text| {
        setting
            .default_text(defaults)
            .is_some_and(|default| default.eq_ignore_ascii_case(text))
    });
    if !equals_default {
        settings.push(setting);
    }
}
