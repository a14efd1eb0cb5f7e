//! Sliders for the network and the timers of all servers. Time runs while they are open.

use std::time::Duration;

use raft_simulator::explain::phrases::Percentage;
use raft_simulator::playground::{Command, LinkSettings, Settings, Span};

use crate::cluster::story::TimeDirection;

/// A setting that a slider changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Slider {
    /// The minimum latency of a message. The maximum is 50 % higher.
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

    /// Reads the slider's current value from `settings`, in milliseconds or percent.
    pub fn value(self, settings: &Settings) -> u64 {
        let timeout = settings.election_timeout;
        match self {
            Self::Latency => to_millis(settings.link.latency.min()),
            Self::Loss => u64::from(settings.link.loss_ppm / PPM_PER_PERCENT),
            Self::Timeout => to_millis(timeout.min()),
            Self::Spread => to_millis(timeout.max().saturating_sub(timeout.min())),
            Self::Heartbeat => to_millis(settings.heartbeat),
        }
    }

    /// Formats the current value with its unit, e.g. `10–15 ms` or `5 %`.
    pub fn text(self, settings: &Settings) -> String {
        let format_range = |range: Span| format!("{}–{} ms", to_millis(range.min()), to_millis(range.max()));
        match self {
            Self::Latency => format_range(settings.link.latency),
            Self::Loss => Percentage(settings.link.loss_ppm).to_string(),
            Self::Timeout => format_range(settings.election_timeout),
            Self::Spread | Self::Heartbeat => format!("{} ms", self.value(settings)),
        }
    }

    /// Returns the index of the highest stop up to the current value, or 0 if there is none.
    pub fn stop(self, settings: &Settings) -> usize {
        let value = self.value(settings);
        let stops_reached = self.stops().partition_point(|stop| *stop <= value);
        stops_reached.saturating_sub(1)
    }

    /// Returns the next or the previous slider. At either end of the list, returns this one.
    #[must_use]
    pub fn neighbour(self, direction: TimeDirection) -> Self {
        let mut index = Self::ALL.iter().position(|slider| *slider == self).unwrap_or(0);
        super::prompt::choose(&mut index, Self::ALL.len(), direction);
        Self::ALL[index]
    }

    /// Returns the command that moves the slider to the next or the previous stop. Returns `None` at
    /// the end.
    pub fn moved(self, settings: &Settings, direction: TimeDirection) -> Option<Command> {
        let value = self.value(settings);
        let mut stops = self.stops().iter().copied();
        let new_value = match direction {
            TimeDirection::Back => stops.rfind(|stop| *stop < value)?,
            TimeDirection::Forward => stops.find(|stop| *stop > value)?,
        };
        Some(self.set(settings, new_value))
    }

    /// Returns the command that sets this slider to `value`, in milliseconds or percent. The other
    /// sliders keep their values.
    pub fn set(self, settings: &Settings, value: u64) -> Command {
        let set_all_links = |link_settings: LinkSettings| Command::Link {
            from: None,
            to: None,
            settings: link_settings,
        };
        let set_election_timeout = |min_ms, spread_ms| Command::ElectionTimeout {
            min_ms,
            max_ms: min_ms + spread_ms,
        };

        match self {
            Self::Latency => {
                let max_latency = value + value.div_ceil(2);
                set_all_links(LinkSettings {
                    latency: Span::of_millis(value, max_latency),
                    ..settings.link
                })
            }
            Self::Loss => {
                let percent = u32::try_from(value.min(100)).unwrap_or(100);
                set_all_links(LinkSettings {
                    loss_ppm: percent * PPM_PER_PERCENT,
                    ..settings.link
                })
            }
            Self::Timeout => set_election_timeout(value, Self::Spread.value(settings)),
            Self::Spread => set_election_timeout(Self::Timeout.value(settings), value),
            Self::Heartbeat => Command::Heartbeat { every_ms: value },
        }
    }
}

/// Parts per million in one percent.
const PPM_PER_PERCENT: u32 = 10_000;

/// A warning appears if a follower misses all heartbeats of an election timeout with at least this
/// probability.
const MISSED_HEARTBEATS_WARNING_PROBABILITY: f64 = 0.05;

fn to_millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Returns a warning if these settings prevent a stable leader (§5.6: broadcastTime ≪
/// electionTimeout), e.g.
/// `No leader lasts: followers often lose 2 heartbeats in a row, and start an election`.
pub fn instability(settings: &Settings) -> Option<String> {
    // Assume the worst case. All times are in milliseconds.
    let timeout = to_millis(settings.election_timeout.min());
    let latency = to_millis(settings.link.latency.max());
    let disk_sync = to_millis(settings.disk.latency.max());
    let heartbeat_interval = to_millis(settings.heartbeat);

    // A broadcast is a round trip, plus a disk sync at the receiver.
    let broadcast_time = 2 * latency + disk_sync;
    if broadcast_time >= timeout {
        return Some(format!(
            "No leader lasts: a broadcast can take {broadcast_time} ms, but followers wait only {timeout} ms for it (§5.6)"
        ));
    }

    let heartbeat_gap = heartbeat_interval + latency;
    if heartbeat_gap >= timeout {
        return Some(format!(
            "No leader lasts: a heartbeat can arrive after {heartbeat_gap} ms, but followers wait only {timeout} ms"
        ));
    }

    // A follower starts an election if it misses all heartbeats of an election timeout.
    let heartbeats_per_timeout = timeout.saturating_sub(latency) / heartbeat_interval.max(1);
    let loss_probability = f64::from(settings.link.loss_ppm) / 1e6;
    let exponent = i32::try_from(heartbeats_per_timeout).unwrap_or(i32::MAX);
    if loss_probability.powi(exponent) >= MISSED_HEARTBEATS_WARNING_PROBABILITY {
        return Some(format!(
            "No leader lasts: followers often lose {heartbeats_per_timeout} heartbeats in a row, and start an election"
        ));
    }

    // Votes split if other servers time out before the first candidate's request reaches them.
    let spread = Slider::Spread.value(settings);
    let vote_request_time = latency + disk_sync;
    if spread <= vote_request_time {
        return Some(format!(
            "Votes are often split: timeouts differ by up to {spread} ms, but a vote request takes {vote_request_time} ms (§5.2)"
        ));
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    fn apply_command(command: &Command, settings: &Settings) -> Settings {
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
            while let Some(command) = slider.moved(&settings, TimeDirection::Back) {
                settings = apply_command(&command, &settings);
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
                if let Some(command) = slider.moved(&settings, TimeDirection::Forward) {
                    settings = apply_command(&command, &settings);
                }
            }
            assert_eq!(slider.moved(&settings, TimeDirection::Forward), None);
        }
    }

    #[test]
    fn settings_without_a_stable_leader_cause_a_warning() {
        let warning_for = |slider: Slider, value| {
            let settings = Settings::default();
            instability(&apply_command(&slider.set(&settings, value), &settings))
        };
        assert_eq!(instability(&Settings::default()), None);
        for (slider, value, reason) in [
            (Slider::Latency, 80, "a broadcast can take 243 ms"),
            (Slider::Timeout, 20, "a broadcast can take 33 ms"),
            (Slider::Heartbeat, 150, "a heartbeat can arrive after 165 ms"),
            (Slider::Loss, 50, "lose 2 heartbeats in a row"),
            (Slider::Spread, 5, "timeouts differ by up to 5 ms"),
        ] {
            let warning = warning_for(slider, value).unwrap_or_else(|| panic!("{slider:?} {value}"));
            assert!(warning.contains(reason), "{warning}");
        }
        assert_eq!(warning_for(Slider::Latency, 20), None);
        assert_eq!(warning_for(Slider::Loss, 10), None);
    }
}
