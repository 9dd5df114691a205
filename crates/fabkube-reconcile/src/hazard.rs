//! The reasons why a step needs consent.

use fabkube_channel::SettingHazard;
use fabkube_desired::digest;
use fabkube_diagnostics::words::{count, list_at_most};
use serde::Serialize;
use std::collections::BTreeSet;
use std::fmt;

/// What a step can destroy or give away.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Harm {
    /// A change of a channel setting that is dangerous in itself, such as removing a member.
    Setting(SettingHazard),
    /// The update may make the channel unusable. `reason` is one of the
    /// [`fabkube_channel::Comparison::breakage_risks`].
    MayBreakChannel { reason: String },
    /// Overwrites the value `setting`, which both the files and somebody else have changed.
    OverwritesChange { setting: String },
    /// Overwrites the value `setting`, although no record says who has set it.
    OverwritesUnrecorded { setting: String },
    /// Adds the member or consenter `setting`, although no record shows that it was never removed.
    AdmitsUnrecorded { setting: String },
    /// A rollback for which Fabric calls `Init`, or that changes collections.
    Downgrade {
        chaincode: String,
        from: String,
        to: String,
    },
    /// Replaces an org's approval of a package that the files have never had.
    ReplacesApproval { msp_id: String, chaincode: String },
    /// Gives the organizations with the MSP IDs `readers` all private data of a collection.
    SharesData {
        collection: String,
        readers: BTreeSet<String>,
    },
    /// Switches `memberOnlyRead` off, so that outsiders can read all private data of a collection.
    OpensToReaders { collection: String },
    /// Switches `memberOnlyWrite` off, so that outsiders can overwrite the data of a collection.
    OpensToWriters { collection: String },
    /// Makes `certificate_count` revoked certificates of an organization valid again.
    DropsRecordedRevocations {
        msp_id: String,
        certificate_count: usize,
    },
    /// Replaces the public key for which new backups are encrypted.
    ChangesBackupKey,
    /// Deletes a node's ledgers of these channels.
    DeletesLedgers { channels: Vec<String> },
    /// Takes an org's last peers out of a shared channel that still has the org as a member.
    DesertsChannel { msp_id: String, channel: String },
    /// Starts a channel with another genesis block than the volume of a removed node was given.
    AbandonsLedger { channel: String },
    /// May take away the last copy of the private data that `data` names, for this `reason`.
    /// `remedy` says how to keep it.
    MayLosePrivateData {
        data: String,
        reason: String,
        remedy: &'static str,
    },
    /// The peer forks unless the user empties its external CouchDB, which a peer cannot do itself
    /// before Fabric 2.2.
    KeepsStaleState,
    /// Deletes the StatefulSet of a node, but keeps its volumes.
    RemovesNode,
    /// Deletes the StatefulSet of a node, and so ends the pod that keeps these deleted volume claims.
    LosesDeletedClaims { claims: Vec<String> },
    /// Deletes a chaincode server that this channel still uses.
    RemovesChaincodeServer { channel: String },
    /// Deletes an object in a namespace that the files do not name.
    DeletesInUnlistedNamespace { namespace: String },
    /// Takes over an object that fabkube has not created.
    TakesOverObject,
    /// Lets more clients reach running pods, as a forgotten values file would.
    OpensNetwork(Opening),
    /// Upgrades a node from Fabric 1.4, which cannot be undone.
    UpgradesFromFabric1,
    /// Changes the consensus type of a channel, which cannot be undone.
    ChangesConsensus,
}

/// How a change of an object lets more clients in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Opening {
    /// A node no longer requires client certificates.
    EndsMutualTls,
    /// A rule of a NetworkPolicy loses its `from`.
    AdmitsEverybody,
    /// A NetworkPolicy is deleted, but its pods stay.
    DropsPolicy,
}

/// A [`Harm`] in one particular change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Hazard {
    #[serde(rename = "message", serialize_with = "serialize_as_text")]
    pub harm: Harm,
    pub id: HazardId,
}

/// The ID by which users consent to a [`Hazard`], also in `operator.allow`, such as
/// `downgrade-3f2a9c1b7d04`. It must stay the same across releases, and so does not depend on any
/// message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct HazardId(String);

impl Harm {
    /// The hazard of one change with this harm. `change` goes into the ID, and tells the change
    /// from all others with the same harm: its place, and the values before and after it.
    pub(crate) fn identified_by(self, change: &[&str]) -> Hazard {
        let digest = digest(change.join("\0").as_bytes());
        Hazard {
            id: HazardId(format!("{}-{digest:.12}", self.id_prefix())),
            harm: self,
        }
    }

    fn id_prefix(&self) -> &'static str {
        match self {
            Self::Setting(SettingHazard::RemovesMember(_)) => "remove-member",
            Self::Setting(SettingHazard::RemovesConsenter) => "remove-consenter",
            Self::Setting(SettingHazard::AddsRoot(_)) => "add-root",
            Self::Setting(SettingHazard::DropsRoot(_)) => "drop-root",
            Self::Setting(SettingHazard::ChangesCapabilities) => "capabilities",
            Self::Setting(SettingHazard::UndoesRevocation(_))
            | Self::DropsRecordedRevocations { .. } => "undo-revocation",
            Self::OverwritesChange { .. } | Self::OverwritesUnrecorded { .. } => "overwrite",
            Self::AdmitsUnrecorded { .. } => "admit",
            Self::MayBreakChannel { .. } => "break-channel",
            Self::Downgrade { .. } => "downgrade",
            Self::ReplacesApproval { .. } => "replace-approval",
            Self::SharesData { .. } => "share-data",
            Self::OpensToReaders { .. } => "open-reads",
            Self::OpensToWriters { .. } => "open-writes",
            Self::DeletesLedgers { .. } => "delete-ledger",
            Self::DesertsChannel { .. } => "desert-channel",
            Self::AbandonsLedger { .. } => "abandon-ledger",
            Self::ChangesBackupKey => "backup-key",
            Self::MayLosePrivateData { .. } => "lose-private-data",
            Self::KeepsStaleState => "keep-state",
            Self::RemovesNode => "remove-node",
            Self::LosesDeletedClaims { .. } => "lose-volume",
            Self::RemovesChaincodeServer { .. } => "remove-server",
            Self::DeletesInUnlistedNamespace { .. } => "delete-elsewhere",
            Self::TakesOverObject => "take-over",
            Self::OpensNetwork(_) => "open-network",
            Self::UpgradesFromFabric1 => "upgrade",
            Self::ChangesConsensus => "consensus",
        }
    }
}

impl HazardId {
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

fn serialize_as_text<S: serde::Serializer>(harm: &Harm, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(harm)
}

impl fmt::Display for Harm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Setting(hazard) => hazard.fmt(f),
            Self::MayBreakChannel { reason } => f.write_str(reason),
            Self::OverwritesChange { setting } => {
                write!(f, "overwrites somebody else's change of `{setting}`")
            }
            Self::OverwritesUnrecorded { setting } => {
                write!(f, "overwrites `{setting}`, which fabkube has no record of")
            }
            Self::AdmitsUnrecorded { setting } => {
                write!(
                    f,
                    "adds `{setting}`, which may have been removed on purpose: fabkube has no \
                     record of this channel"
                )
            }
            Self::Downgrade {
                chaincode,
                from,
                to,
            } => {
                write!(
                    f,
                    "takes `{chaincode}` back from version {from} to {to}, with its earlier `Init` or \
                     collections"
                )
            }
            Self::ReplacesApproval { msp_id, chaincode } => write!(
                f,
                "replaces an approval that fabkube has no record of: peers of `{msp_id}` outside \
                 your files stop running `{chaincode}`"
            ),
            Self::SharesData {
                collection,
                readers,
            } => {
                let max_listed = 5;
                let readers = list_at_most(max_listed, readers.iter());
                write!(
                    f,
                    "gives {readers} all private data of `{collection}`, also older data"
                )
            }
            Self::OpensToReaders { collection } => write!(
                f,
                "lets the clients of all members read `{collection}`, also older data"
            ),
            Self::OpensToWriters { collection } => write!(
                f,
                "lets the clients of all members overwrite and delete the data of `{collection}`"
            ),
            Self::DropsRecordedRevocations {
                msp_id,
                certificate_count,
            } => {
                let certificates = count(*certificate_count, "revoked certificate");
                write!(f, "makes {certificates} of `{msp_id}` valid again")
            }
            Self::DeletesLedgers { channels } => {
                write!(f, "deletes its ledger of `{}`", channels.join("`, `"))
            }
            Self::DesertsChannel { msp_id, channel } => write!(
                f,
                "`{msp_id}` stays a member of `{channel}`, and the others may need its peers: the \
                 channel must remove it first (`fabkube explain parties#leave-a-channel`)"
            ),
            Self::ChangesBackupKey => f.write_str("changes who can read new backups"),
            Self::MayLosePrivateData { data, reason, .. } => {
                write!(f, "may lose private data of {data}: {reason}")
            }
            Self::KeepsStaleState => {
                f.write_str("forks the peer, unless you have emptied its external CouchDB")
            }
            Self::AbandonsLedger { channel } => write!(
                f,
                "`{channel}` gets another genesis block than this volume of a removed node, whose \
                 data it then lacks (`fabkube explain drafts`)"
            ),
            Self::RemovesNode => f.write_str("removes a node, but keeps its volumes"),
            Self::LosesDeletedClaims { claims } => write!(
                f,
                "removes a node, and loses the data of `{}`, which somebody has deleted (`fabkube \
                 explain deleted claim`)",
                claims.join("`, `")
            ),
            Self::RemovesChaincodeServer { channel } => {
                write!(f, "`{channel}` still defines its chaincode")
            }
            Self::DeletesInUnlistedNamespace { namespace } => {
                write!(f, "your files do not name the namespace `{namespace}`")
            }
            Self::TakesOverObject => {
                f.write_str("takes over an object that fabkube has not created")
            }
            Self::OpensNetwork(opening) => opening.fmt(f),
            Self::UpgradesFromFabric1 => f.write_str("an upgrade from Fabric 1.4 cannot be undone"),
            Self::ChangesConsensus => {
                f.write_str("a change of the consensus type cannot be undone")
            }
        }
    }
}

impl fmt::Display for Opening {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::EndsMutualTls => "switches off mutual TLS, so clients need no TLS certificate",
            Self::AdmitsEverybody => "admits everybody to a port that only some could reach",
            Self::DropsPolicy => "takes a NetworkPolicy from pods that keep running",
        })
    }
}
