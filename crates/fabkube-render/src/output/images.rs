//! Lists the images that objects use.

use crate::Manifest;
use fabkube_yaml::Value;
use std::collections::BTreeSet;

/// The images of all containers, sorted and without duplicates.
pub fn images(objects: &[Manifest]) -> BTreeSet<String> {
    let mut images = BTreeSet::new();
    for object in objects {
        collect_images(&object.to_value(), &mut images);
    }
    images
}

/// Every kind has its pod template at another path. Pod templates contain lists of containers,
/// those of Argo a single `container`.
fn collect_images(value: &Value, images: &mut BTreeSet<String>) {
    match value {
        Value::Mapping(entries) => {
            for (key, child) in entries {
                let containers = match (key.as_str(), child) {
                    (Some("containers" | "initContainers"), Value::Sequence(containers)) => {
                        containers.as_slice()
                    }
                    // A template of an Argo Workflow has a single container.
                    (Some("container"), Value::Mapping(_)) => std::slice::from_ref(child),
                    _ => &[],
                };
                let container_images = containers
                    .iter()
                    .filter_map(|container| container.get("image")?.as_str());
                images.extend(container_images.map(str::to_owned));
                collect_images(child, images);
            }
        }
        Value::Sequence(items) => items.iter().for_each(|item| collect_images(item, images)),
        _ => {}
    }
}
