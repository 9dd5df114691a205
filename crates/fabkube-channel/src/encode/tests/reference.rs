//! Creates every block and transaction of the configtxgen fixtures again. Only time and nonce may
//! differ. `FABKUBE_REFERENCE` names a folder with more networks in the same layout.

use super::with_sorted_maps;
use crate::testing::public_in;
use crate::*;
use fabkube_diagnostics::Problems;
use fabkube_fs::testing::plain_path;
use fabkube_network::Stage;
use fabkube_project::store::Store;
use fabkube_project::{ChannelChoice, Project};
use fabkube_resolve::resolve;
use fabric_proto::common::{Block, ChannelHeader, Envelope, Payload, SignatureHeader, Timestamp};
use fabric_proto::configtx::{ConfigEnvelope, ConfigGroup, ConfigUpdate, ConfigUpdateEnvelope};
use prost::Message;
use std::path::{Path, PathBuf};

/// A network and a file that one version of configtxgen created from it.
struct Reference {
    dir: PathBuf,
    version: &'static str,
    /// `P.block`, `C.tx` or `C.ORG.anchors.tx`.
    file: PathBuf,
}

fn references() -> Vec<Reference> {
    let fixtures_dir = fabkube_fs::testing::repository().join("tests/fixtures");
    let mut references = Vec::new();
    for root in std::iter::once(fixtures_dir)
        .chain(std::env::var_os("FABKUBE_REFERENCE").map(PathBuf::from))
    {
        for dir in entries(&root) {
            for version in ["1.4", "2.5", "3.1"] {
                let files = entries(&dir.join(format!("configtxgen-{version}")));
                let is_artifact = |file: &PathBuf| {
                    file.extension()
                        .is_some_and(|ending| ending == "block" || ending == "tx")
                };
                references.extend(files.into_iter().filter(is_artifact).map(|file| Reference {
                    dir: dir.clone(),
                    version,
                    file,
                }));
            }
        }
    }
    references
}

fn entries(dir: &Path) -> Vec<PathBuf> {
    Store::open(&plain_path(dir))
        .unwrap()
        .list(Path::new(""))
        .unwrap()
        .into_iter()
        .map(|name| dir.join(name))
        .collect()
}

impl Reference {
    /// Creates the same file here. Profiles of system channels have the names of their files.
    fn ours(&self, theirs: &Taken) -> Vec<u8> {
        let name = self.file.file_name().unwrap().to_str().unwrap();
        let profile = name.split('.').next().unwrap();
        let choice = ChannelChoice {
            name: theirs.channel.channel_id.clone(),
            profile: Some(profile.to_owned()),
        };
        let project = Project {
            fabric_version: Some(self.version.to_owned()),
            channel: Some(choice),
            address_form: AddressForm::AsWritten,
            ..Project::in_dir(&self.dir)
        };
        let mut problems = Problems::new();
        let network = fabkube_project::load(&project, &mut problems)
            .and_then(|inputs| {
                resolve(
                    &inputs,
                    fabkube_resolve::sample::NO_LOCK,
                    Stage::Channels,
                    &mut problems,
                )
            })
            .unwrap_or_else(|_| panic!("{}: {problems:?}", self.file.display()));
        let channel = &network.channels[0];
        let made = if let Some(org) = name
            .strip_suffix(".anchors.tx")
            .and_then(|rest| rest.split('.').next_back())
        {
            let of = AnchorPeersRequest {
                network: &network,
                org_name: org,
                address_form: AddressForm::AsWritten,
                is_created_by_transaction: true,
            };
            anchor_peers_transaction(channel, &of, &mut problems)
                .map(|transaction| transaction.bytes)
        } else if Path::new(name).extension() == Some("tx".as_ref()) {
            creation_transaction(channel)
        } else {
            let public = public_in(&network, &self.dir);
            let encoding = EncodingInput::new(&network, &public, AddressForm::AsWritten);
            genesis_block(channel, encoding, &mut problems)
        };
        made.unwrap_or_else(|e| panic!("{}: {e:?} {problems:?}", self.file.display()))
    }
}

/// A decoded block or transaction.
#[derive(Clone, Debug, PartialEq)]
struct Taken {
    metadata: Option<Vec<Vec<u8>>>,
    number: Option<(u64, Vec<u8>)>,
    signature: Vec<u8>,
    channel: ChannelHeader,
    signer: SignatureHeader,
    content: Content,
}

#[derive(Clone, Debug, PartialEq)]
enum Content {
    Config(u64, ConfigGroup),
    Update(ConfigUpdate),
}

impl Taken {
    fn apart(bytes: &[u8], name: &Path) -> Self {
        let block = name
            .extension()
            .is_some_and(|ending| ending == "block")
            .then(|| Block::decode(bytes).unwrap());
        let mut data = block
            .iter()
            .flat_map(|block| block.data.clone().unwrap().data);
        let envelope =
            Envelope::decode(data.next().unwrap_or_else(|| bytes.to_vec()).as_slice()).unwrap();
        assert!(data.next().is_none());
        let payload = Payload::decode(envelope.payload.as_slice()).unwrap();
        let header = payload.header.unwrap();
        let content = if block.is_some() {
            let envelope = ConfigEnvelope::decode(payload.data.as_slice()).unwrap();
            assert!(envelope.last_update.is_none());
            let config = envelope.config.unwrap();
            Content::Config(config.sequence, config.channel_group.unwrap())
        } else {
            let envelope = ConfigUpdateEnvelope::decode(payload.data.as_slice()).unwrap();
            assert!(envelope.signatures.is_empty());
            Content::Update(ConfigUpdate::decode(envelope.config_update.as_slice()).unwrap())
        };
        Self {
            metadata: block
                .as_ref()
                .map(|block| block.metadata.clone().unwrap().metadata),
            number: block
                .map(|block| block.header.unwrap())
                .map(|header| (header.number, header.previous_hash)),
            signature: envelope.signature,
            channel: ChannelHeader::decode(header.channel_header.as_slice()).unwrap(),
            signer: SignatureHeader::decode(header.signature_header.as_slice()).unwrap(),
            content,
        }
    }

    /// Removes time and nonce, and sorts Go's maps.
    fn comparable(mut self) -> Self {
        self.channel.timestamp = self.channel.timestamp.map(|_| Timestamp::default());
        self.channel.tx_id = if self.channel.tx_id.is_empty() {
            String::new()
        } else {
            "of the nonce".into()
        };
        self.signer.nonce = vec![0; self.signer.nonce.len()];
        self.content = match self.content {
            Content::Config(sequence, group) => Content::Config(sequence, with_sorted_maps(group)),
            Content::Update(mut update) => {
                update.read_set = update.read_set.map(with_sorted_maps);
                update.write_set = update.write_set.map(with_sorted_maps);
                Content::Update(update)
            }
        };
        self
    }
}

#[test]
fn every_configtxgen_artifact_is_reproduced() {
    let references = references();
    assert!(references.len() >= 5, "{}", references.len());
    for reference in &references {
        let bytes = fabkube_fs::testing::read(&reference.file).unwrap();
        let theirs = Taken::apart(&bytes, &reference.file);
        let ours = reference.ours(&theirs);
        let taken = Taken::apart(&ours, &reference.file);
        assert_eq!(
            taken.comparable(),
            theirs.clone().comparable(),
            "{}",
            reference.file.display()
        );
        // Only the order can differ, so the length is the same.
        assert_eq!(ours.len(), bytes.len(), "{}", reference.file.display());
    }
}
