//! Merges what two branches have recorded. Git merges lines, so it leaves markers between entries
//! that are only neighbors, and none when a key or a node port ends up in two places.

use super::Lock;
use fabkube_diagnostics::{Code, Place, Problem, Problems, advice, command};
use fabkube_fs::conflict::{ConflictSide, MergeConflict};
use fabkube_yaml::{OrderedMap, Spanned};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// YAML in which a key can be repeated.
#[derive(Deserialize)]
#[serde(untagged)]
enum Tree {
    Map(OrderedMap<Tree>),
    Leaf(Value),
}

/// The values in one version of the file, by the keys that lead to them.
#[derive(Default)]
struct LockRevision {
    label: String,
    values: BTreeMap<Vec<String>, Vec<Value>>,
    has_duplicate_keys: bool,
}

impl LockRevision {
    fn parse(text: &str) -> Option<Self> {
        let tree = serde_yaml::from_str(text).ok()?;
        let mut version = Self::default();
        version.add_tree(Vec::new(), tree);
        Some(version)
    }

    fn from_side(side: ConflictSide) -> Option<Self> {
        Some(Self {
            label: side.label,
            ..Self::parse(&side.text)?
        })
    }

    fn add_tree(&mut self, path: Vec<String>, tree: Tree) {
        match tree {
            Tree::Leaf(Value::Null) => {}
            Tree::Leaf(value) => self.values.entry(path).or_default().push(value),
            Tree::Map(OrderedMap(entries)) => {
                let mut seen_keys = BTreeSet::new();
                for (Spanned { value: key, .. }, subtree) in entries {
                    if !seen_keys.insert(key.clone()) {
                        self.has_duplicate_keys = true;
                    }
                    let mut child_path = path.clone();
                    child_path.push(key);
                    self.add_tree(child_path, subtree);
                }
            }
        }
    }

    fn values_at(&self, path: &[&str]) -> &[Value] {
        let path: Vec<_> = path.iter().map(|&key| key.to_owned()).collect();
        self.values.get(&path).map_or(&[], Vec::as_slice)
    }
}

/// A lock file that git has not merged properly.
pub(super) struct Merge {
    /// Our side and their side of the conflict; only one if the file has no markers.
    sides: Vec<LockRevision>,
    base: Option<LockRevision>,
    /// The lock file, at its first conflict marker if it has one.
    pub place: Place,
}

impl Merge {
    /// Finds the traces of a merge in the text of a lock file: conflict markers, repeated keys or
    /// repeated node ports. `None` if there are none, or if a side is damaged.
    pub(super) fn find(text: &str, lock: &Lock, place: &Place) -> Option<Self> {
        if let Some(conflict) = MergeConflict::find(text.as_bytes()) {
            return Self::from_conflict(conflict, place);
        }

        // Even without markers, a merge can have combined lines that contradict each other.
        let merged_revision = LockRevision::parse(text)?;
        let is_contradictory = merged_revision.has_duplicate_keys || has_duplicate_ports(lock);
        is_contradictory.then(|| Self {
            sides: vec![merged_revision],
            base: None,
            place: place.clone(),
        })
    }

    fn from_conflict(conflict: MergeConflict, place: &Place) -> Option<Self> {
        let our_side = LockRevision::from_side(conflict.ours)?;
        let their_side = LockRevision::from_side(conflict.theirs)?;
        Some(Self {
            sides: vec![our_side, their_side],
            base: conflict.base.as_deref().and_then(LockRevision::parse),
            place: place.with_line(conflict.line),
        })
    }

    /// Combines everything that the sides have recorded, and reports where they disagree; `None` if
    /// the result is not a lock file. What one side has removed from the network stays, and the run
    /// removes it as after any edit.
    pub(super) fn resolve(&self, problems: &mut Problems) -> Option<Lock> {
        let paths: BTreeSet<_> = self
            .sides
            .iter()
            .flat_map(|side| side.values.keys())
            .collect();

        let mut merged_json = json!({});
        for path in paths {
            let path: Vec<_> = path.iter().map(String::as_str).collect();
            if let Some(value) = self.merge_value_at(&path, problems) {
                *get_or_insert_at(&mut merged_json, &path)? = value;
            }
        }

        let mut lock = Lock::deserialize(merged_json).ok()?;
        self.release_duplicate_ports(&mut lock, problems);
        self.let_pins_win(&mut lock);
        lock.has_conflicts_on_disk = true;
        Some(lock)
    }

    /// Pins all blocks if one side has, and lists the drafts that have lost as replaced.
    fn let_pins_win(&self, lock: &mut Lock) {
        if lock
            .channels
            .keys()
            .all(|name| self.pinned_blocks(name).is_empty())
        {
            return;
        }
        lock.pin_blocks();
        for (name, entry) in &lock.channels {
            for value in self.distinct_values_at(&["channels", name, "block"]) {
                let hash = value.as_str().unwrap_or_default().to_owned();
                if hash != entry.block_hash && !lock.replaced_blocks.contains(&hash) {
                    lock.replaced_blocks.push(hash);
                }
            }
        }
    }

    /// The fingerprints of a channel's genesis block on the sides that have pinned it.
    fn pinned_blocks(&self, channel: &str) -> Vec<&Value> {
        distinct_values(
            self.sides
                .iter()
                .filter(|side| side.values_at(&["channels", channel, "draft"]).is_empty())
                .flat_map(|side| side.values_at(&["channels", channel, "block"])),
        )
    }

    fn distinct_values_at(&self, path: &[&str]) -> Vec<&Value> {
        distinct_values(self.sides.iter().flat_map(|side| side.values_at(path)))
    }

    fn distinct_list_items_at(&self, path: &[&str]) -> Vec<&Value> {
        distinct_values(
            self.distinct_values_at(path)
                .into_iter()
                .filter_map(Value::as_array)
                .flatten(),
        )
    }

    fn merge_value_at(&self, path: &[&str], problems: &mut Problems) -> Option<Value> {
        let mut values = self.distinct_values_at(path);
        // Only the lock file records that a replaced CA or an external node was removed, so a
        // removal on one side wins. An old CA must not be trusted again.
        let is_missing_on_one_side = self
            .sides
            .iter()
            .any(|side| side.values_at(path).is_empty());
        if is_missing_on_one_side && let ["replacing" | "externalNodes", org, ..] = path {
            let lists_former_cas = matches!(path, ["replacing", .., "former"]);
            match &self.base {
                Some(base) => {
                    let base_values = base.values_at(path);
                    values.retain(|value| !base_values.contains(value));
                }
                None if lists_former_cas => {
                    problems.push(self.unknown_rotation_stage_problem(org));
                }
                None => {}
            }
        }

        // A draft that has replaced a block yields to it, if the other side has pinned that block.
        if let ["channels", channel, "block"] = path
            && let [pinned_block] = self.pinned_blocks(channel)[..]
            && self
                .distinct_list_items_at(&["replacedBlocks"])
                .contains(&pinned_block)
        {
            return Some(pinned_block.clone());
        }

        // An org's databases are one value, which a later import replaces.
        let is_list = values.first()?.is_array() && !matches!(path, ["externalDatabases", ..]);
        if is_list {
            let items = self.distinct_list_items_at(path);
            return Some(items.into_iter().cloned().collect());
        }

        let has_current_value = values.iter().any(|value| !self.is_outdated(path, value));
        if has_current_value {
            values.retain(|value| !self.is_outdated(path, value));
        }

        let sides_disagree = values.len() > 1;
        if sides_disagree {
            match path {
                // The next two arms report nothing: their entries are recomputed from other files,
                // where a real disagreement causes its own merge conflict.
                [
                    "network" | "deployed" | "chaincodes" | "editsSinceGenesis" | "stateDatabases",
                    ..,
                ]
                | ["orgs", _, "admins", _] => {}
                ["immutable", _] | ["orgs", _, "admin"] => return None,
                _ => problems.push(self.disagreement_problem(path, &values)),
            }
        }
        values.into_iter().next().cloned()
    }

    /// Whether a value is an old one, so that a different value from the other side wins: it is a
    /// replaced key, or the merge base has it.
    fn is_outdated(&self, path: &[&str], value: &Value) -> bool {
        if let ["orgs", org, ..] = path {
            let retired_key_paths = [["orgs", org, "replaced"], ["replacing", org, "former"]];
            let is_retired_key = retired_key_paths
                .iter()
                .any(|list_path| self.distinct_list_items_at(list_path).contains(&value));
            if is_retired_key {
                return true;
            }
        }
        self.base
            .as_ref()
            .is_some_and(|base| base.values_at(path).contains(value))
    }

    fn unknown_rotation_stage_problem(&self, org: &str) -> Problem {
        let message = format!(
            "merge conflict: one side has either begun or finished replacing a CA of `{org}`"
        );
        Problem::new(Code::MergeSidesDisagree, message)
            .at(&self.place)
            .help(advice!(
                "run `git checkout --conflict=diff3 fabkube.lock`, which adds what both sides \
                 began with, and then {}",
                command::fabkube("render")
            ))
    }

    fn disagreement_problem(&self, path: &[&str], values: &[&Value]) -> Problem {
        let disagreement = match path {
            ["orgs", org, "ca"] => format!("two CAs for `{org}`"),
            ["orgs", org, "tlsca"] => format!("two TLS CAs for `{org}`"),
            ["orgs", _, _, node] => format!("two keys for `{node}`"),
            ["channels", name, _] => format!("two genesis blocks for channel `{name}`"),
            _ => format!("two values for `{}`", path.join(".")),
        };

        let restore_step = match self.path_to_restore(path) {
            Some(path_to_restore) => format!(
                "in the folder of fabkube.lock, run `git restore -SW --source BRANCH {}` with its \
                 branch, ",
                command::shell_quoted_path(path_to_restore)
            ),
            None => String::new(),
        };

        let value_descriptions: Vec<_> = values
            .iter()
            .map(|value| self.describe_value(path, value))
            .collect();
        let mut message = format!(
            "merge conflict: {disagreement}: {}",
            value_descriptions.join(" and ")
        );
        if let ["channels", channel, "block"] = path {
            match self.pinned_blocks(channel)[..] {
                [] => message += "; if neither draft is deployed, keep either",
                [block] => {
                    message += &format!("; only {} is pinned", self.describe_value(path, block));
                }
                _ => {}
            }
        }
        Problem::new(Code::MergeSidesDisagree, message)
            .at(&self.place)
            .help(advice!(
                "keep the one that is deployed: {restore_step}delete only the line with the other \
                 value from fabkube.lock, and run {}",
                command::fabkube("render")
            ))
    }

    /// The file or folder from which the value at `lock_path` was recorded.
    fn path_to_restore(&self, lock_path: &[&str]) -> Option<String> {
        let is_system_channel = |name: &str| {
            self.distinct_values_at(&["systemChannel"])
                .iter()
                .any(|value| value.as_str() == Some(name))
        };
        match lock_path {
            ["orgs", org, "ca" | "tlsca"] => Some(format!("crypto-config/{org}")),
            ["orgs", _, "roles", _] => None,
            ["orgs", org, "consenters" | "signers", orderer]
                if org.starts_with("peerOrganizations/") =>
            {
                Some(format!("crypto-config/{org}/*/{orderer}"))
            }
            ["orgs", org, _key_kind, orderer] => {
                Some(format!("crypto-config/{org}/orderers/{orderer}"))
            }
            ["channels", name, _] if is_system_channel(name) => {
                Some("channel-artifacts/genesis.block".to_owned())
            }
            ["channels", name, _] => Some(format!("channel-artifacts/{name}.block")),
            _ => None,
        }
    }

    fn describe_value(&self, path: &[&str], value: &Value) -> String {
        let text = value
            .as_str()
            .map_or_else(|| value.to_string(), str::to_owned);
        let sides_with_value: Vec<_> = self
            .sides
            .iter()
            .filter(|side| side.values_at(path).contains(value))
            .collect();
        match sides_with_value.as_slice() {
            [side] if !side.label.is_empty() => format!("`{text}` in `{}`", side.label),
            _ => format!("`{text}`"),
        }
    }

    /// Leaves each port to one owner, and prefers the side that is merged into. The others get new
    /// ports like new nodes.
    fn release_duplicate_ports(&self, lock: &mut Lock, problems: &mut Problems) {
        let mut first_owner_by_port = BTreeMap::new();
        for (node_folder, listener) in self.listeners_with_node_ports() {
            let Some(ports) = lock.node_ports.get_mut(node_folder) else {
                continue;
            };
            let Some(&port) = ports.get(listener) else {
                continue;
            };
            let (owner_folder, owner_listener) = *first_owner_by_port
                .entry(port)
                .or_insert((node_folder, listener));
            let is_first_owner = owner_folder == node_folder && owner_listener == listener;
            if is_first_owner {
                continue;
            }

            ports.remove(listener);
            let message = format!(
                "both sides of a merge have assigned node port {port}: `{owner_folder}` keeps it, \
                 and `{node_folder}` gets another"
            );
            let help = "if the second is already deployed with this port, swap their ports in \
                        fabkube.lock, and render again";
            problems.report_at(Code::PortAssignedTwice, &self.place, message, help);
        }
        lock.node_ports.retain(|_, ports| !ports.is_empty());
    }

    /// The node's folder and the listener of each entry in `nodePorts`, with our side first.
    fn listeners_with_node_ports(&self) -> impl Iterator<Item = (&String, &String)> {
        self.sides
            .iter()
            .flat_map(|side| side.values.keys())
            .filter_map(|path| match path.as_slice() {
                [section, node_folder, listener] if section == "nodePorts" => {
                    Some((node_folder, listener))
                }
                _ => None,
            })
    }
}

/// Whether a node port has two owners.
pub(super) fn has_duplicate_ports(lock: &Lock) -> bool {
    let mut seen_ports = BTreeSet::new();
    lock.node_ports
        .values()
        .flat_map(BTreeMap::values)
        .any(|port| !seen_ports.insert(port))
}

fn distinct_values<'a>(values: impl Iterator<Item = &'a Value>) -> Vec<&'a Value> {
    let mut seen_values = BTreeSet::new();
    values
        .filter(|value| seen_values.insert(value.to_string()))
        .collect()
}

/// The value at a path of keys. Missing objects are added; `None` if another value is in the way.
fn get_or_insert_at<'a>(root: &'a mut Value, path: &[&str]) -> Option<&'a mut Value> {
    path.iter().try_fold(root, |parent, &key| {
        let entries = parent.as_object_mut()?;
        Some(entries.entry(key).or_insert_with(|| json!({})))
    })
}
