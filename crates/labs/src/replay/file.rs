//! Parses one log file into events and test titles.

use std::collections::BTreeSet;

use serde::de::IgnoredAny;

use super::builder::{LogLineError, LoggedEvent};
use super::etcd::EtcdTraceReader;
use super::libraries::LibraryLogReader;
use super::names::LoggedServerNames;
use super::{Mapping, shorten_for_quoting, words};

/// A line that announces a test.
#[derive(Clone)]
pub(super) struct TestStartLine {
    pub(super) text: String,
    pub(super) line: usize,
}

impl TestStartLine {
    /// True if no test runner writes this form, so a server may have printed the line. An example
    /// is `Testing connection...`.
    pub(super) fn is_informal(&self) -> bool {
        let text = &self.text;
        if text.starts_with("=== RUN") || text.starts_with("Test (") {
            return false;
        }

        let starts_with_longer_word = text
            .strip_prefix("Test")
            .is_some_and(|rest| rest.starts_with(char::is_lowercase));
        starts_with_longer_word || !text.ends_with(" ...")
    }
}

/// A title, and the events up to the next title, each with its line number.
pub(super) struct TestSection {
    /// `None` for the first section of a file, and only for that one.
    pub(super) title: Option<TestStartLine>,
    pub(super) events: Vec<(usize, LoggedEvent)>,
}

pub(super) struct ParsedTestLogFile {
    /// A section can have no events.
    pub(super) sections: Vec<TestSection>,
    /// Numbers of the lines without an event.
    pub(super) skipped_lines: Vec<usize>,
}

impl ParsedTestLogFile {
    /// Parses the text of a log file. Lines that name no server belong to `default_server`.
    ///
    /// Registers new servers in `names`, and adds ignored JSON fields to `unknown_fields`.
    pub(super) fn parse(
        default_server: Option<u64>,
        text: &str,
        mapping: Option<&Mapping>,
        names: &mut LoggedServerNames,
        unknown_fields: &mut BTreeSet<String>,
    ) -> Result<Self, LogLineError> {
        let mut parser = EventLineParser::new(default_server, text, names, unknown_fields);
        let mut sections = Vec::new();
        let mut skipped_lines = Vec::new();
        let mut current_title = None;

        for (line_number, raw_line) in (1..).zip(text.split_inclusive('\n')) {
            if raw_line.trim().is_empty() {
                continue;
            }
            let translation =
                mapping.and_then(|mapping| mapping.translate_line(raw_line.trim_end_matches(['\r', '\n'])));
            let is_translated = translation.is_some();
            let line = translation.as_deref().unwrap_or(raw_line).trim();

            // A title ends the current section.
            if !is_translated && is_test_title(line) {
                sections.push(TestSection {
                    title: current_title,
                    events: parser.take_events(&mut skipped_lines),
                });
                current_title = Some(TestStartLine {
                    text: shorten_for_quoting(line),
                    line: line_number,
                });
                continue;
            }

            // With a mapping, only the lines that match it can be events.
            if mapping.is_some() && !is_translated {
                skipped_lines.push(line_number);
                continue;
            }

            let to_error = |problem| LogLineError {
                line: line_number,
                problem,
            };
            match parser.record_event_from_line(line_number, line, is_translated) {
                Ok(true) => {}
                Err(problem) if is_translated => {
                    let quoted_line = shorten_for_quoting(line);
                    return Err(to_error(format!(
                        "{problem}. The mapping made this line: {quoted_line}"
                    )));
                }
                Err(problem) if line.starts_with('{') && !is_truncated_json(raw_line) => {
                    return Err(to_error(problem));
                }
                Ok(false) | Err(_) => skipped_lines.push(line_number),
            }
        }

        sections.push(TestSection {
            title: current_title,
            events: parser.take_events(&mut skipped_lines),
        });
        skipped_lines.sort_unstable();
        Ok(Self {
            sections,
            skipped_lines,
        })
    }
}

/// Detects the format of each line, and collects the events of the current section.
struct EventLineParser<'a> {
    default_server: Option<u64>,
    names: &'a mut LoggedServerNames,
    unknown_fields: &'a mut BTreeSet<String>,
    trace_reader: EtcdTraceReader,
    library_reader: LibraryLogReader,
    /// The events with their line numbers, except those that `trace_reader` holds.
    events: Vec<(usize, LoggedEvent)>,
    /// True if the file has had a valid line in raft-play's JSON protocol.
    has_protocol_events: bool,
}

impl<'a> EventLineParser<'a> {
    fn new(
        default_server: Option<u64>,
        file_text: &str,
        names: &'a mut LoggedServerNames,
        unknown_fields: &'a mut BTreeSet<String>,
    ) -> Self {
        let library_reader = LibraryLogReader::new(default_server, file_text, names);
        Self {
            default_server,
            names,
            unknown_fields,
            trace_reader: EtcdTraceReader::default(),
            library_reader,
            events: Vec::new(),
            has_protocol_events: false,
        }
    }

    /// Parses a line of an etcd trace, of raft-play's JSON protocol, or of a library's text log.
    /// Returns false if the line contains no event.
    fn record_event_from_line(
        &mut self,
        line_number: usize,
        line: &str,
        is_translated: bool,
    ) -> Result<bool, String> {
        let json_object = extract_json_object(line);
        if json_object.contains("\"nid\"") {
            return self
                .trace_reader
                .record_event_from_trace_line(line_number, json_object);
        }

        if !is_translated && !words::looks_like_event(line) {
            // The plain lines in a trace only repeat its events.
            if self.trace_reader.has_steps() {
                return Ok(false);
            }
            return Ok(self.parse_library_line(line_number, line));
        }

        let lacks_closing_brace = line.starts_with('{') && json_object == "{";
        let json = if is_translated || lacks_closing_brace {
            line
        } else {
            json_object
        };
        match words::parse_event(json, self.default_server, self.names, self.unknown_fields) {
            Ok(event) => {
                self.events.push((line_number, event));
                self.has_protocol_events = true;
                Ok(true)
            }
            // A library's JSON logger can use the protocol's field names by chance.
            Err(_) if !is_translated && !self.has_protocol_events && words::is_from_json_logger(line) => {
                Ok(self.parse_library_line(line_number, line))
            }
            Err(problem) => Err(problem),
        }
    }

    /// Parses a line of a library's text log. Returns false if the line contains no event.
    fn parse_library_line(&mut self, line_number: usize, line: &str) -> bool {
        self.library_reader
            .append_event_from_line(line_number, line, self.names, &mut self.events)
    }

    /// Removes and returns the events of the current section. Adds the lines that only repeat an
    /// event to `skipped_lines`.
    fn take_events(&mut self, skipped_lines: &mut Vec<usize>) -> Vec<(usize, LoggedEvent)> {
        let mut events = std::mem::take(&mut self.events);

        // The logger of an etcd trace also prints the same events as plain lines.
        if self.trace_reader.has_steps() {
            skipped_lines.extend(events.drain(..).map(|(line_number, _)| line_number));
        }
        events.extend(std::mem::take(&mut self.trace_reader).into_events());
        events
    }
}

/// Returns the text from the first `{` to the last `}`, because loggers and test runners write
/// before and after the object. Returns just `{` if it is never closed, and "" if there is none.
fn extract_json_object(line: &str) -> &str {
    let Some(start) = line.find('{') else {
        return "";
    };
    match line.rfind('}') {
        Some(end) if end > start => &line[start..=end],
        Some(_) | None => "{",
    }
}

/// True if a line has no line break and is invalid JSON, i.e. the file ends in the middle of it.
fn is_truncated_json(raw_line: &str) -> bool {
    !raw_line.ends_with('\n') && serde_json::from_str::<IgnoredAny>(raw_line.trim()).is_err()
}

/// True for the lines with which `go test`, MIT's tester and `cargo test --nocapture` begin a test.
fn is_test_title(line: &str) -> bool {
    if line.starts_with("=== RUN") || line.starts_with("Test (") {
        return true;
    }
    (line.starts_with("test ") || line.starts_with("Test")) && line.ends_with("...")
}
