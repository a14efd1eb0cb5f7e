//! The metrics of this process, for Prometheus.

use std::time::Duration;

use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};

/// Upper limits of the buckets for durations, in seconds.
const BUCKETS: [f64; 18] = [
    0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 30.0,
    60.0,
];

/// Interval between summaries of the recorded durations. They would fill the memory otherwise.
const UPKEEP_INTERVAL: Duration = Duration::from_secs(5);

/// Collects what the library reports through the crate `metrics`.
#[derive(Clone, Debug)]
pub struct Metrics(PrometheusHandle);

impl Metrics {
    /// Collects all metrics of this process from now on. Call it before the server starts.
    ///
    /// # Errors
    ///
    /// If the process has another recorder already.
    pub fn install() -> Result<Self, metrics_exporter_prometheus::BuildError> {
        PrometheusBuilder::new()
            .set_buckets(&BUCKETS)?
            .install_recorder()
            .map(Self)
    }

    pub(super) fn render(&self) -> String {
        self.0.render()
    }

    pub(super) async fn run_upkeep_forever(self) {
        loop {
            tokio::time::sleep(UPKEEP_INTERVAL).await;
            self.0.run_upkeep();
        }
    }
}
