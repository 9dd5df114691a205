//! Refuses a change of the state database that a purge of private data would break.

use crate::damage::purge_problem;
use crate::plan::planner::Planner;
use fabkube_desired::DesiredNode;
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice, command};

impl Planner<'_> {
    /// The refusals for the peers that would rebuild their state in another database, although
    /// their blocks have a purge or were not searched for one.
    pub(in crate::plan) fn rebuild_problems(&self) -> Vec<Problem> {
        self.managed_nodes()
            .filter(|node| self.observed.awaits_risky_rebuild(self.desired, node))
            .filter_map(|peer| self.rebuild_problem(peer))
            .collect()
    }

    fn rebuild_problem(&self, peer: &DesiredNode) -> Option<Problem> {
        let Some(channels) = self.observed.private_data.purged_channels.get(&peer.key) else {
            let message = format!(
                "`{}` gets another state database, which fails if private data was ever purged",
                peer.key
            );
            let help = advice!("run {}, which checks that", command::apply());
            return Some(Problem::new(Code::UncheckedPrivateData, message).help(help));
        };

        let help = advice!(
            "restore its `stateDatabase` in {}; add a peer with the other database and run {}, \
             then remove this peer and run it again (`fabkube explain purge`)",
            ValuesFile,
            command::apply()
        );
        Some(purge_problem(&peer.key, channels.first()?).help(help))
    }
}
