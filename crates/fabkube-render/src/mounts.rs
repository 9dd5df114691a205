//! Finds mounts without a volume. Only the rendered pod shows its volumes, because they depend on
//! many settings and on the user's templates.

use crate::{Manifest, Object};
use fabkube_diagnostics::{Code, Problem, Problems};
use fabkube_network::Network;

/// Reports each of the user's volume mounts that names no volume of the rendered pod. A mount is
/// reported once, for the first node that lacks its volume.
pub(crate) fn check_volumes_exist(network: &Network, objects: &[Object], problems: &mut Problems) {
    let mut reported_mounts = Vec::new();
    for node in network.nodes() {
        if node.pod.expected_volumes.is_empty() {
            continue;
        }
        let workload = objects
            .iter()
            .map(|object| &object.manifest)
            .find(|manifest| {
                manifest.is_workload()
                    && manifest.name == node.name
                    && manifest.namespace.as_ref() == Some(&node.namespace)
            });
        let Some(workload) = workload else {
            continue;
        };

        let defined_volumes = volume_names(workload);
        for mounted_volume in &node.pod.expected_volumes {
            let volume_name = &mounted_volume.value;
            if defined_volumes.contains(volume_name) {
                continue;
            }
            // Several nodes can get a mount from the same setting, so report it only once.
            let mount = (volume_name, &mounted_volume.place);
            if reported_mounts.contains(&mount) {
                continue;
            }
            reported_mounts.push(mount);
            let message = format!("`{}` has no volume `{volume_name}` to mount", node.name);
            let help = format!(
                "mount one of `{}`, or add your own volume to `extraVolumes`",
                defined_volumes.join("`, `")
            );
            problems.push(
                Problem::new(Code::MountWithoutVolume, message)
                    .at(&mounted_volume.place)
                    .help(help),
            );
        }
    }
}

/// The names of a workload's volumes and claims.
fn volume_names(workload: &Manifest) -> Vec<String> {
    let spec = &workload.to_value()["spec"];
    let volumes = spec["template"]["spec"]["volumes"].as_sequence();
    let claims = spec["volumeClaimTemplates"].as_sequence();
    claims
        .into_iter()
        .flatten()
        .map(|claim| &claim["metadata"])
        .chain(volumes.into_iter().flatten())
        .filter_map(|volume| volume["name"].as_str().map(str::to_owned))
        .collect()
}
