//! What an import makes this party trust. Anybody can write an export, so more trust in a known
//! organization needs consent.

use super::import::LocalState;
use super::organization::Organization;
use crate::channel::FirstBlock;
use crate::crypto::{MspFolder, Trusted};
use fabkube_model::diag::{Code, Problem, Problems, Stop};
use fabkube_model::lock::{self, ToldNode};
use fabkube_model::network::OrgKind;
use fabkube_model::network::populate::elsewhere;
use fabkube_model::yaml::Spanned;

/// The MSP folders that this party has for an MSP ID: of its own orgs, of those in configtx.yaml,
/// and of `imported` ones.
pub(super) fn known(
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
        all.push(MspFolder::read_unchecked(
            local.keys,
            &org.dir().join("msp"),
        )?);
    }
    let members = [OrgKind::Orderer, OrgKind::Peer]
        .into_iter()
        .flat_map(|kind| elsewhere::orgs(local.network, kind));
    for (_, dir) in members.filter(|(member, _)| member.msp_id == msp_id) {
        all.push(MspFolder::elsewhere(dir, &mut Problems::new())?);
    }
    all.retain(|folder| !folder.cacerts.is_empty());
    Ok(all)
}

/// Reports new CAs, administrators and addresses of an organization that this party knows, or that
/// an `earlier` file describes.
pub(super) fn check_organization(
    organization: &Spanned<Organization>,
    local: LocalState<'_>,
    earlier: &[Spanned<Organization>],
    problems: &mut Problems,
) -> Result<(), Stop> {
    let (dir, new) = (organization.dir(), organization.msp());
    let mut folders = known(&organization.msp_id, local, earlier)?;
    folders.push(MspFolder::read_unchecked(local.keys, &dir.join("msp"))?);
    folders.extend(
        earlier
            .iter()
            .filter(|other| other.dir() == dir)
            .map(|other| other.msp()),
    );
    let locked = local.lock.external_nodes.get(&lock::key(&dir));
    let new_addresses =
        addresses(organization).filter(|_| locked != Some(&organization.addresses()));
    for known in folders.iter().filter(|folder| !folder.cacerts.is_empty()) {
        // It decides who is an administrator.
        let roles = new.config.as_ref().filter(|_| known.config.is_none());
        let roles = roles.map(|config| Trusted::file("NodeOUs in", "msp/config.yaml", config));
        let others = roles.into_iter().chain(new_addresses.clone());
        for added in new.trusted_beyond(known).into_iter().chain(others) {
            if !local.trusted.contains(&added.fingerprint) {
                let name = &organization.msp_id;
                let is_address = new_addresses
                    .as_ref()
                    .is_some_and(|new| new.fingerprint == added.fingerprint);
                let message = match is_address {
                    true => format!(
                        "this file changes the {added}: {}",
                        address_lines(organization)
                            .iter()
                            .map(|line| line.trim())
                            .collect::<Vec<_>>()
                            .join("; ")
                    ),
                    false => {
                        format!("this file adds the {added} to the known organization `{name}`")
                    }
                };
                let help = format!(
                    "ask the company that runs `{name}` whether its own `fabkube export` prints \
                     this fingerprint; if so, add `--trust {}`",
                    added.fingerprint
                );
                problems.push(
                    Problem::new(Code::FK0917, message)
                        .at(&organization.place)
                        .help(help),
                );
            }
        }
    }
    Ok(())
}

/// Reports a block that lets others act for an organization that this party knows.
pub(super) fn check_block(
    block: &FirstBlock,
    hash: &str,
    local: LocalState<'_>,
    imported: &[Spanned<Organization>],
) -> Result<Option<Problem>, Stop> {
    let mut lines = Vec::new();
    for (id, msp) in block.msps() {
        let is_own = local.network.orgs.iter().any(|org| org.msp_id == id);
        let mut folders = known(&id, local, imported)?;
        if is_own && folders.is_empty() {
            folders.push(MspFolder::default());
        }
        let added = folders
            .first()
            .into_iter()
            .flat_map(|folder| msp.trusted_beyond(folder));
        lines.extend(added.map(|trusted| format!("\n`{id}` has the {trusted}")));
        let policies = block.foreign_policies(&id).into_iter().filter(|_| is_own);
        lines.extend(policies.map(|policy| {
            format!(
                "\nothers can satisfy the policy `{}` of `{id}`",
                policy.escape_debug()
            )
        }));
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
    Ok((!lines.is_empty()).then(|| Problem::new(Code::FK0917, message).help(help)))
}

/// Lines with the fingerprints of an organization, to compare by phone.
pub(super) fn describe(organization: &Organization) -> Vec<String> {
    let msp = organization.msp();
    let roles = msp
        .config
        .iter()
        .map(|config| Trusted::file("NodeOUs in", "msp/config.yaml", config));
    let lines = msp
        .trusted()
        .into_iter()
        .chain(roles)
        .chain(addresses(organization))
        .map(|trusted| format!("  {trusted}"));
    [format!("{}:", organization.msp_id)]
        .into_iter()
        .chain(lines)
        .chain(address_lines(organization))
        .collect()
}

/// One fingerprint for all addresses of an organization, if it has any.
fn addresses(organization: &Organization) -> Option<Trusted> {
    let text = address_lines(organization).join("\n");
    let trusted = Trusted::file("node addresses of", &organization.domain, text.as_bytes());
    (!text.is_empty()).then_some(trusted)
}

fn address_lines(organization: &Organization) -> Vec<String> {
    let line = |(name, node): (String, ToldNode)| match node.at {
        Some(at) => format!("    {name}: {}, which will resolve to {at}", node.address),
        None => format!("    {name}: {}", node.address),
    };
    organization.addresses().into_iter().map(line).collect()
}

/// The same for a block.
pub(super) fn describe_block(channel: &str, hash: &str) -> String {
    format!("the genesis block of `{channel}` ({hash})")
}
