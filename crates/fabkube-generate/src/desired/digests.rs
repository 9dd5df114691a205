//! The digests by which the scripts of a Job see an edit of a channel without decoding anything.
//!
//! `render` gives them the digests of the files. Whoever has carried out these files writes the
//! same digests to the cluster: the scripts, the operator or `apply`.

use super::{Channel, Desired, Payload, digest};
use crate::channel::definition_digest;
use fabkube_model::Role;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The subject that no files have. It marks a channel that may be between two versions of them.
const UNFINISHED: &str = "unfinished";

/// The digest of each subject, such as `/Channel/Orderer BatchSize` or `chaincode assets`. As text,
/// each is a line with the digest, a space and the subject. The subjects `retired keys of …` have a
/// number instead.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Digests(BTreeMap<String, String>);

impl Digests {
    /// Everything about a channel that only the loop can change.
    pub fn new(channel: &Channel, desired: &Desired, payload: &Payload) -> Self {
        let mut all = Self::default();
        if let Some(wanted) = payload.configs.get(&channel.name) {
            for (subject, value) in wanted.digests() {
                all.add(&subject, &value);
            }
        }
        let version = format!("{}.{}", desired.version.major, desired.version.minor);
        all.add("the version of Fabric", &version);
        let artifact = payload.genesis_artifacts.get(&channel.name);
        all.add(
            "the first block",
            &digest(artifact.map_or(&[], Vec::as_slice)),
        );

        // Scripts can join more peers of an org.
        let members: BTreeSet<_> = desired
            .members(channel)
            .map(|node| match node.role {
                Role::Peer => &node.msp_id,
                Role::Orderer => &node.common_name,
            })
            .collect();
        all.add("the members", &serde_json::json!(members).to_string());

        // These numbers only grow, so scripts can tell older files from an edit.
        let orgs: BTreeSet<_> = desired.members(channel).map(|node| &node.org).collect();
        for org in desired.orgs.iter().filter(|org| orgs.contains(&org.name)) {
            let earlier = org.former.values().flat_map(|ca| &ca.revoked);
            let revoked: BTreeSet<_> = earlier.chain(&org.revoked).collect();
            let number = revoked.len() + org.former.len();
            let subject = plain(&format!("retired keys of {}", org.msp_id));
            all.0.insert(subject, number.to_string());
        }

        for chaincode in &channel.chaincodes {
            let subject = format!("chaincode {}", chaincode.name);
            all.add(&subject, &definition_digest(&chaincode.definition));
            let rest = serde_json::json!([chaincode.packages, chaincode.definition.sequence]);
            all.add(
                &format!("{subject} (packages or sequence)"),
                &rest.to_string(),
            );
        }
        all
    }

    fn add(&mut self, subject: &str, value: &str) {
        self.0.insert(plain(subject), digest(value.as_bytes()));
    }

    /// Reads their text, and skips other lines.
    pub fn parse(text: &str) -> Self {
        let lines = text.lines().filter_map(|line| line.split_once(' '));
        Self(
            lines
                .map(|(digest, subject)| (subject.into(), digest.into()))
                .collect(),
        )
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether they give a setting or a chaincode the value with this digest.
    pub fn has(&self, subject: &str, value: &str) -> bool {
        self.0.get(&plain(subject)) == Some(&digest(value.as_bytes()))
    }

    /// The same, marked so that scripts accept no files.
    pub fn unfinished(&self) -> Self {
        let mut marked = self.clone();
        marked.add(UNFINISHED, "");
        marked
    }
}

impl fmt::Display for Digests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (subject, digest) in &self.0 {
            writeln!(f, "{digest} {subject}")?;
        }
        Ok(())
    }
}

/// Replaces the characters that JSON would escape, because scripts read the text from JSON.
fn plain(subject: &str) -> String {
    subject.replace(
        |c: char| !c.is_ascii_alphanumeric() && !" /.:_-()".contains(c),
        "?",
    )
}
