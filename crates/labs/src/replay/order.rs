//! Orders events by their times, within a file and across files.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use raft_consensus::RoleName;

use super::builder::{LocatedEvent, LoggedEvent};
use super::time;

/// Times in different threads and on different computers differ a little. A larger step back in time,
/// in seconds, begins another run, or the log of other servers.
pub(super) const STEP_BACK_MAX: f64 = 1.0;

/// Splits the events of a file into runs where the time of a server goes back. No run is empty.
///
/// Gives each event a time in seconds. An event without one has that of its predecessor.
pub(super) fn split_by_time(
    file: usize,
    events: Vec<(usize, LoggedEvent)>,
    unit_us: Option<f64>,
) -> Vec<Vec<LocatedEvent>> {
    let seconds = |event: &LoggedEvent| {
        event.seconds.map(|time| match unit_us {
            _ if event.has_own_unit => time,
            Some(unit) => time * unit / 1e6,
            None => time::epoch_seconds(time),
        })
    };
    let mut latest = events
        .iter()
        .find_map(|(_, event)| seconds(event))
        .unwrap_or_default();

    // The events between two steps back in time.
    let (mut parts, mut seen) = (vec![Vec::new()], BTreeSet::new());
    for (line, event) in events {
        let at = seconds(&event).unwrap_or(latest);
        // A short log of a library can be pasted after another one, too.
        let is_pasted = seen.insert(event.server)
            && event.sent.is_empty()
            && event.state.log.is_none()
            && event.has_own_unit;
        if at < latest - if is_pasted { 0.0 } else { STEP_BACK_MAX } {
            parts.push(Vec::new());
            latest = at;
        }
        latest = latest.max(at);
        let part = parts.len() - 1;
        parts[part].push(LocatedEvent {
            file,
            part,
            line,
            seconds: latest,
            event,
        });
    }

    // A part belongs to the same run, unless the time of one of its servers goes back.
    let mut runs = Vec::new();
    let (mut run, mut reached) = (Vec::new(), BTreeMap::new());
    for part in parts {
        let goes_back = |located: &LocatedEvent| {
            reached
                .get(&located.event.server)
                .is_some_and(|at| located.seconds < at - STEP_BACK_MAX)
        };
        if part.iter().any(goes_back) {
            runs.push(std::mem::take(&mut run));
            reached.clear();
        }
        reached.extend(part.iter().map(|located| (located.event.server, located.seconds)));
        run.extend(part);
    }
    if !run.is_empty() {
        runs.push(run);
    }

    for run in &mut runs {
        run.sort_by(|left, right| left.seconds.total_cmp(&right.seconds));
    }
    runs
}

/// Merges the events that several files have for one run. Each file keeps its own order.
pub(super) fn merge_by_time(mut files: Vec<VecDeque<LocatedEvent>>) -> Vec<LocatedEvent> {
    // Some logs have only whole seconds. Then an election has its usual order.
    let order = |located: &LocatedEvent| {
        let state = &located.event.state;
        (
            state.term,
            state.role == Some(RoleName::Leader),
            state.role != Some(RoleName::Candidate),
        )
    };

    let mut events = Vec::new();
    loop {
        let waiting = files.iter_mut().filter(|events| !events.is_empty());
        let next = waiting.min_by(|left, right| {
            left[0]
                .seconds
                .total_cmp(&right[0].seconds)
                .then_with(|| order(&left[0]).cmp(&order(&right[0])))
        });
        match next {
            Some(next) => events.extend(next.pop_front()),
            None => return events,
        }
    }
}
