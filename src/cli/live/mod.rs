//! The commands for a running network. Without the feature `live`, `without_live.rs` replaces them.

mod agent;
mod apply;
mod backup;
mod bench;
mod call;
mod connect;
mod ending;
mod events;
mod failure;
mod fetch;
mod history;
mod ledger;
mod live_args;
mod logs;
mod status;
mod transfer;
mod ui;
mod user;

pub use agent::Args as Agent;
pub use apply::Args as Apply;
pub use apply::destroy::Args as Destroy;
pub use apply::plan::Args as Plan;
pub use apply::repair::Args as Repair;
pub use backup::Command as Backup;
pub use bench::Args as Bench;
pub use call::Call;
pub use connect::Args as Connect;
pub use events::Events;
pub use fetch::Fetch;
pub use history::Args as History;
pub use ledger::Command as Ledger;
pub use logs::Args as Logs;
pub use status::Args as Status;
pub use ui::Args as Ui;
