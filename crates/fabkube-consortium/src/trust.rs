//! What an import makes this party trust. Anybody can write an export, so more trust in a known
//! organization needs consent.

use crate::folder::external_members;
use crate::local_state::LocalState;
use crate::organization::Organization;
use fabkube_channel::BlockContent;
use fabkube_crypto::{MspFolder, TrustedItem};
use fabkube_diagnostics::{Code, Problem, Problems, Stop};
use fabkube_project::lock;
use fabkube_yaml::Spanned;

/// The MSP folders that this party has for an MSP ID: of its own orgs, of those in configtx.yaml,
/// and of imported ones.
pub(crate) fn known_msp_folders(
    msp_id: &str,
    local: LocalState<'_>,
    imported_orgs: &[Spanned<Organization>],
) -> Result<Vec<MspFolder>, Stop> {
    let mut msps: Vec<_> = imported_orgs
        .iter()
        .filter(|org| org.msp_id == msp_id)
        .map(|org| org.msp())
        .collect();
    for org in local.network.orgs.iter().filter(|org| org.msp_id == msp_id) {
        let msp_dir = org.dir().join("msp");
        msps.push(MspFolder::read_unchecked(local.key_store, &msp_dir)?);
    }

    let is_replaced_by_import = |msp_dir| imported_orgs.iter().any(|org| org.has_msp_dir(msp_dir));
    for (member, msp_dir) in external_members(local.network) {
        if member.msp_id == msp_id && !is_replaced_by_import(msp_dir) {
            let mut ignored_problems = Problems::new();
            msps.push(MspFolder::read_external(msp_dir, &mut ignored_problems)?);
        }
    }

    // A missing folder reads as an MSP without CA certificates.
    msps.retain(|msp| !msp.cacerts.is_empty());
    Ok(msps)
}

/// Reports new CAs, administrators, NodeOUs and addresses of an organization that this party knows,
/// or that an earlier file describes. Returns a line for each such change that the user accepts.
pub(crate) fn check_organization(
    organization: &Spanned<Organization>,
    file_fingerprint: &str,
    local: LocalState<'_>,
    earlier_imports: &[Spanned<Organization>],
    problems: &mut Problems,
) -> Result<Vec<String>, Stop> {
    let org_dir = organization.dir();
    let new_msp = organization.msp();
    let mut known_msps = known_msp_folders(&organization.msp_id, local, earlier_imports)?;
    let stored_msp = MspFolder::read_unchecked(local.key_store, &org_dir.join("msp"))?;
    let is_stored = !stored_msp.cacerts.is_empty();
    if is_stored {
        known_msps.push(stored_msp);
    }
    known_msps.dedup();

    let msp_id = &organization.msp_id;
    let mut accepted_changes = Vec::new();
    let mut require_consent = |item: &TrustedItem, message: String| {
        if local.trusts(file_fingerprint) || local.trusts(&item.fingerprint) {
            accepted_changes.push(format!("accepted: {message}"));
        } else {
            let help = confirm_checksum_help(file_fingerprint);
            problems.report_at(Code::NewTrust, &organization.place, message, help);
        }
    };

    let locked_addresses = local.lock.external_nodes.get(&lock::folder_key(&org_dir));
    let has_new_addresses = locked_addresses != Some(&organization.addresses());
    for known_msp in &known_msps {
        for added_key in new_msp.trusted_keys_not_in(known_msp) {
            let message =
                format!("this file adds the {added_key} to the known organization `{msp_id}`");
            require_consent(&added_key, message);
        }

        if !new_msp.has_same_ous(known_msp) {
            // Without an OU config, the fingerprint of a key stands for it.
            let item_to_confirm = new_msp
                .trusted_ou_config()
                .or_else(|| new_msp.trusted_keys().into_iter().next());
            let message = format!(
                "this file changes the NodeOUs of the known organization `{msp_id}`, which decide \
                 who its administrators are"
            );
            if let Some(item_to_confirm) = item_to_confirm {
                require_consent(&item_to_confirm, message);
            }
        }

        if has_new_addresses && let Some(addresses_item) = trusted_addresses(organization) {
            let lines = address_lines(organization);
            let trimmed_lines: Vec<_> = lines.iter().map(|line| line.trim()).collect();
            let message = format!(
                "this file changes the {addresses_item}: {}",
                trimmed_lines.join("; ")
            );
            require_consent(&addresses_item, message);
        }
    }
    Ok(accepted_changes)
}

/// A line for each key with which a genesis block lets others act for a partner that this party
/// knows.
pub(crate) fn unknown_key_lines(
    block: &BlockContent,
    local: LocalState<'_>,
    imported_orgs: &[Spanned<Organization>],
) -> Result<Vec<String>, Stop> {
    let mut unknown_key_lines = Vec::new();
    for (msp_id, msp) in block.msps() {
        let is_own_org = local.network.orgs.iter().any(|org| org.msp_id == msp_id);
        if is_own_org {
            continue;
        }
        let known_msps = known_msp_folders(&msp_id, local, imported_orgs)?;
        // The first one takes precedence: an imported MSP comes before those of configtx.yaml.
        if let Some(known_msp) = known_msps.first() {
            for unknown_key in msp.trusted_keys_not_in(known_msp) {
                unknown_key_lines.push(format!("`{msp_id}` has the {unknown_key}"));
            }
        }
    }
    Ok(unknown_key_lines)
}

/// The problem of a block with [`unknown_key_lines`]. The help offers `fingerprint` for `--trust`.
pub(crate) fn unknown_keys_problem(
    block: &BlockContent,
    fingerprint: &str,
    unknown_key_lines: &[String],
) -> Problem {
    let message = format!(
        "the genesis block of `{}` lets others act for an organization",
        block.channel
    );
    let help = format!(
        "ask the company that created the channel; only if all of this is intended, add `--trust \
         {fingerprint}`:\n{}",
        unknown_key_lines.join("\n")
    );
    Problem::new(Code::NewTrust, message).help(help)
}

/// The fingerprint of an export. It is the `sha256sum` of the file that `export` has written, and
/// stays the same if Windows has changed the file's encoding or line ends on the way.
pub(crate) fn export_fingerprint(text: &str) -> String {
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
    fabkube_channel::sha256(text.as_bytes())
}

/// Lines with the MSP ID of an organization, and the addresses of its nodes.
pub(crate) fn describe_organization(organization: &Organization) -> Vec<String> {
    let mut lines = vec![format!("  the organization `{}`", organization.msp_id)];
    lines.extend(address_lines(organization));
    lines
}

/// Lines with the fingerprint of each CA and administrator of an organization, for `-v`.
pub(crate) fn fingerprint_lines(organization: &Organization) -> Vec<String> {
    let msp = organization.msp();
    let mut trusted_items = msp.trusted_keys();
    trusted_items.extend(msp.trusted_ou_config());
    trusted_items.extend(trusted_addresses(organization));

    let mut lines = vec![format!("{}:", organization.msp_id)];
    lines.extend(trusted_items.iter().map(|item| format!("  {item}")));
    lines
}

/// One fingerprint for all addresses of an organization, if it has any.
fn trusted_addresses(organization: &Organization) -> Option<TrustedItem> {
    let text = address_lines(organization).join("\n");
    let trusted =
        TrustedItem::from_file_digest("node addresses of", &organization.domain, text.as_bytes());
    (!text.is_empty()).then_some(trusted)
}

fn address_lines(organization: &Organization) -> Vec<String> {
    organization
        .addresses()
        .into_iter()
        .map(|(name, node)| match node.real_address {
            Some(at) => format!("    {name}: {}, which will resolve to {at}", node.address),
            None => format!("    {name}: {}", node.address),
        })
        .collect()
}

/// The line with the fingerprint of a block.
pub(crate) fn describe_block(channel: &str, number: u64, hash: &str) -> String {
    format!("block {number} of `{channel}` ({hash})")
}

/// The help that asks the user to confirm the fingerprint of a file by phone, and to pass it to
/// `--trust`.
pub(crate) fn confirm_checksum_help(fingerprint: &str) -> String {
    format!(
        "ask the sender by phone whether this is their newest file, and whether `sha256sum` prints \
         this fingerprint for it; if so, or if you have fetched the file from your own peer, add \
         `--trust {fingerprint}`"
    )
}
