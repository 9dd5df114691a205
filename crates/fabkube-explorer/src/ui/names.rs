//! Searches the names that pages show, such as those of nodes, users, chaincodes and collections.

use super::html::url_encode;
use super::pages::Pages;
use super::search::Match;
use crate::ledger::{BlockSource, Error, LedgerIndex};
use fabkube_channel::Outline;
use fabric_proto::names::LIFECYCLE_CHAINCODE;

impl<S: BlockSource> Pages<'_, S> {
    /// The names in the files, the status and the channels' configurations that contain the text.
    pub(super) async fn search_names(&self, query: &str) -> Vec<Match> {
        let mut matches = self.search_files(query);
        matches.extend(self.search_status(query));
        for ledger in &self.site.ledgers {
            // The other searches report a peer that does not answer.
            if let Ok(config) = ledger.source.config().await {
                let outline = Outline::from_config(&config);
                matches.extend(self.search_config(&ledger.channel, outline, query));
            }
        }
        matches
    }

    /// Finds channels, nodes, organizations, and the other holders of certificates.
    fn search_files(&self, query: &str) -> Vec<Match> {
        let site = self.site;
        let channels = site
            .graph
            .channels
            .iter()
            .filter(|channel| name_matches(&channel.name, query))
            .map(|channel| Match {
                kind: "channel",
                name: channel.name.clone(),
                place: String::new(),
                url: self.url_in_channel(&channel.name, ""),
            });
        let nodes = site
            .nodes
            .iter()
            .filter(|node| {
                name_matches(&node.name, query)
                    || name_matches(&node.common_name, query)
                    || node.namespace == query
            })
            .map(|node| Match {
                kind: "node",
                name: node.name.clone(),
                place: node.msp_id.clone(),
                url: format!("/nodes/{}", node.name),
            });
        let orgs = site
            .graph
            .orgs
            .iter()
            .filter(|org| name_matches(&org.name, query) || name_matches(&org.msp_id, query))
            .map(|org| Match {
                kind: "organization",
                name: org.name.clone(),
                place: org.msp_id.clone(),
                url: format!("/#org-{}", url_encode(&org.msp_id)),
            });
        let certificates = site
            .certificates
            .iter()
            .filter(|row| name_matches(&row.holder, query))
            .filter(|row| site.nodes.iter().all(|node| node.common_name != row.holder))
            .map(|row| Match {
                kind: "certificate",
                name: row.holder.clone(),
                place: row.org.clone(),
                url: format!("/certificates#of-{}", url_encode(&row.holder)),
            });
        channels
            .chain(nodes)
            .chain(orgs)
            .chain(certificates)
            .collect()
    }

    /// Finds the chaincodes of the files, also by the names of their servers.
    fn search_status(&self, query: &str) -> Vec<Match> {
        let status = self.watcher.latest_poll_result("status");
        let mut matches = Vec::new();
        for row in status["value"]["chaincodes"]
            .as_array()
            .into_iter()
            .flatten()
        {
            let text = |field: &str| row[field].as_str().unwrap_or_default();
            let name = text("name");
            let channel = text("channel");
            let mut servers = row["servers"].as_object().into_iter().flatten();
            if name_matches(name, query) || servers.any(|(server, _)| name_matches(server, query)) {
                matches.push(Match {
                    url: self.url_in_channel(channel, &chaincode_path(name)),
                    ..chaincode_match(channel, name)
                });
            }
        }
        matches
    }

    /// Finds the consenters and policies of a channel, and the organizations that the files lack.
    fn search_config(&self, channel: &str, outline: Outline, query: &str) -> Vec<Match> {
        let listed_orgs = &self.site.graph.orgs;
        let orgs = outline
            .members
            .into_iter()
            .chain(outline.orderer_orgs)
            .filter(|msp_id| listed_orgs.iter().all(|org| org.msp_id != *msp_id))
            .map(|msp_id| ("organization", msp_id));
        // The name of one of our orderers leads to its own page, and not to each of its channels.
        let names_own_node =
            self.site.nodes.iter().any(|node| {
                name_matches(&node.name, query) || name_matches(&node.common_name, query)
            });
        let addresses = if names_own_node {
            Vec::new()
        } else {
            outline.consenters
        };
        let consenters = addresses.into_iter().map(|address| ("consenter", address));
        let policies = outline.policies.into_keys().map(|path| ("policy", path));

        orgs.chain(consenters)
            .chain(policies)
            .filter(|(_, name)| name_matches(name, query))
            .map(|(kind, name)| Match {
                kind,
                name,
                place: channel.to_owned(),
                url: format!("/channels/{channel}"),
            })
            .collect()
    }

    /// The URL of a channel's page, or that of the overview if none of our peers has the channel.
    fn url_in_channel(&self, channel: &str, path: &str) -> String {
        let ledgers = &self.site.ledgers;
        if ledgers.iter().any(|ledger| ledger.channel == channel) {
            format!("/channels/{channel}{path}")
        } else {
            "/".to_owned()
        }
    }
}

/// Finds the chaincodes and collections of a ledger, including those that the files lack.
pub(super) fn search_ledger_names(
    index: &LedgerIndex,
    channel: &str,
    query: &str,
) -> Result<Vec<Match>, Error> {
    let mut matches = Vec::new();
    for chaincode in index.known_chaincodes()? {
        if name_matches(&chaincode, query) {
            matches.push(chaincode_match(channel, &chaincode));
        }
        // Its collections are named after the organizations, and hold only their approvals.
        if chaincode == LIFECYCLE_CHAINCODE {
            continue;
        }

        for collection in index.known_collections(&chaincode)? {
            if name_matches(&collection, query) {
                matches.push(Match {
                    kind: "collection",
                    place: format!("{channel}, {chaincode}"),
                    url: format!(
                        "/channels/{channel}{}&collection={}",
                        chaincode_path(&chaincode),
                        url_encode(&collection)
                    ),
                    name: collection,
                });
            }
        }
    }
    Ok(matches)
}

fn chaincode_match(channel: &str, name: &str) -> Match {
    Match {
        kind: "chaincode",
        name: name.to_owned(),
        place: channel.to_owned(),
        url: format!("/channels/{channel}{}", chaincode_path(name)),
    }
}

/// The address of a chaincode's page, below that of its channel.
fn chaincode_path(name: &str) -> String {
    format!("/state?chaincode={}", url_encode(name))
}

/// Whether a name contains the text, in any case. A number refers to a block, and does not match
/// names such as `peer0`.
fn name_matches(name: &str, query: &str) -> bool {
    query.parse::<u64>().is_err() && name.to_lowercase().contains(&query.to_lowercase())
}
