//! Packs chaincodes into install packages. Generates no keys. If peers use TLS with a chaincode,
//! the org's TLS CA must exist, because the package contains its certificate.

use crate::generate::stored_material;
use crate::load_network;
use fabkube_chaincode::Package;
use fabkube_crypto::TlsChains;
use fabkube_diagnostics::words::list_names_or_fallback;
use fabkube_diagnostics::{Code, Place, Problems, Stop};
use fabkube_network::{Chaincode, Install, Network, names};
use fabkube_project::Project;

/// The options that select a chaincode, and the orgs whose install packages are wanted.
#[derive(Clone, Copy, Debug)]
pub struct PackageSelector<'a> {
    /// The name of a chaincode, or its name and version like in its label: `basic_1.0`.
    pub chaincode: &'a str,
    /// The org, by its name in crypto-config.yaml, its Domain or its MSP ID. By default, all orgs
    /// that install the chaincode.
    pub org: Option<&'a str>,
}

/// The chaincode package that one org installs.
#[derive(Clone, Debug)]
pub struct OrgPackage {
    pub msp_id: String,
    pub package: Package,
}

/// Packs a chaincode for each selected org, in the user's order. Fails if the chaincode is unknown
/// or ambiguous, if no selected org installs it, or if it cannot be packed.
pub fn build_packages(
    project: &Project,
    selector: PackageSelector<'_>,
    problems: &mut Problems,
) -> Result<Vec<OrgPackage>, Stop> {
    let network = load_network(project, problems)?;
    let chaincode = select_chaincode(&network, selector.chaincode, problems)?;
    let installs = select_installs(&network, chaincode, selector.org, problems)?;

    let tls_chains = if installs.iter().any(|install| install.content.has_tls()) {
        // Only the CAs are needed, so the keys of peers and users may be missing.
        let reduced_network = network.clone().reduced_to_genesis_identities();
        let material = stored_material(project, &reduced_network, problems)?;
        material.public().tls_chains(&network)
    } else {
        TlsChains::new()
    };

    // A package is made to be deployed, but the rest of the network need not be ready for that.
    let mut packing_problems = Problems::new();
    packing_problems.guard_deployment();
    let packages = fabkube_chaincode::pack_all(
        chaincode,
        installs.into_iter(),
        &tls_chains,
        &mut packing_problems,
    );
    problems.append(packing_problems);
    let packages = packages?;
    problems.stop_on_errors()?;
    Ok(packages
        .into_iter()
        .map(|(org, package)| OrgPackage {
            msp_id: network.org(org).msp_id.clone(),
            package,
        })
        .collect())
}

/// The chaincode with this name or label. Fails if there is none, or if it has several versions.
fn select_chaincode<'n>(
    network: &'n Network,
    name_or_label: &str,
    problems: &mut Problems,
) -> Result<&'n Chaincode, Stop> {
    let label_of =
        |chaincode: &Chaincode| names::package_label(&chaincode.name, &chaincode.version);
    let matches: Vec<&Chaincode> = network
        .chaincodes
        .iter()
        .filter(|chaincode| chaincode.name == name_or_label || label_of(chaincode) == name_or_label)
        .collect();
    let (message, suggestions) = match matches.as_slice() {
        [chaincode] => return Ok(chaincode),
        [] => (
            format!("unknown chaincode `{name_or_label}`"),
            network.chaincodes.iter().collect(),
        ),
        _ => (
            format!("there are several versions of chaincode `{name_or_label}`"),
            matches,
        ),
    };

    let labels: Vec<String> = suggestions.into_iter().map(label_of).collect();
    let help = if labels.is_empty() {
        "add it to network.yaml: `network: {chaincodes: [{name: basic, …}]}`".to_owned()
    } else {
        format!("use one of `{}`", labels.join("`, `"))
    };
    let place = Place::cli_option(name_or_label);
    problems.report_at(Code::ChaincodeNotSelected, &place, message, help);
    Err(Stop::Reported)
}

/// The installs of a chaincode by the org `org_name`, or by all orgs. Fails if there are none.
fn select_installs<'c>(
    network: &Network,
    chaincode: &'c Chaincode,
    org_name: Option<&str>,
    problems: &mut Problems,
) -> Result<Vec<&'c Install>, Stop> {
    let is_selected =
        |install: &&Install| org_name.is_none_or(|name| network.org(install.org).has_name(name));
    let selected_installs: Vec<&Install> = chaincode.installs.iter().filter(is_selected).collect();
    if !selected_installs.is_empty() {
        return Ok(selected_installs);
    }

    // Drop the warning about an unused chaincode, because the error below replaces it.
    problems.retain(|problem| {
        let is_unused_warning =
            problem.code == Code::UnusedChaincode && problem.places.contains(&chaincode.place);
        !is_unused_warning
    });

    let message = match org_name {
        Some(org) => format!("`{org}` does not install chaincode `{}`", chaincode.name),
        None => format!("no org installs chaincode `{}`", chaincode.name),
    };
    let installing_orgs: Vec<&str> = chaincode
        .installs
        .iter()
        .map(|install| network.org(install.org).short_name.as_str())
        .collect();
    let help = list_names_or_fallback(
        "use `--org` with one of",
        &installing_orgs,
        "add a channel or an org with peers to the chaincode: `channels: [mychannel]` or \
         `orgs: [Org1]`; if it already has one, remove `runtime: none` from network.yaml or \
         values.yaml",
    );
    problems.report_at(Code::ChaincodeNotSelected, &chaincode.place, message, help);
    Err(Stop::Reported)
}
