//! Checks the MSP folders and consenter certificates that configtx.yaml names, before anything is
//! generated.

use super::compatibility;
use super::consensus::certificate_file;
use super::input::AddressForm;
use super::msp::{idemix_msp_config, msp_config};
use crate::crypto::MspFolder;
use fabkube_model::diag::{Code, Problems, Stop};
use fabkube_model::fs::Dir;
use fabkube_model::network::{
    CertificateSource, Channel, Consensus, MemberOrg, MspSource, Network, Org,
};
use fabkube_model::store::Store;
use rayon::prelude::*;

/// Checks the MSPs and certificates of channels before anything is generated, so that encoding does
/// not fail later. `keys` is the store of keys: existing keys are checked, missing ones will be
/// generated as the files say.
pub(crate) fn preflight(
    network: &Network,
    keys: &Store,
    hosts: AddressForm,
    problems: &mut Problems,
) -> Result<(), Stop> {
    for channel in network.channels_with_block() {
        let orgs: Vec<&MemberOrg> = channel.config.orgs().map(|(_, org)| org).collect();
        let found: Vec<Problems> = orgs
            .into_par_iter()
            .map(|org| preflight_org(network, channel, org, keys))
            .collect::<Result<_, _>>()?;
        for of_org in found {
            problems.append(of_org);
        }
        compatibility::check_policies(network, channel, keys, problems)?;
        let Some(orderer) = &channel.config.orderer else {
            continue;
        };
        if let Consensus::Bft { consenters, .. } = &orderer.consensus {
            for bft in consenters {
                if let CertificateSource::File(path) = &bft.identity {
                    certificate_file(path, &bft.consenter.place, problems)?;
                }
            }
        }
        for consenter in orderer.consensus.consenters() {
            if let CertificateSource::File(path) = &consenter.client_tls_cert {
                certificate_file(path, &consenter.place, problems)?;
            }
            if let CertificateSource::File(path) = &consenter.server_tls_cert
                && let Some(bytes) = certificate_file(path, &consenter.place, problems)?
                && hosts == AddressForm::Deployed
            {
                compatibility::check_names(consenter, path, &bytes, problems);
            }
        }
    }
    Ok(())
}

fn preflight_org(
    network: &Network,
    channel: &Channel,
    org: &MemberOrg,
    keys: &Store,
) -> Result<Problems, Stop> {
    let mut problems = Problems::new();
    if let Some(foreign) = &org.foreign {
        let message = format!(
            "`{}` is marked `SkipAsForeign`, so its definition is missing",
            org.name
        );
        let help = "remove `SkipAsForeign`: it works only for an org that is already in the \
                    channel";
        problems.report_at(Code::InvalidSkipAsForeign, foreign, message, help);
        return Ok(problems);
    }
    match &org.msp {
        MspSource::Org(id) => {
            compatibility::check_org(channel, org, network.org(*id), keys, &mut problems)?;
            warn_of_another_folder(org, network.org(*id), keys, &mut problems)?;
        }
        MspSource::Folder(dir) => {
            let msp = msp_config(org, dir, &mut problems)?;
            if !problems.has_errors() {
                compatibility::check_msp_config(channel, org, &msp, &mut problems);
            }
        }
        MspSource::Idemix(dir) => drop(idemix_msp_config(org, dir, &mut problems)?),
    }
    Ok(problems)
}

/// Warns if `MSPDir` names another folder than the store's, with other CAs.
fn warn_of_another_folder(
    member: &MemberOrg,
    org: &Org,
    keys: &Store,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let dir = &member.msp_dir;
    // An unreadable `MSPDir` gets no warning, because only the store's folder is used.
    let own = keys.dir().real().join(org.dir()).join("msp");
    if !Dir::anywhere(dir).is_ok_and(|named| named.real() != own) {
        return Ok(());
    }
    let Ok(named) = MspFolder::elsewhere(dir, &mut Problems::new()) else {
        return Ok(());
    };
    let kept = MspFolder::read_unchecked(keys, &org.dir().join("msp"))?;
    if named.cacerts.is_empty()
        || (named.cacerts == kept.cacerts && named.tlscacerts == kept.tlscacerts)
    {
        return Ok(());
    }
    let message = format!(
        "`MSPDir` is `{}`, but fabkube uses the keys of `{}` in `crypto-config`, which have other \
         CAs",
        dir.display(),
        org.domain
    );
    let help = "to use the CAs in `MSPDir`, add `--crypto-dir DIR`, where DIR is the part of \
                `MSPDir` before `peerOrganizations` or `ordererOrganizations`; if another company \
                runs the org, remove the org from crypto-config.yaml";
    problems.report_at(Code::TwoMspFolders, &member.place, message, help);
    Ok(())
}
