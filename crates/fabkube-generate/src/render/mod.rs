//! Renders templates into Kubernetes objects. `network` decides names and settings; `output` writes
//! the objects.

mod context;
mod ejected;
mod engine;
mod external_secrets;
mod fill;
mod filters;
mod gitops;
mod metadata;
mod mounts;
mod object;
mod openshift;
mod overlay;
mod redact;
mod scope;
mod templates;

pub use context::{ConfigMapData, Descriptions, Scripts, Shown, View};
pub use external_secrets::entry;
pub use object::Object;
pub use redact::redact;
pub use scope::{Scope, ScopeKind};
pub use templates::{Origin, Template, Templates};

use crate::chaincode::PackageIds;
use crate::channel::Artifacts;
use crate::crypto::Material;
use engine::Engine;
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop};
use fabkube_model::guard;
use fabkube_model::network::Network;
use fabkube_model::store::Keys;
use rayon::prelude::*;
use std::collections::BTreeMap;

/// Begins the digest that replaces a secret value.
pub const REDACTED: &str = "redacted:";

/// How to output Secrets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Secrets {
    Include,
    /// All objects except Secrets.
    Omit,
    /// Only Secrets.
    Only,
    /// Replaces every secret value by a digest of public parts. The output is the same with and
    /// without private keys.
    Redact,
    /// Replaces Secrets by ExternalSecrets.
    External,
}

impl Secrets {
    /// Whether the output contains private keys.
    pub fn keys(self) -> Keys {
        match self {
            Secrets::Include | Secrets::Only => Keys::Needed,
            Secrets::Omit | Secrets::Redact | Secrets::External => Keys::NotNeeded,
        }
    }
}

/// The input of [`render`].
#[derive(Clone, Copy)]
pub struct Request<'a> {
    pub network: &'a Network,
    pub material: &'a Material,
    pub artifacts: &'a Artifacts,
    pub package_ids: &'a PackageIds,
    pub templates: &'a Templates,
    pub secrets: Secrets,
}

/// `kubectl apply` can fail above this size, because it stores a copy in an annotation of at most
/// 256 KiB.
const NOTED_SIZE: usize = 180 * 1024;
/// Kubernetes refuses larger objects (etcd's request limit is 1.5 MiB, the data of a ConfigMap or
/// Secret 1 MiB).
const LARGEST_SIZE: usize = 1024 * 1024;

/// All objects of the network, scope by scope in the order of the model.
pub fn render(request: &Request<'_>, problems: &mut Problems) -> Result<Vec<Object>, Stop> {
    let secrets = request.secrets;
    let mut objects = render_all(request, problems)?;
    objects.retain(|object| match secrets {
        Secrets::Include | Secrets::Redact | Secrets::External => true,
        Secrets::Omit => !object.is_secret(),
        Secrets::Only => object.is_secret(),
    });
    if secrets == Secrets::External {
        external_secrets::replace(&mut objects, &request.network.external_secrets, problems)?;
    }
    Ok(objects)
}

fn render_all(request: &Request<'_>, problems: &mut Problems) -> Result<Vec<Object>, Stop> {
    let has_values = request.secrets.keys() == Keys::Needed;
    let engine = Engine::new(request.templates)?;
    let view = View::new(request.network, request.material, Shown::Digests);
    let rendered = view.map_scopes(request.artifacts, request.package_ids, |scope| {
        let mut found = Problems::new();
        let mut objects = engine.render(&scope, &mut found);
        objects.iter_mut().for_each(Object::add_checksum);
        let public = objects
            .iter()
            .filter(|object| !(has_values && object.is_secret()));
        check_no_keys(public, &mut found);
        (objects, found)
    });
    let mut objects = Vec::new();
    for (of_scope, found) in rendered {
        for problem in found.iter() {
            // The same error of a template can occur in every scope. Report it once.
            if !problems
                .iter()
                .any(|known| known.code == problem.code && known.places == problem.places)
            {
                problems.push(problem.clone());
            }
        }
        objects.extend(of_scope);
    }
    let named = view.into_named();
    if request.templates.users().next().is_some() {
        problems.extend(objects.iter().find_map(|object| named.misplaced(object)));
    }
    if has_values {
        objects.par_iter_mut().for_each(|object| named.fill(object));
    }
    mounts::check(request.network, &objects, problems);
    check(&objects, problems)?;
    Ok(objects)
}

/// Finds a key that was pasted into a setting or a template.
fn check_no_keys<'a>(objects: impl IntoIterator<Item = &'a Object>, problems: &mut Problems) {
    for object in objects {
        if guard::holds_key(object.text().as_bytes()) {
            let what = format!("the {} `{}`", object.kind, object.name);
            problems.push(Problem::private_key(&what).at(&object.place));
        }
    }
}

/// Checks the objects, unless a template failed.
fn check(objects: &[Object], problems: &mut Problems) -> Result<(), Stop> {
    problems.stop_on_errors()?;
    check_unique(objects, problems);
    check_sizes(objects, problems);
    problems.stop_on_errors()
}

fn check_unique(objects: &[Object], problems: &mut Problems) {
    let mut known = BTreeMap::new();
    for object in objects {
        let key = (&object.name, &object.namespace, &object.kind);
        if let Some(other) = known.insert(key, object) {
            problems.push(duplicate(object, other).at(&object.place).at(&other.place));
        }
    }
}

fn duplicate(object: &Object, other: &Object) -> Problem {
    let Object { kind, name, .. } = object;
    if object.place != other.place {
        let message = format!("two templates render the {kind} `{name}`");
        let help = "rename one of them, or the second replaces the first";
        return Problem::new(Code::DuplicateObject, message).help(help);
    }

    // The folder of a template has the name of its variable.
    let variable = object.template.split('/').next().unwrap_or_default();
    let message = format!("the template renders more than one {kind} `{name}`");
    Problem::new(Code::DuplicateObject, message).help(format!(
        "the template is rendered once for each {variable}: give each object its own name, such \
         as `name: {{{{ {variable}.name ~ \"-note\" }}}}`"
    ))
}

fn check_sizes(objects: &[Object], problems: &mut Problems) {
    for object in objects {
        let size = object.text().len();
        if size <= NOTED_SIZE {
            continue;
        }
        let Object { kind, name, .. } = object;
        let fact = format!("the {kind} `{name}` has {} KiB", size / 1024);
        let problem = if size > LARGEST_SIZE {
            let message = format!("{fact}, but Kubernetes accepts at most 1024");
            let help = if object.template.starts_with("job/") {
                "write `jobs: {enabled: false}` in values.yaml, and deploy with `fabkube apply`"
            } else {
                "make it smaller, or split it into several objects"
            };
            Problem::new(Code::ObjectTooLarge, message).help(help)
        } else {
            let message = format!("{fact}, so a plain `kubectl apply` may refuse it");
            let help = "use `kubectl apply --server-side`, which accepts larger objects";
            Problem::new(Code::LargeObject, message).help(help)
        };
        problems.push(problem.at(&object.place));
    }
}

/// The objects of scopes that [`render`] does not have: descriptions, agents and Jobs.
pub fn scopes(
    scopes: impl IntoIterator<Item = Scope>,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let engine = Engine::new(templates)?;
    let mut objects = Vec::new();
    for scope in scopes {
        let mut own = engine.render(&scope, problems);
        // A plan never compares the objects of Jobs.
        if scope.kind != ScopeKind::Job {
            own.iter_mut().for_each(Object::add_checksum);
        }
        objects.extend(own);
    }
    // Packages can have test keys. Each file in them was checked.
    let others = objects.iter().filter(|object| !object.has_files_of_agent());
    check_no_keys(others, problems);
    check(&objects, problems)?;
    Ok(objects)
}

/// Checks the user's templates without a network, to find errors before keys are generated.
pub fn preflight(templates: &Templates, problems: &mut Problems) -> Result<(), Stop> {
    Engine::new(templates)?.check(problems);
    problems.stop_on_errors()
}

/// A place in a template, for problems.
fn place(template: &Template, line: u32) -> Place {
    Place::option(&template.origin.to_string()).with_line(line)
}
