//! The search box: it takes the ID or the place of a transaction, a block number, a key or a name.

use super::html::url_encode;
use super::names::search_ledger_names;
use super::pages::{Page, Pages, html_page};
use super::watch::IndexRead;
use crate::ledger::{
    BlockSource, Error, LedgerBrowser, LedgerIndex, Summary, TX_ID_LENGTH, parse_tx_height,
    run_blocking,
};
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
pub(super) struct Match {
    pub kind: &'static str,
    pub name: String,
    /// Where the match is, in words, such as its channel and chaincode.
    pub place: String,
    pub url: String,
}

/// What a search does if it finds exactly one match.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OnlyMatch {
    Open,
    List,
}

impl<S: BlockSource> Pages<'_, S> {
    /// Searches names, blocks, transactions and keys for `query`. Returns a page that lists the
    /// matches, or a redirect to the only one.
    pub(super) async fn search(&self, query: &str, only_match: OnlyMatch) -> Page {
        if query.is_empty() {
            return Page::Redirect("/".to_owned());
        }

        let may_redirect = only_match == OnlyMatch::Open;
        let mut matches = self.search_names(query).await;
        let mut unfinished_searches = Vec::new();
        for ledger in &self.site.ledgers {
            match search_without_index(ledger, query).await {
                // Unlike a number or a place, a whole ID exists in only one channel.
                Ok(Some(direct_match)) if may_redirect && query.len() == TX_ID_LENGTH => {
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

        // Several sources can know the same thing, such as the status and the index a chaincode.
        let mut listed = BTreeSet::new();
        matches.retain(|found| listed.insert((found.name.clone(), found.url.clone())));

        let is_short_id =
            query.len() < MIN_ID_PREFIX_LENGTH && query.chars().all(|c| c.is_ascii_hexdigit());
        match &matches[..] {
            [found] if may_redirect && unfinished_searches.is_empty() => {
                Page::Redirect(found.url.clone())
            }
            _ => html_page(
                "search",
                json!({
                    "text": query,
                    "found": matches,
                    "isShortId": is_short_id,
                    "unfinished": unfinished_searches.first(),
                }),
            ),
        }
    }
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

/// Finds transactions by their ID, function or sender, and chaincodes, collections and keys.
fn search_index(index: &LedgerIndex, channel: &str, query: &str) -> Result<Vec<Match>, Error> {
    let mut matches = search_ledger_names(index, channel, query)?;
    if query.len() >= MIN_ID_PREFIX_LENGTH {
        matches.extend(
            index
                .find_by_id_prefix(&query.to_ascii_lowercase())?
                .iter()
                .map(|summary| transaction_match(channel, summary)),
        );
    }

    for summary in index.find_by_function_or_sender(query)? {
        let mut found = transaction_match(channel, &summary);
        found.place = format!(
            "{}: {} by {}",
            found.place, summary.function, summary.sender
        );
        matches.push(found);
    }

    // Pages show a key in quotes if it could be misread, such as one that ends with a space.
    let unquoted_query = serde_json::from_str::<String>(query)
        .ok()
        .filter(|text| !text.is_empty());
    for chaincode in index.chaincodes()? {
        let is_system_chaincode = matches!(chaincode.as_str(), LIFECYCLE_CHAINCODE | "lscc");
        if !is_system_chaincode {
            for text in std::iter::once(query).chain(unquoted_query.as_deref()) {
                matches.extend(search_keys(index, channel, &chaincode, text)?);
            }
        }
    }
    Ok(matches)
}

/// Finds the public keys that begin with `query`, and the private keys that equal it, even if they
/// were deleted.
fn search_keys(
    index: &LedgerIndex,
    channel: &str,
    chaincode: &str,
    query: &str,
) -> Result<Vec<Match>, Error> {
    let selection_in = |collection, key_text: &str| KeySelection {
        chaincode: chaincode.to_owned(),
        collection,
        key_text: key_text.to_owned(),
    };
    let start_after = None;
    let mut keys = index.last_writes(
        &selection_in(None, query),
        start_after,
        MAX_KEY_MATCHES,
        |write| Some(write.key),
    )?;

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
    let private_selections = index.collections(chaincode)?.into_iter().map(|collection| {
        // Pages show a private key as `COLLECTION sha256:HASH`.
        let shown_hash = query.strip_prefix(&format!("{collection} sha256:"));
        selection_in(Some(collection), shown_hash.unwrap_or(query))
    });
    for selection in private_selections.chain([selection_in(None, query)]) {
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
