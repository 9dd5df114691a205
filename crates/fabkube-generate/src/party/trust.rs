//! What an import makes this party trust. Anybody can write an export, so more trust in a known
//! organization needs consent.

use super::folder::external_members;
use super::import::LocalState;
use super::organization::Organization;
use crate::channel::BlockContent;
use crate::crypto::{MspFolder, Trusted};
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::lock;
use fabkube_model::yaml::Spanned;

/// The MSP folders that this party has for an MSP ID: of its own orgs, of those in configtx.yaml,
/// and of `imported` ones.
pub(super) fn known_msp_folders(
    msp_id: &str,
    local: LocalState<'_>,
    imported: &[Spanned<Organization>],
) -> Result<Vec<MspFolder>, Stop> {
    let mut all: Vec<_> = imported
        .iter()
        .filter(|org| org.msp_id == msp_id)
        .map(|org| org.msp())
        .collect();
    for org in local.network.orgs.iter().filter(|org| org.msp_id == msp_id) {
        let dir = org.dir().join("msp");
        all.push(MspFolder::read_unchecked(local.keys, &dir)?);
    }
    let is_replaced = |dir| imported.iter().any(|org| org.has_msp_dir(dir));
    let members = external_members(local.network).filter(|(_, dir)| !is_replaced(*dir));
    for (_, dir) in members.filter(|(member, _)| member.msp_id == msp_id) {
        all.push(MspFolder::elsewhere(dir, &mut Problems::new())?);
    }
    all.retain(|folder| !folder.cacerts.is_empty());
    Ok(all)
}

/// Reports new CAs, administrators, NodeOUs and addresses of an organization that this party knows, or that
/// an `earlier` file describes.
pub(super) fn check_organization(
    organization: &Spanned<Organization>,
    local: LocalState<'_>,
    earlier: &[Spanned<Organization>],
    problems: &mut Problems,
) -> Result<(), Stop> {
    let dir = organization.dir();
    let new = organization.msp();
    let mut folders = known_msp_folders(&organization.msp_id, local, earlier)?;
    folders.push(MspFolder::read_unchecked(local.keys, &dir.join("msp"))?);
    folders.dedup();

    let name = &organization.msp_id;
    let mut ask = |added: &Trusted, message: String| {
        let printed = organization.printed.as_ref();
        let fingerprint = printed.map_or(&added.fingerprint, |printed| &printed.file_fingerprint);
        if !local.trusts(fingerprint) {
            let help = match printed {
                Some(_) => ask_for_checksum(fingerprint),
                None => format!(
                    "ask the company that runs `{name}` whether its own `fabkube export` prints \
                     this fingerprint; if so, add `--trust {fingerprint}`"
                ),
            };
            problems.report_at(Code::NewTrust, &organization.place, message, help);
        }
    };
    let locked = local.lock.external_nodes.get(&lock::key(&dir));
    let has_new_addresses = locked != Some(&organization.addresses());
    for known in folders.iter().filter(|folder| !folder.cacerts.is_empty()) {
        let additions = new.trusted_beyond(known);
        for added in additions {
            let message = format!("this file adds the {added} to the known organization `{name}`");
            ask(&added, message);
        }
        if !new.has_units_of(known) {
            // The fingerprint must be one that the sender's `export` prints.
            let changed = new.units().or_else(|| new.trusted().into_iter().next());
            let message = format!(
                "this file changes the NodeOUs of the known organization `{name}`, which decide \
                 who its administrators are"
            );
            if let Some(changed) = changed {
                ask(&changed, message);
            }
        }
        if has_new_addresses && let Some(added) = addresses(organization) {
            let lines = address_lines(organization);
            let trimmed: Vec<_> = lines.iter().map(|line| line.trim()).collect();
            let message = format!("this file changes the {added}: {}", trimmed.join("; "));
            ask(&added, message);
        }
    }
    Ok(())
}

/// The problem of a genesis block that lets others act for a partner that this party knows;
/// `None` if it does not. The help offers `hash` for `--trust`.
pub(super) fn check_block(
    block: &BlockContent,
    hash: &str,
    local: LocalState<'_>,
    imported: &[Spanned<Organization>],
) -> Result<Option<Problem>, Stop> {
    let mut lines = Vec::new();
    for (id, msp) in block.msps() {
        if local.network.orgs.iter().any(|org| org.msp_id == id) {
            continue;
        }
        let folders = known_msp_folders(&id, local, imported)?;
        if let Some(folder) = folders.first() {
            for trusted in msp.trusted_beyond(folder) {
                lines.push(format!("\n`{id}` has the {trusted}"));
            }
        }
    }
    let message = format!(
        "the genesis block of `{}` lets others act for an organization",
        block.channel
    );
    let help = format!(
        "ask the company that created the channel; only if all of this is intended, add `--trust \
         {hash}`:{}",
        lines.concat()
    );
    Ok((!lines.is_empty()).then(|| Problem::new(Code::NewTrust, message).help(help)))
}

/// Lines with the fingerprints of an organization, to compare by phone.
pub(super) fn describe(organization: &Organization) -> Vec<String> {
    let msp = organization.msp();
    let mut trusted = msp.trusted();
    trusted.extend(msp.units());
    trusted.extend(addresses(organization));

    let mut lines = vec![format!("{}:", organization.msp_id)];
    if let Some(printed) = &organization.printed {
        lines.push(format!("  the file ({})", printed.file_fingerprint));
    }
    lines.extend(trusted.iter().map(|trusted| format!("  {trusted}")));
    lines.extend(address_lines(organization));
    lines
}

/// One fingerprint for all addresses of an organization, if it has any.
fn addresses(organization: &Organization) -> Option<Trusted> {
    let text = address_lines(organization).join("\n");
    let trusted = Trusted::file("node addresses of", &organization.domain, text.as_bytes());
    (!text.is_empty()).then_some(trusted)
}

fn address_lines(organization: &Organization) -> Vec<String> {
    let nodes = organization.addresses().into_iter();
    let lines = nodes.map(|(name, node)| match node.at {
        Some(at) => format!("    {name}: {}, which will resolve to {at}", node.address),
        None => format!("    {name}: {}", node.address),
    });
    lines.collect()
}

/// The line with the fingerprint of a genesis block.
pub(super) fn describe_block(channel: &str, hash: &str) -> String {
    format!("the genesis block of `{channel}` ({hash})")
}

/// The help that asks the user to confirm the fingerprint of a file from Fabric's tools by phone,
/// and to pass it to `--trust`.
pub(super) fn ask_for_checksum(fingerprint: &str) -> String {
    format!(
        "ask the sender by phone whether this is their newest file, and compare its `sha256sum`; \
         if both are right, add `--trust {fingerprint}`"
    )
}
