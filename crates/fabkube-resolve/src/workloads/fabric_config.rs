//! The user's own settings for core.yaml and orderer.yaml. Each key is checked against fabkube's
//! own settings, and against the keys of the Fabric version (`config_keys`). `config_values` has
//! the rule for values.

use crate::context::Context;
use fabkube_diagnostics::{Code, Place, Problem, closest_match};
use fabkube_network::fabric::config_keys::{ConfigKeys, KeyMatch};
use fabkube_network::fabric::config_values::variable_name;
use fabkube_network::{EnvVar, FabricVersion, Role, managed};
use fabkube_yaml::{FreeForm, FreeMap, Value};

/// The settings of a node, in both forms that Fabric reads.
pub(super) struct NodeConfig {
    /// The user's part of core.yaml or orderer.yaml.
    pub config: Value,
    /// The environment variables that fabkube sets, without those that the user's file overrides.
    pub env: Vec<EnvVar>,
}

/// Checks the user's part of core.yaml or orderer.yaml, and reports unknown and reserved keys.
/// Returns it with `managed_env`, minus the variables that it may override and does. `version` is
/// that of the node's image.
pub(super) fn resolve(
    cx: &Context<'_>,
    user_config: &FreeMap,
    role: Role,
    version: FabricVersion,
    managed_env: Vec<EnvVar>,
) -> NodeConfig {
    // Most nodes have no `config`, so avoid loading the long list of valid keys for them.
    if user_config.is_empty() {
        return NodeConfig {
            config: user_config.to_value(),
            env: managed_env,
        };
    }

    let mut checker = Checker {
        role,
        version,
        valid_keys: ConfigKeys::for_role(role, version),
        managed_env,
        cx,
    };
    let mut path = Vec::new();
    // `check_map` also drops the managed variables that would override the user's settings.
    checker.check_map(&mut path, user_config);
    NodeConfig {
        config: user_config.to_value(),
        env: checker.managed_env,
    }
}

struct Checker<'a> {
    role: Role,
    version: FabricVersion,
    /// The valid keys of the node's file; `None` if they are not known for this Fabric version.
    valid_keys: Option<ConfigKeys>,
    managed_env: Vec<EnvVar>,
    cx: &'a Context<'a>,
}

impl Checker<'_> {
    fn file_name(&self) -> &'static str {
        match self.role {
            Role::Peer => "core.yaml",
            Role::Orderer => "orderer.yaml",
        }
    }

    fn check_map<'v>(&mut self, path: &mut Vec<&'v str>, map: &'v FreeMap) {
        for (key, value) in map.iter() {
            path.push(&key.value);
            self.check_entry(path, &key.place, value);
            path.pop();
        }
    }

    fn check_entry<'v>(&mut self, path: &mut Vec<&'v str>, place: &Place, value: &'v FreeForm) {
        let env_var_name = variable_name(self.role, path);
        if managed::is_overridable(&env_var_name) {
            self.check_value(path, place, value);
            // Drop fabkube's variable, which would override the user's value in the config file.
            self.managed_env
                .retain(|env_var| env_var.name != env_var_name);
            return;
        }

        let remedy = managed::remedy_for_variable(&env_var_name, &self.managed_env)
            .or_else(|| managed::remedy_for_secret(&env_var_name));
        if let Some(remedy) = remedy {
            let message = format!(
                "`{}` of {} cannot be set here",
                path.join("."),
                self.file_name()
            );
            self.cx
                .report_at(Code::ManagedSetting, place, message, remedy);
            return;
        }

        let Some(valid_keys) = &self.valid_keys else {
            // Without a list of valid keys, only managed settings can be reported.
            if let FreeForm::Map(section) = value {
                self.check_map(path, section);
            }
            return;
        };
        match (valid_keys.look_up(path), value) {
            (KeyMatch::Unknown, _) => self.report_unknown_key(path, place),
            (KeyMatch::Section, FreeForm::Map(section)) => self.check_map(path, section),
            (KeyMatch::Key, _) => self.check_value(path, place, value),
            (KeyMatch::Section, FreeForm::Null) => {}
            (KeyMatch::Section, _) => {
                let message = format!(
                    "`{}` must be a map, because it is a section of {}",
                    path.join("."),
                    self.file_name()
                );
                let help = format!(
                    "write a map with keys such as `{}`",
                    self.settable_keys(path).join("`, `")
                );
                self.cx.report_at(Code::WrongType, place, message, help);
            }
        }
    }

    fn check_value(&self, path: &[&str], place: &Place, value: &FreeForm) {
        if let Some(value_type) = self
            .valid_keys
            .as_ref()
            .and_then(|keys| keys.value_type(path))
            && *value != FreeForm::Null
            && !value
                .scalar_text()
                .is_some_and(|text| value_type.accepts(&text))
        {
            self.cx
                .report(value_type.problem(&path.join(".")).at(place));
        }
    }

    fn is_settable(&self, path: &[&str]) -> bool {
        managed::remedy_for_variable(&variable_name(self.role, path), &self.managed_env).is_none()
    }

    /// The keys of a section that users may set.
    fn settable_keys(&self, section: &[&str]) -> Vec<&'static str> {
        self.valid_keys
            .iter()
            .flat_map(|keys| keys.names_in_section(section))
            .filter(|name| self.is_settable(&[section, &[*name]].concat()))
            .collect()
    }

    /// Reports an unknown key. Peers ignore it, but orderers do not start (`ErrorUnused` in
    /// Fabric's viperutil).
    fn report_unknown_key(&mut self, path: &[&str], place: &Place) {
        let Some(valid_keys) = &self.valid_keys else {
            return;
        };
        let Some((unknown_key, section)) = path.split_last() else {
            return;
        };

        let file = self.file_name();
        let version = self.version;
        let dotted_path = path.join(".");
        let message = format!("unknown key `{dotted_path}` for {file} of Fabric {version}");

        let keys_including_managed = valid_keys.names_in_section(section);
        let settable_keys = self.settable_keys(section);
        let patch_with_key = version.newest_known_patch().filter(|newest| {
            ConfigKeys::for_role(self.role, *newest)
                .is_some_and(|keys| keys.look_up(path) != KeyMatch::Unknown)
        });
        let mut help = if let Some(patch) = patch_with_key {
            format!("remove it, or use Fabric {patch}, in `fabric.version` and in the image's tag")
        } else if unknown_key.contains('.') {
            let nested_keys = unknown_key.replace('.', ": {");
            let closing_braces = "}".repeat(unknown_key.matches('.').count());
            format!("write nested maps: `{nested_keys}: …{closing_braces}`")
        } else if let Some(name) = closest_match(unknown_key, &settable_keys) {
            format!("did you mean `{name}`?")
        } else if let Some(managed_key) = closest_match(unknown_key, &keys_including_managed) {
            let managed_path = [section, &[managed_key]].concat();
            let variable = variable_name(self.role, &managed_path);
            let remedy =
                managed::remedy_for_variable(&variable, &self.managed_env).unwrap_or_default();
            format!("if you mean `{managed_key}`, {remedy}")
        } else if let Some(path_elsewhere) = valid_keys.path_ending_with(unknown_key)
            && self.is_settable(&path_elsewhere.split('.').collect::<Vec<_>>())
        {
            format!("did you mean `{path_elsewhere}`?")
        } else {
            format!("the keys here are `{}`", settable_keys.join("`, `"))
        };

        let problem = match self.role {
            Role::Peer => Problem::new(Code::UnknownCoreKey, message),
            Role::Orderer if version.fallback_for_unknown_patch().is_some() => {
                let code = Code::KeyOfNewerPatch;
                help += &format!(
                    "\nif this release has the key, add `{code}` to `allow` in values.yaml"
                );
                Problem::new(code, format!("{message}, which is newer than this fabkube"))
            }
            Role::Orderer => Problem::new(
                Code::UnknownOrdererKey,
                format!("{message}, so orderers would not start"),
            ),
        };
        self.cx.report(problem.at(place).help(help));
    }
}
