//! `fabkube chaincode build`, and the same step of `apply`.

use crate::cli::cluster_args::ClusterArgs;
use crate::cli::project_args::ProjectArgs;
use crate::cli::{print, progress, report, terminal};
pub(crate) use fabkube_chaincode::image::IfPushed;
use fabkube_chaincode::image::{BuildFailure, Error, ImageBuilder};
use fabkube_diagnostics::Stop;
use fabkube_network::ChaincodeServer;
use fabkube_project::kubeconfig;
use std::collections::BTreeMap;
use std::path::Path;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    cluster_args: ClusterArgs,
    /// Build and push even if the registry has the image, such as for a newer base image
    #[arg(long)]
    force: bool,
}

impl Args {
    pub(crate) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let network = project_args.run_without_warnings(|problems| {
            fabkube_pipeline::load_network(&project_args.project(), problems)
        })?;
        let selected_context = self.cluster_args.kube_context(&network);
        project_args
            .reporter
            .set_kube_context(selected_context.as_deref());

        let mut problems = project_args.new_problems_for_project();
        problems.guard_deployment();
        problems.extend(network.source_warnings());
        let source_check = problems.stop_on_errors();
        project_args
            .reporter
            .report_result(&mut problems, source_check)?;

        let pushes_all_images = network.image_builds().all(|build| build.pushes_to_registry);
        let kube_context = match kubeconfig::resolve_context(selected_context.as_deref()) {
            Ok(kube_context) => kube_context,
            // Images that go to a registry need no cluster.
            Err(_) if pushes_all_images => String::new(),
            Err(reason) => anyhow::bail!(
                "no cluster is configured: {}\n  \
                 help: use `--context` with a name in `kubectl config get-contexts`, or set \
                 `chaincode.registry` in values.yaml",
                terminal::one_line(&reason)
            ),
        };

        let if_pushed = if self.force {
            IfPushed::Replace
        } else {
            IfPushed::Keep
        };
        let images = build_images(network.servers_with_builds(), &kube_context, if_pushed)?;
        if images.is_empty() {
            report::line("nothing to build: no chaincode has a `path` without an `image`");
        }
        for image in images {
            print(format!("{image}\n"))?;
        }
        Ok(())
    }
}

/// Builds the images of those servers that have sources, and returns the images' references. Each
/// image is pushed, or loaded into the cluster of the context `kube_context`. A failure is
/// printed before it is returned.
pub(crate) fn build_images<'a>(
    servers: impl Iterator<Item = &'a ChaincodeServer>,
    kube_context: &str,
    if_pushed: IfPushed,
) -> Result<Vec<&'a str>, Stop> {
    let mut builds_by_image = BTreeMap::new();
    for server in servers {
        if let Some(build) = &server.build {
            builds_by_image.insert(&*server.image.reference, (server, build));
        }
    }
    if builds_by_image.is_empty() {
        return Ok(Vec::new());
    }

    let builder = ImageBuilder::find().map_err(report_failure)?;
    for (image, (server, build)) in &builds_by_image {
        let find_pushed = || match if_pushed {
            IfPushed::Keep => builder.find_pushed(image, build),
            IfPushed::Replace => Ok(None),
        };
        if let Some(pushed_image) = find_pushed().map_err(report_failure)? {
            let digest = pushed_image.digest.as_deref().unwrap_or("unknown digest");
            report::line(format!("the registry already has `{image}` ({digest})"));
            continue;
        }

        let build_context = &build.sources.context;
        let context_root = Path::new("");
        let dir = build_context.dir.display_path(context_root);
        report::line(format!("building `{}` as `{image}`", dir.display()));
        if let Some(lock_file) = build_context.ignored_lock_file {
            let lock_path = build_context.dir.display_path(lock_file.as_ref());
            // Printed as an error, so that `--quiet` does not hide it.
            report::print_error_or_warning(format!(
                "note: `{}` is ignored, so the build must choose the versions of dependencies \
                 without it\n  help: to get the same versions everywhere, remove `{lock_file}` \
                 from your ignore files, and commit it",
                lock_path.display()
            ));
        }

        let spinner = progress::spinner().with_message("the first build can take a few minutes");
        let result = builder.build_and_deliver(server, build, kube_context, if_pushed);
        spinner.finish_and_clear();
        // Another pipeline may have pushed the tag meanwhile, which can make it immutable.
        let is_push_refused = result
            .as_ref()
            .is_err_and(|failure| matches!(failure.error, Error::Push { .. }));
        if is_push_refused && matches!(find_pushed(), Ok(Some(_))) {
            report::line(format!(
                "the registry keeps the `{image}` that it already has"
            ));
        } else {
            result.map_err(report_failure)?;
        }
    }
    Ok(builds_by_image.into_keys().collect())
}

/// Prints the output of a failed image build, then its error and the remedy.
fn report_failure(BuildFailure { error, output }: BuildFailure) -> Stop {
    terminal::eprint(anstream::adapter::strip_str(&output).to_string());
    report::print_error_or_warning(format!("error: {error}\n  help: {}", error.help()));
    Stop::Reported
}
