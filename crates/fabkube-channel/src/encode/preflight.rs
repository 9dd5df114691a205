//! Checks the MSP folders and consenter certificates that configtx.yaml names, before anything is
//! generated.

use super::compatibility::{self, StoredRoles};
use super::consensus::read_certificate_file;
use super::input::AddressForm;
use super::msp::{external_msp_config, idemix_msp_config};
use fabkube_crypto::MspFolder;
use fabkube_diagnostics::{Code, Problems, Stop};
use fabkube_fs::Dir;
use fabkube_network::{CertificateSource, Channel, Consensus, MemberOrg, MspSource, Network, Org};
use fabkube_project::store::Store;
use rayon::prelude::*;

/// Checks the MSPs and certificates of channels before anything is generated, so that encoding does
/// not fail later. `store` is the store of keys: existing keys are checked, missing ones will be
/// generated as the files say.
pub fn preflight(
    network: &Network,
    store: &Store,
    address_form: AddressForm,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let stored_roles = StoredRoles::read(network, store)?;
    for channel in network.channels_with_block() {
        let orgs: Vec<&MemberOrg> = channel.config.orgs().map(|(_, org)| org).collect();
        let problems_by_org: Vec<Problems> = orgs
            .into_par_iter()
            .map(|org| check_member_msp(network, channel, org, store, &stored_roles))
            .collect::<Result<_, _>>()?;
        for org_problems in problems_by_org {
            problems.append(org_problems);
        }
        compatibility::check_policies(network, channel, store, &stored_roles, problems)?;

        if let Some(orderer) = &channel.config.orderer {
            check_consenter_certificates(&orderer.consensus, address_form, problems)?;
        }
    }
    Ok(())
}

fn check_consenter_certificates(
    consensus: &Consensus,
    address_form: AddressForm,
    problems: &mut Problems,
) -> Result<(), Stop> {
    // `read_certificate_file` reports missing and invalid files, so reading them is the check.
    if let Consensus::Bft { consenters, .. } = consensus {
        for bft_consenter in consenters {
            if let CertificateSource::File(path) = &bft_consenter.identity {
                read_certificate_file(path, &bft_consenter.consenter.place, problems)?;
            }
        }
    }

    for consenter in consensus.consenters() {
        if let CertificateSource::File(path) = &consenter.client_tls_cert {
            read_certificate_file(path, &consenter.place, problems)?;
        }
        if let CertificateSource::File(path) = &consenter.server_tls_cert {
            let server_pem = read_certificate_file(path, &consenter.place, problems)?;
            if address_form == AddressForm::Deployed
                && let Some(pem) = server_pem
            {
                compatibility::check_consenter_host(consenter, path, &pem, problems);
            }
        }
    }
    Ok(())
}

fn check_member_msp(
    network: &Network,
    channel: &Channel,
    member: &MemberOrg,
    store: &Store,
    stored_roles: &StoredRoles,
) -> Result<Problems, Stop> {
    let mut problems = Problems::new();
    if let Some(skip_as_foreign_place) = &member.skip_as_foreign {
        let message = format!(
            "`{}` is marked `SkipAsForeign`, so its definition is missing",
            member.name
        );
        let help = "remove `SkipAsForeign`: it works only for an org that is already in the \
                    channel";
        problems.report_at(
            Code::InvalidSkipAsForeign,
            skip_as_foreign_place,
            message,
            help,
        );
        return Ok(problems);
    }

    match &member.msp {
        MspSource::Org(id) => {
            compatibility::check_project_org_admins(
                channel,
                member,
                network.org(*id),
                stored_roles,
                &mut problems,
            );
            warn_if_msp_dir_differs(member, network.org(*id), store, &mut problems)?;
        }
        MspSource::Folder(dir) => {
            let msp = external_msp_config(member, dir, &mut problems)?;
            if !problems.has_errors() {
                compatibility::check_external_msp_admins(channel, member, &msp, &mut problems);
            }
        }
        MspSource::Idemix(dir) => {
            // The MSP is encoded only to report missing keys.
            idemix_msp_config(member, dir, &mut problems)?;
        }
    }
    Ok(problems)
}

/// Warns if `MSPDir` names another folder than the store's, with other CAs.
fn warn_if_msp_dir_differs(
    member: &MemberOrg,
    org: &Org,
    store: &Store,
    problems: &mut Problems,
) -> Result<(), Stop> {
    let configured_dir = &member.msp_dir;
    let stored_dir = store.dir().real_path().join(org.dir()).join("msp");
    // An unreadable `MSPDir` gets no warning, because only the store's folder is used.
    let is_outside_store =
        Dir::at_any_path(configured_dir).is_ok_and(|msp_dir| msp_dir.real_path() != stored_dir);
    if !is_outside_store {
        return Ok(());
    }

    let mut ignored_problems = Problems::new();
    let Ok(configured_msp) = MspFolder::read_external(configured_dir, &mut ignored_problems) else {
        return Ok(());
    };
    let stored_msp = MspFolder::read_unchecked(store, &org.dir().join("msp"))?;
    let has_same_cas = configured_msp.cacerts == stored_msp.cacerts
        && configured_msp.tlscacerts == stored_msp.tlscacerts;
    if configured_msp.cacerts.is_empty() || has_same_cas {
        return Ok(());
    }

    let message = format!(
        "`MSPDir` is `{}`, but fabkube uses the keys of `{}` in `crypto-config`, which have other \
         CAs",
        configured_dir.display(),
        org.domain
    );
    let help = "to use the CAs in `MSPDir`, add `--crypto-dir DIR`, where DIR is the part of \
                `MSPDir` before `peerOrganizations` or `ordererOrganizations`; if another company \
                runs the org, remove the org from crypto-config.yaml";
    problems.report_at(Code::TwoMspFolders, &member.place, message, help);
    Ok(())
}
