//! Compares this machine's clock with that of the API server.

use crate::Cluster;
use fabkube_diagnostics::words::count;
use fabkube_diagnostics::{Code, Problem};
use fabkube_project::clock;
use http::header::DATE;
use kube::client::Body;
use time::format_description::well_known::Rfc2822;
use time::{Duration, OffsetDateTime};

/// The largest accepted difference between the clocks. New certificates are valid from at least 4.5
/// minutes in the past.
const MAX_CLOCK_SKEW: Duration = Duration::minutes(4);

/// How long to wait for the API server's time. It is short, because the command's own requests
/// report a cluster that does not answer.
const DEADLINE: std::time::Duration = std::time::Duration::from_secs(2);

impl Cluster {
    /// Measures how far this machine's clock differs from the API server's, for [`Self::now`]. If
    /// that fails, the clocks count as equal.
    pub async fn measure_clock_skew(&mut self) {
        let fetch_server_time = async {
            let request = http::Request::get("/version").body(Body::empty()).ok()?;
            let response = self.client.send(request).await.ok()?;
            let date_header = response.headers().get(DATE)?;
            OffsetDateTime::parse(date_header.to_str().ok()?, &Rfc2822).ok()
        };
        if let Ok(Some(server_time)) = tokio::time::timeout(DEADLINE, fetch_server_time).await {
            self.clock_skew = clock::now() - server_time;
        }
    }

    /// The current time by the API server's clock, up to a second early. Before
    /// [`Self::measure_clock_skew`], the time by this machine's clock.
    pub fn now(&self) -> OffsetDateTime {
        clock::now() - self.clock_skew
    }

    /// The problem to report if [`Self::measure_clock_skew`] has found that this machine's clock
    /// differs from the cluster's by more than four minutes.
    pub fn clock_skew_problem(&self) -> Option<Problem> {
        if self.clock_skew.abs() <= MAX_CLOCK_SKEW {
            return None;
        }

        let rounded_minutes = (self.clock_skew.abs() + Duration::seconds(30)).whole_minutes();
        let minutes = count(usize::try_from(rounded_minutes).ok()?, "minute");
        let is_ahead = self.clock_skew.is_positive();
        let relation = if is_ahead { "ahead of" } else { "behind" };
        let message = format!("this machine's clock is {minutes} {relation} the cluster's");
        let help = "correct this machine's clock; if it is right, correct the cluster's, or \
                    restart the virtual machine of a local cluster";
        Some(Problem::new(Code::ClockSkew, message).help(help))
    }
}
