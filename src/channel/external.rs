//! Reads and checks files outside the stores that configtx.yaml names: MSP folders and consenter certificates of external orgs.
//! Never writes them.

use super::msp::Verifying;
use super::{Hosts, read_if_exists, suits};
use crate::crypto::{MspFolder, key_fingerprint};
use crate::diag::{Code, Place, Problem, Problems, Stop};
use crate::network::{CertificateSource, Channel, Consensus, MemberOrg, MspSource, Network, Org};
use crate::store::{Generate, Store};
use fabric_client::proto::msp::{IdemixMspConfig, MSP_IDEMIX, MspConfig};
use prost::Message;
use rayon::prelude::*;
use std::path::Path;

/// Checks the MSPs and certificates of channels before anything is generated, so that encoding does not fail later. `keys` is the
/// store of keys: existing keys are checked, missing ones will be generated as the files say.
pub fn preflight(
    network: &Network,
    keys: &Store,
    hosts: Hosts,
    problems: &mut Problems,
) -> Result<(), Stop> {
    for channel in network.channels_with_block() {
        let orgs: Vec<&MemberOrg> = channel.config.orgs().map(|(_, org)| org).collect();
        let found: Vec<Problems> = orgs
            .into_par_iter()
            .map(|org| preflight_org(network, channel, org, keys))
            .collect::<Result<_, _>>()?;
        found.into_iter().for_each(|of_org| problems.append(of_org));
        suits::check_policies(network, channel, keys, problems)?;
        let Some(orderer) = &channel.config.orderer else {
            continue;
        };
        if let Consensus::Bft { consenters, .. } = &orderer.consensus {
            for bft in consenters {
                if let CertificateSource::File(path) = &bft.identity {
                    certificate(path, &bft.consenter.place, problems)?;
                }
            }
        }
        for consenter in orderer.consensus.consenters() {
            if let CertificateSource::File(path) = &consenter.client_tls_cert {
                certificate(path, &consenter.place, problems)?;
            }
            if let CertificateSource::File(path) = &consenter.server_tls_cert
                && let Some(bytes) = certificate(path, &consenter.place, problems)?
                && hosts == Hosts::Deployed
            {
                suits::check_names(consenter, path, &bytes, problems);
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
        problems.push(Problem::new(Code::FK0273, message).at(foreign).help(
            "remove `SkipAsForeign`: it works only for an org that is already in the channel",
        ));
        return Ok(problems);
    }
    match &org.msp {
        MspSource::Org(id) => {
            suits::check_org(channel, org, network.org(*id), keys, &mut problems)?;
            warn_of_another_folder(org, network.org(*id), keys, &mut problems)?;
        }
        MspSource::Folder(dir) => {
            let msp = msp_config(org, dir, &mut problems)?;
            if !problems.has_errors() {
                suits::check_msp_config(channel, org, &msp, &mut problems);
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
    if crate::fs::is_one_place(dir, &keys.path(&org.dir().join("msp"))) {
        return Ok(());
    }
    // An unreadable folder is ignored.
    let elsewhere = Store::open(dir, Generate::Never);
    let Ok(named) = MspFolder::read_unchecked(&elsewhere, Path::new("")) else {
        return Ok(());
    };
    let kept = MspFolder::read_unchecked(keys, &org.dir().join("msp"))?;
    if named.cacerts.is_empty()
        || (named.cacerts == kept.cacerts && named.tlscacerts == kept.tlscacerts)
    {
        return Ok(());
    }
    let message = format!(
        "`MSPDir` is `{}`, but fabkube uses the keys of `{}` in `crypto-config`, which have other CAs",
        dir.display(),
        org.domain
    );
    problems.push(Problem::new(Code::FK0413, message).at(&member.place).help(
        "to use the CAs in `MSPDir`, add `--crypto-dir DIR`, where DIR is the part of `MSPDir` before `peerOrganizations` or `ordererOrganizations`; if another company runs the org, remove the org from crypto-config.yaml",
    ));
    Ok(())
}

/// The public keys of an Idemix issuer (fabric `msp/configbuilder.go`, `GetIdemixMspConfig`). configtxgen would also publish a
/// signer's secret from this folder; fabkube leaves it out.
pub(super) fn idemix_msp_config(
    org: &MemberOrg,
    dir: &Path,
    problems: &mut Problems,
) -> Result<MspConfig, Stop> {
    let mut read = |name: &str| -> Result<Vec<u8>, Stop> {
        let path = dir.join("msp").join(name);
        let bytes = read_if_exists(&path)?;
        if bytes.is_none() {
            let message = format!(
                "the Idemix key `{}` of `{}` was not found",
                path.display(),
                org.name
            );
            problems.push(Problem::new(Code::FK0408, message).at(&org.place).help(
                "`MSPDir` of an Idemix MSP must contain the folder `msp` with IssuerPublicKey and RevocationPublicKey, as created by idemixgen",
            ));
        }
        Ok(bytes.unwrap_or_default())
    };
    let (ipk, revocation_pk) = (read("IssuerPublicKey")?, read("RevocationPublicKey")?);
    let config = IdemixMspConfig {
        name: org.msp_id.clone(),
        ipk,
        signer: None,
        revocation_pk,
        epoch: 0,
    };
    Ok(MspConfig {
        r#type: MSP_IDEMIX,
        config: config.encode_to_vec(),
    })
}

/// The problem of an org whose MSP folder is missing.
pub(super) fn no_msp_folder(org: &MemberOrg, dir: &Path) -> Problem {
    let message = format!(
        "the MSP folder `{}` of `{}` was not found",
        dir.display(),
        org.name
    );
    Problem::new(Code::FK0408, message).at(&org.place)
}

/// The verifying MSP in a folder.
pub(super) fn msp_config(
    org: &MemberOrg,
    dir: &Path,
    problems: &mut Problems,
) -> Result<MspConfig, Stop> {
    if !crate::fs::is_dir(dir)? {
        problems.push(no_msp_folder(org, dir).help(
            "`MSPDir` is relative to the folder of configtx.yaml. If another company runs the org, import the file that it exported: `fabkube import FILE`. If the org is in crypto-config.yaml, end the path with `peerOrganizations/<Domain>/msp` or `ordererOrganizations/<Domain>/msp`, and fabkube generates the folder",
        ));
        return Ok(MspConfig::default());
    }
    let folder = MspFolder::read(&Store::open(dir, Generate::Never), Path::new(""), problems)?;
    Verifying {
        org,
        dir: dir.to_path_buf(),
        folder: &folder,
        elsewhere: Some(dir),
    }
    .config(problems)
}

/// A consenter's certificate: the whole file.
pub(super) fn certificate(
    path: &Path,
    place: &Place,
    problems: &mut Problems,
) -> Result<Option<Vec<u8>>, Stop> {
    let bytes = read_if_exists(path)?;
    let message = match &bytes {
        None => format!(
            "the consenter certificate `{}` was not found",
            path.display()
        ),
        Some(bytes) if key_fingerprint(bytes).is_none() => {
            format!("`{}` is not a PEM certificate", path.display())
        }
        Some(_) => return Ok(bytes),
    };
    problems.push(Problem::new(Code::FK0409, message).at(place).help(
        "the path is relative to the folder of configtx.yaml. If your network runs the consenter, add it to crypto-config.yaml, and end the path with `ordererOrganizations/<Domain>/orderers/<node>/tls/server.crt` (for `Identity`: `…/<node>/msp/signcerts/<node>-cert.pem`): fabkube then generates the certificate. If another company runs it, import the file that it exported: `fabkube import FILE`",
    ));
    Ok(None)
}
