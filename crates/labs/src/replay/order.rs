//! Orders events by their times, within a file and across files.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use raft_consensus::RoleName;

use super::builder::{LocatedEvent, LoggedEvent};
use super::time;

/// Times in different threads and on different computers differ a little. A larger step back in time,
/// in seconds, begins another run, or the log of other servers.
pub(super) const STEP_BACK_MAX: f64 = 1.0;

/// Splits the events of a file into runs. A new run begins when the time of a server goes back.
///
/// `events` are paired with their line numbers. Each returned run is non-empty and sorted by time.
pub(super) fn split_into_runs(
    file: usize,
    events: Vec<(usize, LoggedEvent)>,
    unit_us: Option<f64>,
) -> Vec<Vec<LocatedEvent>> {
    let mut runs = Vec::new();
    let mut current_run = Vec::new();
    let mut last_seconds_by_server = BTreeMap::new();

    // A part that only goes back relative to other servers is another log of the same run.
    for part in split_at_time_jumps(file, events, unit_us) {
        let goes_back_in_time = |located: &LocatedEvent| {
            last_seconds_by_server
                .get(&located.event.server)
                .is_some_and(|last_seconds| located.seconds < last_seconds - STEP_BACK_MAX)
        };
        if part.iter().any(goes_back_in_time) {
            runs.push(std::mem::take(&mut current_run));
            last_seconds_by_server.clear();
        }

        last_seconds_by_server.extend(part.iter().map(|located| (located.event.server, located.seconds)));
        current_run.extend(part);
    }
    if !current_run.is_empty() {
        runs.push(current_run);
    }

    for run in &mut runs {
        run.sort_by(|left, right| left.seconds.total_cmp(&right.seconds));
    }
    runs
}

/// Splits the events of a file into parts wherever the time jumps back.
///
/// Gives each event a time in seconds that never decreases within its part. An event without a time
/// gets the time of its predecessor.
fn split_at_time_jumps(
    file: usize,
    events: Vec<(usize, LoggedEvent)>,
    unit_us: Option<f64>,
) -> Vec<Vec<LocatedEvent>> {
    let mut latest_seconds = events
        .iter()
        .find_map(|(_, event)| event_time_in_seconds(event, unit_us))
        .unwrap_or_default();
    let mut parts = vec![Vec::new()];
    let mut servers_so_far = BTreeSet::new();

    for (line, event) in events {
        // A short library log can be pasted after another one. So at the first line of a server in
        // such a log, even a small jump starts a new part.
        let is_new_server = servers_so_far.insert(event.server);
        let looks_like_library_line =
            event.sent.is_empty() && event.state.log.is_none() && event.is_time_in_seconds;
        let tolerance = if is_new_server && looks_like_library_line {
            0.0
        } else {
            STEP_BACK_MAX
        };

        let seconds = event_time_in_seconds(&event, unit_us).unwrap_or(latest_seconds);
        if seconds < latest_seconds - tolerance {
            parts.push(Vec::new());
            latest_seconds = seconds;
        }
        latest_seconds = latest_seconds.max(seconds);

        let part = parts.len() - 1;
        parts[part].push(LocatedEvent {
            file,
            part,
            line,
            seconds: latest_seconds,
            event,
        });
    }
    parts
}

/// Converts an event's time to seconds. `unit_us` is the mapping's time unit, in microseconds.
fn event_time_in_seconds(event: &LoggedEvent, unit_us: Option<f64>) -> Option<f64> {
    let logged_time = event.time?;
    if event.is_time_in_seconds {
        return Some(logged_time);
    }

    match unit_us {
        Some(unit_us) => Some(logged_time * unit_us / 1e6),
        None => Some(time::normalize_to_seconds(logged_time)),
    }
}

/// Merges the events that several files have for one run. The order within each file is preserved.
pub(super) fn merge_by_time(mut events_by_file: Vec<VecDeque<LocatedEvent>>) -> Vec<LocatedEvent> {
    let mut merged_events = Vec::new();
    loop {
        let earliest_queue = events_by_file
            .iter_mut()
            .filter(|queue| !queue.is_empty())
            .min_by(|left, right| compare_event_order(&left[0], &right[0]));
        let Some(event) = earliest_queue.and_then(VecDeque::pop_front) else {
            return merged_events;
        };
        merged_events.push(event);
    }
}

/// Orders events by time. Some logs have only whole seconds, so ties get the usual order of an
/// election: by term, and within a term first the candidate, then the voters, then the leader.
fn compare_event_order(left: &LocatedEvent, right: &LocatedEvent) -> Ordering {
    let election_order = |located: &LocatedEvent| {
        let state = &located.event.state;
        let role_rank = match state.role {
            Some(RoleName::Candidate) => 0,
            Some(RoleName::Leader) => 2,
            Some(_) | None => 1,
        };
        (state.term, role_rank)
    };

    left.seconds
        .total_cmp(&right.seconds)
        .then_with(|| election_order(left).cmp(&election_order(right)))
}
