//! The user's patches for rendered objects. They mean what they mean in Kustomize, but `limits`
//! keeps them away from what fabkube relies on.

mod limits;
mod merge;
mod result;
mod target;
mod variables;

use crate::kubernetes::{pod_security, structures};
use crate::{FabricVersion, PodSecurity};
use fabkube_diagnostics::{Code, Place, Problem, Problems};
use fabkube_project::values::PatchSettings;
use fabkube_yaml::{FreeForm, Spanned, Value};
use json_patch::PatchOperation;
use std::collections::BTreeSet;
use target::PatchTarget;

/// Kubernetes refuses larger objects.
const MAX_OBJECT_BYTES: usize = 1024 * 1024;

/// An entry of `patches` in values.yaml.
#[derive(Clone, Debug)]
pub struct Patch {
    target: PatchTarget,
    body: Body,
    /// The variables that fabkube sets, and that neither `extraEnv` nor a patch may change.
    managed_variables: BTreeSet<String>,
    fabric_version: FabricVersion,
    /// Whether the patch mentions `image`, so that the images in the manifests may differ from
    /// those in the model.
    pub may_set_images: bool,
    /// Whether the patch mentions `command` or `args`, and is not only for other kinds than Jobs.
    pub may_set_commands_of_jobs: bool,
    pub place: Place,
}

#[derive(Clone, Debug)]
enum Body {
    /// A strategic merge patch, without the fields that only name the object.
    StrategicMerge(Value),
    /// A JSON patch (RFC 6902).
    Json(Vec<PatchOperation>),
}

impl Patch {
    /// Parses an entry of `patches`. Fails for mistakes that do not depend on the patched object.
    pub fn new(
        settings: &Spanned<PatchSettings>,
        managed_variables: BTreeSet<String>,
        fabric_version: FabricVersion,
    ) -> Result<Self, Problem> {
        let place = &settings.place;
        let invalid_patch = |reason: &str, help: &str| {
            let message = format!("invalid patch: {reason}");
            Problem::new(Code::InvalidPatch, message)
                .at(place)
                .help(help)
        };
        let syntax_help = "write a part of the object, or a list of operations such as `{op: add, \
                           path: /metadata/labels/team, value: ledger}`, under `patch`";

        let mut document = match &settings.patch.value {
            FreeForm::Text(text) => fabkube_yaml::parse_handwritten_document(text)
                .map_err(|(_line, reason)| invalid_patch(&reason, syntax_help))?,
            inline_patch => inline_patch.to_value_with_nulls(),
        };

        let target = match &settings.target {
            Some(target) => PatchTarget::new(target)?,
            None => PatchTarget::from_patch_document(&document).ok_or_else(|| {
                let help = "add one, such as `target: {kind: StatefulSet, name: org1-peer0}`";
                invalid_patch("it has no `target`", help)
            })?,
        };
        let text = fabkube_yaml::to_text(&document);
        let mentions = |field| {
            text.split(|c: char| !c.is_ascii_alphanumeric())
                .any(|word| word == field)
        };
        let may_set_images = mentions("image");
        let may_set_commands_of_jobs =
            (mentions("command") || mentions("args")) && target.may_match_kind("Job");

        let body = match &mut document {
            Value::Mapping(fields) => {
                remove_identifying_fields(fields);
                if let Some(directive) = merge::unsupported_directive(&document) {
                    let help = "use `$patch: delete` or `$patch: replace`, or write a JSON patch";
                    return Err(invalid_patch(
                        &format!("unsupported directive `{directive}`"),
                        help,
                    ));
                }
                Body::StrategicMerge(document)
            }
            Value::Sequence(_) => {
                let operations = serde_json::to_value(&document)
                    .and_then(serde_json::from_value)
                    .map_err(|error| invalid_patch(&error.to_string(), syntax_help))?;
                Body::Json(operations)
            }
            _ => return Err(invalid_patch("it is neither a map nor a list", syntax_help)),
        };

        Ok(Self {
            target,
            body,
            managed_variables,
            fabric_version,
            may_set_images,
            may_set_commands_of_jobs,
            place: place.clone(),
        })
    }

    /// Whether the patch's target selects an object.
    pub fn matches(&self, object: &Value) -> bool {
        self.target.matches(object)
    }

    /// Changes an object, or reports why it cannot. Returns the Pod Security level of the object's
    /// pods, if they need a weaker one than before.
    pub fn apply(&self, object: &mut Value, problems: &mut Problems) -> Option<PodSecurity> {
        // Hide a Secret's data from the patch: a malicious one could copy a value into a field
        // that is printed, or guess it with JSON Patch's `test` operation.
        let mut redacted_fields = Vec::new();
        if object["kind"] == "Secret" {
            for field in ["data", "stringData"] {
                if let Some(values) = object.get_mut(field) {
                    let empty = fabkube_yaml::Mapping::new().into();
                    redacted_fields.push((field, std::mem::replace(values, empty)));
                }
            }
        }

        let required_security_level = self.apply_to_redacted(object, problems);

        for (field, values) in redacted_fields {
            if let Some(field_value) = object.get_mut(field) {
                *field_value = values;
            }
        }
        required_security_level
    }

    fn apply_to_redacted(
        &self,
        object: &mut Value,
        problems: &mut Problems,
    ) -> Option<PodSecurity> {
        let kind = object["kind"].as_str().unwrap_or_default();
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        let object_description = format!("the {kind} `{name}`");

        let patch_result = self.patched_copy(object);
        // This comes first, because a lost claim would otherwise be reported as an unknown volume.
        if let Ok(patched) = &patch_result
            && patched["spec"].is_mapping()
            && patched["spec"]["volumeClaimTemplates"] != object["spec"]["volumeClaimTemplates"]
        {
            let message = format!(
                "a patch cannot change `spec.volumeClaimTemplates` of {object_description}"
            );
            let help = "set `storage.size`, `storage.className` or `storage.labels` under a component \
                        such as `peer`, or under `orgs.ORG.nodes.NODE`";
            problems.report_at(Code::ForbiddenPatch, &self.place, message, help);
            return None;
        }
        let patched = match patch_result.and_then(result::normalize_and_check) {
            Ok(patched) => patched,
            Err(reason) => {
                let message = format!("the patch does not fit {object_description}: {reason}");
                let help = match kind {
                    "Secret" => "correct the patch; it can neither read nor change a Secret's data",
                    _ => "correct the patch, or narrow its `target`",
                };
                problems.report_at(Code::InvalidPatch, &self.place, message, help);
                return None;
            }
        };

        if let Some(changed_part) = limits::forbidden_change(object, &patched) {
            let message = format!("a patch cannot change {changed_part} of {object_description}");
            let help = "patches change only pod templates, Services, routes, and your own labels and \
                        annotations: narrow its `target`, or use a setting from `fabkube values`";
            problems.report_at(Code::ForbiddenPatch, &self.place, message, help);
            return None;
        }
        if let Some(refusal) = variables::refused_change(object, &patched, &self.managed_variables)
        {
            let message = format!(
                "a patch cannot change {} of {object_description}",
                refusal.changed_part
            );
            problems.report_at(Code::ForbiddenPatch, &self.place, message, refusal.help);
            return None;
        }

        for problem in variables::fabric_problems(object, &patched, self.fabric_version) {
            problems.push(problem.at(&self.place));
        }

        let unpatched = std::mem::replace(object, patched);
        if object["kind"] == "Service"
            && let Some(spec) = FreeForm::from_value(&object["spec"], &self.place).entries()
        {
            structures::check_structure(problems, "ServiceSpec", spec);
        }
        self.check_patched_pod(&unpatched, object, &object_description, problems)
    }

    fn patched_copy(&self, object: &Value) -> Result<Value, String> {
        let operations = match &self.body {
            Body::StrategicMerge(patch) => return merge::strategic(object.clone(), patch),
            Body::Json(operations) => operations,
        };

        let mut json = serde_json::to_value(object).map_err(|error| error.to_string())?;
        for operation in operations {
            move_removed_field_last(&mut json, operation);
            // `patch_unsafe` only omits the rollback on failure, when `json` is discarded anyway.
            json_patch::patch_unsafe(&mut json, std::slice::from_ref(operation))
                .map_err(|error| format!("`{}`: {}", error.path, error.kind))?;
            // Limit the size, because every `copy` operation can double it.
            if matches!(operation, PatchOperation::Copy(_))
                && json.to_string().len() > MAX_OBJECT_BYTES
            {
                return Err("it becomes too large".to_owned());
            }
        }
        fabkube_yaml::to_value(&json)
    }

    /// Checks a patched pod as if it had these fields from settings.
    fn check_patched_pod(
        &self,
        before: &Value,
        after: &Value,
        object_description: &str,
        problems: &mut Problems,
    ) -> Option<PodSecurity> {
        let old_pod = limits::pod_template(before)?;
        let new_pod = limits::pod_template(after)?;
        if old_pod == new_pod {
            return None;
        }

        let old_pod = FreeForm::from_value(old_pod, &self.place);
        let new_pod = FreeForm::from_value(new_pod, &self.place);
        structures::check_structure(problems, "PodTemplateSpec", new_pod.entries()?);

        let violations = pod_security::pod_violations(&new_pod);
        let new_level = violations.level();
        let old_level = pod_security::pod_violations(&old_pod).level();
        let needs_more_privileges = new_level > old_level;
        if !needs_more_privileges {
            return None;
        }

        let message = format!(
            "with this patch, {object_description} lowers its namespace's Pod Security level to \
             `{}`: it has {}",
            new_level.as_str(),
            violations.reasons()
        );
        let help = "give each container `securityContext: {allowPrivilegeEscalation: false, \
                    capabilities: {drop: [ALL]}}`, and the pod no other privileges";
        problems.report_at(Code::PodSecurityLevel, &self.place, message, help);
        Some(new_level)
    }
}

/// Makes the field that an operation removes the last of its map. json-patch fills the gap with the
/// last field, which would show in the diff of the manifests.
fn move_removed_field_last(object: &mut serde_json::Value, operation: &PatchOperation) {
    let path = match operation {
        PatchOperation::Remove(operation) => &operation.path,
        PatchOperation::Move(operation) => &operation.from,
        _ => return,
    };
    if let Some((parent, key)) = path.split_back()
        && let Some(serde_json::Value::Object(fields)) = object.pointer_mut(parent.as_str())
        && let Some((key, field)) = fields.shift_remove_entry(&*key.decoded())
    {
        fields.insert(key, field);
    }
}

/// Removes the fields of a strategic merge patch that only identify its target.
fn remove_identifying_fields(patch: &mut fabkube_yaml::Mapping) {
    patch.shift_remove("apiVersion");
    patch.shift_remove("kind");
    if let Some(Value::Mapping(metadata)) = patch.get_mut("metadata") {
        metadata.shift_remove("name");
        metadata.shift_remove("namespace");
    }
}
