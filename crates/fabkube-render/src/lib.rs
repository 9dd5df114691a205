//! Renders the templates in `templates/` into Kubernetes objects, with the names and settings that
//! `fabkube-resolve` has decided.
//!
//! Start reading at [`Renderer`]. [`into_manifests`] turns its objects into text, and [`output`]
//! writes that. [`profile`], [`graph`] and [`cluster_config`] generate the other outputs.

mod binary_file;
mod comparable;
mod context;
mod ejected;
mod engine;
mod external_secrets;
mod filters;
mod gitops;
mod manifest;
mod metadata;
mod mounts;
mod object;
mod openshift;
mod overlay;
mod ownership;
mod patches;
mod print;
mod redact;
mod repeats;
mod scope;
mod secret_data;
mod supplied;
mod templates;
pub mod cluster_config;
pub mod graph;
pub mod output;
pub mod profile;

pub use binary_file::BinaryFile;
pub use comparable::{ComparableManifest, Fields};
pub use context::{
    BundleText, ConfigMapData, Descriptions, MAX_CONFIG_MAP_SIZE, Masking, ScopeBuilder, Scripts,
    config_map_parts,
};
pub use external_secrets::secret_store_entry;
pub use manifest::Manifest;
pub use object::Object;
pub use print::{SecretsMode, into_manifests};
pub use scope::{Scope, ScopeKind};
pub(crate) use templates::SOURCE_HEADER;
pub use templates::{Template, TemplateOrigin, Templates};

use engine::Engine;
use fabkube_chaincode::PackageIds;
use fabkube_channel::Artifacts;
use fabkube_crypto::Material;
use fabkube_diagnostics::{Code, Problem, Problems, Stop};
use fabkube_fs::key_detection;
use fabkube_network::Network;
use fabkube_yaml::Value;
use patches::Patches;
use std::collections::BTreeMap;

/// The prefix of the digest that replaces a secret value in placeholders and redacted manifests.
pub(crate) const REDACTED_PREFIX: &str = "redacted:";

/// Renders the scopes of one network.
pub struct Renderer<'a> {
    pub scope_builder: ScopeBuilder<'a>,
    engine: Engine<'a>,
    patches: Patches<'a>,
    /// The salt for the digests that replace private values in redacted Secrets.
    salt: &'a [u8],
}

impl<'a> Renderer<'a> {
    pub fn new(
        network: &'a Network,
        material: &'a Material,
        templates: &'a Templates,
    ) -> Result<Self, Stop> {
        Ok(Self {
            scope_builder: ScopeBuilder::new(network, material, templates, Masking::ForRendering),
            engine: Engine::new(templates)?,
            patches: Patches::new(&network.patches),
            salt: material.public().salt(),
        })
    }

    /// Completes rendering, given all objects of the network: lowers the Pod Security level of
    /// namespaces for patched pods, and reports unused patches and duplicate objects.
    pub fn finish(&self, objects: &mut [Object], problems: &mut Problems) {
        patches::relax_pod_security(self.scope_builder.network, objects);
        self.patches.warn_of_unmatched(problems);
        check_unique(objects, problems);
    }

    /// Renders the objects of the whole network, in the order of the model, except those of agents,
    /// Jobs and descriptions. Reports each template error once.
    pub fn render_network(
        &self,
        artifacts: &Artifacts,
        package_ids: &PackageIds,
        problems: &mut Problems,
    ) -> Vec<Object> {
        let rendered_scopes = self
            .scope_builder
            .par_map_scopes(artifacts, package_ids, |scope| {
                let mut scope_problems = Problems::new();
                let scope_objects = self.render_scope(&scope, &mut scope_problems);
                (scope_objects, scope_problems)
            });

        let mut objects = Vec::new();
        for (scope_objects, scope_problems) in rendered_scopes {
            for problem in scope_problems.iter() {
                // The same error of a template can occur in every scope. Report it once.
                let is_duplicate = problems.iter().any(|earlier| {
                    earlier.code == problem.code && earlier.places == problem.places
                });
                if !is_duplicate {
                    problems.push(problem.clone());
                }
            }
            objects.extend(scope_objects);
        }

        mounts::check_volumes_exist(self.scope_builder.network, &objects, problems);
        objects
    }

    /// Renders the templates of one scope. Reports template errors, and keys outside of Secrets.
    pub fn render_scope(&self, scope: &Scope, problems: &mut Problems) -> Vec<Object> {
        let variables = scope.variables.clone().into();
        let mut objects = Vec::new();
        for template in self.engine.templates.for_scope(scope.kind) {
            match self.engine.render_documents(template, scope, &variables) {
                Ok(documents) => {
                    for document in documents {
                        objects.extend(self.complete(document, template, scope, problems));
                    }
                }
                Err(problem) => problems.push(problem),
            }
        }
        objects
    }

    /// Gives a rendered document its metadata and its patches. Reports it if it is not an object.
    fn complete(
        &self,
        mut document: Value,
        template: &Template,
        scope: &Scope,
        problems: &mut Problems,
    ) -> Option<Object> {
        let network = self.scope_builder.network;
        metadata::add_namespace(&mut document, &scope.namespace);
        let is_user_object = ownership::is_user_object(&document, template, network);
        if !is_user_object {
            gitops::add_sync_annotations(&mut document, &template.name);
        }
        metadata::add_common_labels_and_annotations(&mut document, network);
        if network.openshift {
            openshift::remove_user_and_group_ids(&mut document);
        }
        let required_pod_security = self.patches.apply(&mut document, problems);
        // As in Kustomize, patches see the object without the labels that it gets here.
        let user_kind = if is_user_object {
            ownership::adopt(&mut document, scope, network)
        } else {
            None
        };
        gitops::disable_flux_substitution(&mut document);

        match Object::new(document, template, &scope.supplied_values, self.salt) {
            Ok(object) => {
                problems.extend(misplaced_key_problem(&object, scope));
                Some(Object {
                    user_kind,
                    required_pod_security,
                    ..object
                })
            }
            Err(reason) => {
                problems.push(not_an_object_problem(template, scope, &reason));
                None
            }
        }
    }
}

fn not_an_object_problem(template: &Template, scope: &Scope, reason: &str) -> Problem {
    let message = format!(
        "the output of the template `{}` for `{}` is not a Kubernetes object: {reason}",
        template.name, scope.name
    );
    Problem::new(Code::NotAnObject, message).at(&template.place())
}

/// Finds a key outside of the data of a Secret: pasted into a setting or a template, or as a
/// placeholder that would never get its value.
fn misplaced_key_problem(object: &Object, scope: &Scope) -> Option<Problem> {
    let manifest = &object.manifest;
    // Do not scan chaincode packages: they were checked when read, and may hold test keys.
    let may_contain_package = !object.supplied_files.is_empty();
    let has_literal_key = !may_contain_package
        && key_detection::contains_private_key(manifest.text_with_placeholders().as_bytes());
    let problem = if has_literal_key {
        Problem::key_in_public_text(&format!("the {} `{}`", manifest.kind, manifest.name))
    } else if scope
        .supplied_values
        .has_secret_in(manifest.text_with_placeholders())
    {
        let message =
            "your templates use a private key or a password outside of the data of a Secret";
        let help = "put the value into `data` of a Secret, and mount that; for a checksum, use \
                    `identity.checksum`";
        Problem::new(Code::KeyInPublicText, message).help(help)
    } else {
        return None;
    };
    Some(problem.at(&manifest.place))
}

/// Reports objects with the same kind, namespace and name, which would replace each other.
pub fn check_unique(objects: &[Object], problems: &mut Problems) {
    let mut manifests_by_key = BTreeMap::new();
    for Object { manifest, .. } in objects {
        let key = (&manifest.name, &manifest.namespace, &manifest.kind);
        if let Some(earlier_manifest) = manifests_by_key.insert(key, manifest) {
            problems.push(
                duplicate_object_problem(manifest, earlier_manifest)
                    .at(&manifest.place)
                    .at(&earlier_manifest.place),
            );
        }
    }
}

fn duplicate_object_problem(object: &Manifest, earlier_object: &Manifest) -> Problem {
    let Manifest { kind, name, .. } = object;
    if object.place != earlier_object.place {
        let message = format!("two templates render the {kind} `{name}`");
        let help = "rename one of them, or the second replaces the first";
        return Problem::new(Code::DuplicateObject, message).help(help);
    }

    // A scope's template folder and its main variable have the same name.
    let scope_variable = ScopeKind::for_template(&object.template)
        .unwrap_or(ScopeKind::Network)
        .folder();
    let message = format!("the template renders more than one {kind} `{name}`");
    Problem::new(Code::DuplicateObject, message).help(format!(
        "the template is rendered once for each {scope_variable}: give each object its own name, such \
         as `name: {{{{ {scope_variable}.name }}}}-note`"
    ))
}

/// Compiles the user's templates without a network, to find syntax errors before keys are
/// generated. Stops if `problems` has an error afterwards.
pub fn check_templates(templates: &Templates, problems: &mut Problems) -> Result<(), Stop> {
    Engine::new(templates)?.check(problems);
    problems.stop_on_errors()
}
