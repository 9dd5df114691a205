//! Prints the configuration group of an organization, like configtxgen's `-printOrg`. It can be
//! added to a running channel.

use super::groups;
use super::input::{AddressForm, EncodingInput};
use super::msp::missing_msp_folder_problem;
use crate::inspect::json;
use fabkube_crypto::PublicMaterial;
use fabkube_diagnostics::{Problems, Stop, advice, command};
use fabkube_fs::{Dir, UserPath};
use fabkube_network::{MemberOrg, MspSource, Network, StandaloneOrg};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::schema::MajorVersion;
use prost::Message;

/// The configuration group of an org as JSON, in the form of the network's Fabric version. Reads
/// only the MSP folder of the org; for an org of the network, this is below `crypto_dir`. Generates
/// nothing.
pub fn org_group_json(
    network: &Network,
    crypto_dir: &UserPath,
    org: StandaloneOrg,
    address_form: AddressForm,
    problems: &mut Problems,
) -> Result<String, Stop> {
    // The org's MSP is read from disk, so no material is needed.
    let empty_material = PublicMaterial { orgs: Vec::new() };
    let encoding = EncodingInput::new(network, &empty_material, address_form);
    let section = match org {
        // A foreign org's group is empty, so either section would decode it.
        StandaloneOrg::Foreign | StandaloneOrg::Orderer(_) => "Orderer",
        StandaloneOrg::Application(_) => "Application",
    };

    let group = match org {
        // An org with `SkipAsForeign` has no definition, so its group is empty.
        StandaloneOrg::Foreign => ConfigGroup {
            mod_policy: groups::ADMINS.into(),
            ..ConfigGroup::default()
        },
        StandaloneOrg::Orderer(org) => {
            let org = with_msp_on_disk(org, network, crypto_dir, problems)?;
            groups::new_orderer_org_group(&org, encoding, problems)?
        }
        StandaloneOrg::Application(org) => {
            let org = with_msp_on_disk(org, network, crypto_dir, problems)?;
            groups::new_application_org_group(&org, encoding, problems)?
        }
    };
    problems.stop_on_errors()?;

    let major_version = MajorVersion::from_number(network.fabric_version.major);
    json::decode_org(&group.encode_to_vec(), section, major_version)
        .map(|decoded| json::to_text(&decoded.value))
        .map_err(Stop::Internal)
}

/// The org with its MSP in a folder on disk.
fn with_msp_on_disk(
    mut org: MemberOrg,
    network: &Network,
    crypto_dir: &UserPath,
    problems: &mut Problems,
) -> Result<MemberOrg, Stop> {
    if let MspSource::Org(org_id) = org.msp {
        let msp_dir = crypto_dir.join(network.org(org_id).dir()).join("msp");
        let exists = Dir::from_user_path(&msp_dir)?.is_dir(Dir::itself())?;
        if !exists {
            let problem = missing_msp_folder_problem(&org, &msp_dir);
            problems.push(problem.help(advice!(
                "run {} to generate it",
                command::fabkube("crypto generate")
            )));
            return Err(Stop::Reported);
        }
        org.msp = MspSource::Folder(msp_dir.to_path_buf());
    }
    Ok(org)
}
