//! Reads the histories of Jepsen and Maelstrom: their logs, and `history.edn`.

use std::collections::BTreeMap;

use clojure_reader::edn::{self, Edn};

use super::super::history::{Action, Answer, History, Outcome};
use super::super::words::quoted;
use super::ReadError;
use super::events::{HistoryBuilder, LogEventKind, OperationEnd};

/// Key of the register, which has no name in the log.
const KEY: &str = "register";
const KINDS: [&str; 4] = ["invoke", "ok", "fail", "info"];
static NIL: Edn<'static> = Edn::Nil;
const ONE_VALUE: &str =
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
    /// The key of each pending operation, and whether its values are pairs of a key and a value.
    keys: BTreeMap<u64, (String, bool)>,
    /// Whether the first call had such a pair. All others must be the same.
    has_pairs: Option<bool>,
    /// True if a :cas expects `nil`. It is then a value like any other, and the first one.
    has_nil: bool,
    /// True if a call appends, or has the text "nil". Then `nil` can't be a value.
    forbids_nil: bool,
    /// True if a :get returned `""`. In Porcupine's stores, that can mean that the key has no value.
    has_empty_get: bool,
}

impl JepsenReader {
    fn take(&mut self, at: u64, line: &JepsenLine<'_>) -> Result<(), String> {
        let function = ["read", "write", "cas", "get", "put", "append"]
            .into_iter()
            .find(|name| *name == line.function);
        let function = function.ok_or_else(|| {
            format!(
                "{} is no function of a register; there are :read, :write and :cas",
                quoted(&format!(":{}", line.function))
            )
        })?;
        let event = if line.kind == "invoke" {
            self.call(function, line)?
        } else {
            self.end(function, line)?
        };
        self.builder.take(at, line.process, function, event)
    }

    fn call(&mut self, function: &str, line: &JepsenLine<'_>) -> Result<LogEventKind, String> {
        let keyed = pair(line.value)
            .filter(|(_, value)| line.key.is_none() && (function != "cas" || pair(value).is_some()));
        if *self.has_pairs.get_or_insert(keyed.is_some()) != keyed.is_some() {
            return Err(format!(
                "some calls have a key, and others have none; {ONE_VALUE}"
            ));
        }
        let (key, value) = keyed.map_or((line.key, line.value), |(key, value)| (Some(key), value));
        let key = key.map_or(Ok(KEY.to_owned()), atom)?;
        let action = match function {
            "read" | "get" => Action::Get,
            "write" | "put" => Action::Set(self.written(value)?),
            "append" => Action::Append(atom(value)?),
            _cas => {
                let (expected, new) =
                    pair(value).ok_or("a :cas has the expected value and the new one, as in `[3 0]`")?;
                Action::CompareAndSet {
                    expected: self.expected(expected)?,
                    new: self.written(new)?,
                }
            }
        };
        self.forbids_nil |= function == "append";
        if self.has_nil && self.forbids_nil {
            return Err("a history with nil in a :cas can't have :append or the text \"nil\"".to_owned());
        }

        self.keys.insert(line.process, (key.clone(), keyed.is_some()));
        Ok(LogEventKind::Invoke(key, action))
    }

    fn expected(&mut self, value: &Edn<'_>) -> Result<String, String> {
        if *value == Edn::Nil {
            self.has_nil = true;
            return Ok(NIL_TEXT.to_owned());
        }
        self.written(value)
    }

    fn written(&mut self, value: &Edn<'_>) -> Result<String, String> {
        let text = atom(value)?;
        self.forbids_nil |= text == NIL_TEXT;
        Ok(text)
    }

    fn finish(self) -> History {
        let mut history = self.builder.finish();
        if self.has_empty_get {
            let has_nil_read = history
                .operations
                .iter()
                .any(|operation| operation.answer() == Some(&Answer::Value(None)));
            if self.has_nil || has_nil_read {
                clear_reads_before_empty_writes(&mut history);
            } else {
                history.unwritten = Some(String::new());
            }
        }

        if self.has_nil {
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
        history
    }

    fn end(&mut self, function: &'static str, line: &JepsenLine<'_>) -> Result<LogEventKind, String> {
        // After a failure, the value can be the error.
        let (mut key, is_pair) = self.keys.remove(&line.process).unwrap_or_default();
        let mut value = None;
        if line.kind == "ok" && ["read", "get"].contains(&function) {
            let mut read = line.value;
            if is_pair && *read != Edn::Nil {
                let (named, value) = pair(read).ok_or(ONE_VALUE)?;
                (key, read) = (atom(named)?, value);
            }
            value = (*read != Edn::Nil).then(|| atom(read)).transpose()?;
            self.has_empty_get |= function == "get" && value.as_deref() == Some("");
        }
        let ended = OperationEnd { function, key, value };
        Ok(match line.kind {
            "ok" => LogEventKind::Ok(ended),
            "fail" => LogEventKind::Fail(ended),
            _info => LogEventKind::Info(ended),
        })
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

fn pair<'a>(value: &'a Edn<'a>) -> Option<(&'a Edn<'a>, &'a Edn<'a>)> {
    match value {
        Edn::Vector(items) | Edn::List(items) if items.len() == 2 => Some((&items[0], &items[1])),
        _ => None,
    }
}

/// Returns the value if it is a single one.
fn atom(value: &Edn<'_>) -> Result<String, String> {
    match value {
        Edn::Str(text) => Ok(text.to_string()),
        Edn::Nil | Edn::Vector(_) | Edn::List(_) | Edn::Map(_) | Edn::Set(_) => Err(ONE_VALUE.to_owned()),
        other => Ok(other.to_string()),
    }
}

/// Splits a line of a log into its process, its type, and the rest. A logger can write anything
/// before them. Returns `None` if the line has no event, or is a comment of EDN.
fn parts_of(line: &str) -> Option<(&str, &str, &str)> {
    if line.trim_start().starts_with(';') {
        return None;
    }

    line.match_indices(':').find_map(|(at, _)| {
        let (kind, rest) = line[at + 1..]
            .split_once(char::is_whitespace)
            .unwrap_or((&line[at + 1..], ""));
        let before = line[..at]
            .strip_suffix(char::is_whitespace)
            .filter(|_| KINDS.contains(&kind))?;
        let process = before.split_whitespace().next_back()?;
        (process == ":nemesis" || process.parse::<u64>().is_ok()).then_some((process, kind, rest))
    })
}

/// True if the line contains an event.
pub(super) fn is_event(line: &str) -> bool {
    parts_of(line).is_some()
}

/// Reads a log. Adds the numbers of the lines without an event of a client to `skipped`.
pub(super) fn read_log(text: &str, skipped: &mut Vec<usize>) -> Result<History, ReadError> {
    let mut reader = JepsenReader::default();
    for (number, whole) in (1..)
        .zip(text.split_inclusive('\n'))
        .filter(|(_, line)| !line.trim().is_empty())
    {
        let Some((Ok(process), kind, rest)) =
            parts_of(whole).map(|(process, kind, rest)| (process.parse(), kind, rest))
        else {
            skipped.push(number);
            continue;
        };
        // The text of an error can follow the value.
        let forms = edn::read(rest).and_then(|(function, rest)| {
            let has_value = !rest.trim().is_empty() && ["invoke", "ok"].contains(&kind);
            Ok((function, if has_value { Some(edn::read(rest)?.0) } else { None }))
        });
        let taken = match &forms {
            Ok((Edn::Key(function), value)) if value.is_some() || whole.ends_with('\n') => {
                let value = value.as_ref().unwrap_or(&NIL);
                reader.take(
                    number as u64,
                    &JepsenLine {
                        process,
                        kind,
                        function,
                        key: None,
                        value,
                    },
                )
            }
            Ok((Edn::Key(function), None))
                if ["fail", "info"].contains(&kind) && ["read", "write", "cas"].contains(&&**function) =>
            {
                reader.take(
                    number as u64,
                    &JepsenLine {
                        process,
                        kind,
                        function,
                        key: None,
                        value: &NIL,
                    },
                )
            }
            // The last line can be cut.
            _ if number > 1 && !whole.ends_with('\n') => {
                skipped.push(number);
                Ok(())
            }
            _ => Err("a function and a value follow the type, as in `0 :invoke :write 3`".to_owned()),
        };
        taken.map_err(|problem| ReadError::At {
            line: number,
            column: whole[..whole.len() - rest.len()].trim_end().chars().count() - kind.len(),
            problem,
        })?;
    }
    Ok(reader.finish())
}

/// Reads `history.edn`: a map for each event, all of which can be in a vector.
pub(super) fn read_edn(text: &str, skipped: &mut Vec<usize>) -> Result<History, ReadError> {
    let blank = |letter: char| letter.is_whitespace() || ",[]()".contains(letter);
    let (mut reader, mut rest, mut line) = (JepsenReader::default(), text, 1);
    for at in 1.. {
        let start = rest.trim_start_matches(blank);
        line += rest[..rest.len() - start.len()].matches('\n').count();
        if start.is_empty() {
            break;
        }
        let wrong = |problem: String| ReadError::At {
            line,
            column: 1,
            problem,
        };
        if !start.starts_with(['{', '#']) {
            skipped.push(line);
            rest = start.find('\n').map_or("", |end| &start[end..]);
            continue;
        }
        let (form, after) = match edn::read(start) {
            Ok(read) => read,
            // The last line can be cut.
            Err(_) if line > 1 && !start.contains('\n') => {
                skipped.push(line);
                break;
            }
            Err(error) => return Err(wrong(format!("this is no map in EDN ({:?})", error.code))),
        };
        let map = if let Edn::Tagged(_, map) = &form {
            map
        } else {
            &form
        };
        let field = |name: &'static str| map.get(&Edn::Key(name.into()));
        match (field("process"), field("type"), field("f")) {
            (Some(Edn::Int(process @ 0..)), Some(Edn::Key(kind)), Some(Edn::Key(function)))
                if KINDS.contains(&&**kind) =>
            {
                let (process, value) = (process.unsigned_abs(), field("value").unwrap_or(&NIL));
                reader
                    .take(
                        at,
                        &JepsenLine {
                            process,
                            kind,
                            function,
                            key: field("key"),
                            value,
                        },
                    )
                    .map_err(wrong)?;
            }
            (Some(Edn::Key(_nemesis)), ..) => skipped.push(line),
            _ => {
                return Err(wrong(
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
