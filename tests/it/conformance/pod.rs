//! Lays out a StatefulSet's pod in a directory: its volumes, environment and command, taken only
//! from the manifests. Unlike in a cluster, mount paths are local directories and `0.0.0.0` becomes
//! the pod's loopback address.

use super::manifests::{Manifests, name_of};
use super::process::{Access, Invocation};
use crate::support::objects::{
    Container, DownwardAPIVolumeSource, EnvVar, IntOrString, KeyToPath, PodSpec, Probe,
    StatefulSet, Volume, VolumeMount,
};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

pub struct Pod {
    /// The name of its StatefulSet.
    pub name: String,
    pub labels: BTreeMap<String, String>,
    pub ip: Ipv4Addr,
    /// Init containers and sidecars that are not run.
    pub left_out: Vec<Container>,
    pub env: BTreeMap<String, String>,
    /// The client certificate and key for scraping metrics; `None` if the port has no TLS.
    pub metrics_client: Option<(PathBuf, PathBuf)>,
    container: Container,
    command: Vec<String>,
    mounts: Vec<Mount>,
    working_dir: PathBuf,
}

/// A mounted volume, or a single file from one.
struct Mount {
    /// The path in the container.
    path: String,
    /// The local path.
    folder: PathBuf,
    access: Access,
    items: Option<Vec<KeyToPath>>,
}

impl Pod {
    /// Lays out a pod in its own directory.
    pub fn lay_out(set: &StatefulSet, manifests: &Manifests, ip: Ipv4Addr, folder: &Path) -> Self {
        let name = name_of(set).to_owned();
        let spec = set.spec.as_ref().expect("a StatefulSet has a spec");
        let template = spec.template.spec.clone().expect("a StatefulSet has pods");
        let metadata = spec.template.metadata.clone().unwrap_or_default();
        let labels = metadata.labels.unwrap_or_default();
        let selected = spec
            .selector
            .match_labels
            .iter()
            .flatten()
            .all(|(key, value)| labels.get(key) == Some(value));
        assert!(
            selected,
            "the StatefulSet {name} does not select its own pods"
        );
        let [container] = template.containers.as_slice() else {
            panic!("{name} must have exactly one container")
        };
        let container = container.clone();
        let claims: Vec<&str> = spec
            .volume_claim_templates
            .iter()
            .flatten()
            .map(name_of)
            .collect();
        let annotations = metadata.annotations.unwrap_or_default();
        let volumes = Volumes {
            manifests,
            template: &template,
            annotations,
            claims: &claims,
            folder: folder.join("volumes"),
        };
        let mounts: Vec<Mount> = container
            .volume_mounts
            .iter()
            .flatten()
            // All pods share one hosts file.
            .filter(|mount| mount.mount_path != "/etc/hosts")
            .map(|mount| volumes.mount(mount))
            .collect();
        for (outer, inner) in mounts
            .iter()
            .flat_map(|a| mounts.iter().map(move |b| (a, b)))
        {
            assert!(
                !inner.path.starts_with(&format!("{}/", outer.path)),
                "{name} mounts {} inside {}",
                inner.path,
                outer.path
            );
        }
        let mut command: Vec<_> = container
            .command
            .iter()
            .chain(&container.args)
            .flatten()
            .cloned()
            .collect();
        // Outside a container, killing the shell around an orderer would leave the orderer running.
        if container.name == "orderer" {
            command = vec!["orderer".to_owned()];
        }
        let mut pod = Self {
            command,
            left_out: template
                .init_containers
                .iter()
                .flatten()
                .filter(|container| container.name != "hosts")
                .cloned()
                .collect(),
            env: BTreeMap::new(),
            metrics_client: None,
            working_dir: folder.join("working-dir"),
            name,
            labels,
            ip,
            container,
            mounts,
        };
        std::fs::create_dir_all(&pod.working_dir).unwrap();
        pod.env = pod.environment(manifests);
        if pod
            .env
            .keys()
            .any(|name| name.ends_with("_OPERATIONS_TLS_ENABLED"))
        {
            let client = folder.join("metrics-client");
            let secret = manifests.secret(&format!("{}-prometheus", pod.label("org")));
            write_files(&secret, None, None, &client);
            pod.metrics_client = Some((client.join("tls.crt"), client.join("tls.key")));
        }
        pod.command = pod.command.iter().map(|word| pod.rewritten(word)).collect();
        pod.rewrite_config_files(&volumes);
        pod
    }

    /// Runs an init container's command locally, replacing the image path `in_image` with `here`.
    pub fn initialize(&mut self, name: &str, in_image: &str, here: &Path) {
        let at = self
            .left_out
            .iter()
            .position(|container| container.name == name);
        let container = self
            .left_out
            .remove(at.unwrap_or_else(|| panic!("{} has no `{name}`", self.name)));
        let volumes = self.working_dir.with_file_name("volumes");
        let command: Vec<PathBuf> = container
            .command
            .iter()
            .flatten()
            .map(|word| {
                let mut mounts = container.volume_mounts.iter().flatten();
                match mounts.find(|mount| mount.mount_path == word.trim_end_matches('/')) {
                    Some(mount) => volumes.join(&mount.name),
                    None if word == in_image => here.to_owned(),
                    None => PathBuf::from(word),
                }
            })
            .collect();
        assert!(
            Command::new(&command[0])
                .args(&command[1..])
                .status()
                .unwrap()
                .success(),
            "{command:?}"
        );
    }

    /// Runs a local program instead of the image's entrypoint.
    pub fn run_as(&mut self, program: &Path) {
        assert!(
            self.command.is_empty(),
            "{} already has a command",
            self.name
        );
        self.command = vec![program.to_str().unwrap().to_owned()];
    }

    /// Replaces text in a mounted file.
    pub fn replace_in(&self, folder: &Path, file: &str, old: &str, new: &str) {
        let path = folder.join(file);
        let text = crate::support::read(&path);
        assert!(
            text.contains(old),
            "`{old}` is not in {file} of {}",
            self.name
        );
        std::fs::write(path, text.replace(old, new)).unwrap();
    }

    /// The value of an environment variable.
    pub fn variable(&self, name: &str) -> &str {
        self.env
            .get(name)
            .unwrap_or_else(|| panic!("{} has no variable `{name}`", self.name))
    }

    /// The local path of a mount path.
    pub fn folder_at(&self, path: &str) -> &Path {
        let mount = self.mounts.iter().find(|mount| mount.path == path);
        &mount
            .unwrap_or_else(|| panic!("{} has no mount at {path}", self.name))
            .folder
    }

    /// The value of a label, or an empty string if it is not set.
    pub fn label(&self, name: &str) -> &str {
        self.labels.get(name).map_or("", String::as_str)
    }

    /// Resolves a container port, given by number or name, to an address.
    pub fn port(&self, port: &IntOrString) -> (Ipv4Addr, u16) {
        let number = match port {
            IntOrString::Int(number) => Some(*number),
            IntOrString::String(name) => self
                .container
                .ports
                .iter()
                .flatten()
                .filter(|port| port.name.as_ref() == Some(name))
                .map(|port| port.container_port)
                .next(),
        };
        let number = number.unwrap_or_else(|| panic!("{} has no port {port:?}", self.name));
        (self.ip, u16::try_from(number).unwrap())
    }

    /// The probes, in the order in which they must succeed.
    pub fn probes(&self) -> [(&'static str, &Probe); 3] {
        let container = &self.container;
        [
            ("startupProbe", &container.startup_probe),
            ("readinessProbe", &container.readiness_probe),
            ("livenessProbe", &container.liveness_probe),
        ]
        .map(|(name, probe)| {
            (
                name,
                probe
                    .as_ref()
                    .unwrap_or_else(|| panic!("{} has no {name}", self.name)),
            )
        })
    }

    /// The key-to-file mapping of the Secret mounted at the path in a variable.
    pub fn items_at(&self, variable: &str) -> Vec<KeyToPath> {
        let folder = Path::new(self.variable(variable));
        let mount = self.mounts.iter().find(|mount| mount.folder == folder);
        mount
            .and_then(|mount| mount.items.clone())
            .unwrap_or_else(|| panic!("no Secret with items is mounted at `{variable}`"))
    }

    /// The invocation that runs the container.
    pub fn invocation(&self) -> Invocation<'_> {
        Invocation {
            command: &self.command,
            env: &self.env,
            folders: self
                .mounts
                .iter()
                .map(|mount| (mount.folder.clone(), mount.access))
                .collect(),
            working_dir: &self.working_dir,
        }
    }

    /// The manifest's variables, plus `TMPDIR` if the pod mounts `/tmp`.
    fn environment(&self, manifests: &Manifests) -> BTreeMap<String, String> {
        assert!(
            self.container.env_from.is_none(),
            "{}: `envFrom` is not supported",
            self.name
        );
        let mut env = BTreeMap::new();
        for variable in self.container.env.iter().flatten() {
            let value = self.rewritten(&value_of(variable, manifests));
            assert!(
                !value.contains("$("),
                "{}: `$(…)` in {} is not supported",
                self.name,
                variable.name
            );
            assert!(
                env.insert(variable.name.clone(), value).is_none(),
                "{}: {} is set twice",
                self.name,
                variable.name
            );
        }
        if let Some(tmp) = self.mounts.iter().find(|mount| mount.path == "/tmp") {
            env.insert("TMPDIR".to_owned(), tmp.folder.to_str().unwrap().to_owned());
        }
        env
    }

    /// Rewrites the paths and addresses in ConfigMaps, in the `config` volume, and in the script
    /// among the `roots` of a CLI pod.
    fn rewrite_config_files(&self, volumes: &Volumes) {
        let is_config = |volume: &&Volume| {
            volume.config_map.is_some() || ["config", "roots"].contains(&volume.name.as_str())
        };
        for volume in volumes.template.volumes.iter().flatten().filter(is_config) {
            let folder = volumes.folder.join(&volume.name);
            for (path, bytes) in crate::support::files(&folder) {
                let text = String::from_utf8(bytes)
                    .unwrap_or_else(|_| panic!("{} is not UTF-8", path.display()));
                std::fs::write(folder.join(path), self.rewritten(&text)).unwrap();
            }
        }
    }

    /// Replaces mount paths with local directories, and `0.0.0.0` with the pod's address.
    fn rewritten(&self, text: &str) -> String {
        let is_name = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
        let mut out = String::new();
        let mut rest = text;
        while let Some(first) = rest.chars().next() {
            let inside = !out.ends_with("://") && out.ends_with(|c: char| is_name(c) || c == '/');
            let mount = self.mounts.iter().find_map(|mount| {
                let after = rest
                    .strip_prefix(&mount.path)
                    .filter(|after| !inside && !after.starts_with(is_name))?;
                Some((mount.folder.to_str()?, after))
            });
            if let Some((folder, after)) = mount {
                out.push_str(folder);
                rest = after;
            } else {
                out.push(first);
                rest = &rest[first.len_utf8()..];
            }
        }
        out.replace("0.0.0.0", &self.ip.to_string())
    }
}

fn value_of(variable: &EnvVar, manifests: &Manifests) -> String {
    let Some(source) = &variable.value_from else {
        return variable.value.clone().unwrap_or_default();
    };
    let from = source
        .secret_key_ref
        .as_ref()
        .unwrap_or_else(|| panic!("{}: only Secrets are supported", variable.name));
    let value = manifests.secret(&from.name).remove(&from.key);
    String::from_utf8(
        value.unwrap_or_else(|| panic!("the Secret {} has no key `{}`", from.name, from.key)),
    )
    .unwrap()
}

/// The volumes of a pod.
struct Volumes<'a> {
    manifests: &'a Manifests,
    template: &'a PodSpec,
    annotations: BTreeMap<String, String>,
    claims: &'a [&'a str],
    /// Contains one directory per volume, named after it.
    folder: PathBuf,
}

impl Volumes<'_> {
    fn mount(&self, mount: &VolumeMount) -> Mount {
        let mut folder = self.folder.join(&mount.name);
        std::fs::create_dir_all(&folder).unwrap();
        let mut items = None;
        if !self.claims.contains(&mount.name.as_str()) {
            let volume = self
                .template
                .volumes
                .iter()
                .flatten()
                .find(|volume| volume.name == mount.name)
                .unwrap_or_else(|| panic!("volume `{}` not found", mount.name));
            match (&volume.persistent_volume_claim, &volume.downward_api) {
                (Some(claim), _) => folder = self.claimed(&claim.claim_name),
                (None, Some(downward_api)) => self.write_annotations(downward_api, &folder),
                (None, None) => items = fill(volume, self.manifests, &folder),
            }
        }
        folder.extend(&mount.sub_path);
        assert!(
            folder.exists(),
            "{:?} is not in the volume `{}`",
            mount.sub_path,
            mount.name
        );
        let access = if mount.read_only == Some(true) {
            Access::ReadOnly
        } else {
            Access::ReadWrite
        };
        Mount {
            path: mount.mount_path.clone(),
            folder,
            access,
            items,
        }
    }
}

impl Volumes<'_> {
    /// Writes the annotations that a pod reads through the downward API.
    fn write_annotations(&self, downward_api: &DownwardAPIVolumeSource, folder: &Path) {
        for item in downward_api.items.iter().flatten() {
            let field = item
                .field_ref
                .as_ref()
                .map(|field| field.field_path.as_str())
                .unwrap_or_default();
            let name = field
                .strip_prefix("metadata.annotations['")
                .and_then(|name| name.strip_suffix("']"))
                .expect(field);
            std::fs::write(folder.join(&item.path), &self.annotations[name]).unwrap();
        }
    }

    /// The directory of a claim. A StatefulSet's claim, such as `data-org1-peer0-0`, is among that
    /// pod's volumes; other claims are next to the pods.
    fn claimed(&self, claim: &str) -> PathBuf {
        let pods = self
            .folder
            .ancestors()
            .nth(2)
            .expect("pods share a parent directory");
        let of_set = claim
            .strip_suffix("-0")
            .and_then(|claim| claim.split_once('-'))
            .map(|(volume, set)| pods.join(set).join("volumes").join(volume))
            .filter(|folder| folder.is_dir());
        let folder = of_set.unwrap_or_else(|| pods.join("claims").join(claim));
        std::fs::create_dir_all(&folder).unwrap();
        folder
    }
}

/// Writes a volume's contents to a directory and returns its `items`.
pub fn fill(volume: &Volume, manifests: &Manifests, folder: &Path) -> Option<Vec<KeyToPath>> {
    if let Some(source) = &volume.config_map {
        let data = manifests.config_map(&source.name);
        write_files(&data, source.items.as_deref(), source.default_mode, folder);
        source.items.clone()
    } else if let Some(source) = &volume.secret {
        let data = manifests.secret(source.secret_name.as_deref().unwrap_or_default());
        write_files(&data, source.items.as_deref(), source.default_mode, folder);
        source.items.clone()
    } else if let Some(projected) = &volume.projected {
        for source in projected.sources.iter().flatten() {
            let (data, items) = match (&source.secret, &source.config_map) {
                (Some(secret), _) => (manifests.secret(&secret.name), secret.items.as_deref()),
                (None, Some(map)) => (manifests.config_map(&map.name), map.items.as_deref()),
                (None, None) => panic!("`{}` has an unsupported source", volume.name),
            };
            write_files(&data, items, projected.default_mode, folder);
        }
        None
    } else {
        assert!(
            volume.empty_dir.is_some(),
            "the volume `{}` has an unsupported type",
            volume.name
        );
        None
    }
}

/// Writes data as Kubernetes does: one file per key, or only the keys in `items` at their paths.
pub fn write_files(
    data: &BTreeMap<String, Vec<u8>>,
    items: Option<&[KeyToPath]>,
    mode: Option<i32>,
    folder: &Path,
) {
    let every: Vec<KeyToPath> = data
        .keys()
        .map(|key| KeyToPath {
            key: key.clone(),
            path: key.clone(),
            mode: None,
        })
        .collect();
    for item in items.unwrap_or(&every) {
        let bytes = data
            .get(&item.key)
            .unwrap_or_else(|| panic!("`{}` has no data to mount at {}", item.key, item.path));
        let path = folder.join(&item.path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        if !path.exists() {
            std::fs::write(&path, bytes).unwrap();
        }
        let mode = item.mode.or(mode).unwrap_or(0o644);
        std::fs::set_permissions(
            &path,
            PermissionsExt::from_mode(u32::try_from(mode).unwrap()),
        )
        .unwrap();
    }
}
