//! Signs config updates and wraps them in envelopes (fabric `internal/peer/channel/create.go`, `sanityCheckAndSignConfigTx`).
//! `crypto` provides the keys.

use crate::channel::config::block::{Stamp, now, payload, transaction};
use crate::channel::config::orgs::{msp_of, sections};
use crate::channel::config::update_file::{self, Wrapping};
use crate::channel::file::file_bytes;
use crate::crypto::{Certificate, SigningIdentity};
use crate::diag::{Code, Place, Problem, Problems, Stop};
use crate::network::Network;
use fabric_client::proto::common::{Envelope, SignatureHeader};
use fabric_client::proto::configtx::{ConfigSignature, ConfigUpdate, ConfigUpdateEnvelope};
use fabric_client::proto::msp::SerializedIdentity;
use prost::Message;
use std::path::Path;

/// A config update to sign.
#[derive(Clone, Debug)]
pub struct Signable {
    pub channel: String,
    pub origin: Origin,
    place: Place,
    update: ConfigUpdateEnvelope,
    wrapping: Wrapping,
}

/// The kind of file that contained an update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// The file contains only the update.
    File,
    /// The file is a text, such as a log.
    Text,
}

impl Signable {
    /// Reads an update with its signatures: a `ConfigUpdate`, a `ConfigUpdateEnvelope` or an `Envelope`, as a file or within the
    /// log of a flow. `wanted` selects a channel if the log contains several updates.
    pub fn read(path: &Path, wanted: Option<&str>, problems: &mut Problems) -> Result<Self, Stop> {
        let bytes = file_bytes(path, problems)?;
        Self::from_bytes(&bytes, Place::file(path), wanted, problems)
    }

    /// Like [`Signable::read`], without a file. `place` names the source in messages.
    pub fn from_bytes(
        bytes: &[u8],
        place: Place,
        wanted: Option<&str>,
        problems: &mut Problems,
    ) -> Result<Self, Stop> {
        let mut logged = update_file::logged(bytes);
        let channels: Vec<String> = logged.keys().cloned().collect();
        if let Some(wanted) = wanted {
            logged.retain(|channel, _| channel == wanted);
        }
        let (origin, bytes) = if channels.is_empty() {
            (Origin::File, bytes.to_vec())
        } else if let (1, Some((_, update))) = (logged.len(), logged.pop_first()) {
            (Origin::Text, update)
        } else {
            let message = format!(
                "the file contains updates of several channels: `{}`",
                channels.join("`, `")
            );
            problems.push(
                Problem::new(Code::FK0434, message)
                    .at(&place)
                    .help(format!("select one: `--channel {}`", channels[0])),
            );
            return Err(Stop::Reported);
        };
        let Some(found) = update_file::read(&bytes) else {
            let problem = Problem::new(Code::FK0434, "this is not a config update").at(&place);
            problems.push(problem.help(
                "create one with `fabkube channel update -o update.pb`, or use a binary file from configtxlator or `peer`",
            ));
            return Err(Stop::Reported);
        };
        Ok(Self {
            channel: found.channel,
            origin,
            place,
            update: found.update,
            wrapping: found.wrapping,
        })
    }

    /// Reports an update of a channel that the network does not have.
    pub fn check_known(&self, network: &Network, problems: &mut Problems) -> Result<(), Stop> {
        if network.channel(&self.channel).is_some() {
            return Ok(());
        }
        let message = format!(
            "this update is for channel `{}`, which your files do not define",
            self.channel
        );
        problems.push(
            Problem::new(Code::FK0405, message)
                .at(&self.place)
                .help("add the channel to network.yaml"),
        );
        Err(Stop::Reported)
    }

    /// The MSP IDs of the signers, in order.
    pub fn signers(&self) -> Vec<String> {
        let creators = self.update.signatures.iter().filter_map(creator);
        let mut signers: Vec<String> = creators.map(|identity| identity.mspid).collect();
        signers.dedup();
        signers
    }

    /// Whether an identity has already signed.
    pub fn is_signed_by(&self, identity: &SigningIdentity) -> bool {
        let is_its = |known: SerializedIdentity| {
            known.mspid == identity.msp_id()
                && Certificate::parse(&known.id_bytes)
                    .is_ok_and(|certificate| certificate.is_same_as(identity.certificate()))
        };
        self.update
            .signatures
            .iter()
            .filter_map(creator)
            .any(is_its)
    }

    /// Refuses to give NodeOUs to an org whose administrator has no role yet. Its nodes have none either, and would stop.
    pub fn check_roles(
        &self,
        identities: &[SigningIdentity],
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        let update = ConfigUpdate::decode(self.update.config_update.as_slice()).ok();
        let group = update
            .and_then(|update| update.write_set)
            .unwrap_or_default();
        let sections = sections(&group);
        let sections = sections.iter().filter_map(|section| group.at(section));
        for org in sections.flat_map(|section| section.groups.values()) {
            let Some(mut msp) = msp_of(org) else {
                continue;
            };
            let mut own = identities.iter().rev();
            let Some(admin) = own.find(|identity| identity.msp_id() == msp.name) else {
                continue;
            };
            let (common_name, units) =
                (&admin.certificate().common_name, &admin.certificate().units);
            let has_node_ous = msp.fabric_node_ous.is_some();
            let mut known = msp.units_mut();
            if has_node_ous
                && !known.any(|unit| units.contains(&unit.organizational_unit_identifier))
            {
                let message = format!(
                    "the update requires roles in certificates, but `{common_name}` has none"
                );
                problems.push(Problem::new(Code::FK0335, message).at(&self.place).help(
                    "first deploy the renewed certificates: `fabkube render --populate | kubectl apply -f -`",
                ));
            }
        }
        problems.stop_on_errors()
    }

    /// Adds the signature of an identity. Signing twice is an error: it counts once, and usually the wrong folder was named.
    pub fn sign(
        &mut self,
        identity: &SigningIdentity,
        problems: &mut Problems,
    ) -> Result<(), Stop> {
        if self.is_signed_by(identity) {
            let name = &identity.certificate().common_name;
            let message = format!(
                "`{name}` of `{}` has already signed this update",
                identity.msp_id()
            );
            problems.push(Problem::new(Code::FK0435, message).at(&self.place).help(
                "sign with another identity: `--msp-dir DIR --msp-id ID`; orderers count each identity only once",
            ));
            return Err(Stop::Reported);
        }
        let signature_header = signature_header(identity)?.encode_to_vec();
        let signature =
            identity.sign(&[signature_header.as_slice(), &self.update.config_update].concat())?;
        self.update.signatures.push(ConfigSignature {
            signature_header,
            signature,
        });
        Ok(())
    }

    /// The encoded `ConfigUpdate`, without signatures.
    pub fn into_update(self) -> Vec<u8> {
        self.update.config_update
    }

    /// The update with its signatures in an unsigned envelope. Its sender signs it.
    pub fn to_envelope(&self) -> Vec<u8> {
        transaction(&self.channel, &self.update, Some(now()))
    }

    /// The content of the file, in its original format or as an envelope. The identity signs the envelope as its sender.
    pub fn into_bytes(
        self,
        wrapping: Wrapping,
        identity: &SigningIdentity,
    ) -> Result<Vec<u8>, Stop> {
        if (self.wrapping, wrapping) == (Wrapping::Signatures, Wrapping::Signatures) {
            return Ok(self.update.encode_to_vec());
        }
        let header = signature_header(identity)?;
        let payload = payload(&self.channel, &header, &self.update, Some(now()));
        let signature = identity.sign(&payload)?;
        Ok(Envelope { payload, signature }.encode_to_vec())
    }
}

fn signature_header(identity: &SigningIdentity) -> Result<SignatureHeader, Stop> {
    let creator = SerializedIdentity {
        mspid: identity.msp_id().to_owned(),
        id_bytes: identity.id_bytes(),
    };
    Ok(SignatureHeader {
        creator: creator.encode_to_vec(),
        nonce: Stamp::now()?.nonce.to_vec(),
    })
}

fn creator(signature: &ConfigSignature) -> Option<SerializedIdentity> {
    let header = SignatureHeader::decode(signature.signature_header.as_slice()).ok()?;
    SerializedIdentity::decode(header.creator.as_slice()).ok()
}
