//! Finds the events and the titles of tests in a file.

use std::collections::BTreeSet;

use super::builder::{LogLineError, LoggedEvent};
use super::names::LoggedServerNames;
use super::{Mapping, beginning, etcd, libraries, words};

/// A line that announces a test.
#[derive(Clone)]
pub(super) struct TestStartLine {
    pub(super) text: String,
    pub(super) line: usize,
}

impl TestStartLine {
    /// True if no test runner writes this form, so that a server may have printed the line. An example is
    /// `Testing connection...`.
    pub(super) fn is_informal(&self) -> bool {
        let text = &self.text;
        let is_longer_word = text
            .strip_prefix("Test")
            .is_some_and(|rest| rest.starts_with(char::is_lowercase));
        let is_formal = text.starts_with("=== RUN")
            || text.starts_with("Test (")
            || text.ends_with(" ...") && !is_longer_word;
        !is_formal
    }
}

/// A title, and the events up to the next title, each with the number of its line.
pub(super) struct TestSection {
    /// `None` for the first section of a file, and only for that one.
    pub(super) title: Option<TestStartLine>,
    pub(super) events: Vec<(usize, LoggedEvent)>,
}

pub(super) struct ParsedTestLogFile {
    /// A section can be without events.
    pub(super) sections: Vec<TestSection>,
    /// Numbers of the lines without an event.
    pub(super) skipped: Vec<usize>,
}

impl ParsedTestLogFile {
    /// `own` is the server of lines that name none.
    pub(super) fn read(
        own: Option<u64>,
        text: &str,
        mapping: Option<&Mapping>,
        (names, unknown_fields): (&mut LoggedServerNames, &mut BTreeSet<String>),
    ) -> Result<Self, LogLineError> {
        let mut file = Self {
            sections: Vec::new(),
            skipped: Vec::new(),
        };
        let (mut traces, mut plain) = (
            etcd::EtcdTraceReader::default(),
            libraries::LibraryLogReader::new(own, text, names),
        );
        let (mut title, mut events) = (None, Vec::new());
        let mut has_own_words = false;
        for (number, whole) in (1..)
            .zip(text.split_inclusive('\n'))
            .filter(|(_, line)| !line.trim().is_empty())
        {
            let translated =
                mapping.and_then(|mapping| mapping.translate(whole.trim_end_matches(['\r', '\n'])));
            let line = translated.as_deref().unwrap_or(whole).trim();
            if translated.is_none() && is_title(line) {
                events.extend(std::mem::take(&mut traces).finish());
                let next_title = TestStartLine {
                    text: beginning(line),
                    line: number,
                };
                file.sections.push(TestSection {
                    title: title.replace(next_title),
                    events: std::mem::take(&mut events),
                });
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
        file.sections.push(TestSection { title, events });
        Ok(file)
    }
}

/// True for the lines with which `go test`, MIT's tester and `cargo test --nocapture` begin a test.
fn is_title(line: &str) -> bool {
    line.starts_with("=== RUN")
        || line.starts_with("Test (")
        || (line.starts_with("test ") || line.starts_with("Test")) && line.ends_with("...")
}
