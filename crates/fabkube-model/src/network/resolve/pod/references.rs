//! Finds duplicate names, and mounts without a volume, in the user's additions to a pod.

use super::text;
use crate::diag::{Code, Problem};
use crate::input::values::NodeSettings;
use crate::network::pod::{SOME_VOLUMES, VOLUMES};
use crate::network::resolve::context::Context;
use crate::yaml::{Free, FreeMap, Spanned};
use std::collections::BTreeMap;

/// Checks the user's containers, volumes and mounts.
pub fn check(cx: &Context<'_>, settings: &NodeSettings) {
    let mut containers = maps(&settings.extra_init_containers);
    containers.extend(maps(&settings.extra_containers));
    check_unique(cx, "container", values(&containers, "name"));
    let volumes = values(&maps(&settings.extra_volumes), "name");
    check_unique(cx, "volume", volumes.iter().cloned());
    check_mounts(cx, &maps(&settings.extra_volume_mounts), &volumes);
    for container in containers {
        check_unique(cx, "variable", values(&items(container, "env"), "name"));
        check_unique(cx, "port", values(&items(container, "ports"), "name"));
        check_mounts(cx, &items(container, "volumeMounts"), &volumes);
    }
}

/// Reports each name that repeats an earlier one.
pub fn check_unique(
    cx: &Context<'_>,
    what: &str,
    names: impl IntoIterator<Item = Spanned<String>>,
) {
    let mut seen = BTreeMap::new();
    for name in names {
        if let Some(earlier) = seen.insert(name.value.clone(), name.place.clone()) {
            let problem = Problem::new(Code::FK1065, format!("duplicate {what} `{name}`"))
                .at(&name.place)
                .at(&earlier);
            cx.report(problem.help("remove or change one of the two"));
        }
    }
}

fn check_mounts(cx: &Context<'_>, mounts: &[&FreeMap], volumes: &[Spanned<String>]) {
    check_unique(cx, "mount path", values(mounts, "mountPath"));
    for name in values(mounts, "name") {
        let is_built_in = VOLUMES.contains(&name.as_str()) || SOME_VOLUMES.contains(&name.as_str());
        if !is_built_in && !volumes.contains(&name) {
            let message = format!("the mounted volume `{name}` is not defined");
            let help = format!(
                "correct the name, or add it to `extraVolumes`: `{{name: {name}, emptyDir: {{}}}}`"
            );
            cx.report_at(Code::FK1066, &name.place, message, help);
        }
    }
}

fn maps(list: &[Spanned<FreeMap>]) -> Vec<&FreeMap> {
    list.iter().map(|map| &map.value).collect()
}

/// The maps in one of a container's lists.
fn items<'a>(container: &'a FreeMap, key: &str) -> Vec<&'a FreeMap> {
    let mut found = Vec::new();
    for item in container.get(key).into_iter().flat_map(|list| list.items()) {
        if let Free::Map(map) = &item.value {
            found.push(map);
        }
    }
    found
}

/// One field of each map. To Kubernetes, an empty text is the same as none.
fn values(maps: &[&FreeMap], key: &str) -> Vec<Spanned<String>> {
    maps.iter()
        .filter_map(|map| text(map, key))
        .filter(|value| !value.is_empty())
        .collect()
}
