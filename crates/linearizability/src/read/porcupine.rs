//! Reads Porcupine's key-value logs, which contain one Clojure map per line.

use super::super::history::{Action, History};
use super::super::words::shorten_and_quote_if_needed;
use super::ReadError;
use super::events::{HistoryBuilder, LogEventKind, OperationEnd};

/// A value in a map.
#[derive(Clone, Debug, PartialEq, Eq)]
enum EdnValue<'a> {
    Nil,
    Number(u64),
    Keyword(&'a str),
    Text(String),
}

/// Parser for one line.
struct PorcupineLineParser<'a> {
    line: &'a str,
    /// Byte offset of the next character. After an error, it is the position to report.
    offset: usize,
}

impl<'a> PorcupineLineParser<'a> {
    fn rest(&self) -> &'a str {
        &self.line[self.offset..]
    }

    /// Commas are white space in Clojure.
    fn skip_space(&mut self) {
        let rest = self.rest();
        self.offset = self.line.len() - rest.trim_start_matches([' ', '\t', ',']).len();
    }

    /// Skips white space, then consumes `expected` if it is next. Returns true if it was.
    fn consume(&mut self, expected: char) -> bool {
        self.skip_space();
        let is_next = self.rest().starts_with(expected);
        if is_next {
            self.offset += expected.len_utf8();
        }
        is_next
    }

    /// Consumes and returns the word up to white space or the end of the map.
    fn take_word(&mut self) -> &'a str {
        let rest = self.rest();
        let word = &rest[..rest.find([' ', '\t', ',', '}', '"']).unwrap_or(rest.len())];
        self.offset += word.len();
        word
    }

    fn parse_value(&mut self) -> Result<EdnValue<'a>, String> {
        if self.consume('"') {
            return self.parse_string().map(EdnValue::Text);
        }
        if self.consume(':') {
            return Ok(EdnValue::Keyword(self.take_word()));
        }

        let start = self.offset;
        let word = self.take_word();
        if word == "nil" {
            return Ok(EdnValue::Nil);
        }
        word.parse().map(EdnValue::Number).map_err(|_| {
            self.offset = start;
            "a value is nil, a number, a :keyword or a \"text\"".to_owned()
        })
    }

    /// Parses the rest of a string, after its opening quotation mark.
    fn parse_string(&mut self) -> Result<String, String> {
        let mut text = String::new();
        let mut characters = self.rest().char_indices();
        while let Some((index, character)) = characters.next() {
            match character {
                '"' => {
                    self.offset += index + 1;
                    return Ok(text);
                }
                '\\' => match characters.next() {
                    Some((_, 'n')) => text.push('\n'),
                    Some((_, 't')) => text.push('\t'),
                    Some((_, 'r')) => text.push('\r'),
                    Some((_, escaped @ ('"' | '\\'))) => text.push(escaped),
                    Some(_) | None => {
                        self.offset += index;
                        return Err(r#"after \ stands one of n t r " \"#.to_owned());
                    }
                },
                character => text.push(character),
            }
        }
        Err("the text does not end in this line".to_owned())
    }

    fn parse_line(&mut self) -> Result<PorcupineLine<'a>, String> {
        if !self.consume('{') {
            return Err(
                "each line is a map, as in `{:process 0, :type :invoke, :f :get, :key \"x\", :value nil}`"
                    .to_owned(),
            );
        }

        let mut line = PorcupineLine::default();
        while !self.consume('}') {
            if !self.consume(':') {
                return Err("a map has keys like :process, and ends with }".to_owned());
            }
            let start = self.offset;
            let key = self.take_word();
            let value = self.parse_value()?;
            line.set_field(key, value).inspect_err(|_| self.offset = start)?;
        }

        self.skip_space();
        if self.rest().is_empty() {
            Ok(line)
        } else {
            Err("nothing comes after the map in a line".to_owned())
        }
    }
}

/// Contents of a line.
#[derive(Debug, Default)]
struct PorcupineLine<'a> {
    process: Option<u64>,
    kind: Option<&'a str>,
    function: Option<&'a str>,
    key: Option<String>,
    value: Option<EdnValue<'a>>,
}

impl<'a> PorcupineLine<'a> {
    /// Stores a field of the map. Fails if it is unknown, has the wrong type, or is a duplicate.
    fn set_field(&mut self, key: &str, value: EdnValue<'a>) -> Result<(), String> {
        let is_duplicate = match (key, value) {
            ("process", EdnValue::Number(process)) => self.process.replace(process).is_some(),
            ("type", EdnValue::Keyword(kind)) => self.kind.replace(kind).is_some(),
            ("f", EdnValue::Keyword(function)) => self.function.replace(function).is_some(),
            ("key", EdnValue::Text(key)) => self.key.replace(key).is_some(),
            ("value", value @ (EdnValue::Nil | EdnValue::Text(_))) => self.value.replace(value).is_some(),
            (key, _) => {
                return Err(format!(
                    "`:{}` does not fit: there are a number as :process, a :type, an :f, a \"text\" as :key, and a \"text\" or nil as :value",
                    shorten_and_quote_if_needed(key)
                ));
            }
        };
        if is_duplicate {
            Err(format!(":{key} is given twice"))
        } else {
            Ok(())
        }
    }

    /// Returns the process, the function and the event.
    fn into_event(self) -> Result<(u64, &'static str, LogEventKind), String> {
        let missing_field = |name: &str| format!("the map has no :{name}");
        let process = self.process.ok_or_else(|| missing_field("process"))?;
        let kind = self.kind.ok_or_else(|| missing_field("type"))?;
        let key = self.key.ok_or_else(|| missing_field("key"))?;
        let function = match self.function.ok_or_else(|| missing_field("f"))? {
            "get" => "get",
            "put" => "put",
            "append" => "append",
            unknown => {
                return Err(format!(
                    "`:{}` is not a function; there are :get, :put and :append",
                    shorten_and_quote_if_needed(unknown)
                ));
            }
        };

        let value = match self.value {
            Some(EdnValue::Text(text)) => Some(text),
            Some(EdnValue::Nil | EdnValue::Number(_) | EdnValue::Keyword(_)) | None => None,
        };
        let require_text =
            |value: Option<String>| value.ok_or_else(|| format!("a :{function} has a \"text\" as :value"));

        let event = match kind {
            "invoke" => {
                let action = match function {
                    "get" => Action::Get,
                    "put" => Action::Set(require_text(value)?),
                    _append => Action::Append(require_text(value)?),
                };
                LogEventKind::Invoke(key, action)
            }
            "ok" => {
                let value = if function == "get" {
                    Some(require_text(value)?)
                } else {
                    None
                };
                LogEventKind::Ok(OperationEnd { function, key, value })
            }
            "fail" => LogEventKind::Fail(OperationEnd { function, key, value }),
            "info" => LogEventKind::Info(OperationEnd { function, key, value }),
            unknown => {
                return Err(format!(
                    "`:{}` is not a type; there are :invoke, :ok, :fail and :info",
                    shorten_and_quote_if_needed(unknown)
                ));
            }
        };
        Ok((process, function, event))
    }
}

pub(super) fn read(text: &str) -> Result<History, ReadError> {
    let mut builder = HistoryBuilder::new(Some(""));
    for (number, line) in (1..).zip(text.lines()) {
        if line.trim().is_empty() {
            continue;
        }
        let mut parser = PorcupineLineParser { line, offset: 0 };
        let event = parser.parse_line().and_then(PorcupineLine::into_event);
        let result =
            event.and_then(|(process, function, event)| builder.add_event(number, process, function, event));
        result.map_err(|problem| ReadError::At {
            line: usize::try_from(number).unwrap_or(usize::MAX),
            column: parser.line[..parser.offset].chars().count() + 1,
            problem,
        })?;
    }
    Ok(builder.finish())
}

/// True if each line has only the fields of this format. Jepsen's maps have others.
pub(super) fn matches_every_line(text: &str) -> bool {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    lines.all(|line| {
        let mut parser = PorcupineLineParser { line, offset: 0 };
        parser.parse_line().and_then(PorcupineLine::into_event).is_ok()
    })
}
