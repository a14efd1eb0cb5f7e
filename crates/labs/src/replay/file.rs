//! Finds the events and the runs in a file, and merges those of several files.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::builder::{Event, Placed, WrongLine};
use super::names::Names;
use super::{Mapping, beginning, etcd, libraries, time, words};
use crate::consensus::RoleName;

/// Times in different threads and on different computers differ a little. A larger step back in time,
/// in seconds, begins another run, or the log of other servers.
pub(super) const STEP_BACK_MAX: f64 = 1.0;

/// The events of a run in one file, and the line that announces it.
type Section = (Option<String>, VecDeque<Placed>);

pub(super) struct LogFile {
    runs: VecDeque<Section>,
    /// Numbers of the lines without an event.
    pub(super) skipped: Vec<usize>,
}

impl LogFile {
    /// `own` is the server of lines that name none.
    pub(super) fn read(
        (place, own): (usize, Option<u64>),
        text: &str,
        mapping: Option<&Mapping>,
        (names, unknown_fields): (&mut Names, &mut BTreeSet<String>),
    ) -> Result<Self, WrongLine> {
        let mut file = Self {
            runs: VecDeque::new(),
            skipped: Vec::new(),
        };
        let (mut traces, mut plain) = (etcd::Reader::default(), libraries::Reader::new(own, text, names));
        let (mut title, mut events) = (None, Vec::new());
        let mut has_own_words = false;
        let unit = mapping.and_then(|mapping| mapping.unit_us);
        for (number, whole) in (1..)
            .zip(text.split_inclusive('\n'))
            .filter(|(_, line)| !line.trim().is_empty())
        {
            let translated =
                mapping.and_then(|mapping| mapping.translate(whole.trim_end_matches(['\r', '\n'])));
            let line = translated.as_deref().unwrap_or(whole).trim();
            if translated.is_none() && is_title(line) {
                events.extend(std::mem::take(&mut traces).finish());
                file.add_runs(
                    place,
                    title.replace(beginning(line)),
                    std::mem::take(&mut events),
                    unit,
                );
                continue;
            }
            // Loggers and test runners write before and after the object.
            let object = line.find('{').map_or("", |start| {
                &line[start..=line.rfind('}').filter(|end| *end > start).unwrap_or(start)]
            });
            let read = if mapping.is_some() && translated.is_none() {
                Ok(false)
            } else if object.contains("\"nid\"") {
                traces.read(number, object)
            } else if translated.is_some() || words::is_event(line) {
                let object = if line.starts_with('{') && object.len() == 1 || translated.is_some() {
                    line
                } else {
                    object
                };
                words::read(object, own, names, unknown_fields)
                    .map(|event| events.push((number, event)))
                    .inspect(|()| has_own_words = true)
                    .map(|()| true)
                    .or_else(|problem| {
                        let is_foreign = translated.is_none() && !has_own_words && words::is_of_logger(line);
                        if is_foreign {
                            Ok(plain.read(number, line, names, &mut events))
                        } else {
                            Err(problem)
                        }
                    })
            } else {
                Ok(!traces.has_steps() && plain.read(number, line, names, &mut events))
            };
            let is_cut =
                !whole.ends_with('\n') && serde_json::from_str::<serde::de::IgnoredAny>(line).is_err();
            match read {
                Ok(true) => {}
                Err(problem) if translated.is_some() => {
                    return Err((
                        number,
                        format!("{problem}. The mapping made this line: {}", beginning(line)),
                    ));
                }
                Err(problem) if line.starts_with('{') && !is_cut => return Err((number, problem)),
                Ok(false) | Err(_) => file.skipped.push(number),
            }
        }
        if traces.has_steps() {
            // The logger of a trace also prints the same events as plain lines.
            file.skipped.extend(events.drain(..).map(|(line, _)| line));
            file.skipped.sort_unstable();
        }
        events.extend(traces.finish());
        file.add_runs(place, title, events, unit);
        Ok(file)
    }

    /// Gives each event a time in seconds. An event without one has that of its predecessor.
    fn add_runs(
        &mut self,
        file: usize,
        title: Option<String>,
        events: Vec<(usize, Event)>,
        unit_us: Option<f64>,
    ) {
        let seconds = |event: &Event| {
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
            parts[part].push(Placed {
                file,
                part,
                line,
                seconds: latest,
                event,
            });
        }
        // A part belongs to the same run, unless the time of one of its servers goes back.
        let (mut run, mut reached) = (Vec::new(), BTreeMap::new());
        for part in parts {
            let goes_back = |placed: &Placed| {
                reached
                    .get(&placed.event.server)
                    .is_some_and(|at| placed.seconds < at - STEP_BACK_MAX)
            };
            if part.iter().any(goes_back) {
                self.add_run(title.clone(), std::mem::take(&mut run));
                reached.clear();
            }
            reached.extend(part.iter().map(|placed| (placed.event.server, placed.seconds)));
            run.extend(part);
        }
        self.add_run(title, run);
    }

    fn add_run(&mut self, title: Option<String>, mut events: Vec<Placed>) {
        events.sort_by(|left, right| left.seconds.total_cmp(&right.seconds));
        if !events.is_empty() {
            self.runs.push_back((title, events.into()));
        }
    }
}

/// True for the lines with which `go test`, MIT's tester and `cargo test --nocapture` begin a test.
fn is_title(line: &str) -> bool {
    line.starts_with("=== RUN")
        || line.starts_with("Test (")
        || (line.starts_with("test ") || line.starts_with("Test")) && line.ends_with("...")
}

/// Takes the next run of each file, and orders its events. Each file keeps its own order.
pub(super) fn next_run(files: &mut [LogFile]) -> Option<(Option<String>, Vec<Placed>)> {
    let mut sections: Vec<Section> = files
        .iter_mut()
        .filter_map(|file| file.runs.pop_front())
        .collect();
    let title = sections.first_mut()?.0.take();
    if let [(_, only)] = &mut sections[..] {
        return Some((title, std::mem::take(only).into()));
    }
    // Some logs have only whole seconds. Then an election has its usual order.
    let order = |placed: &Placed| {
        let state = &placed.event.state;
        (
            state.term,
            state.role == Some(RoleName::Leader),
            state.role != Some(RoleName::Candidate),
        )
    };
    let mut events = Vec::new();
    loop {
        let waiting = sections
            .iter_mut()
            .map(|(_, events)| events)
            .filter(|events| !events.is_empty());
        let next = waiting.min_by(|left, right| {
            left[0]
                .seconds
                .total_cmp(&right[0].seconds)
                .then_with(|| order(&left[0]).cmp(&order(&right[0])))
        });
        match next {
            Some(next) => events.extend(next.pop_front()),
            None => return Some((title, events)),
        }
    }
}
