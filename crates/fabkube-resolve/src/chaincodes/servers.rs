//! The chaincode servers of an org: one for all its peers, or one for each peer. `install` builds
//! what the peers install.

use super::{ChaincodeReader, locked_revision};
use crate::context::Context;
use crate::pod::image_reference;
use crate::pod::{self, settings};
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice};
use fabkube_fs::key_detection;
use fabkube_network::addresses::{self, port};
use fabkube_network::{
    AffinityNamespaces, Chaincode, ChaincodeServer, ChaincodeTls, EnvVar, Image, ImageBuild, OrgId,
    PackageContent, Role, Stage, names,
};
use fabkube_project::choices::{PodAntiAffinity, PullPolicy, Sharing};
use fabkube_project::network_file::ChaincodeEntry;
use fabkube_project::non_empty_text;
use fabkube_project::sources::{self, BuildSources};
use fabkube_project::values::{ChaincodeSettings, NodeSettings};
use fabkube_yaml::{OrderedMap, Spanned};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The defaults of `chaincode.logging` in core.yaml.
const LOGGING_DEFAULTS: [(&str, &str); 3] = [
    ("level", "info"),
    ("shim", "warning"),
    (
        "format",
        "%{color}%{time:2006-01-02 15:04:05.000 MST} [%{module}] %{shortfunc} -> %{level:.4s} \
         %{id:03x}%{color:reset} %{message}",
    ),
];

/// Where a server's TLS key and certificate are mounted.
const TLS_DIR: &str = "/etc/hyperledger/tls";

impl ChaincodeReader<'_> {
    /// The servers of a chaincode, each with the org that runs it.
    pub(super) fn build_servers(&self, chaincode: &Chaincode) -> Vec<(OrgId, ChaincodeServer)> {
        let orgs_with_servers: Vec<&OrgDraft> = chaincode
            .installs
            .iter()
            .filter(|install| matches!(install.content, PackageContent::Service { .. }))
            .map(|install| &self.orgs[install.org.index()])
            .collect();
        let Some(first_org) = orgs_with_servers.first() else {
            let is_started_by_peers = !chaincode.installs.is_empty();
            if is_started_by_peers {
                self.report_unused_settings();
            }
            return Vec::new();
        };
        let Some(image_origin) = self.image_origin(chaincode, first_org) else {
            return Vec::new();
        };

        let builder = ServerBuilder {
            chaincode,
            entry: self.entry,
            image_origin,
            cx: self.cx,
        };
        let mut servers = Vec::new();
        for org in orgs_with_servers {
            for server in builder.build_for_org(org) {
                servers.push((org.id, server));
            }
        }
        servers
    }

    /// Where the image of the chaincode's servers comes from; `None` if the chaincode has neither
    /// `image` nor `path`, which is reported. Unusable sources give an empty image.
    fn image_origin(&self, chaincode: &Chaincode, first_org: &OrgDraft) -> Option<ImageOrigin> {
        if let Some(image) = non_empty_text(&self.entry.image) {
            return Some(ImageOrigin::Prebuilt(settings::parse_image(self.cx, image)));
        }

        let Some(path) = non_empty_text(&self.entry.path) else {
            let server_name =
                names::chaincode_server(&first_org.name, &chaincode.name, &chaincode.version);
            let message = format!(
                "the chaincode `{}` has no `path` and no `image`, so fabkube cannot run its \
                 server `{server_name}`",
                chaincode.name
            );
            let mut owner = chaincode.name.clone();
            if let Some(item) = self.version.items.first()
                && item.written.version.is_some()
            {
                owner += &format!(".channels.{}", item.written.name.replace('.', "\\\\."));
            }
            let help = format!(
                "write `path: FOLDER` to build it from source, or `image: \
                 registry.example.com/basic:1.0`; if CI builds it, add `--set \
                 network.chaincodes.{owner}.image=IMAGE`"
            );
            self.cx
                .report_at(Code::UnusedChaincode, &self.entry.place, message, help);
            return None;
        };

        let network_file = self.cx.inputs.network.as_ref()?;
        match network_file.sources.get(&path.value)? {
            Ok(sources) => Some(ImageOrigin::Sources(sources.clone())),
            Err(error) => {
                // Only a deployment needs the sources; key and channel commands can go on.
                if self.cx.stage == Stage::Deployment {
                    self.cx.report(unbuildable_sources_problem(error, path));
                }
                let placeholder = Image {
                    reference: String::new(),
                    pull_policy: PullPolicy::Never,
                };
                Some(ImageOrigin::Prebuilt(placeholder))
            }
        }
    }

    /// Reports settings for servers in a chaincode that has none.
    fn report_unused_settings(&self) {
        let entry = self.entry;
        let server_settings = [
            (
                "extraEnv",
                entry.extra_env.first().map(|variable| &variable.place),
            ),
            (
                "resources",
                entry.resources.as_ref().map(|resources| &resources.place),
            ),
            (
                "replicas",
                entry.replicas.as_ref().map(|replicas| &replicas.place),
            ),
        ];

        for (key, place) in server_settings {
            let Some(place) = place else { continue };
            let message = format!(
                "`{key}` of the chaincode `{}` has no effect: peers start this chaincode \
                 themselves",
                entry.name
            );
            let help = format!("remove `{key}`: it only applies to `runtime: ccaas`");
            self.cx.report_at(Code::IgnoredKey, place, message, help);
        }
    }
}

/// Where the image of a chaincode comes from.
enum ImageOrigin {
    Prebuilt(Image),
    Sources(Arc<BuildSources>),
}

/// Builds the servers of one chaincode.
struct ServerBuilder<'a> {
    chaincode: &'a Chaincode,
    entry: &'a ChaincodeEntry,
    image_origin: ImageOrigin,
    cx: &'a Context<'a>,
}

impl ServerBuilder<'_> {
    /// The servers of an org: one, or one for each peer.
    fn build_for_org(&self, org: &OrgDraft) -> Vec<ChaincodeServer> {
        let settings = self.cx.inputs.values.chaincode_settings(&org.domain);
        let mut pod_settings = self
            .cx
            .inputs
            .values
            .org_pod_settings(&org.domain, "chaincode");
        if let Some(resources) = &self.entry.resources {
            override_quantities(&mut pod_settings.resources.requests, &resources.requests);
            override_quantities(&mut pod_settings.resources.limits, &resources.limits);
        }

        let Chaincode { name, version, .. } = self.chaincode;
        let revision = locked_revision(self.cx, org, name, version);
        let suffix = name_suffix(self.cx, org, name, version);

        let mut servers = Vec::new();
        for prefix in server_name_prefixes(org, &settings) {
            let server_name = format!("{prefix}{suffix}");
            let is_name_valid = self.check_server_name(&server_name, org, &settings);
            if is_name_valid {
                let server =
                    self.build_server(&server_name, revision, org, &settings, &pod_settings);
                servers.push(server);
            }
        }
        servers
    }

    fn build_server(
        &self,
        name: &str,
        revision: &str,
        org: &OrgDraft,
        settings: &ChaincodeSettings,
        pod_settings: &NodeSettings,
    ) -> ChaincodeServer {
        let tls = settings.tls.enabled.then(|| self.server_tls(name, org));
        let env = self.server_env(org, settings, tls.as_ref());
        let (image, build) = self.image_and_build(settings);
        let labels = names::chaincode_labels(&self.cx.network_name, Some(&org.name));
        let managed_parts = pod::ManagedParts {
            siblings: Some(pod::Siblings {
                selector: names::pod_selector(name),
                namespaces: AffinityNamespaces::SameAsPod,
            }),
            ..pod::ManagedParts::new(labels, image)
        };
        let mut workload =
            pod::workload(self.cx, name, &org.namespace, pod_settings, managed_parts);

        if let Some(anti_affinity) = &mut workload.template.pod.anti_affinity {
            // Hard anti-affinity could block a rollout, in which the new pod starts before the old
            // one stops. `matchLabelKeys` would avoid that, but needs Kubernetes 1.31.
            let required_topologies = anti_affinity.required_topologies.drain(..);
            anti_affinity
                .preferred_topologies
                .splice(..0, required_topologies);
        }
        if settings.pod_anti_affinity.is(PodAntiAffinity::Hard) {
            self.cx.report_at(
                Code::ContradictorySetting,
                &settings.pod_anti_affinity.place,
                "`hard` works like `soft` for chaincodes, because it could block their rollouts",
                "write `soft`; `topologySpreadConstraints` can enforce an even spread",
            );
        }

        ChaincodeServer {
            workload,
            chaincode: self.chaincode.name.clone(),
            version: self.chaincode.version.clone(),
            revision: revision.to_owned(),
            account: names::chaincode_servers(&org.name),
            port: port::CHAINCODE,
            tls,
            env,
            build,
            replicas: read_replicas(
                self.cx,
                self.entry.replicas.as_ref().unwrap_or(&settings.replicas),
            ),
        }
    }

    fn image_and_build(
        &self,
        chaincode_settings: &ChaincodeSettings,
    ) -> (Image, Option<ImageBuild>) {
        let sources = match &self.image_origin {
            ImageOrigin::Prebuilt(image) => return (image.clone(), None),
            ImageOrigin::Sources(sources) => sources.clone(),
        };

        let configured_registry = chaincode_settings.registry.trim_end_matches('/');
        pod::image_checks::check_registry(self.cx, &chaincode_settings.registry);
        let registry = if configured_registry.is_empty() {
            ImageBuild::LOCAL_REGISTRY
        } else {
            configured_registry
        };

        let name = self.chaincode.name.to_lowercase();
        let platform = read_platform(self.cx, &chaincode_settings.platform);
        // Machines cache an image by its tag, so another platform needs another tag.
        let platform_suffix = match &platform {
            Some(platform) => format!("-{}", names::slug(platform)),
            None => String::new(),
        };
        let build_args = build_arguments(self.cx, chaincode_settings);
        let tag = sources.image_tag(&build_args);
        let reference = format!("{registry}/{name}:{tag}{platform_suffix}");

        let image = Image {
            reference: settings::with_default_registry(self.cx, &reference),
            // A cached image is never stale, because the tag changes with the sources.
            pull_policy: PullPolicy::IfNotPresent,
        };
        // An empty image name yields only the prefix: `REGISTRY/`, or nothing.
        let base_image_prefix = settings::with_default_registry(self.cx, "");
        let build = ImageBuild {
            sources,
            platform,
            pushes_to_registry: !configured_registry.is_empty(),
            arguments: build_args,
            base_image_prefix,
        };
        (image, Some(build))
    }

    /// All variables of a server except the package ID, which is added with the package.
    fn server_env(
        &self,
        org: &OrgDraft,
        settings: &ChaincodeSettings,
        tls: Option<&ChaincodeTls>,
    ) -> Vec<EnvVar> {
        let mut env = connection_env(tls);
        env.push(EnvVar::plain("CORE_PEER_LOCALMSPID", &org.msp_id));
        // These variables are only reserved here, so they need no values.
        let package_id_placeholders =
            ChaincodeServer::PACKAGE_ID_VARIABLES.map(|name| EnvVar::plain(name, ""));
        let mut reserved_env = [env.as_slice(), &package_id_placeholders].concat();
        // Let users override the listen address: on IPv6, Node.js needs `[::]`, which cannot be
        // the default because it fails on machines without IPv6.
        reserved_env.retain(|variable| variable.name != "CORE_CHAINCODE_ADDRESS");

        env.extend(self.logging_env(org));
        for extra_env in [&settings.extra_env, &self.entry.extra_env] {
            for variable in pod::extra_env(self.cx, extra_env, &reserved_env) {
                // A variable is replaced in place, because later variables can refer to it.
                match env
                    .iter_mut()
                    .find(|existing| existing.name == variable.name)
                {
                    Some(existing) => *existing = variable,
                    None => env.push(variable),
                }
            }
        }
        env
    }

    /// `chaincode.logging` of core.yaml, which peers pass to the chaincodes that they start (fabric
    /// `internal/peer/node/start.go`, LoggingEnv).
    fn logging_env(&self, org: &OrgDraft) -> [EnvVar; 3] {
        let peer_settings = self.cx.inputs.values.org_pod_settings(&org.domain, "peer");
        let section = peer_settings.config.get("chaincode");
        LOGGING_DEFAULTS.map(|(key, default)| {
            let value = section.and_then(|section| section.get("logging").get(key).text());
            let name = format!("CORE_CHAINCODE_LOGGING_{}", key.to_uppercase());
            EnvVar::plain(&name, value.unwrap_or(default))
        })
    }

    fn server_tls(&self, name: &str, org: &OrgDraft) -> ChaincodeTls {
        let service_names = self.cx.service_names(name, &org.namespace);
        ChaincodeTls {
            name: name.to_owned(),
            common_name: common_name(name, &org.domain),
            secret: format!("{name}-tls"),
            path: TLS_DIR,
            dialled_hosts: vec![self.cx.service_fqdn(name, &org.namespace)],
            sans: service_names
                .into_iter()
                .chain(addresses::loopback_hosts())
                .collect(),
        }
    }

    /// Checks the name of a server, and with TLS the common name of its certificate, which ends
    /// with the org's domain.
    fn check_server_name(&self, name: &str, org: &OrgDraft, settings: &ChaincodeSettings) -> bool {
        let common_name_length = common_name(name, &org.domain).chars().count();
        let reason = match names::check_dns_1035_label(name, names::MAX_LABEL_LENGTH) {
            Err(reason) => reason,
            Ok(()) if settings.tls.enabled && common_name_length > COMMON_NAME_LIMIT => format!(
                "the common name of its certificate would have {common_name_length} characters, \
                 but the limit is {COMMON_NAME_LIMIT}"
            ),
            Ok(()) => return true,
        };

        let message = format!("invalid name `{name}` for a chaincode server: {reason}");
        let help = advice!(
            "shorten the name of the org: `orgs: {{<Domain>: {{name: …}}}}` in {}",
            ValuesFile
        );
        self.cx.report_at(
            Code::InvalidServerName,
            &self.chaincode.place,
            message,
            help,
        );
        false
    }
}

/// The names of the owners of an org's chaincode servers: the org's name, or each peer's name if
/// every peer has its own server.
fn server_name_prefixes<'a>(org: &'a OrgDraft, settings: &ChaincodeSettings) -> Vec<&'a str> {
    if settings.servers.is(Sharing::Peer) {
        org.nodes_with(Role::Peer)
            .map(|peer| peer.name.as_str())
            .collect()
    } else {
        vec![org.name.as_str()]
    }
}

/// The suffix after the owner (an org or a peer) in the names of an org's servers for one chaincode
/// version. It is the same for all peers, because they share one package.
pub(super) fn name_suffix(cx: &Context<'_>, org: &OrgDraft, name: &str, version: &str) -> String {
    let settings = cx.inputs.values.chaincode_settings(&org.domain);
    let max_name_length = if settings.tls.enabled {
        // With TLS, the name and the org's domain must fit in a certificate's common name.
        let domain_suffix = common_name("", &org.domain);
        COMMON_NAME_LIMIT.saturating_sub(domain_suffix.chars().count())
    } else {
        names::MAX_LABEL_LENGTH
    };
    let max_prefix_length = server_name_prefixes(org, &settings)
        .into_iter()
        .map(str::len)
        .max()
        .unwrap_or(0);
    let max_suffix_length = max_name_length.saturating_sub(max_prefix_length);
    names::server_suffix(
        name,
        version,
        locked_revision(cx, org, name, version),
        max_suffix_length,
    )
}

fn unbuildable_sources_problem(error: &sources::Error, path: &Spanned<String>) -> Problem {
    let help = match error {
        sources::Error::Refused(problem) => return problem.clone().at(&path.place),
        sources::Error::IsProjectFolder => {
            "move the chaincode or the project's files into a subfolder"
        }
        sources::Error::Unreadable(_) => "make the file readable, or list it in a `.dockerignore`",
        sources::Error::NoBuildFile => {
            "set `path` to the folder with the chaincode's sources, relative to network.yaml; \
             if Go code has no module yet, run `go mod init NAME` and `go mod tidy` there"
        }
        _ => "set `path` to the folder with the chaincode's sources, relative to network.yaml",
    };
    let message = format!("the chaincode's folder `{path}` {error}");
    Problem::new(Code::UnbuildableSources, message)
        .at(&path.place)
        .help(help)
}

/// The most characters in a certificate's common name (`ub-common-name` of RFC 5280, appendix A.1).
const COMMON_NAME_LIMIT: usize = 64;

fn common_name(name: &str, domain: &str) -> String {
    format!("{name}.{domain}")
}

/// Reads `chaincode.platform`, and reports an invalid one; `None` if it is not set.
fn read_platform(cx: &Context<'_>, setting: &Spanned<String>) -> Option<String> {
    // The platform must fit into the image's tag, which is limited to 128 characters.
    const MAX_LENGTH: usize = 100;

    if setting.is_empty() {
        return None;
    }
    let has_valid_parts = setting.split(['/', ',']).all(image_reference::is_tag);
    if !has_valid_parts || setting.len() > MAX_LENGTH {
        let message = format!("invalid platform `{setting}`");
        let help = "write a system and an architecture, such as `linux/amd64`";
        cx.report_at(Code::UnusableSetting, &setting.place, message, help);
    }
    Some(setting.value.clone())
}

/// The values of `chaincode.buildArgs`, by name. Reports and leaves out those that are invalid or
/// seem to contain credentials.
fn build_arguments(cx: &Context<'_>, settings: &ChaincodeSettings) -> BTreeMap<String, String> {
    let mut arguments = BTreeMap::new();
    for (name, value) in settings.build_args.iter() {
        let is_valid_name = name.starts_with(|first: char| !first.is_ascii_digit())
            && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        if !is_valid_name {
            // The text after `=` may be a value with credentials, so it is not shown.
            let shown_name = name.split('=').next().unwrap_or_default();
            let message = format!("invalid name `{shown_name}` in `chaincode.buildArgs`");
            let help = "use only letters, digits and `_`, as in `GOPROXY`";
            cx.report_at(Code::InvalidSetting, &name.place, message, help);
        } else if value.contains('\0') {
            let message = format!("the build argument `{name}` contains a null character");
            cx.report_at(Code::InvalidSetting, &name.place, message, "remove it");
        } else if has_credentials(name, value) {
            let message = format!(
                "the build argument `{name}` seems to have credentials, but build arguments are \
                 public"
            );
            let help = "remove them; if the build needs credentials, build the image yourself, \
                        and write its name as the chaincode's `image` in network.yaml";
            cx.report_at(Code::InvalidSetting, &name.place, message, help);
        } else {
            arguments.insert(name.value.clone(), value.value.clone());
        }
    }
    arguments
}

/// Whether a build argument is named like a secret, sets a password, or has an address with a user.
fn has_credentials(name: &str, value: &str) -> bool {
    let name = name.to_lowercase();
    let secret_suffixes = ["token", "_auth", "_key"];
    key_detection::may_hold_password(&name)
        || secret_suffixes.iter().any(|suffix| name.ends_with(suffix))
        || value.to_lowercase().contains("password=")
        || value.split([' ', ',', '|']).any(has_user_info)
}

/// Whether a word is a URL with a user or a token, or has the form `user:password@host`.
fn has_user_info(word: &str) -> bool {
    let Some((before_at_sign, _)) = word.split_once('@') else {
        return false;
    };
    let is_user_and_password = |text: &str| text.contains(':') && !text.contains('=');
    match before_at_sign.split_once("://") {
        Some((_, after_scheme)) => {
            let is_at_sign_in_authority = !after_scheme.contains('/');
            is_at_sign_in_authority || is_user_and_password(after_scheme)
        }
        None => is_user_and_password(before_at_sign),
    }
}

fn read_replicas(cx: &Context<'_>, setting: &Spanned<i64>) -> u32 {
    u32::try_from(setting.value).unwrap_or_else(|_| {
        let message = format!("invalid number of replicas `{setting}`");
        let help = "write a number such as `replicas: 2`; 0 runs no pods";
        cx.report_at(Code::InvalidSetting, &setting.place, message, help);
        0
    })
}

/// The variables for a server's address and TLS files, under the names that each library reads:
/// Fabric's Go samples, the library for Java (`ChaincodeBase`, processEnvironmentOptions), and the
/// library for Node (`serverCommand`, options by `CORE_…`).
fn connection_env(tls: Option<&ChaincodeTls>) -> Vec<EnvVar> {
    let address = format!("0.0.0.0:{}", port::CHAINCODE);
    let has_tls = tls.is_some();
    let mut env = vec![
        EnvVar::plain("CHAINCODE_SERVER_ADDRESS", address.clone()),
        EnvVar::plain("CORE_CHAINCODE_ADDRESS", address),
        EnvVar::plain("CHAINCODE_TLS_DISABLED", (!has_tls).to_string()),
        EnvVar::plain("CORE_PEER_TLS_ENABLED", has_tls.to_string()),
    ];
    if !has_tls {
        return env;
    }

    for (kind, file) in [("KEY", "tls.key"), ("CERT", "tls.crt")] {
        let path = format!("{TLS_DIR}/{file}");
        let names = [
            format!("CHAINCODE_TLS_{kind}"),
            format!("CORE_TLS_CLIENT_{kind}_FILE"),
            // The Java shim requires the `_PATH` variable, although only its client mode uses it.
            format!("CORE_TLS_CLIENT_{kind}_PATH"),
            format!("CORE_CHAINCODE_TLS_{kind}_FILE"),
        ];
        env.extend(names.map(|name| EnvVar::plain(&name, &path)));
    }

    // Set the root certificate variable, which the Java shim requires, but leave it empty, or Go's
    // contract API (`loadTLSProperties`) would demand a client certificate that peers do not send.
    env.push(EnvVar::plain("CORE_PEER_TLS_ROOTCERT_FILE", ""));
    env
}

/// Replaces the quantities that `overrides` names. A null, which reads as empty text, removes one.
fn override_quantities(
    OrderedMap(quantities): &mut OrderedMap<Spanned<String>>,
    OrderedMap(overrides): &OrderedMap<Spanned<String>>,
) {
    for (resource, quantity) in overrides {
        quantities.retain(|(name, _)| name.value != resource.value);
        if !quantity.is_empty() {
            quantities.push((resource.clone(), quantity.clone()));
        }
    }
}
