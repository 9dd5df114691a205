//! Finds duplicate names, and the volumes that are mounted, in the user's additions to a pod.

use super::text_field;
use crate::context::Context;
use fabkube_diagnostics::Code;
use fabkube_project::values::NodeSettings;
use fabkube_yaml::{FreeForm, FreeMap, Spanned};
use std::collections::BTreeMap;

/// Reports duplicates among the user's containers, volumes, mount paths, variables and ports.
pub(super) fn check_unique_names(cx: &Context<'_>, settings: &NodeSettings) {
    let mut containers = without_spans(&settings.extra_init_containers);
    containers.extend(without_spans(&settings.extra_containers));
    check_unique(cx, "container", field_values(&containers, "name"));

    let volumes = without_spans(&settings.extra_volumes);
    check_unique(cx, "volume", field_values(&volumes, "name"));
    for mounts in mounts_per_container(settings) {
        check_unique(cx, "mount path", field_values(&mounts, "mountPath"));
    }

    for container in containers {
        let variables = maps_in_list(container, "env");
        check_unique(cx, "variable", field_values(&variables, "name"));
        let ports = maps_in_list(container, "ports");
        check_unique(cx, "port", field_values(&ports, "name"));
    }
}

/// Reports each name that repeats an earlier one.
pub(super) fn check_unique(
    cx: &Context<'_>,
    kind: &str,
    names: impl IntoIterator<Item = Spanned<String>>,
) {
    let mut places_by_name = BTreeMap::new();
    for name in names {
        if let Some(earlier_place) = places_by_name.insert(name.value.clone(), name.place.clone()) {
            let message = format!("duplicate {kind} `{name}`");
            let help = "remove or change one of the two";
            let places = [&name.place, &earlier_place];
            cx.report_at_both(Code::DuplicateNameInPod, places, message, help);
        }
    }
}

/// The names of the volumes that the user mounts but does not add in `extraVolumes`.
pub(super) fn expected_volumes(settings: &NodeSettings) -> Vec<Spanned<String>> {
    let added_volumes = field_values(&without_spans(&settings.extra_volumes), "name");
    let mut names = field_values(&mounts_per_container(settings).concat(), "name");
    names.retain(|name| !added_volumes.contains(name));
    names
}

/// The user's mounts in each container.
fn mounts_per_container(settings: &NodeSettings) -> Vec<Vec<&FreeMap>> {
    let mut mount_lists = vec![without_spans(&settings.extra_volume_mounts)];
    mount_lists
        .extend(user_containers(settings).map(|container| maps_in_list(container, "volumeMounts")));
    mount_lists
}

/// The user's init containers and sidecars.
pub(super) fn user_containers(settings: &NodeSettings) -> impl Iterator<Item = &Spanned<FreeMap>> {
    settings
        .extra_init_containers
        .iter()
        .chain(&settings.extra_containers)
}

fn without_spans(list: &[Spanned<FreeMap>]) -> Vec<&FreeMap> {
    list.iter().map(|map| &map.value).collect()
}

/// The maps in one of a container's lists.
fn maps_in_list<'a>(container: &'a FreeMap, key: &str) -> Vec<&'a FreeMap> {
    let mut maps = Vec::new();
    for item in container.get(key).into_iter().flat_map(|list| list.items()) {
        if let FreeForm::Map(map) = &item.value {
            maps.push(map);
        }
    }
    maps
}

/// One field of each map. To Kubernetes, an empty text is the same as none.
fn field_values(maps: &[&FreeMap], key: &str) -> Vec<Spanned<String>> {
    maps.iter()
        .filter_map(|map| text_field(map, key))
        .filter(|value| !value.is_empty())
        .collect()
}
