//! The JSON Schema of values.yaml: keys and types from the `Settings` struct, defaults and comments
//! from the embedded file. It uses draft 7, which most editors support.

use crate::network_file::NetworkFile;
use crate::network_overrides::is_named_list;
use crate::values::{self, DEFAULT_VALUES_YAML, Settings};
use fabkube_diagnostics::Problems;
use fabkube_yaml::{Dialect, FreeForm, Shape, YamlContent, YamlNode};
use serde_json::{Map, Value, json};
use std::cell::RefCell;
use std::collections::BTreeMap;

/// How Kubernetes and Fabric spell some of the choices. fabkube ignores case, but a schema cannot.
const UPSTREAM_SPELLINGS: &[&str] = &[
    "CouchDB",
    "LevelDB",
    "NodePort",
    "LoadBalancer",
    "Ingress",
    "TLSRoute",
    "None",
    "DEBUG",
    "INFO",
    "WARNING",
    "ERROR",
];

/// Generates the JSON Schema for editors: the settings of [`schema`], the keys of network.yaml that
/// a values file can override, and the keys that hold anchors.
pub fn values_file_schema() -> Result<Value, String> {
    let mut file_schema = schema()?;
    file_schema["patternProperties"] = json!({"^x-": {}});
    add_network_properties(
        &mut file_schema,
        &schema_of(&fabkube_yaml::shape_of::<NetworkFile>()?)?,
    );
    Ok(file_schema)
}

/// Adds the keys of network.yaml to the schema of the same section in values.yaml.
fn add_network_properties(section: &mut Value, network_section: &Value) {
    let Some(network_properties) = network_section["properties"].as_object() else {
        return;
    };

    for (key, network_property) in network_properties {
        let property = &mut section["properties"][key];
        let is_new = property.is_null();
        if is_new {
            property.clone_from(network_property);
            property["description"] = json!(format!("Overrides `{key}` of network.yaml."));
        } else {
            add_network_properties(property, network_property);
        }
    }
}

/// Extends the schema of a list in network.yaml with its shorthand, and with entries by name.
fn allow_entries_by_name(list: &mut Value, key: &str) {
    let entry = list["items"].clone();
    list["additionalProperties"] = entry;
    list["type"] = if key == "collections" {
        json!(["object", "array", "string", "null"])
    } else {
        json!(["object", "array", "null"])
    };
    if key == "channels" {
        list["items"]["type"] = json!(["object", "string"]);
    }
}

/// Generates the JSON Schema of the settings. An error means a mistake in the embedded defaults,
/// never in the user's file.
pub fn schema() -> Result<Value, String> {
    schema_of(&fabkube_yaml::shape_of::<Settings>()?)
}

fn schema_of(shape: &Shape) -> Result<Value, String> {
    let mut problems = Problems::new();
    let defaults = values::defaults(&mut problems).ok_or("the defaults are not valid YAML")?;
    let writer = SchemaWriter {
        comments: Comments::new(DEFAULT_VALUES_YAML),
        defaults_tree: defaults.apply_merges(Dialect::Strict, &mut problems),
        problems: RefCell::new(problems),
    };
    let levels = DefaultLevels {
        this_level: Some(&writer.defaults_tree),
        fallback_levels: Vec::new(),
    };

    let root_path = "";
    let mut schema = writer.schema(shape, root_path, &levels);
    schema["$schema"] = json!("http://json-schema.org/draft-07/schema#");
    schema["title"] = json!("fabkube's values.yaml");

    match writer.problems.into_inner().iter().next() {
        Some(problem) => Err(problem.to_string()),
        None => Ok(schema),
    }
}

/// A value in the embedded file, and the same setting on other levels.
struct DefaultLevels<'n> {
    this_level: Option<&'n YamlNode>,
    fallback_levels: Vec<&'n YamlNode>,
}

impl<'n> DefaultLevels<'n> {
    fn nodes(&self) -> impl Iterator<Item = &'n YamlNode> {
        self.this_level.iter().chain(&self.fallback_levels).copied()
    }

    fn child(&self, key: &str) -> DefaultLevels<'n> {
        let other_levels = self
            .fallback_levels
            .iter()
            .filter_map(|level| level.get(key))
            .collect();
        DefaultLevels {
            this_level: self.this_level.and_then(|node| node.get(key)),
            fallback_levels: other_levels,
        }
    }
}

struct SchemaWriter {
    comments: Comments,
    defaults_tree: YamlNode,
    /// Problems in the embedded file.
    problems: RefCell<Problems>,
}

impl SchemaWriter {
    fn schema(&self, shape: &Shape, path: &str, default_levels: &DefaultLevels<'_>) -> Value {
        match shape {
            Shape::Any => json!({}),
            // A text setting also accepts values that YAML reads as numbers or booleans.
            Shape::Text => json!({"type": ["string", "number", "boolean", "null"]}),
            Shape::Choice(names) => {
                // Allow null, which is also how YAML reads a key without a value.
                let other_spellings = UPSTREAM_SPELLINGS.iter().filter(|spelling| {
                    !names.contains(spelling)
                        && names.iter().any(|name| name.eq_ignore_ascii_case(spelling))
                });
                let values = names
                    .iter()
                    .chain(other_spellings)
                    .map(|name| json!(name))
                    .chain([Value::Null]);
                json!({"enum": values.collect::<Vec<_>>()})
            }
            Shape::Bool => json!({"type": ["boolean", "null"]}),
            Shape::Number => json!({"type": ["integer", "null"]}),
            Shape::List(item_shape) => json!({
                "type": ["array", "null"],
                "items": self.schema(item_shape, path, &self.default_levels_for_items(path)),
            }),
            Shape::Map(value_shape) => {
                let value_defaults = self.default_levels_for_items(path);
                json!({
                    "type": ["object", "null"],
                    "additionalProperties": self.schema(value_shape, path, &value_defaults),
                })
            }
            Shape::Struct(fields) => {
                let properties = fields.iter().map(|(key, field_shape)| {
                    let schema = self.property_schema(key, field_shape, path, default_levels);
                    ((*key).to_owned(), schema)
                });
                json!({
                    "type": ["object", "null"],
                    "properties": properties.collect::<Map<String, Value>>(),
                    "additionalProperties": false,
                })
            }
        }
    }

    fn property_schema(
        &self,
        key: &str,
        shape: &Shape,
        parent_path: &str,
        levels: &DefaultLevels<'_>,
    ) -> Value {
        let mut child_levels = levels.child(key);
        if falls_back_to_general_sections(parent_path, key) {
            // If a component has no comment for a setting, use the one in `defaults` or `peer`.
            let fallback_sections = ["defaults", "peer"]
                .into_iter()
                .filter_map(|section| self.defaults_tree.get(section));
            child_levels.fallback_levels.extend(fallback_sections);
        }

        let path = if parent_path.is_empty() {
            key.to_owned()
        } else {
            format!("{parent_path}.{key}")
        };
        let mut schema = self.schema(shape, &path, &child_levels);
        if path.starts_with("network.") && is_named_list(key) {
            allow_entries_by_name(&mut schema, key);
        }

        let description = self
            .comment_in_defaults(key, levels)
            .or_else(|| org_setting_description(&path));
        if let Some(description) = description {
            schema["description"] = json!(description);
        }

        // An enum must also accept inherited defaults that it does not list, such as `""`.
        let inherited_defaults: Vec<Value> = child_levels
            .nodes()
            .filter_map(|node| self.default_value(shape, node))
            .collect();
        add_enum_values(&mut schema, inherited_defaults);

        if let Some(default) = child_levels
            .this_level
            .and_then(|node| self.default_value(shape, node))
        {
            schema["default"] = default;
        }
        schema
    }

    /// The comment above a key in the default values, where the key may be commented out.
    fn comment_in_defaults(&self, key: &str, levels: &DefaultLevels<'_>) -> Option<&str> {
        levels
            .nodes()
            .find_map(|level| self.comments.for_key(level, key))
            .or_else(|| self.comments.by_commented_out_key.get(key))
            .map(String::as_str)
    }

    /// The levels that describe the items of the list or map at `path`. An org has the settings of
    /// the whole file, and a node has the settings of its component.
    fn default_levels_for_items(&self, path: &str) -> DefaultLevels<'_> {
        let fallback_levels = match path {
            "orgs" => vec![&self.defaults_tree],
            "orgs.nodes" => ["peer", "orderer", "defaults"]
                .iter()
                .filter_map(|component| self.defaults_tree.get(component))
                .chain([&self.defaults_tree])
                .collect(),
            _ => Vec::new(),
        };
        DefaultLevels {
            this_level: None,
            fallback_levels,
        }
    }

    /// The default of a setting: its value in the embedded file. `None` for a struct, because only
    /// its fields have defaults.
    fn default_value(&self, shape: &Shape, node: &YamlNode) -> Option<Value> {
        match shape {
            Shape::Struct(_) => None,
            Shape::Text | Shape::Choice(_) => node.text().map(Value::from),
            Shape::Any | Shape::Bool | Shape::Number | Shape::List(_) | Shape::Map(_) => {
                let problems = &mut self.problems.borrow_mut();
                let value: FreeForm = fabkube_yaml::read(node, crate::STRICT, problems)?;
                serde_json::to_value(value.to_value()).ok()
            }
        }
    }
}

/// The description of a setting that only orgs have. The embedded file has no org, and so no
/// comment for it.
fn org_setting_description(path: &str) -> Option<&'static str> {
    match path {
        "orgs.name" => Some(
            "The prefix for the names of the org's objects. Empty: its Name in \
             crypto-config.yaml, adapted to the rules of Kubernetes.",
        ),
        "orgs.nodes" => Some("Settings for single nodes, by hostname."),
        "orgs.nodes.role" => Some(
            "`orderer` or `peer`, for a node under `PeerOrgs`. Empty: an orderer if configtx.yaml \
             names it as one, or else a peer.",
        ),
        "orgs.users" => Some("Named users: `alice` gets keys as `alice@<Domain>`."),
        "orgs.users.role" => Some("`client` (the default), or `admin` for another administrator."),
        "orgs.users.secretNamespace" => Some(
            "The namespace in which an application gets the user's keys, in the Secret \
             `<org>-user-<name>`.",
        ),
        "orgs.users.attributes" => {
            Some("Texts in the user's certificate, for access control in chaincodes.")
        }
        _ => None,
    }
}

/// Whether the key is a section or a nested component, whose settings `defaults` and `peer` may
/// describe.
fn falls_back_to_general_sections(parent_path: &str, key: &str) -> bool {
    let is_top_level_section = parent_path.is_empty();
    let is_org_section = parent_path == "orgs";
    let is_nested_component = matches!(
        (parent_path, key),
        ("orgs.nodes", "couchdb") | ("chaincode" | "orgs.chaincode", "dind" | "k8s")
    );
    is_top_level_section || is_org_section || is_nested_component
}

/// Adds the missing values to the schema's `enum`, if it has one.
fn add_enum_values(schema: &mut Value, values: Vec<Value>) {
    let Some(enum_values) = schema.get_mut("enum").and_then(Value::as_array_mut) else {
        return;
    };
    for value in values {
        if !enum_values.contains(&value) {
            enum_values.push(value);
        }
    }
}

/// The comments of the embedded file.
#[derive(Default)]
struct Comments {
    /// The comment above each key, by the key's line number and name.
    by_line_and_key: BTreeMap<(u32, String), String>,
    /// The comment above each key that is commented out, by the key's name.
    by_commented_out_key: BTreeMap<String, String>,
}

impl Comments {
    fn new(text: &str) -> Self {
        let mut comments = Self::default();
        let mut pending_comment = String::new();
        for (line_number, line) in (1..).zip(text.lines()) {
            let line = line.trim_start();
            let comment_line = line.strip_prefix('#');
            let key_in_comment = comment_line.and_then(commented_out_key);
            if let Some(comment_line) = comment_line
                && key_in_comment.is_none()
            {
                append_comment_line(&mut pending_comment, comment_line);
                continue;
            }

            // Any other line ends the comment, which then describes the key on that line.
            let comment = std::mem::take(&mut pending_comment);
            if comment.is_empty() {
                continue;
            }
            if let Some(key) = key_in_comment {
                comments
                    .by_commented_out_key
                    .entry(key.to_owned())
                    .or_insert(comment);
            } else if let Some((key, _)) = line.split_once(':') {
                comments
                    .by_line_and_key
                    .insert((line_number, key.to_owned()), comment);
            }
        }
        comments
    }

    /// The comment above a key.
    fn for_key(&self, level: &YamlNode, key: &str) -> Option<&String> {
        let YamlContent::Mapping(entries) = &level.content else {
            return None;
        };
        let (name, _) = entries.iter().find(|(name, _)| name.text() == Some(key))?;
        self.by_line_and_key
            .get(&(name.place.line()?, key.to_owned()))
    }
}

/// The key in a comment that is a commented-out setting, such as `# tolerations: []`.
fn commented_out_key(comment: &str) -> Option<&str> {
    let (key, value) = comment.strip_prefix(' ')?.split_once(": ")?;
    let is_key = key.starts_with(|c: char| c.is_ascii_lowercase())
        && key.chars().all(|c| c.is_ascii_alphanumeric());
    (is_key && value.starts_with(['[', '{'])).then_some(key)
}

/// Appends a line of a comment to `text`: after a space, or on a new line if it is an indented
/// example.
fn append_comment_line(text: &mut String, line: &str) {
    let is_example = line.starts_with("   ");
    if !text.is_empty() {
        text.push(if is_example { '\n' } else { ' ' });
    }
    text.push_str(if is_example { line } else { line.trim() });
}
