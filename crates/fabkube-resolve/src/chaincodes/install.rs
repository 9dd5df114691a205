//! How an org's peers run a chaincode: as a server that they connect to, as a Job that they start,
//! or from sources that they build. `servers` builds the servers.

use super::{ChaincodeReader, servers};
use crate::pod::settings;
use crate::topology::drafts::OrgDraft;
use fabkube_diagnostics::{Code, Place, ValuesFile, advice};
use fabkube_network::addresses::port;
use fabkube_network::{
    ChaincodeRuntime, Image, Install, Language, OrgId, PackageContent, ServerTls, names,
};
use fabkube_project::choices::{RuntimeKind, Sharing};
use fabkube_project::non_empty_text;
use fabkube_project::sources::DEFAULT_SOURCE_DIRS;
use fabkube_project::sources::SourceFolder;
use fabkube_yaml::Spanned;
use std::path::Path;

/// The language of a chaincode that sets none, as in PIVT's charts.
const DEFAULT_LANGUAGE: Language = Language::Node;

/// How peers run one chaincode.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LaunchMethod {
    Service,
    K8sBuilder,
    Source,
}

impl ChaincodeReader<'_> {
    /// The chaincode package that an org installs; `None` if its peers do not run this chaincode,
    /// or if a problem was reported.
    pub(super) fn install_for_org(
        &self,
        org_id: OrgId,
        name: &Spanned<String>,
        version: &Spanned<String>,
    ) -> Option<Install> {
        let org = &self.orgs[org_id.index()];
        let default_label = names::package_label(name, version);
        let (label, content) = match self.launch_method(org)? {
            LaunchMethod::Service => (default_label, self.service_package(org, name, version)),
            LaunchMethod::K8sBuilder => self.k8s_builder_label_and_package(name, version)?,
            LaunchMethod::Source => (default_label, self.source_package(name)?),
        };
        Some(Install {
            org: org_id,
            label,
            content,
        })
    }

    /// How an org's peers launch the chaincode: by the chaincode's `runtime` if it is set, or else
    /// by their own. `None` if they do not run it; reports a `runtime` that they do not support.
    fn launch_method(&self, org: &OrgDraft) -> Option<LaunchMethod> {
        let org_runtime = self.runtimes.for_org(org.id)?;
        let org_method = match org_runtime {
            ChaincodeRuntime::Ccaas => Some(LaunchMethod::Service),
            ChaincodeRuntime::K8s(_) => Some(LaunchMethod::K8sBuilder),
            ChaincodeRuntime::Docker(_) => Some(LaunchMethod::Source),
            ChaincodeRuntime::None => None,
        };
        let runtime_setting = &self.entry.runtime;
        if !runtime_setting.is_set() {
            return org_method;
        }

        let requested_kind = settings::parse_choice(self.cx, runtime_setting, "chaincode runtime")?;
        if requested_kind == RuntimeKind::None {
            return None;
        }
        if requested_kind == org_runtime.kind() {
            return org_method;
        }

        let also_supports_services = matches!(
            org_runtime,
            ChaincodeRuntime::K8s(_) | ChaincodeRuntime::Docker(_)
        ) && self.cx.version.features().has_ccaas_builder;
        if requested_kind == RuntimeKind::Ccaas && also_supports_services {
            return Some(LaunchMethod::Service);
        }

        self.report_missing_runtime(org, org_runtime.kind(), requested_kind);
        None
    }

    fn report_missing_runtime(
        &self,
        org: &OrgDraft,
        available_kind: RuntimeKind,
        requested_kind: RuntimeKind,
    ) {
        let runtime_setting = &self.entry.runtime;
        let message = format!(
            "the chaincode `{}` has `runtime: {}`, but peers of `{}` run chaincodes with `{}`",
            self.entry.name.value,
            runtime_setting.value,
            org.short_name,
            available_kind.as_str()
        );

        let is_fabric_too_old =
            requested_kind == RuntimeKind::Ccaas && !self.cx.version.features().has_ccaas_builder;
        let help = if is_fabric_too_old {
            advice!("remove `runtime` here: peers support services from Fabric 2.4.1 on")
        } else {
            advice!(
                "remove `runtime` here, or write `orgs: {{{}: {{chaincode: {{runtime: \
                 {runtime_setting}}}}}}}` in {}",
                org.domain,
                ValuesFile
            )
        };
        self.cx
            .report_at(Code::MissingRuntime, &runtime_setting.place, message, help);
    }

    fn service_package(
        &self,
        org: &OrgDraft,
        chaincode_name: &str,
        version: &str,
    ) -> PackageContent {
        let chaincode_settings = self.cx.inputs.values.chaincode_settings(&org.domain);
        let has_server_per_peer = chaincode_settings.servers.is(Sharing::Peer);
        let org_or_peer_name = if has_server_per_peer {
            // Each peer's builder fills in the peer's own name from its environment.
            "{{.peername}}"
        } else {
            &org.name
        };
        let suffix = servers::name_suffix(self.cx, org, chaincode_name, version);
        let server_name = format!("{org_or_peer_name}{suffix}");
        let host = self.cx.service_fqdn(&server_name, &org.namespace);

        let tls = if chaincode_settings.tls.enabled {
            ServerTls::On
        } else {
            ServerTls::Off
        };
        PackageContent::Service {
            address: format!("{host}:{}", port::CHAINCODE),
            tls,
            indexes: self.couchdb_index_folder(),
        }
    }

    /// The folder with the indexes of a service. Beside an `image`, `path` is only for indexes;
    /// without one, or if only an override sets one, it has the sources, which may lack indexes.
    fn couchdb_index_folder(&self) -> Option<SourceFolder> {
        let path = non_empty_text(&self.entry.path)?;
        let image = non_empty_text(&self.entry.image);
        let is_built_from_sources = image.is_none();
        if is_built_from_sources
            && let Some(build_sources) = self.cx.inputs.network.as_ref()?.sources.get(&path.value)
        {
            let has_indexes = build_sources
                .as_ref()
                .is_ok_and(|sources| sources.has_indexes);
            if !has_indexes {
                return None;
            }
        }

        let folder = self.configured_folder()?;
        // If an override or a channel has added `image`, `path` was written for the sources rather
        // than for indexes, so a folder without indexes is not a mistake.
        let is_image_added = self.version.item_with_foreign_path().is_some()
            || image.is_some_and(|image| image.place.source_name() != path.place.source_name());
        if is_image_added && folder.exists() && matches!(folder.has_indexes(), Ok(false)) {
            return None;
        }
        Some(folder)
    }

    /// The chaincode's `path`, if it is set: the folder with its indexes or its sources.
    fn configured_folder(&self) -> Option<SourceFolder> {
        self.folder_at(non_empty_text(&self.entry.path)?.value.as_ref())
    }

    fn folder_at(&self, path: &Path) -> Option<SourceFolder> {
        Some(
            self.cx
                .inputs
                .network
                .as_ref()?
                .source_folder(self.entry, path),
        )
    }

    /// The package for fabric-builder-k8s: an image with its digest, and a label that Kubernetes
    /// accepts (fabric-builder-k8s `internal/builder/build.go`).
    fn k8s_builder_label_and_package(
        &self,
        name: &str,
        version: &str,
    ) -> Option<(String, PackageContent)> {
        const DIGEST_HELP: &str = "write `image: registry.example.com/basic:1.0@sha256:…`; \
                                   `docker buildx imagetools inspect IMAGE` prints the digest";
        let report_refusal = |reason: &str, place: &Place, help: &str| {
            let message =
                format!("the chaincode `{name}` cannot run with `runtime: k8s`: {reason}");
            self.cx
                .report_at(Code::K8sBuilderRefuses, place, message, help);
        };

        let label = names::k8s_builder_package_label(name, version);
        if let Err(reason) = names::check_dns_1035_label(&label, names::MAX_LABEL_LENGTH) {
            let reason = format!("the label of its package would be `{label}`, but {reason}");
            let help = "use another name or version, or write `runtime: ccaas` for this chaincode";
            report_refusal(&reason, &self.entry.name.place, help);
        }

        let Some(image) = non_empty_text(&self.entry.image) else {
            report_refusal("it has no image", &self.entry.place, DIGEST_HELP);
            return None;
        };
        if !image.contains('@') {
            report_refusal("its image has no digest", &image.place, DIGEST_HELP);
            return None;
        }

        let Image { reference, .. } = settings::parse_image(self.cx, image);
        let (image_name, digest) = reference.split_once('@')?;
        Some((
            label,
            PackageContent::Job {
                image: image_name.to_owned(),
                digest: digest.to_owned(),
                // The image has the code, so the folder only supplies the CouchDB indexes.
                indexes: self.couchdb_index_folder(),
            },
        ))
    }

    /// The source folder of a chaincode without `path`: its subfolder in the first of
    /// [`DEFAULT_SOURCE_DIRS`] that has one, or else in the first.
    fn default_folder(&self, name: &str) -> Option<SourceFolder> {
        let [project_folder, shared_folder] =
            DEFAULT_SOURCE_DIRS.map(|parent| self.folder_at(&Path::new(parent).join(name)));
        let exists =
            |folder: &Option<SourceFolder>| folder.as_ref().is_some_and(SourceFolder::exists);
        if !exists(&project_folder) && exists(&shared_folder) {
            shared_folder
        } else {
            project_folder
        }
    }

    fn source_package(&self, name: &Spanned<String>) -> Option<PackageContent> {
        if let Some(item) = self.version.item_with_foreign_path()
            && let Some(version) = &item.written.version
        {
            let message = format!(
                "peers build `{name}` from source, but `{}` has only an `image` of version {version}",
                item.written.name
            );
            let help = format!("write the `path` of version {version} beside it");
            self.cx
                .report_at(Code::UnclearChaincodeCode, &version.place, message, help);
            return None;
        }

        let path = self
            .configured_folder()
            .or_else(|| self.default_folder(name))?;
        let language = if self.entry.language.is_set() {
            settings::parse_choice(self.cx, &self.entry.language, "chaincode language")?
        } else {
            DEFAULT_LANGUAGE
        };
        Some(PackageContent::Source { language, path })
    }
}
