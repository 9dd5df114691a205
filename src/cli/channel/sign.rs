//! `fabkube channel sign`: signatures of administrators for a config update.

use crate::cli::project_args::ProjectArgs;
use fabkube_channel::{SignableUpdate, Wrapping};
use fabkube_crypto::SigningIdentity;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop};
use fabkube_fs::FileMode;
use fabkube_pipeline::commands::{self, Signers};
use fabkube_project::ChannelChoice;
use fabkube_project::store::Store;
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub(crate) struct Sign {
    /// The config update
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Sign with the identity in this MSP folder (`signcerts` and `keystore`)
    #[arg(long, value_name = "DIR", requires = "msp_id")]
    msp_dir: Option<PathBuf>,
    /// The MSP ID for `--msp-dir`
    #[arg(long, value_name = "ID", requires = "msp_dir")]
    msp_id: Option<String>,
    /// Write a signed envelope, for `peer channel update`
    #[arg(long)]
    envelope: bool,
    /// Write to this new file instead of changing the original
    #[arg(short, long, value_name = "FILE", value_parser = crate::cli::output::file_parser())]
    output: Option<PathBuf>,
}

impl Sign {
    pub(super) fn run(&self, project_args: &ProjectArgs) -> anyhow::Result<()> {
        let summary =
            project_args.run_and_report(|problems| self.sign_file(project_args, problems))?;
        project_args.reporter.print_line(summary);
        Ok(())
    }

    /// Signs the config update and writes it. Returns a message that summarizes the update and
    /// names its signers.
    fn sign_file(
        &self,
        project_args: &ProjectArgs,
        problems: &mut Problems,
    ) -> Result<String, Stop> {
        self.check_output(project_args)?;

        // Read both before stopping, to report all problems at once.
        let update = SignableUpdate::read(&project_args.user_path(&self.file), problems);
        let signers = self.load_signers(project_args, problems);
        let mut update = update?;
        let Signers {
            mut identities,
            msp_ids: known_msp_ids,
        } = signers?;

        let summary = update.summary(&known_msp_ids, problems)?;
        check_against_files(&update, project_args, problems);
        problems.stop_on_errors()?;
        if self.envelope {
            update.check_admins_have_roles(&identities, problems)?;
        }

        // Skip those who have already signed. A single explicit signer is kept, so that the
        // repeated signature is reported.
        let has_single_explicit_signer = self.msp_dir.is_some() && identities.len() <= 1;
        if !has_single_explicit_signer {
            identities.retain(|identity| !update.is_signed_by(identity));
        }
        let Some(envelope_sender) = identities.last() else {
            let message = "found no administrator who can sign: their keys are missing, or they \
                           have already signed";
            let help = "sign with another identity: `--msp-dir DIR --msp-id ID`";
            problems.report_at(Code::AlreadySigned, &Place::file(&self.file), message, help);
            return Err(Stop::Reported);
        };

        let new_signers = sign_as_each(&mut update, &identities, problems)?.join(", ");
        let channel = &update.channel;
        let all_signers = update.signers().join(", ");
        let message = format!(
            "{summary}\n\
             signed the update of channel `{channel}` as {new_signers}; all signers: {all_signers}"
        );

        let wrapping = if self.envelope {
            Wrapping::Envelope
        } else {
            Wrapping::Signatures
        };
        let bytes = update.into_bytes(wrapping, envelope_sender)?;
        match &self.output {
            Some(output) => {
                fabkube_fs::named::write_new(
                    &project_args.user_path(output),
                    &bytes,
                    FileMode::Public,
                )?;
            }
            None => fabkube_fs::named::write(
                &project_args.user_path(&self.file),
                &bytes,
                FileMode::Public,
            )?,
        }
        Ok(message)
    }

    fn check_output(&self, project_args: &ProjectArgs) -> Result<(), Stop> {
        if let Some(output) = &self.output
            && (output == Path::new("-")
                || fabkube_fs::named::exists(&project_args.user_path(output))?)
        {
            let message = format!("`{}` already exists or is not a file", output.display());
            let help = "use another name, or omit `-o` to add the signature to the original file";
            return Err(Problem::new(Code::FileExists, message).help(help).into());
        }
        Ok(())
    }

    /// The identities that can sign: those in `--msp-dir`, or else all administrators whose keys
    /// are in the project.
    fn load_signers(
        &self,
        project_args: &ProjectArgs,
        problems: &mut Problems,
    ) -> Result<Signers, Stop> {
        match (&self.msp_dir, &self.msp_id) {
            (Some(dir), Some(msp_id)) => {
                let store = Store::open_for_private_keys(&project_args.user_path(dir))?;
                fabkube_crypto::warn_of_committable_keys(&store, problems);
                Ok(Signers {
                    identities: SigningIdentity::read(&store, msp_id, problems)?,
                    msp_ids: vec![msp_id.clone()],
                })
            }
            _ => commands::load_administrators(&project_args.project(), problems),
        }
    }
}

/// Reports the worst objection to an update, if the project's files describe its channel.
fn check_against_files(
    update: &SignableUpdate,
    project_args: &ProjectArgs,
    problems: &mut Problems,
) {
    let choice = ChannelChoice {
        name: update.channel.clone(),
        profile: None,
    };
    let project = project_args.project_for_channel(Some(choice));
    if let Some(desired_config) = commands::try_load_channel_config(&project, problems)
        && let Some(problem) = desired_config.worst_objection(update)
    {
        problems.push(problem);
    }
}

/// Adds a signature of each identity, and returns their names for a message.
fn sign_as_each(
    update: &mut SignableUpdate,
    identities: &[SigningIdentity],
    problems: &mut Problems,
) -> Result<Vec<String>, Stop> {
    let mut signer_names = Vec::new();
    for identity in identities {
        update.sign(identity, problems)?;
        let name = &identity.certificate().common_name;
        signer_names.push(format!("`{name}` of `{}`", identity.msp_id()));
    }
    signer_names.dedup();
    Ok(signer_names)
}
