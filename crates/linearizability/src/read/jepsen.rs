//! Reads the histories of Jepsen and Maelstrom: their logs, and `history.edn`.

use std::collections::BTreeMap;

use clojure_reader::edn::{self, Edn};

use super::super::history::{Action, Answer, History, Outcome};
use super::super::words::shorten_and_quote_if_needed;
use super::ReadError;
use super::events::{HistoryBuilder, LogEventKind, OperationEnd};

/// Key of the register, which has no name in the log.
const REGISTER_KEY: &str = "register";
const EVENT_TYPES: [&str; 4] = ["invoke", "ok", "fail", "info"];
static NIL: Edn<'static> = Edn::Nil;
const ONE_VALUE_HINT: &str =
    "a register is written and read one value at a time, as in `:write 3`, or `:write [0 3]` for the key 0";

/// An event of a client.
struct JepsenLine<'a> {
    process: u64,
    kind: &'a str,
    function: &'a str,
    key: Option<&'a Edn<'a>>,
    value: &'a Edn<'a>,
}

/// The value that stands for `nil`.
const NIL_TEXT: &str = "nil";

/// Combines events, whatever their form in the file.
#[derive(Default)]
struct JepsenReader {
    builder: HistoryBuilder,
    /// The key of each process's pending operation.
    pending_keys: BTreeMap<u64, PendingKey>,
    /// Whether the first call's value was a pair of a key and a value. All other calls must be the same.
    has_pairs: Option<bool>,
    /// True if a :cas expects `nil`. It is then a value like any other, and the first one.
    has_nil: bool,
    /// True if a call appends, or has the text "nil". Then `nil` can't be a value.
    forbids_nil: bool,
    /// True if a :get returned `""`. In Porcupine's stores, that can mean that the key has no value.
    has_empty_get: bool,
}

/// The key of a pending operation.
#[derive(Default)]
struct PendingKey {
    key: String,
    /// True if the operation's values are pairs of a key and a value.
    is_pair: bool,
}

impl JepsenReader {
    fn add_event(&mut self, at: u64, line: &JepsenLine<'_>) -> Result<(), String> {
        let function = ["read", "write", "cas", "get", "put", "append"]
            .into_iter()
            .find(|name| *name == line.function);
        let function = function.ok_or_else(|| {
            format!(
                "{} is not a function of a register; there are :read, :write and :cas",
                shorten_and_quote_if_needed(&format!(":{}", line.function))
            )
        })?;

        let event = if line.kind == "invoke" {
            self.parse_call(function, line)?
        } else {
            self.parse_end(function, line)?
        };
        self.builder.add_event(at, line.process, function, event)
    }

    /// Parses an `:invoke` event, and remembers its key for the end of the operation.
    fn parse_call(&mut self, function: &str, line: &JepsenLine<'_>) -> Result<LogEventKind, String> {
        // A pair is a key and a value, as in `:write [0 3]`. But `:cas [3 0]` has a pair of its own, so
        // with a key it is `:cas [0 [3 0]]`.
        let key_and_value = as_pair(line.value)
            .filter(|(_, value)| line.key.is_none() && (function != "cas" || as_pair(value).is_some()));
        let is_pair = key_and_value.is_some();
        let expects_pair = *self.has_pairs.get_or_insert(is_pair);
        if is_pair != expects_pair {
            return Err(format!(
                "some calls have a key, and others have none; {ONE_VALUE_HINT}"
            ));
        }

        let (key, value) = match key_and_value {
            Some((key, value)) => (Some(key), value),
            None => (line.key, line.value),
        };
        let key = key.map_or(Ok(REGISTER_KEY.to_owned()), scalar_text)?;
        let action = match function {
            "read" | "get" => Action::Get,
            "write" | "put" => Action::Set(self.parse_written_value(value)?),
            "append" => Action::Append(scalar_text(value)?),
            _cas => {
                let (expected, new) =
                    as_pair(value).ok_or("a :cas has the expected value and the new one, as in `[3 0]`")?;
                Action::CompareAndSet {
                    expected: self.parse_expected_value(expected)?,
                    new: self.parse_written_value(new)?,
                }
            }
        };

        // If a :cas expects `nil`, the text "nil" stands for a missing value. An append would extend that
        // text, and a real "nil" would look the same.
        self.forbids_nil |= function == "append";
        if self.has_nil && self.forbids_nil {
            return Err("a history with nil in a :cas can't have :append or the text \"nil\"".to_owned());
        }

        self.pending_keys.insert(
            line.process,
            PendingKey {
                key: key.clone(),
                is_pair,
            },
        );
        Ok(LogEventKind::Invoke(key, action))
    }

    fn parse_expected_value(&mut self, value: &Edn<'_>) -> Result<String, String> {
        if *value == Edn::Nil {
            self.has_nil = true;
            return Ok(NIL_TEXT.to_owned());
        }
        self.parse_written_value(value)
    }

    fn parse_written_value(&mut self, value: &Edn<'_>) -> Result<String, String> {
        let text = scalar_text(value)?;
        self.forbids_nil |= text == NIL_TEXT;
        Ok(text)
    }

    /// Returns the history, after deciding what `nil` and `""` mean in it.
    fn finish(self) -> History {
        let mut history = self.builder.finish();
        if self.has_empty_get {
            let has_nil_read = history
                .operations
                .iter()
                .any(|operation| operation.answer() == Some(&Answer::Value(None)));
            let uses_nil_for_missing = self.has_nil || has_nil_read;
            if uses_nil_for_missing {
                clear_reads_before_empty_writes(&mut history);
            } else {
                // As in Porcupine's stores, a key that was never written reads as `""`.
                history.unwritten = Some(String::new());
            }
        }

        if self.has_nil {
            replace_missing_values_by_nil(&mut history);
        }
        history
    }

    /// Parses an `:ok`, `:fail` or `:info` event.
    fn parse_end(&mut self, function: &'static str, line: &JepsenLine<'_>) -> Result<LogEventKind, String> {
        let PendingKey { mut key, is_pair } = self.pending_keys.remove(&line.process).unwrap_or_default();

        // Only the value of a successful read matters. After a failure, the value can be the error.
        let mut value = None;
        if line.kind == "ok" && ["read", "get"].contains(&function) {
            let mut read = line.value;
            if is_pair && *read != Edn::Nil {
                let (read_key, read_value) = as_pair(read).ok_or(ONE_VALUE_HINT)?;
                key = scalar_text(read_key)?;
                read = read_value;
            }
            if *read != Edn::Nil {
                value = Some(scalar_text(read)?);
            }
            self.has_empty_get |= function == "get" && value.as_deref() == Some("");
        }

        let end = OperationEnd { function, key, value };
        Ok(match line.kind {
            "ok" => LogEventKind::Ok(end),
            "fail" => LogEventKind::Fail(end),
            _info => LogEventKind::Info(end),
        })
    }
}

/// Makes [`NIL_TEXT`] the initial value, and the result of each read that found no value. Then a :cas can
/// expect it like any other value.
fn replace_missing_values_by_nil(history: &mut History) {
    history.unwritten = Some(NIL_TEXT.to_owned());
    for operation in &mut history.operations {
        if let Outcome::Answered {
            answer: Answer::Value(read),
            ..
        } = &mut operation.outcome
        {
            read.get_or_insert_with(|| NIL_TEXT.to_owned());
        }
    }
}

/// Changes each read of `""` to "no value" if it ended before any client began to write `""` to its key.
///
/// This is for a history that has both `nil` and `""`. It distinguishes a missing value from an empty
/// one, so `""` can't be the initial value. That would hide the loss of an empty write.
fn clear_reads_before_empty_writes(history: &mut History) {
    let mut first_empty_writes = BTreeMap::new();
    for operation in &history.operations {
        let is_empty_write = match &operation.action {
            Action::Set(text) | Action::Append(text) | Action::CompareAndSet { new: text, .. } => {
                text.is_empty()
            }
            Action::Get | Action::Delete => false,
        };
        if is_empty_write {
            let first = first_empty_writes
                .entry(operation.key.clone())
                .or_insert(operation.called);
            *first = operation.called.min(*first);
        }
    }

    for operation in &mut history.operations {
        let first_empty_write = first_empty_writes.get(&operation.key);
        if let Outcome::Answered {
            at,
            answer: Answer::Value(read),
        } = &mut operation.outcome
            && read.as_deref() == Some("")
            && first_empty_write.is_none_or(|called| *at < *called)
        {
            *read = None;
        }
    }
}

fn as_pair<'a>(value: &'a Edn<'a>) -> Option<(&'a Edn<'a>, &'a Edn<'a>)> {
    match value {
        Edn::Vector(items) | Edn::List(items) if items.len() == 2 => Some((&items[0], &items[1])),
        _ => None,
    }
}

/// Returns a scalar value as text. Fails for `nil` and for collections.
fn scalar_text(value: &Edn<'_>) -> Result<String, String> {
    match value {
        Edn::Str(text) => Ok(text.to_string()),
        Edn::Nil | Edn::Vector(_) | Edn::List(_) | Edn::Map(_) | Edn::Set(_) => {
            Err(ONE_VALUE_HINT.to_owned())
        }
        scalar => Ok(scalar.to_string()),
    }
}

/// Splits a line of a log into its process, its type, and the rest. A logger can write anything
/// before them. Returns `None` if the line has no event, or is a comment of EDN.
fn split_event_line(line: &str) -> Option<(&str, &str, &str)> {
    if line.trim_start().starts_with(';') {
        return None;
    }

    // Look for a type such as `:invoke` that follows a process, as in `… - 0 :invoke :cas [3 0]`.
    line.match_indices(':').find_map(|(colon, _)| {
        let (kind, rest) = line[colon + 1..]
            .split_once(char::is_whitespace)
            .unwrap_or((&line[colon + 1..], ""));
        if !EVENT_TYPES.contains(&kind) {
            return None;
        }

        let before = line[..colon].strip_suffix(char::is_whitespace)?;
        let process = before.split_whitespace().next_back()?;
        (process == ":nemesis" || process.parse::<u64>().is_ok()).then_some((process, kind, rest))
    })
}

/// True if the line contains an event.
pub(super) fn is_event(line: &str) -> bool {
    split_event_line(line).is_some()
}

/// Reads a log. Adds the numbers of the lines without an event of a client to `skipped`.
pub(super) fn read_log(text: &str, skipped: &mut Vec<usize>) -> Result<History, ReadError> {
    let mut reader = JepsenReader::default();
    for (number, line) in (1..).zip(text.split_inclusive('\n')) {
        if line.trim().is_empty() {
            continue;
        }
        let Some((process, kind, rest)) = split_event_line(line) else {
            skipped.push(number);
            continue;
        };
        let Ok(process) = process.parse() else {
            // An event of the nemesis, which is no client.
            skipped.push(number);
            continue;
        };

        // The text of an error can follow the value.
        let function_and_value = edn::read(rest).and_then(|(function, rest)| {
            let has_value = !rest.trim().is_empty() && ["invoke", "ok"].contains(&kind);
            let value = if has_value { Some(edn::read(rest)?.0) } else { None };
            Ok((function, value))
        });
        let is_complete_line = line.ends_with('\n');
        let is_unsuccessful_end =
            |function: &str| ["fail", "info"].contains(&kind) && ["read", "write", "cas"].contains(&function);

        // An event without a value counts only if the value can't have been cut off, or is not needed.
        let result = match &function_and_value {
            Ok((Edn::Key(function), value))
                if value.is_some() || is_complete_line || is_unsuccessful_end(function) =>
            {
                let event = JepsenLine {
                    process,
                    kind,
                    function,
                    key: None,
                    value: value.as_ref().unwrap_or(&NIL),
                };
                reader.add_event(number as u64, &event)
            }
            // The last line can be truncated.
            _ if number > 1 && !is_complete_line => {
                skipped.push(number);
                Ok(())
            }
            _ => Err("a function and a value follow the type, as in `0 :invoke :write 3`".to_owned()),
        };
        result.map_err(|problem| ReadError::At {
            line: number,
            column: column_of_event_type(line, kind, rest),
            problem,
        })?;
    }
    Ok(reader.finish())
}

/// Returns the column, from 1, of the colon in a type such as `:invoke`. `kind` and `rest` must come from
/// [`split_event_line`].
fn column_of_event_type(line: &str, kind: &str, rest: &str) -> usize {
    let up_to_end_of_type = line[..line.len() - rest.len()].trim_end();
    up_to_end_of_type.chars().count() - kind.len()
}

/// Reads `history.edn`: a map for each event, all of which can be in a vector.
pub(super) fn read_edn(text: &str, skipped: &mut Vec<usize>) -> Result<History, ReadError> {
    let is_separator = |character: char| character.is_whitespace() || ",[]()".contains(character);
    let mut reader = JepsenReader::default();
    let mut rest = text;
    let mut line = 1;

    // The number of an event serves as its time.
    for at in 1.. {
        let start = rest.trim_start_matches(is_separator);
        line += rest[..rest.len() - start.len()].matches('\n').count();
        if start.is_empty() {
            break;
        }

        let error_here = |problem: String| ReadError::At {
            line,
            column: 1,
            problem,
        };
        let starts_map = start.starts_with(['{', '#']);
        if !starts_map {
            // Skip the rest of the line.
            skipped.push(line);
            rest = start.find('\n').map_or("", |end| &start[end..]);
            continue;
        }

        let (form, after) = match edn::read(start) {
            Ok(read) => read,
            // The last line can be truncated.
            Err(_) if line > 1 && !start.contains('\n') => {
                skipped.push(line);
                break;
            }
            Err(error) => return Err(error_here(format!("this is not an EDN map ({:?})", error.code))),
        };

        // A map can have a tag, as in `#name {…}`.
        let map = if let Edn::Tagged(_, map) = &form {
            map
        } else {
            &form
        };
        let field = |name: &'static str| map.get(&Edn::Key(name.into()));
        match (field("process"), field("type"), field("f")) {
            (Some(Edn::Int(process @ 0..)), Some(Edn::Key(kind)), Some(Edn::Key(function)))
                if EVENT_TYPES.contains(&&**kind) =>
            {
                let event = JepsenLine {
                    process: process.unsigned_abs(),
                    kind,
                    function,
                    key: field("key"),
                    value: field("value").unwrap_or(&NIL),
                };
                reader.add_event(at, &event).map_err(error_here)?;
            }
            (Some(Edn::Key(_nemesis)), ..) => skipped.push(line),
            _ => {
                return Err(error_here(
                    "each map has a number as :process, an :f, and :invoke, :ok, :fail or :info as :type"
                        .to_owned(),
                ));
            }
        }

        line += start[..start.len() - after.len()].matches('\n').count();
        rest = after;
    }
    Ok(reader.finish())
}
