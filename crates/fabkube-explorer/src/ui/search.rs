//! The search box: it takes the ID or the place of a transaction, a block number, a key or a name.

use super::html::url_encode;
use super::pages::{Page, Pages, html_page};
use super::watch::IndexRead;
use crate::ledger::{
    BlockSource, Error, LedgerBrowser, LedgerIndex, Summary, TX_ID_LENGTH, parse_tx_height,
    run_blocking,
};
use fabkube_channel::Outline;
use fabkube_deploy::world_state::{KeySelection, LedgerKey};
use fabric_proto::names::LIFECYCLE_CHAINCODE;
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeSet;

/// The maximum number of keys of one chaincode that a search finds by prefix.
const MAX_KEY_MATCHES: usize = 10;

/// The shortest text that is searched as the start of a transaction ID. A shorter one would match
/// by chance.
const MIN_ID_PREFIX_LENGTH: usize = 6;

/// A result of a search, with the link to its page.
#[derive(Serialize)]
struct Match {
    kind: &'static str,
    name: String,
    /// Where the match is, in words, such as its channel and chaincode.
    place: String,
    url: String,
}

impl<S: BlockSource> Pages<'_, S> {
    /// Searches names, blocks, transactions and keys for `query`. Returns a redirect to the only
    /// match, or a page that lists the matches.
    pub(super) async fn search(&self, query: &str) -> Page {
        if query.is_empty() {
            return Page::Redirect("/".to_owned());
        }

        let mut matches = self.search_names(query);
        matches.extend(self.search_orgs(query).await);
        let mut unfinished_searches = Vec::new();
        for ledger in &self.site.ledgers {
            match search_without_index(ledger, query).await {
                // Unlike a number or a place, a whole ID exists in only one channel.
                Ok(Some(direct_match)) if query.len() == TX_ID_LENGTH => {
                    return Page::Redirect(direct_match.url);
                }
                Ok(Some(direct_match)) => matches.push(direct_match),
                Ok(None) => {}
                Err(error) => unfinished_searches.push(json!({"error": error.to_string()})),
            }
        }

        for ledger in &self.site.ledgers {
            let find_matches = |index: &LedgerIndex| search_index(index, &ledger.channel, query);
            match self.watcher.read_index(ledger, find_matches).await {
                Ok(IndexRead::Ready(index_matches)) => matches.extend(index_matches),
                Ok(IndexRead::NotReady(build_status)) => unfinished_searches.push(build_status),
                Err(error) => unfinished_searches.push(json!({"error": error.to_string()})),
            }
        }

        match &matches[..] {
            [only_match] if unfinished_searches.is_empty() => {
                Page::Redirect(only_match.url.clone())
            }
            _ => html_page(
                "search",
                json!({"text": query, "found": matches, "unfinished": unfinished_searches.first()}),
            ),
        }
    }

    /// Channels, nodes and chaincodes whose names contain the text.
    fn search_names(&self, query: &str) -> Vec<Match> {
        let channels = self.site.ledgers.iter().map(|ledger| Match {
            kind: "channel",
            name: ledger.channel.clone(),
            place: String::new(),
            url: format!("/channels/{}", ledger.channel),
        });
        let poll_result = self.watcher.latest_poll_result("status");
        let status = &poll_result["value"];
        let status_rows = |section: &str| status[section].as_array().into_iter().flatten();
        let nodes = status_rows("nodes").map(|node| Match {
            kind: "node",
            name: string_field(node, "name"),
            place: string_field(node, "mspId"),
            url: format!("/nodes/{}", string_field(node, "name")),
        });
        let chaincodes = status_rows("chaincodes").map(|chaincode| {
            let name = string_field(chaincode, "name");
            let channel = string_field(chaincode, "channel");
            Match {
                kind: "chaincode",
                url: format!("/channels/{channel}/state?chaincode={}", url_encode(&name)),
                name,
                place: channel,
            }
        });

        channels
            .chain(nodes)
            .chain(chaincodes)
            .filter(|candidate| name_matches(&candidate.name, query))
            .collect()
    }

    /// The organizations whose names or MSP IDs contain the text: those of the files, and those that
    /// only a channel knows.
    async fn search_orgs(&self, query: &str) -> Vec<Match> {
        let listed_orgs = &self.site.graph.orgs;
        let mut matches: Vec<_> = listed_orgs
            .iter()
            .filter(|org| name_matches(&org.name, query) || name_matches(&org.msp_id, query))
            .map(|org| Match {
                kind: "organization",
                name: org.name.clone(),
                place: org.msp_id.clone(),
                url: format!("/#org-{}", url_encode(&org.msp_id)),
            })
            .collect();

        for ledger in &self.site.ledgers {
            // The other searches report a peer that does not answer.
            let Ok(config) = ledger.source.config().await else {
                continue;
            };
            let outline = Outline::from_config(&config);
            let msp_ids: BTreeSet<_> = outline
                .members
                .into_iter()
                .chain(outline.orderer_orgs)
                .collect();
            let unlisted_msp_ids = msp_ids
                .into_iter()
                .filter(|msp_id| listed_orgs.iter().all(|org| org.msp_id != *msp_id))
                .filter(|msp_id| name_matches(msp_id, query));
            matches.extend(unlisted_msp_ids.map(|msp_id| Match {
                kind: "organization",
                name: msp_id,
                place: ledger.channel.clone(),
                url: format!("/channels/{}", ledger.channel),
            }));
        }
        matches
    }
}

/// Whether a name contains the text, in any case. A number refers to a block, and does not match
/// names such as `peer0`.
fn name_matches(name: &str, query: &str) -> bool {
    query.parse::<u64>().is_err() && name.to_lowercase().contains(&query.to_lowercase())
}

fn string_field(row: &serde_json::Value, name: &str) -> String {
    row[name].as_str().unwrap_or_default().to_owned()
}

/// A block by its number, or a transaction by its place or its whole ID.
async fn search_without_index<S: BlockSource>(
    ledger: &LedgerBrowser<S>,
    query: &str,
) -> Result<Option<Match>, Error> {
    let channel = &ledger.channel;
    if let Ok(block_number) = query.parse::<u64>() {
        if block_number >= ledger.source.height().await? {
            return Ok(None);
        }
        return Ok(Some(Match {
            kind: "block",
            name: block_number.to_string(),
            place: channel.clone(),
            url: format!("/channels/{channel}/blocks/{block_number}"),
        }));
    }

    if let Some(height) = parse_tx_height(query) {
        let Some(block) = ledger.source.block(height.block).await? else {
            return Ok(None);
        };
        let transactions = run_blocking(move || block.transactions()).await;
        return Ok(transactions
            .iter()
            .find(|transaction| transaction.height == height)
            .map(|transaction| transaction_match(channel, &Summary::new(transaction))));
    }

    if query.len() != TX_ID_LENGTH {
        return Ok(None);
    }
    let id = query.to_ascii_lowercase();
    let location = ledger.locate_transaction(&id).await?;
    Ok(location.map(|location| transaction_match(channel, &Summary::new(&location.transaction))))
}

fn transaction_match(channel: &str, summary: &Summary) -> Match {
    let height = summary.height;
    Match {
        kind: "transaction",
        name: match summary.id.as_str() {
            "" => summary.short_id(),
            id => id.to_owned(),
        },
        place: format!("{channel}, block {}", height.block),
        url: format!(
            "/channels/{channel}/blocks/{}/{}",
            height.block, height.index
        ),
    }
}

/// Transactions and keys that begin with the text. Deleted and private keys match only as a whole.
fn search_index(index: &LedgerIndex, channel: &str, query: &str) -> Result<Vec<Match>, Error> {
    let mut matches = Vec::new();
    if query.len() >= MIN_ID_PREFIX_LENGTH {
        matches.extend(
            index
                .find_by_id_prefix(&query.to_ascii_lowercase())?
                .iter()
                .map(|summary| transaction_match(channel, summary)),
        );
    }

    for chaincode in index.chaincodes()? {
        let is_system_chaincode = matches!(chaincode.as_str(), LIFECYCLE_CHAINCODE | "lscc");
        if !is_system_chaincode {
            matches.extend(search_keys(index, channel, &chaincode, query)?);
        }
    }
    Ok(matches)
}

/// Finds the public keys that begin with `query`, and the private keys that equal it.
fn search_keys(
    index: &LedgerIndex,
    channel: &str,
    chaincode: &str,
    query: &str,
) -> Result<Vec<Match>, Error> {
    let selection_in = |collection| KeySelection {
        chaincode: chaincode.to_owned(),
        collection,
        key_text: query.to_owned(),
    };
    let public_selection = selection_in(None);
    let start_after = None;
    let mut keys: Vec<LedgerKey> = index
        .state_entries(&public_selection, start_after, MAX_KEY_MATCHES)?
        .into_iter()
        .map(|entry| entry.key)
        .collect();

    let mut matches = Vec::new();
    let may_have_more_keys = keys.len() == MAX_KEY_MATCHES;
    if may_have_more_keys {
        matches.push(Match {
            kind: "keys",
            name: format!("{query}…"),
            place: format!("{channel}, {chaincode}"),
            url: format!(
                "/channels/{channel}/state?chaincode={}&prefix={}",
                url_encode(chaincode),
                url_encode(query)
            ),
        });
    }

    // Also look up the exact key: the keys of private data are hashed, so no prefix matches.
    let private_selections = index
        .collections(chaincode)?
        .into_iter()
        .map(|collection| selection_in(Some(collection)));
    for selection in private_selections.chain([public_selection]) {
        if let Some(exact_key) = index.find_key(&selection)?
            && !keys.contains(&exact_key)
        {
            keys.push(exact_key);
        }
    }

    matches.extend(keys.iter().map(|key| key_match(channel, chaincode, key)));
    Ok(matches)
}

fn key_match(channel: &str, chaincode: &str, key: &LedgerKey) -> Match {
    Match {
        kind: "key",
        name: key.to_string(),
        place: format!("{channel}, {chaincode}"),
        url: format!(
            "/channels/{channel}/history?chaincode={}&collection={}&key={}",
            url_encode(chaincode),
            url_encode(key.collection.as_deref().unwrap_or_default()),
            url_encode(&key.key)
        ),
    }
}
