//! Install packages of chaincodes. Generates no keys. If peers use TLS with a chaincode, the org's
//! TLS CA must exist, because the package contains its certificate.

use super::{RunOptions, keys_of, network};
use crate::chaincode::{self, Package};
use crate::crypto::{Material, Names};
use fabkube_model::diag::{Code, Place, Problem, Problems, Stop, names_or};
use fabkube_model::lock::Lock;
use fabkube_model::network::{Chaincode, Content, Install, Network, Purpose, ServerTls, names};
use fabkube_model::project::Project;
use fabkube_model::store::Generate;

/// Selects install packages.
#[derive(Clone, Copy, Debug)]
pub struct WantedPackages<'a> {
    /// The name of a chaincode, or its name and version like in its label: `basic_1.0`.
    pub chaincode: &'a str,
    /// The org, by its name in crypto-config.yaml, its Domain or its MSP ID. By default, all orgs
    /// that install the chaincode.
    pub org: Option<&'a str>,
}

/// The package that one org installs.
#[derive(Clone, Debug)]
pub struct OrgPackage {
    pub msp_id: String,
    pub package: Package,
}

/// The packages of a chaincode, one for each selected org, in the user's order.
pub fn packages(
    project: &Project,
    wanted: WantedPackages<'_>,
    problems: &mut Problems,
) -> Result<Vec<OrgPackage>, Stop> {
    let network = network(project, Purpose::Packages, problems)?;
    let chaincode = the_one(&network, wanted.chaincode, problems)?.clone();
    let installs = installs(&network, &chaincode, wanted.org, problems)?;
    let material = roots(
        RunOptions::of_existing(project),
        &network,
        installs.iter().copied(),
        problems,
    )?;
    let mut packages = Vec::new();
    for install in installs {
        let org = network.org(install.org);
        let public = material.as_ref().map(Material::public);
        let package = chaincode::pack(&chaincode, install, public, problems)?;
        packages.extend(package.map(|package| OrgPackage {
            msp_id: org.msp_id.clone(),
            package,
        }));
    }
    problems.stop_on_errors()?;
    Ok(packages)
}

/// Gives a new revision to the servers in `lock` whose package has changed, and returns whether
/// there are any. The network must then be resolved again.
pub(super) fn revise(project: &Project, network: &Network, lock: &mut Lock) -> Result<bool, Stop> {
    if lock.deployed.is_empty() || network.chaincodes.is_empty() {
        return Ok(false);
    }

    // Later stages report the same problems, if they matter for the command.
    let problems = &mut Problems::new();
    let installs = network
        .chaincodes
        .iter()
        .flat_map(|chaincode| &chaincode.installs);
    // New orgs have no CA yet.
    let options = RunOptions {
        names: Names::Unchecked,
        purpose: Purpose::Keys,
        ..RunOptions::new(project, Generate::InMemory)
    };
    let ids = roots(options, network, installs, problems).and_then(|material| {
        chaincode::ids(network, material.as_ref().map(Material::public), problems)
    });
    match ids {
        Err(Stop::Reported) => Ok(false),
        ids => Ok(ids?.revise(network, lock)),
    }
}

/// The certificates of the CAs, if one of these packages contains them.
fn roots<'a>(
    options: RunOptions<'_>,
    network: &Network,
    mut installs: impl Iterator<Item = &'a Install>,
    problems: &mut Problems,
) -> Result<Option<Material>, Stop> {
    if !installs.any(|install| {
        matches!(
            install.content,
            Content::Service {
                tls: ServerTls::On,
                ..
            }
        )
    }) {
        return Ok(None);
    }

    let mut network = network.clone();
    network.leave_out_what_no_block_names();
    Ok(Some(keys_of(options, network, problems)?.material))
}

fn the_one<'n>(
    network: &'n Network,
    name: &str,
    problems: &mut Problems,
) -> Result<&'n Chaincode, Stop> {
    let label = |chaincode: &Chaincode| names::package_label(&chaincode.name, &chaincode.version);
    let found: Vec<&Chaincode> = network
        .chaincodes
        .iter()
        .filter(|chaincode| chaincode.name == name || label(chaincode) == name)
        .collect();
    let (message, among) = match found.as_slice() {
        [one] => return Ok(one),
        [] => (
            format!("unknown chaincode `{name}`"),
            network.chaincodes.iter().collect(),
        ),
        _ => (
            format!("there are several versions of chaincode `{name}`"),
            found,
        ),
    };
    let labels: Vec<String> = among.into_iter().map(label).collect();
    let help = if labels.is_empty() {
        "add it to network.yaml: `network: {chaincodes: [{name: basic, …}]}`".to_owned()
    } else {
        format!("use one of `{}`", labels.join("`, `"))
    };
    problems.push(
        Problem::new(Code::FK0816, message)
            .at(&Place::option(name))
            .help(help),
    );
    Err(Stop::Reported)
}

/// How the selected orgs install a chaincode.
fn installs<'c>(
    network: &Network,
    chaincode: &'c Chaincode,
    wanted: Option<&str>,
    problems: &mut Problems,
) -> Result<Vec<&'c Install>, Stop> {
    let is_wanted =
        |install: &&Install| wanted.is_none_or(|name| network.org(install.org).is_called(name));
    let found: Vec<&Install> = chaincode.installs.iter().filter(is_wanted).collect();
    if !found.is_empty() {
        return Ok(found);
    }
    let message = match wanted {
        Some(org) => format!("`{org}` does not install chaincode `{}`", chaincode.name),
        None => format!("no org installs chaincode `{}`", chaincode.name),
    };
    let names: Vec<&str> = chaincode
        .installs
        .iter()
        .map(|install| network.org(install.org).short_name.as_str())
        .collect();
    let help = names_or(
        "use `--org` with one of",
        &names,
        "add a channel or an org with peers to the chaincode: `channels: [mychannel]` or \
         `orgs: [Org1]`; if it already has one, remove `runtime: none` from network.yaml or \
         values.yaml",
    );
    problems.push(
        Problem::new(Code::FK0816, message)
            .at(&chaincode.place)
            .help(help),
    );
    Err(Stop::Reported)
}
