//! The address of each page, and the values that it shows.

use super::Site;
use super::html::View;
use super::search::OnlyMatch;
use super::watch::{IndexRead, Watcher};
use crate::ledger::{
    BlockSource, BlockSummary, Error, LedgerBrowser, LedgerIndex, Summary, TransactionDetails,
    parse_tx_height, run_blocking,
};
use fabkube_channel::{Outline, endorsement_rule, signature_rule};
use fabkube_deploy::world_state::{KeySelection, LedgerKey};
use fabkube_diagnostics::NoProgress;
use fabkube_project::clock;
use fabric_proto::effects::Height;
use futures_util::future::join_all;
use http::{StatusCode, Uri};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use time::OffsetDateTime;

/// The number of rows on one page of a list.
const ROWS_PER_PAGE: u32 = 25;

/// The rows to read for a page. The extra one shows whether there is a next page.
const ROWS_WITH_LOOKAHEAD: u32 = ROWS_PER_PAGE + 1;

/// The maximum number of entries of each list on the page of a transaction.
const MAX_LIST_ENTRIES: usize = 200;

/// The number of transactions on the overview.
const MAX_OVERVIEW_TRANSACTIONS: usize = 8;
/// The most channels that the overview takes its transactions from.
const MAX_OVERVIEW_CHANNELS: usize = 8;

/// The answer to a request.
pub(super) enum Page {
    Html(View),
    /// A redirect to this path below the site's root.
    Redirect(String),
}

/// The pages of one site.
pub(super) struct Pages<'a, S> {
    pub site: &'a Site<S>,
    pub watcher: &'a Watcher<'a, S>,
}

/// The parameters in a URL.
struct Query(BTreeMap<String, String>);

impl Query {
    fn new(uri: &Uri) -> Self {
        let query = uri.query().unwrap_or_default();
        Self(
            form_urlencoded::parse(query.as_bytes())
                .into_owned()
                .collect(),
        )
    }

    /// The value of a parameter; `None` if it is missing or empty.
    fn get(&self, name: &str) -> Option<&str> {
        self.0
            .get(name)
            .map(String::as_str)
            .filter(|text| !text.is_empty())
    }

    fn page_cursor(&self) -> Option<Height> {
        parse_tx_height(self.get("before")?)
    }

    fn key_selection_from_param(&self, key_parameter: &str) -> KeySelection {
        KeySelection {
            chaincode: self.get("chaincode").unwrap_or_default().to_owned(),
            collection: self.get("collection").map(str::to_owned),
            key_text: self.get(key_parameter).unwrap_or_default().to_owned(),
        }
    }
}

/// A page with the status 200 that renders `template` with `values`.
pub(super) fn html_page(template: &'static str, values: Value) -> Page {
    Page::Html(View {
        status: StatusCode::OK,
        template,
        values,
    })
}

fn page_not_found() -> Error {
    Error::NotFound("this page does not exist".to_owned())
}

/// One page of a list that was read with one more row.
fn paginate<T: Serialize>(mut rows: Vec<T>) -> Value {
    let has_more = rows.len() > ROWS_PER_PAGE as usize;
    rows.truncate(ROWS_PER_PAGE as usize);
    json!({"rows": rows, "hasMore": has_more})
}

/// A transaction with the start of each list, and the number of further entries.
fn truncated_transaction(mut transaction: TransactionDetails) -> Value {
    fn drop_excess<T>(list: &mut Vec<T>) -> usize {
        let omitted_count = list.len().saturating_sub(MAX_LIST_ENTRIES);
        list.truncate(MAX_LIST_ENTRIES);
        omitted_count
    }

    let omitted_counts = json!({
        "arguments": drop_excess(&mut transaction.arguments),
        "signers": drop_excess(&mut transaction.signers),
        "claimedSigners": drop_excess(&mut transaction.claimed_signers),
        "reads": drop_excess(&mut transaction.reads) + drop_excess(&mut transaction.ranges),
        "writes": drop_excess(&mut transaction.writes),
    });
    json!({"transaction": transaction, "more": omitted_counts})
}

fn path_segments(uri: &Uri) -> Vec<&str> {
    // Nothing precedes the leading slash.
    uri.path().split('/').skip(1).collect()
}

impl<S: BlockSource> Pages<'_, S> {
    /// The values for the parts that all pages share.
    pub(super) fn layout_values(&self, uri: &Uri) -> Value {
        let channels: Vec<_> = self
            .site
            .ledgers
            .iter()
            .map(|ledger| &ledger.channel)
            .collect();
        let Query(parameters) = Query::new(uri);
        json!({
            "network": self.site.name,
            "context": self.site.context,
            "channels": channels,
            "path": path_segments(uri),
            "query": parameters,
            "version": self.watcher.site_version(),
        })
    }

    /// The page for a URI below the root. An error becomes a failure page with the status 404 or
    /// 503.
    pub(super) async fn page(&self, uri: &Uri) -> Page {
        let error = match self.route(&path_segments(uri), &Query::new(uri)).await {
            Ok(page) => return page,
            Err(error) => error,
        };

        let is_not_found = matches!(error, Error::NotFound(_));
        let status = if is_not_found {
            StatusCode::NOT_FOUND
        } else {
            StatusCode::SERVICE_UNAVAILABLE
        };
        Page::Html(View {
            status,
            template: "failure",
            values: json!({"message": error.to_string(), "isUnknown": is_not_found}),
        })
    }

    async fn route(&self, path: &[&str], query: &Query) -> Result<Page, Error> {
        Ok(match path {
            [""] => self.overview_page().await,
            ["search"] => {
                let only_match = match query.get("list") {
                    Some(_) => OnlyMatch::List,
                    None => OnlyMatch::Open,
                };
                self.search(query.get("q").unwrap_or_default().trim(), only_match)
                    .await
            }
            ["certificates"] => self.certificates_page(),
            ["changes"] => {
                let plan = self.watcher.latest_poll_result("plan");
                let runs = self.watcher.latest_poll_result("runs");
                html_page("changes", json!({"plan": plan, "runs": runs}))
            }
            ["nodes", name] => {
                let status = self.watcher.latest_poll_result("status");
                html_page("node", json!({"name": name, "status": status}))
            }
            ["channels", name, rest @ ..] => self.route_channel(name, rest, query).await?,
            _ => return Err(page_not_found()),
        })
    }

    /// The pages below `/channels/NAME`.
    async fn route_channel(&self, name: &str, path: &[&str], query: &Query) -> Result<Page, Error> {
        let Some(ledger) = self
            .site
            .ledgers
            .iter()
            .find(|ledger| ledger.channel == name)
        else {
            return Err(page_not_found());
        };

        Ok(match path {
            [] => html_page("channel", self.channel_values(ledger, query).await?),
            ["invalid"] => {
                let read_page = |index: &LedgerIndex| {
                    let transactions =
                        index.invalid_transactions(query.page_cursor(), ROWS_WITH_LOOKAHEAD)?;
                    Ok(paginate(transactions))
                };
                let index_values = self.read_index_for_template(ledger, read_page).await?;
                html_page("invalid", json!({"index": index_values}))
            }
            ["blocks", number] => {
                let number = number.parse().map_err(|_| page_not_found())?;
                let block = ledger.block(number).await?;
                let summary = run_blocking(move || BlockSummary::new(&block)).await;
                let ledger_height = ledger.source.height().await?;
                html_page("block", json!({"block": summary, "height": ledger_height}))
            }
            ["blocks", block_number, tx_number] => {
                let tx_height = Height {
                    block: block_number.parse().map_err(|_| page_not_found())?,
                    index: tx_number.parse().map_err(|_| page_not_found())?,
                };
                // The page takes the previous value of each written key from the index.
                self.update_index(ledger).await?;
                let transaction = ledger.transaction_at(tx_height, &NoProgress).await?;
                html_page(
                    "transaction",
                    run_blocking(move || truncated_transaction(transaction)).await,
                )
            }
            ["state"] => html_page("chaincode", self.chaincode_values(ledger, query).await?),
            ["history"] => html_page("history", self.history_values(ledger, query).await?),
            _ => return Err(page_not_found()),
        })
    }

    async fn update_index(&self, ledger: &LedgerBrowser<S>) -> Result<(), Error> {
        // Every read updates the index first.
        self.read_index_for_template(ledger, |_| Ok(json!({})))
            .await?;
        Ok(())
    }

    /// Reads a ledger's index for a template: `{value, first, doubt}` with the result of `read`,
    /// the oldest indexed block, and the warning about unreadable transactions. If the index is not
    /// ready, its progress or its error.
    async fn read_index_for_template(
        &self,
        ledger: &LedgerBrowser<S>,
        read: impl Fn(&LedgerIndex) -> Result<Value, Error>,
    ) -> Result<Value, Error> {
        let read_with_caveats = |index: &LedgerIndex| {
            Ok(json!({
                "value": read(index)?,
                "first": index.oldest_block()?,
                "doubt": index.unreadable_transactions_warning()?,
            }))
        };
        match self.watcher.read_index(ledger, read_with_caveats).await? {
            IndexRead::Ready(values) => Ok(values),
            IndexRead::NotReady(build_status) => Ok(build_status),
        }
    }

    async fn overview_page(&self) -> Page {
        let ledgers = self.site.ledgers.iter().take(MAX_OVERVIEW_CHANNELS);
        let results = join_all(ledgers.clone().map(newest_transactions)).await;
        let mut transactions = Vec::new();
        let mut last_error = None;
        for (ledger, result) in ledgers.zip(results) {
            match result {
                Ok(summaries) => {
                    for summary in summaries {
                        transactions.push((&ledger.channel, summary));
                    }
                }
                Err(error) => last_error = Some(error.to_string()),
            }
        }

        // Merge the channels, newest first. A single channel keeps its block order, which is more
        // reliable than the clients' timestamps.
        if self.site.ledgers.len() > 1 {
            transactions.sort_by(|(_, left), (_, right)| right.time.cmp(&left.time));
        }
        let transaction_rows: Vec<_> = transactions
            .iter()
            .take(MAX_OVERVIEW_TRANSACTIONS)
            .map(|(channel, summary)| {
                let mut row = json!(summary);
                row["channel"] = json!(channel);
                row
            })
            .collect();

        let values = json!({
            "status": self.watcher.latest_poll_result("status"),
            "plan": self.watcher.latest_poll_result("plan"),
            "orgs": self.org_rows(),
            "newest": transaction_rows,
            "failure": last_error,
        });
        html_page("overview", values)
    }

    fn org_rows(&self) -> Vec<Value> {
        let graph = &self.site.graph;
        let mut rows = Vec::new();
        for (org_index, org) in graph.orgs.iter().enumerate() {
            let channel_names: Vec<_> = graph
                .channels
                .iter()
                .filter(|channel| {
                    channel.application_orgs.contains(&org_index)
                        || channel.orderer_orgs.contains(&org_index)
                })
                .map(|channel| &channel.name)
                .collect();
            let is_external = org.nodes.is_empty();
            rows.push(json!({
                "name": org.name,
                "mspId": org.msp_id,
                "isElsewhere": is_external,
                "channels": channel_names,
            }));
        }
        rows
    }

    fn certificates_page(&self) -> Page {
        const SECONDS_PER_DAY: i64 = 86_400;

        let mut certificates: Vec<_> = self.site.certificates.iter().collect();
        // Revoked certificates come first.
        certificates
            .sort_by_key(|certificate| (!certificate.is_revoked, certificate.expires.date()));

        let now = clock::now();
        let mut holders = BTreeSet::new();
        let rows = certificates.into_iter().map(|certificate| {
            let mut row = json!(certificate);
            // The search links to this row.
            row["isFirstOfHolder"] = holders.insert(&certificate.holder).into();
            let time_left = certificate.expires - now;
            // `whole_days` would give 0, not -1, for a certificate that has just expired.
            row["days"] = time_left.whole_seconds().div_euclid(SECONDS_PER_DAY).into();
            row["endsSoon"] = certificate
                .lifetime
                .needs_warning(self.site.expiry_warning_period, now)
                .into();
            row
        });
        html_page("certificates", json!({"rows": rows.collect::<Vec<_>>()}))
    }

    async fn channel_values(
        &self,
        ledger: &LedgerBrowser<S>,
        query: &Query,
    ) -> Result<Value, Error> {
        let before_block = query.page_cursor().map_or(u64::MAX, |cursor| cursor.block);
        let activity_and_blocks = |index: &LedgerIndex| {
            Ok(json!({
                "activity": index.activity(OffsetDateTime::now_utc().unix_timestamp())?,
                "blocks": paginate(index.newest_blocks(before_block, ROWS_WITH_LOOKAHEAD.into())?),
            }))
        };
        Ok(json!({
            "height": ledger.source.height().await?,
            "config": Outline::from_config(&ledger.source.config().await?),
            "index": self.read_index_for_template(ledger, activity_and_blocks).await?,
        }))
    }

    async fn chaincode_values(
        &self,
        ledger: &LedgerBrowser<S>,
        query: &Query,
    ) -> Result<Value, Error> {
        let selection = query.key_selection_from_param("prefix");
        let start_after = query.get("after").map(|key| LedgerKey {
            chaincode: selection.chaincode.clone(),
            collection: selection.collection.clone(),
            key: key.to_owned(),
            parts: None,
        });

        let config = ledger.source.config().await?;
        let status = self.watcher.latest_poll_result("status");
        let is_in_files = status["value"]["chaincodes"]
            .as_array()
            .into_iter()
            .flatten()
            .any(|row| row["name"] == selection.chaincode && row["channel"] == ledger.channel);

        let read_chaincode_details = |index: &LedgerIndex| {
            if !is_in_files && !index.may_have_chaincode(&selection.chaincode)? {
                return Err(Error::NotFound(format!(
                    "`{}` has no chaincode `{}`",
                    ledger.channel, selection.chaincode
                )));
            }

            let definition = index.current_definition(&selection.chaincode)?;
            let endorsement_policy = definition
                .policy
                .and_then(|policy| endorsement_rule(&config, &policy));
            let defined_collections: Vec<_> = definition
                .collections
                .iter()
                .map(|collection| {
                    let member_rule = collection.member_policy().and_then(signature_rule);
                    json!({
                        "name": collection.name,
                        "members": member_rule.as_ref().map(|rule| rule.msp_ids()),
                        "blockToLive": collection.block_to_live,
                    })
                })
                .collect();
            let mut collection_names = index.known_collections(&selection.chaincode)?;
            if let Some(name) = &selection.collection {
                // A snapshot can hide a collection.
                if !collection_names.contains(name) && index.oldest_block()? == 0 {
                    let message = format!("`{}` has no collection `{name}`", selection.chaincode);
                    return Err(Error::NotFound(message));
                }
                collection_names.insert(name.clone());
            }

            // Who types a key may be looking for its history, so a filter also finds former keys.
            let is_filtered = !selection.key_text.is_empty();
            let mut keys = index.last_writes(
                &selection,
                start_after.as_ref(),
                ROWS_WITH_LOOKAHEAD as usize,
                |write| (is_filtered || write.value.is_some()).then_some(write),
            )?;
            // Private keys follow the public ones, but the filter shows one kind at a time.
            keys.retain(|entry| entry.key.collection == selection.collection);

            Ok(json!({
                "policy": endorsement_policy.map(|rule| rule.to_string()),
                "defined": defined_collections,
                "collections": collection_names,
                "keys": paginate(keys),
            }))
        };

        Ok(json!({
            "name": selection.chaincode,
            "status": status,
            "index": self.read_index_for_template(ledger, read_chaincode_details).await?,
        }))
    }

    async fn history_values(
        &self,
        ledger: &LedgerBrowser<S>,
        query: &Query,
    ) -> Result<Value, Error> {
        let selection = query.key_selection_from_param("key");
        let read_history = |index: &LedgerIndex| {
            let key = index.find_key(&selection)?.ok_or_else(|| {
                Error::NotFound("no valid transaction has written this key".to_owned())
            })?;
            let policy = index.key_policy_text(&key)?;
            let changes = index.history(&key, query.page_cursor(), ROWS_WITH_LOOKAHEAD)?;
            Ok(json!({"policy": policy, "changes": paginate(changes), "key": key}))
        };
        Ok(json!({"index": self.read_index_for_template(ledger, read_history).await?}))
    }
}

/// The last transactions of a ledger, the newest first. This needs no index.
async fn newest_transactions<S: BlockSource>(
    ledger: &LedgerBrowser<S>,
) -> Result<Vec<Summary>, Error> {
    let mut summaries = Vec::new();
    let height = ledger.source.height().await?;
    for number in (0..height).rev() {
        if summaries.len() >= MAX_OVERVIEW_TRANSACTIONS {
            break;
        }
        let Some(block) = ledger.source.block(number).await? else {
            break;
        };
        let transactions = run_blocking(move || block.transactions()).await;
        summaries.extend(
            transactions
                .iter()
                .rev()
                .take(MAX_OVERVIEW_TRANSACTIONS)
                .map(Summary::new),
        );
    }
    Ok(summaries)
}
