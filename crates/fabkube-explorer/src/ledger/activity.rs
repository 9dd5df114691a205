//! Counts of transactions: over time, by organization and by chaincode.

use super::summary::format_rfc3339;
use serde::Serialize;
use std::collections::BTreeMap;
use std::ops::AddAssign;

/// The most periods in a chart.
const MAX_PERIODS: i64 = 60;

/// The most organizations, and the most chaincodes, that have only invalid transactions.
const MAX_INVALID_ONLY_NAMES: i64 = 10;

/// Lengths of periods in seconds, each with its name.
const PERIOD_LENGTHS: [(i64, &str); 9] = [
    (1, "second"),
    (10, "10 seconds"),
    (60, "minute"),
    (600, "10 minutes"),
    (3600, "hour"),
    (6 * 3600, "6 hours"),
    (86_400, "day"),
    (7 * 86_400, "week"),
    (30 * 86_400, "30 days"),
];

/// The numbers of valid and invalid transactions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Count {
    pub valid: u64,
    pub invalid: u64,
}

impl AddAssign for Count {
    fn add_assign(&mut self, other: Self) {
        self.valid += other.valid;
        self.invalid += other.invalid;
    }
}

/// The transactions of one block that have the same time, organization and chaincode.
pub(super) struct TransactionGroup {
    /// The time of the transactions as their senders claim it, in seconds since 1970.
    pub time: i64,
    pub msp_id: String,
    pub chaincode: String,
    pub count: Count,
}

/// A block's row in a list: its transaction counts, chaincodes and sending organizations.
#[derive(Clone, Debug, Serialize)]
pub struct BlockActivity {
    pub number: u64,
    /// The time of the block's newest transaction, in RFC 3339.
    pub time: String,
    #[serde(flatten)]
    pub count: Count,
    /// The names of the chaincodes that the block's transactions call, separated by commas.
    pub chaincodes: String,
    /// The MSP IDs of the senders of the block's transactions, separated by commas.
    pub orgs: String,
}

/// The transaction counts of a channel: in total, by organization, by chaincode and over time.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ChannelActivity {
    pub total: Count,
    /// The transaction counts by the sender's MSP ID, without config transactions.
    pub orgs: BTreeMap<String, Count>,
    /// The transaction counts by chaincode name, without config transactions.
    pub chaincodes: BTreeMap<String, Count>,
    /// The length of a period, such as `10 minutes`.
    pub period: &'static str,
    /// The transaction counts in consecutive periods, the oldest first, up to the newest
    /// transaction.
    pub periods: Vec<ActivityPeriod>,
}

/// The transaction counts in one period of time: a bar of the activity chart.
#[derive(Clone, Debug, Serialize)]
pub struct ActivityPeriod {
    /// The start of the period, in RFC 3339.
    pub start: String,
    #[serde(flatten)]
    pub count: Count,
}

impl ChannelActivity {
    /// Adds up `groups`, which are in ledger order. Senders choose the time of their transactions,
    /// so times after `now`, in seconds since 1970, count as `now`.
    pub(super) fn new(groups: &[TransactionGroup], now: i64) -> Self {
        let clamped_time = |group: &TransactionGroup| group.time.clamp(0, now.max(0));
        let start_time = groups.first().map_or(0, clamped_time);
        let end_time = groups.iter().map(clamped_time).max().unwrap_or(0);
        let (period_secs, period_name) = choose_period_length(start_time, end_time);
        let last_period = end_time / period_secs;
        let first_period = (start_time / period_secs).max(last_period + 1 - MAX_PERIODS);

        let mut activity = Self {
            period: period_name,
            periods: (first_period..=last_period)
                .map(|period_number| ActivityPeriod {
                    start: format_rfc3339(period_number * period_secs),
                    count: Count::default(),
                })
                .collect(),
            ..Self::default()
        };
        for group in groups {
            activity.total += group.count;

            // A group from before the first period is added to that period.
            let period_number = clamped_time(group) / period_secs;
            let index = usize::try_from(period_number - first_period).unwrap_or(0);
            if let Some(period) = activity.periods.get_mut(index) {
                period.count += group.count;
            }
            let is_chaincode_call = !group.chaincode.is_empty();
            if is_chaincode_call {
                *activity.orgs.entry(group.msp_id.clone()).or_default() += group.count;
                *activity
                    .chaincodes
                    .entry(group.chaincode.clone())
                    .or_default() += group.count;
            }
        }

        limit_invalid_only_entries(&mut activity.orgs);
        limit_invalid_only_entries(&mut activity.chaincodes);
        activity
    }
}

/// Keeps only the first few names without a valid transaction, because invalid transactions can
/// invent any number of names.
fn limit_invalid_only_entries(counts: &mut BTreeMap<String, Count>) {
    let mut invalid_only_names = 0;
    counts.retain(|_, count| {
        if count.valid > 0 {
            return true;
        }
        invalid_only_names += 1;
        invalid_only_names <= MAX_INVALID_ONLY_NAMES
    });
}

/// The seconds and name of the shortest period that covers this time in at most [`MAX_PERIODS`].
fn choose_period_length(start_time: i64, end_time: i64) -> (i64, &'static str) {
    let [.., longest_period] = PERIOD_LENGTHS;
    PERIOD_LENGTHS
        .into_iter()
        .find(|(period_secs, _)| {
            let period_count = end_time / period_secs - start_time / period_secs + 1;
            period_count <= MAX_PERIODS
        })
        .unwrap_or(longest_period)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_false_time_does_not_stretch_the_chart() {
        let group = |time| TransactionGroup {
            time,
            msp_id: "A".into(),
            chaincode: "assets".into(),
            count: Count {
                valid: 1,
                invalid: 0,
            },
        };
        let activity = ChannelActivity::new(&[6000, i64::MIN, 6600, i64::MAX].map(group), 7200);
        assert_eq!((activity.period, activity.periods.len()), ("minute", 21));
        assert_eq!(activity.periods[0].count.valid, 2);
    }
}
