//! Orgs and consenters whose keys and certificates are elsewhere: in a consortium, each org has its
//! own keys and only the names of the others. An update keeps them as the running channel has them.

use super::current::RunningConfig;
use crate::config::consensus::{consenters, replace_consenters};
use crate::config::orgs::msp_id_of;
use fabkube_diagnostics::{Code, Problem, Problems, Stop};
use fabkube_fs::Dir;
use fabkube_network::{
    BftConsenter, CertificateSource, Channel, Consensus, Consenter, MemberOrg, MspSource,
};
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::smartbft;
use prost::Message;
use std::path::Path;

/// The orgs and consenters that an update copies from the running channel, because the files only
/// name them. It is part of a `DesiredConfig`.
#[derive(Clone, PartialEq, Message)]
pub(super) struct ForeignParts {
    #[prost(message, repeated, tag = "1")]
    orgs: Vec<ForeignOrg>,
    #[prost(message, repeated, tag = "2")]
    consenters: Vec<ForeignConsenter>,
}

#[derive(Clone, PartialEq, Message)]
struct ForeignOrg {
    /// The path below `/Channel` of the group that contains the org.
    #[prost(string, repeated, tag = "1")]
    section: Vec<String>,
    #[prost(string, tag = "2")]
    name: String,
    #[prost(string, tag = "3")]
    msp_id: String,
}

#[derive(Clone, PartialEq, Message)]
struct ForeignConsenter {
    /// The consenter's `host:port`, as deployed and as written in the files: a channel has one of
    /// them.
    #[prost(string, repeated, tag = "1")]
    addresses: Vec<String>,
    /// The consenter's ID. Only BFT has an ID and an MSP ID; for Raft, they are 0 and empty.
    #[prost(uint32, tag = "2")]
    id: u32,
    #[prost(string, tag = "3")]
    msp_id: String,
}

impl ForeignParts {
    /// A line for people that names each of these orgs and consenters.
    pub(super) fn describe(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for org in &self.orgs {
            let section = org.section.join("/");
            lines.push(format!("/Channel/{section}/{} ({})", org.name, org.msp_id));
        }
        for consenter in &self.consenters {
            let mut line = format!("consenter {}", consenter.addresses.join(" or "));
            let is_bft = !consenter.msp_id.is_empty();
            if is_bft {
                line += &format!(" ({} of {})", consenter.id, consenter.msp_id);
            }
            lines.push(line);
        }
        lines
    }

    /// Removes the orgs and consenters without local definition from a channel, and returns them.
    /// Reports a note for each. If the running channel is known and does not have them either, they
    /// stay, and the encoder reports what is missing.
    pub(super) fn extract_from(
        channel: &mut Channel,
        running_config: Option<&RunningConfig>,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let mut foreign_parts = Self::default();
        let config = &mut channel.config;
        for (group_path, orgs) in config.org_lists_mut() {
            for org in std::mem::take(orgs) {
                let is_foreign = foreign_parts.add_org_if_foreign(
                    &org,
                    &group_path,
                    running_config,
                    problems,
                )?;
                if !is_foreign {
                    orgs.push(org);
                }
            }
        }

        if let Some(orderer) = &mut config.orderer {
            foreign_parts.extract_consenters(&mut orderer.consensus, running_config, problems)?;
        }
        Ok(foreign_parts)
    }

    fn extract_consenters(
        &mut self,
        consensus: &mut Consensus,
        running_config: Option<&RunningConfig>,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        match consensus {
            Consensus::Raft { consenters, .. } => {
                let no_bft_entry = None;
                for consenter in std::mem::take(consenters) {
                    let is_foreign = self.add_consenter_if_foreign(
                        &consenter,
                        no_bft_entry,
                        running_config,
                        problems,
                    )?;
                    if !is_foreign {
                        consenters.push(consenter);
                    }
                }
            }
            Consensus::Bft { consenters, .. } => {
                for bft_entry in std::mem::take(consenters) {
                    let is_foreign = self.add_consenter_if_foreign(
                        &bft_entry.consenter,
                        Some(&bft_entry),
                        running_config,
                        problems,
                    )?;
                    if !is_foreign {
                        consenters.push(bft_entry);
                    }
                }
            }
            Consensus::Solo | Consensus::Kafka { .. } => {}
        }
        Ok(())
    }

    /// Adds the ordering orgs and the consenters of another channel.
    pub(super) fn add_orderers(&mut self, other: &Self) {
        self.orgs.extend(
            other
                .orgs
                .iter()
                .filter(|org| org.section == ["Orderer"])
                .cloned(),
        );
        self.consenters.clone_from(&other.consenters);
    }

    /// Removes an org if its definition is missing and the channel may have it. Returns whether it
    /// did.
    fn add_org_if_foreign(
        &mut self,
        org: &MemberOrg,
        section: &[String],
        current: Option<&RunningConfig>,
        problems: &mut Problems,
    ) -> Result<bool, Stop> {
        let dir_exists = |dir: &Path| Dir::at_any_path(dir)?.is_dir(Dir::itself());
        let (reason, remedy) = if org.skip_as_foreign.is_some() {
            (
                "it is marked `SkipAsForeign`".to_owned(),
                "remove `SkipAsForeign`",
            )
        } else if let MspSource::Folder(dir) | MspSource::Idemix(dir) = &org.msp
            && !dir_exists(dir)?
        {
            let reason = format!("its `MSPDir` `{}` was not found", dir.display());
            (reason, "correct `MSPDir`")
        } else {
            return Ok(false);
        };

        // A foreign org keeps its running definition. A new member has none, so it is not foreign.
        let is_new_member = current.is_some_and(|current| {
            org_group_key(&current.root_group, section, &org.msp_id, &org.name).is_none()
        });
        if is_new_member {
            return Ok(false);
        }

        let message = format!(
            "the update does not change `{}` in `/Channel/{}`: {reason}",
            org.name,
            section.join("/")
        );
        let help = format!(
            "if another company runs this org, you need to do nothing: its own administrators \
             update it. If it is your org, {remedy}"
        );
        problems.report_at(Code::PartUnchanged, &org.place, message, help);

        self.orgs.push(ForeignOrg {
            section: section.to_vec(),
            name: org.name.clone(),
            msp_id: org.msp_id.clone(),
        });
        Ok(true)
    }

    /// Removes a consenter if one of its certificates is missing and the channel may have it.
    /// Returns whether it did.
    fn add_consenter_if_foreign(
        &mut self,
        consenter: &Consenter,
        bft_entry: Option<&BftConsenter>,
        running_config: Option<&RunningConfig>,
        problems: &mut Problems,
    ) -> Result<bool, Stop> {
        let foreign_consenter = ForeignConsenter::new(consenter, bft_entry);
        let identity_cert = bft_entry.map(|entry| &entry.identity);
        let tls_certs = [&consenter.client_tls_cert, &consenter.server_tls_cert];
        // A consenter counts as foreign if the project lacks one of its certificates.
        let Some(missing_path) = missing_certificate(identity_cert.into_iter().chain(tls_certs))?
        else {
            return Ok(false);
        };

        // The running channel has no certificates to keep for a new consenter.
        let is_new_consenter = running_config.is_some_and(|running_config| {
            foreign_consenter
                .find_in(&running_config.root_group)
                .is_none()
        });
        if is_new_consenter {
            return Ok(false);
        }

        let message = format!(
            "the update keeps the current certificates of consenter `{}`: `{}` was not found",
            consenter.address.deployed_host_port(),
            missing_path.display()
        );
        problems.push(Problem::new(Code::PartUnchanged, message).at(&consenter.place));
        self.consenters.push(foreign_consenter);
        Ok(true)
    }

    /// Adds the removed orgs and consenters to the encoded configuration `target`, as `current` has
    /// them. Returns descriptions of those that the channel does not have. The caller updates BFT's
    /// BlockValidation policy afterwards.
    pub(super) fn restore_into(
        self,
        current: &ConfigGroup,
        target: &mut ConfigGroup,
    ) -> Vec<String> {
        let mut missing_parts = Vec::new();
        for org in self.orgs {
            if let Some(key) = org_group_key(current, &org.section, &org.msp_id, &org.name)
                && let Some(running_org) = current.subgroups_at(&org.section).get(&key)
                && let Some(target_section) = target.group_at_mut(&org.section)
            {
                target_section.groups.insert(key, running_org.clone());
            } else {
                let section = org.section.join("/");
                missing_parts.push(format!("the org `{}` in `/Channel/{section}`", org.name));
            }
        }
        if self.consenters.is_empty() {
            return missing_parts;
        }

        let mut target_consenters = consenters(target);
        for foreign_consenter in self.consenters {
            match foreign_consenter.find_in(current) {
                Some(consenter) => target_consenters.push(consenter),
                None => missing_parts.push(format!(
                    "the consenter `{}`",
                    foreign_consenter.addresses.join("` or `")
                )),
            }
        }
        replace_consenters(target, target_consenters);
        missing_parts
    }
}

impl ForeignConsenter {
    fn new(consenter: &Consenter, bft_entry: Option<&BftConsenter>) -> Self {
        let mut addresses = vec![
            consenter.address.deployed_host_port().to_string(),
            consenter.address.written.to_string(),
        ];
        addresses.dedup();
        Self {
            addresses,
            id: bft_entry.map_or(0, |bft| bft.id),
            msp_id: bft_entry.map_or_else(String::new, |bft| bft.msp_id.clone()),
        }
    }

    /// Finds this consenter in a channel's configuration, by its address, ID and MSP ID.
    fn find_in(&self, group: &ConfigGroup) -> Option<smartbft::Consenter> {
        consenters(group).into_iter().find(|consenter| {
            consenter.id == self.id
                && consenter.msp_id == self.msp_id
                && self.addresses.contains(&consenter.address())
        })
    }
}

/// The first missing certificate of a consenter.
fn missing_certificate<'a>(
    certificates: impl Iterator<Item = &'a CertificateSource>,
) -> Result<Option<&'a Path>, Stop> {
    for source in certificates {
        if let CertificateSource::File(path) = source
            && !Dir::at_any_path(path)?.real_path().exists()
        {
            return Ok(Some(path));
        }
    }
    Ok(None)
}

/// The key of an org's group in the section at this path; `None` if the org is not there. Finds it
/// by MSP ID, or by name if `msp_id` is empty.
pub(super) fn org_group_key(
    root: &ConfigGroup,
    section_path: &[String],
    msp_id: &str,
    org_name: &str,
) -> Option<String> {
    let is_msp_id_unknown = msp_id.is_empty();
    let (key, _) = root.subgroups_at(section_path).iter().find(|(key, org)| {
        if is_msp_id_unknown {
            *key == org_name
        } else {
            msp_id_of(org).is_some_and(|id| id == msp_id)
        }
    })?;
    Some(key.clone())
}
