//! Sliders for the network and the timers of all servers. Time runs while they are open.

use std::time::Duration;

use raft_simulator::playground::{Command, LinkSettings, Settings, Span};

use crate::cluster::story::Step;

/// A setting that a slider changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Slider {
    /// How long messages travel, at least. They take up to half as long again.
    #[default]
    Latency,
    /// Share of lost messages, in percent.
    Loss,
    /// The shortest election timeout.
    Timeout,
    /// Difference between the shortest and the longest election timeout.
    Spread,
    /// Time between two heartbeats.
    Heartbeat,
}

impl Slider {
    /// All sliders, from top to bottom.
    pub const ALL: [Self; 5] = [
        Self::Latency,
        Self::Loss,
        Self::Timeout,
        Self::Spread,
        Self::Heartbeat,
    ];

    /// Returns the name of the setting.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Latency => "latency",
            Self::Loss => "lost messages",
            Self::Timeout => "election timeout",
            Self::Spread => "random part of it",
            Self::Heartbeat => "heartbeats every",
        }
    }

    /// Returns the positions of the slider, in milliseconds or percent.
    pub const fn stops(self) -> &'static [u64] {
        match self {
            Self::Latency => &[0, 1, 2, 5, 10, 20, 40, 60, 80, 120, 200, 400],
            Self::Loss => &[0, 5, 10, 20, 30, 40, 50, 60, 70, 80, 90, 100],
            Self::Timeout => &[10, 20, 50, 100, 150, 200, 300, 500, 800, 1500, 3000, 5000],
            Self::Spread => &[0, 1, 5, 10, 20, 50, 100, 150, 300, 500, 1500, 5000],
            Self::Heartbeat => &[5, 10, 20, 50, 75, 100, 150, 200, 300, 500, 1000, 2000],
        }
    }

    /// Returns the setting, in milliseconds or percent.
    pub fn value(self, settings: &Settings) -> u64 {
        let timeout = settings.election_timeout;
        match self {
            Self::Latency => millis(settings.link.latency.min()),
            Self::Loss => u64::from(settings.link.loss_ppm / PPM_PER_PERCENT),
            Self::Timeout => millis(timeout.min()),
            Self::Spread => millis(timeout.max().saturating_sub(timeout.min())),
            Self::Heartbeat => millis(settings.heartbeat),
        }
    }

    /// Returns the setting with its unit: `10–15 ms`.
    pub fn text(self, settings: &Settings) -> String {
        let span = |span: Span| format!("{}–{} ms", millis(span.min()), millis(span.max()));
        match self {
            Self::Latency => span(settings.link.latency),
            Self::Loss => format!("{} %", self.value(settings)),
            Self::Timeout => span(settings.election_timeout),
            Self::Spread | Self::Heartbeat => format!("{} ms", self.value(settings)),
        }
    }

    /// Returns the last stop up to the setting.
    pub fn stop(self, settings: &Settings) -> usize {
        let value = self.value(settings);
        let after = self.stops().partition_point(|stop| *stop <= value);
        after.saturating_sub(1)
    }

    /// Returns the next or the previous slider.
    #[must_use]
    pub fn neighbour(self, step: Step) -> Self {
        let at = Self::ALL.iter().position(|known| *known == self);
        let mut at = at.unwrap_or_default();
        super::prompt::choose(&mut at, Self::ALL.len(), step);
        Self::ALL[at]
    }

    /// Returns the command that moves the slider to the next or the previous stop. Returns `None` at
    /// the end.
    pub fn moved(self, settings: &Settings, step: Step) -> Option<Command> {
        let value = self.value(settings);
        let stops = self.stops().iter().copied();
        let next = match step {
            Step::Back => stops.rev().find(|place| *place < value),
            Step::Forward => stops.into_iter().find(|place| *place > value),
        };
        next.map(|value| self.set(settings, value))
    }

    /// Returns the command that sets the value, in milliseconds or percent.
    pub fn set(self, settings: &Settings, value: u64) -> Command {
        let link = |change: LinkSettings| Command::Link {
            from: None,
            to: None,
            settings: change,
        };
        let timeout = |min_ms, spread_ms| Command::ElectionTimeout {
            min_ms,
            max_ms: min_ms + spread_ms,
        };
        match self {
            Self::Latency => link(LinkSettings {
                latency: Span::of_millis(value, value + value.div_ceil(2)),
                ..settings.link
            }),
            Self::Loss => link(LinkSettings {
                loss_ppm: u32::try_from(value.min(100)).unwrap_or(100) * PPM_PER_PERCENT,
                ..settings.link
            }),
            Self::Timeout => timeout(value, Self::Spread.value(settings)),
            Self::Spread => timeout(Self::Timeout.value(settings), value),
            Self::Heartbeat => Command::Heartbeat { every_ms: value },
        }
    }
}

const PPM_PER_PERCENT: u32 = 10_000;

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Returns why no leader can last with these settings, or `None` if one can (§5.6: broadcastTime ≪
/// electionTimeout).
pub fn instability(settings: &Settings) -> Option<String> {
    let timeout = millis(settings.election_timeout.min());
    let latency = millis(settings.link.latency.max());
    let sync = millis(settings.disk.latency.max());
    let broadcast = 2 * latency + sync;
    let heartbeat = millis(settings.heartbeat);
    let spread = Slider::Spread.value(settings);
    if broadcast >= timeout {
        return Some(format!(
            "No leader lasts: a broadcast can take {broadcast} ms, but followers wait only {timeout} ms for it (§5.6)"
        ));
    }
    if heartbeat + latency >= timeout {
        return Some(format!(
            "No leader lasts: a heartbeat can arrive after {} ms, but followers wait only {timeout} ms",
            heartbeat + latency
        ));
    }
    // A follower starts an election if it misses all heartbeats of an election timeout.
    let heartbeats = timeout.saturating_sub(latency) / heartbeat.max(1);
    let missed =
        (f64::from(settings.link.loss_ppm) / 1e6).powi(i32::try_from(heartbeats).unwrap_or(i32::MAX));
    if missed >= OFTEN {
        return Some(format!(
            "No leader lasts: followers often lose {heartbeats} heartbeats in a row, and start an election"
        ));
    }
    (spread <= latency + sync).then(|| {
        format!(
            "Votes are often split: timeouts differ by up to {spread} ms, but a vote request takes {} ms (§5.2)",
            latency + sync
        )
    })
}

/// Probability from which a follower often misses all heartbeats of an election timeout.
const OFTEN: f64 = 0.05;

#[cfg(test)]
mod tests {
    use super::*;

    fn changed(command: &Command, settings: &Settings) -> Settings {
        let mut settings = settings.clone();
        match command {
            Command::Link { settings: link, .. } => settings.link = *link,
            Command::ElectionTimeout { min_ms, max_ms } => {
                settings.election_timeout = Span::of_millis(*min_ms, *max_ms);
            }
            Command::Heartbeat { every_ms } => settings.heartbeat = Duration::from_millis(*every_ms),
            other => panic!("no slider changes {other:?}"),
        }
        settings
    }

    #[test]
    fn each_slider_reaches_all_its_stops_and_changes_nothing_else() {
        for slider in Slider::ALL {
            let mut settings = Settings::default();
            while let Some(command) = slider.moved(&settings, Step::Back) {
                settings = changed(&command, &settings);
            }
            for stop in slider.stops() {
                assert_eq!(slider.value(&settings), *stop, "{slider:?}");
                for other in Slider::ALL.into_iter().filter(|other| *other != slider) {
                    assert_eq!(
                        other.value(&settings),
                        other.value(&Settings::default()),
                        "{slider:?}"
                    );
                }
                if let Some(command) = slider.moved(&settings, Step::Forward) {
                    settings = changed(&command, &settings);
                }
            }
            assert_eq!(slider.moved(&settings, Step::Forward), None);
        }
    }

    #[test]
    fn settings_without_a_stable_leader_cause_a_warning() {
        let with = |slider: Slider, value| {
            let settings = Settings::default();
            instability(&changed(&slider.set(&settings, value), &settings))
        };
        assert_eq!(instability(&Settings::default()), None);
        for (slider, value, reason) in [
            (Slider::Latency, 80, "a broadcast can take 243 ms"),
            (Slider::Timeout, 20, "a broadcast can take 33 ms"),
            (Slider::Heartbeat, 150, "a heartbeat can arrive after 165 ms"),
            (Slider::Loss, 50, "lose 2 heartbeats in a row"),
            (Slider::Spread, 5, "timeouts differ by up to 5 ms"),
        ] {
            let warning = with(slider, value).unwrap_or_else(|| panic!("{slider:?} {value}"));
            assert!(warning.contains(reason), "{warning}");
        }
        assert_eq!(with(Slider::Latency, 20), None);
        assert_eq!(with(Slider::Loss, 10), None);
    }
}
