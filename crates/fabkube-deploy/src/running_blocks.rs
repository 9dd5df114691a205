//! Builds with the genesis blocks that the running network has, if `render` has replaced them.

use crate::controller::NetworkClient;
use crate::{
    DeployOptions, DeployTarget, Error, Message, UserInterface, discarding_warnings, prepare,
    prepare_despite_faults,
};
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
        if let Some(options) = self.options_with_running_blocks().await? {
            let prepared = discarding_warnings(|problems| {
                prepare_despite_faults(self.network.clone(), options, problems)
            })?;
            *self = Self::new(prepared, self.live.cluster.clone());
        }
        Ok(())
    }

    /// Like [`Self::adopt_running_blocks`], for a run that saves and deploys the result. Fails if
    /// the files have errors with these blocks, or if the project must not change.
    pub(crate) async fn take_back_running_blocks(
        &mut self,
        user: &impl UserInterface,
    ) -> Result<(), Error> {
        if let Some(options) = self.options_with_running_blocks().await? {
            check_blocks_can_be_saved(&options)?;
            let prepared = discarding_warnings(|problems| {
                let prepared = prepare(options, problems)?;
                // The draft had the new names, so these notes were not shown yet.
                problems.retain(|problem| problem.code == Code::OrgKeepsName);
                user.show(Message::Warnings(problems));
                Ok(prepared)
            })?;
            *self = Self::new(prepared, self.live.cluster.clone());
        }
        Ok(())
    }

    /// The options for a build with the running blocks; `None` if the target has these already.
    async fn options_with_running_blocks(&self) -> Result<Option<DeployOptions>, Error> {
        let running_blocks = self
            .live
            .running_kept_blocks(&self.input, &self.kept_blocks)
            .await?;
        Ok((!running_blocks.is_empty()).then(|| DeployOptions {
            running_blocks,
            ..self.options.clone()
        }))
    }
}

/// Fails if the project has to take a running block back, but must not change (`--frozen`).
fn check_blocks_can_be_saved(options: &DeployOptions) -> Result<(), Problem> {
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
