//! Builds with the genesis blocks that the running network has, if `render` has replaced them.

use crate::controller::NetworkClient;
use crate::{DeployTarget, Error, discarding_warnings, prepare_despite_faults};
use fabkube_channel::KeptBlock;
use fabkube_diagnostics::{Code, Problem, command};
use fabkube_reconcile::PlanInput;
use std::collections::BTreeMap;

impl NetworkClient {
    /// The blocks among `kept` with which channels have started, in place of those in `input`. Asks
    /// the cluster and the nodes, unless `kept` is empty.
    pub async fn running_kept_blocks(
        &self,
        input: &PlanInput,
        kept: &[KeptBlock],
    ) -> Result<Vec<KeptBlock>, fabkube_kubernetes::Error> {
        if kept.is_empty() {
            return Ok(Vec::new());
        }
        let no_configs = BTreeMap::new();
        let mut observed = Box::pin(self.observe(&no_configs)).await?;
        observed.inventory = self.read_inventory().await?;
        Ok(observed.running_kept_blocks(input, kept))
    }
}

impl DeployTarget {
    /// Rebuilds the target in memory with the kept blocks that the cluster has, if there are any.
    pub async fn adopt_running_blocks(&mut self) -> Result<(), Error> {
        let running_blocks = self
            .live
            .running_kept_blocks(&self.input, &self.kept_blocks)
            .await?;
        if !running_blocks.is_empty() {
            let mut options = self.options.clone();
            options.running_blocks = running_blocks;
            let prepared = discarding_warnings(|problems| {
                prepare_despite_faults(self.network.clone(), options, problems)
            })?;
            *self = Self::new(prepared, self.live.cluster.clone());
        }
        Ok(())
    }

    /// Fails if the project has to take a running block back, but must not change (`--frozen`).
    pub(crate) fn check_running_blocks_can_be_saved(&self) -> Result<(), Problem> {
        let options = &self.options;
        if options.is_frozen
            && let Some(block) = options.running_blocks.first()
        {
            let message = format!(
                "`{}` runs with a genesis block that your project has replaced",
                block.content.channel
            );
            let help = format!(
                "copy it back with `cp {} {}`, and commit that; or leave out `--frozen`",
                command::shell_quoted_path(block.path.display()),
                command::shell_quoted_path(options.project.blocks_dir().display())
            );
            return Err(Problem::new(Code::OtherNetwork, message).help(help));
        }
        Ok(())
    }
}
