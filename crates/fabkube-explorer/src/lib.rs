//! The ledger explorer: `fabkube ledger`, and the web pages of `fabkube ui`. Both only read.
//!
//! Start reading at [`ledger::LedgerBrowser`], which finds and explains transactions. [`ui`] shows
//! the same values in a browser.

pub mod ledger;
pub mod ui;
