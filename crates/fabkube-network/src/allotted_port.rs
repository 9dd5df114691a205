//! New node ports, which are allocated once and then stored in `fabkube.lock`. `resolve` chooses
//! them.

use crate::{ExposedPort, Exposure, Listener, Network};
use fabkube_diagnostics::{Code, Place, Problems, advice, command};
use fabkube_project::lock::{Lock, NodePorts};
use std::fmt;
use std::path::Path;

/// A new node port that was free when the network was resolved. It belongs to its owner once it is
/// in the lock file.
#[derive(Clone, Debug)]
pub struct PortAllocation {
    /// The folder of the node, or of the gateway's org, in cryptogen's tree.
    pub crypto_dir: String,
    pub listener: Listener,
    pub port: u16,
    /// The name of the Service.
    pub service_name: String,
    pub place: Place,
}

impl fmt::Display for PortAllocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "node port {} of {} ({})",
            self.port,
            self.service_name,
            self.listener.as_str()
        )
    }
}

impl PortAllocation {
    /// The port that a lock has for the same owner.
    fn recorded_port(&self, recorded_ports: &NodePorts) -> Option<u16> {
        recorded_ports
            .get(&self.crypto_dir)?
            .get(self.listener.as_str())
            .copied()
    }
}

impl Network {
    /// The newly allocated node ports that `recorded_ports`, those in the lock file, does not have
    /// yet. Another run may have written the same ones in the meantime.
    pub fn unrecorded_ports(&self, recorded_ports: &NodePorts) -> Vec<&PortAllocation> {
        self.new_port_allocations
            .iter()
            .filter(|allocation| allocation.recorded_port(recorded_ports) != Some(allocation.port))
            .collect()
    }

    /// Whether the node port of an exposure was allocated in this run, and so was not in the lock
    /// file.
    pub fn has_unsaved_node_port(&self, exposure: &Exposure, port: &ExposedPort) -> bool {
        self.new_port_allocations.iter().any(|allocation| {
            allocation.service_name == exposure.name && allocation.listener == port.listener
        })
    }

    /// Adds the new ports to the lock file.
    pub fn record_new_ports(&self, lock: &mut Lock) {
        for allocation in &self.new_port_allocations {
            lock.node_ports
                .entry(allocation.crypto_dir.clone())
                .or_default()
                .insert(allocation.listener.as_str().to_owned(), allocation.port);
        }
    }

    /// Reports new ports that another run has taken in the meantime.
    pub fn check_new_ports_are_free(
        &self,
        recorded_ports: &NodePorts,
        lock_file: &Path,
        problems: &mut Problems,
    ) {
        for allocation in self.unrecorded_ports(recorded_ports) {
            let is_port_taken = recorded_ports
                .values()
                .flat_map(|ports| ports.values())
                .any(|port| *port == allocation.port);
            let listener_has_other_port = allocation.recorded_port(recorded_ports).is_some();

            if is_port_taken || listener_has_other_port {
                let message = format!(
                    "another run of fabkube has changed `fabkube.lock` in the meantime, so the \
                     {allocation} is no longer valid"
                );
                let help = "run the command again";
                let places = [&Place::file(lock_file), &allocation.place];
                problems.report_at_both(Code::ChangedMeanwhile, places, message, help);
            }
        }
    }

    /// Reports new ports, for a command that cannot record them.
    pub fn refuse_new_ports(&self, problems: &mut Problems) {
        for allocation in &self.new_port_allocations {
            let message = format!(
                "`{}` has no node port yet, and this command does not assign one",
                allocation.service_name
            );
            let help = advice!(
                "run {}, or {} without `--frozen` or `--check`, and commit fabkube.lock; or \
                 choose a port yourself with `nodePort`, next to `type`",
                command::apply(),
                command::fabkube("render")
            );
            problems.report_at(Code::PortNotAllocated, &allocation.place, message, help);
        }
    }
}
