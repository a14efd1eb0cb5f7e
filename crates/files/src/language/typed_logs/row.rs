//! One row of a board: a name, the entries, and words about the server.

use super::label::{ServerAttributeToken, is_attribute, is_numbered_letter, labelled};
use super::pieces::{self, is_number};
use crate::notation::scalar::{brief, neutralised};

/// Maximum length of a command, in characters.
const COMMAND_MAX: usize = 100;

/// A server as it was written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TypedLogRow {
    pub(super) name: Option<String>,
    pub(crate) entries: Vec<TypedLogEntry>,
    pub(crate) term: Option<u64>,
    pub(crate) commit: Option<u64>,
    pub(crate) leads: bool,
    pub(crate) is_down: bool,
    /// True for `?`.
    pub(crate) is_unknown: bool,
    /// The first command that only a space joins to its term.
    pub(super) bare_command: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TypedLogEntry {
    pub(crate) term: u64,
    pub(crate) command: Option<String>,
}

/// The highest term, and the maximum number of entries.
#[derive(Clone, Copy, Debug)]
pub(super) struct LogRowLimits {
    pub(super) term: u64,
    pub(super) entries: u64,
}

impl LogRowLimits {
    pub(super) const NONE: Self = Self {
        term: u32::MAX as u64,
        entries: u64::MAX,
    };
}

/// Why a row describes no server.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum LogRowParseError {
    #[error("its log is missing")]
    Missing,
    #[error("pairs such as (1,1) can mean index and term, or term and index. Write only the terms")]
    Pairs,
    #[error("`{0}` can mean index and term. Write only the term, or quote the command, as in 1:\"100\"")]
    NumberAfterColon(String),
    #[error(
        "`{0}` is an index and a term, but the indices must count up from the same one in all logs. If it has a command, quote that, as in 1:\"t2\""
    )]
    MisplacedIndex(String),
    #[error("`{0}` has no index, but other entries have one. Write all entries alike")]
    MissingIndex(String),
    #[error("`{0}` is not a name. Write one word, as in `A: 1 1 2`")]
    Name(String),
    #[error("`{0}` must be a number from {1} to {2}")]
    Number(String, u64, u64),
    #[error("`{0}` must be a number from 1 to {most}. If it is a command, join it to its term: 1:{0}", most = super::TERM_MAX)]
    LoneCommand(String),
    #[error("a command has up to {COMMAND_MAX} characters")]
    LongCommand,
    #[error("`{0}` is a current term. It follows the log once. Write entries without t")]
    Term(String),
    #[error("it has two commit indices. If these are commands, join each to its term: 1:C1")]
    TwoCommits,
    #[error("`{0}` stands after the end of the log. A log has no gaps")]
    Gap(String),
    #[error("a typed log has up to {} entries", super::ENTRIES_MAX)]
    TooLong,
    #[error("a crashed server does not lead. Write only `down`")]
    CrashedLeader,
}

impl TypedLogRow {
    pub(super) fn read(text: &str, limits: LogRowLimits) -> Result<Self, LogRowParseError> {
        let (label, log) = labelled(text)?;
        if log.trim().is_empty() {
            return Err(LogRowParseError::Missing);
        }
        if has_pairs(log) || has_joined_pairs(log) {
            return Err(LogRowParseError::Pairs);
        }

        let mut reader = LogRowParser {
            row: Self {
                name: label.name,
                is_unknown: log.trim() == "?",
                ..Self::default()
            },
            limits,
            has_ended: false,
            has_begun: log.replace(' ', "").contains("[]"),
            has_numbers_as_commands: has_numbers_as_commands(log),
        };
        if !reader.row.is_unknown {
            let log = with_equals_for_arrows(log);
            if pieces::has_sound_brackets(&log) {
                reader.read(&log)?;
            } else {
                reader.read(&pieces::without_brackets(&log))?;
            }
        }
        reader.has_begun = true;
        reader.read(&label.attributes.join(" "))?;

        let row = reader.row;
        if row.leads && row.is_down {
            return Err(LogRowParseError::CrashedLeader);
        }
        Ok(row)
    }

    /// Returns the term and the index of the last entry. They compare as in §5.4.1.
    pub(crate) fn last(&self) -> (u64, usize) {
        (
            self.entries.last().map_or(0, |entry| entry.term),
            self.entries.len(),
        )
    }

    /// True if the row says nothing about its server.
    pub(super) fn is_only_a_log(&self) -> bool {
        let has_each_command = self.entries.iter().all(|entry| entry.command.is_some());
        let log = Self {
            entries: self.entries.clone(),
            bare_command: self.bare_command.clone().filter(|_| has_each_command),
            ..Self::default()
        };
        *self == log
    }
}

/// A row, as far as it has been read.
struct LogRowParser {
    row: TypedLogRow,
    limits: LogRowLimits,
    /// True if no more entries may follow.
    has_ended: bool,
    /// True if the log was written, even if it is empty.
    has_begun: bool,
    /// True if `1:100` can only be a term and a command.
    has_numbers_as_commands: bool,
}

impl LogRowParser {
    fn read(&mut self, text: &str) -> Result<(), LogRowParseError> {
        let mut words = pieces::words(text).into_iter().filter(|word| *word != "=");
        while let Some(word) = words.next() {
            if let Some(attribute) = ServerAttributeToken::of(word) {
                self.note(attribute, word, &mut words)?;
            } else if let Some((term, command)) = joined_entry(word) {
                self.push(term)?;
                self.add_command(command)?;
            } else if let Some((term, command)) = joined_numbers(word) {
                if !self.has_numbers_as_commands {
                    return Err(LogRowParseError::NumberAfterColon(brief(word)));
                }
                self.push(term)?;
                self.add_command(command)?;
            } else if let Some(inner) = pieces::inside(word) {
                self.read(inner)?;
            } else if word.starts_with(|first: char| first.is_ascii_digit() || "+-".contains(first))
                || !self.awaits_command()
            {
                self.push_or_split(word)?;
            } else {
                self.add_command(word)?;
                self.row.bare_command.get_or_insert_with(|| brief(word));
            }
        }
        Ok(())
    }

    fn note<'w>(
        &mut self,
        attribute: ServerAttributeToken<'w>,
        word: &str,
        rest: &mut impl Iterator<Item = &'w str>,
    ) -> Result<(), LogRowParseError> {
        let mut value = |digits: &'w str, most: u64| {
            let digits = if digits.is_empty() {
                rest.next().unwrap_or_default()
            } else {
                digits
            };
            number(digits, word, 0, most)
        };

        match attribute {
            ServerAttributeToken::End => (self.has_ended, self.has_begun) = (true, true),
            ServerAttributeToken::Down => self.row.is_down = true,
            ServerAttributeToken::Leader => self.row.leads = true,
            ServerAttributeToken::Follower | ServerAttributeToken::Filler => {}
            ServerAttributeToken::Term(_) if self.row.term.is_some() || !self.has_begun => {
                return Err(LogRowParseError::Term(brief(word)));
            }
            ServerAttributeToken::Term(digits) => {
                (self.row.term, self.has_ended) = (Some(value(digits, self.limits.term)?), true);
            }
            ServerAttributeToken::Commit(_) if self.row.commit.is_some() => {
                return Err(LogRowParseError::TwoCommits);
            }
            ServerAttributeToken::Commit(digits) => {
                self.row.commit = Some(value(digits, super::ENTRIES_MAX)?);
            }
        }
        Ok(())
    }

    fn awaits_command(&self) -> bool {
        !self.has_ended
            && self
                .row
                .entries
                .last()
                .is_some_and(|entry| entry.command.is_none())
    }

    /// Reads a term. A bracket can follow it without a space, as in `2(leader)`.
    fn push_or_split(&mut self, word: &str) -> Result<(), LogRowParseError> {
        match word.find(['(', '[', '{']).filter(|at| is_number(&word[..*at])) {
            Some(at) => {
                self.push(&word[..at])?;
                self.read(&word[at..])
            }
            None => self.push(word),
        }
    }

    fn push(&mut self, word: &str) -> Result<(), LogRowParseError> {
        if self.has_ended {
            return Err(LogRowParseError::Gap(brief(word)));
        }
        if self.row.entries.len() as u64 >= self.limits.entries {
            return Err(LogRowParseError::TooLong);
        }

        let term = number(word, word, 1, self.limits.term)?;
        self.row.entries.push(TypedLogEntry { term, command: None });
        self.has_begun = true;
        Ok(())
    }

    fn add_command(&mut self, text: &str) -> Result<(), LogRowParseError> {
        let command = text.trim().trim_matches(['"', '\'', '“', '”']);
        if command.chars().count() > COMMAND_MAX {
            return Err(LogRowParseError::LongCommand);
        }

        let entry = self.row.entries.last_mut().expect("a command follows its term");
        entry.command = Some(neutralised(command)).filter(|command| !command.is_empty());
        Ok(())
    }
}

fn number(digits: &str, word: &str, least: u64, most: u64) -> Result<u64, LogRowParseError> {
    let number = digits
        .parse()
        .ok()
        .filter(|number| (least..=most).contains(number));
    number.ok_or_else(|| LogRowParseError::Number(brief(word), least, most))
}

/// Returns the term and the command in `1:add`, `1(add)`, `(1, add)` or `(add, 1)`.
fn joined_entry(word: &str) -> Option<(&str, &str)> {
    let (one, other) = if let Some(inner) = pieces::inside(word) {
        let parts = match pieces::split(inner, |sign| sign == ',') {
            parts if parts.len() == 2 => parts,
            _ => pieces::words(inner),
        };
        let [one, other] = parts[..] else { return None };
        (one.trim(), other.trim())
    } else {
        let digits = word.len() - word.trim_start_matches(|sign: char| sign.is_ascii_digit()).len();
        let (term, rest) = word.split_at(digits);
        let command = rest.strip_prefix(':').or_else(|| pieces::inside(rest));
        (term, command.filter(|_| digits > 0)?)
    };

    let (term, command) = if is_number(one) {
        (one, other)
    } else {
        (other, one)
    };
    let first = *pieces::words(command).first()?;
    let is_command = !first.starts_with(|sign: char| sign.is_ascii_digit() || "([{".contains(sign))
        && (ServerAttributeToken::of(first).is_none()
            || word.ends_with(&format!(":{first}")) && is_numbered_letter(first));
    (is_number(term) && is_command).then_some((term, command))
}

/// Returns the two numbers in `1:100`.
fn joined_numbers(word: &str) -> Option<(&str, &str)> {
    let pair = word.split_once(':');
    pair.filter(|(one, other)| is_number(one) && is_number(other))
}

/// True for `1:100 1:101`. The numbers before the colons repeat, so they are no indices.
fn has_numbers_as_commands(log: &str) -> bool {
    let plain = pieces::without_brackets(log);
    let pairs: Vec<_> = pieces::words(&plain)
        .into_iter()
        .filter_map(joined_numbers)
        .collect();
    pairs.windows(2).any(|two| two[0].0 == two[1].0)
}

/// Writes `x ← 3` as the state machine reads it: `x=3`. An arrow after a term only points at a remark.
fn with_equals_for_arrows(text: &str) -> String {
    let text = text.replace("<-", "←");
    let mut parts = text.split('←');
    let mut written = parts.next().unwrap_or_default().to_owned();

    for part in parts {
        let mut last_word = written
            .trim_end()
            .chars()
            .rev()
            .take_while(|sign| sign.is_alphanumeric());
        let follows_key = last_word.by_ref().last().is_some_and(char::is_alphabetic);
        let is_remark = part.split_whitespace().next().is_some_and(is_attribute);
        if follows_key && !is_remark {
            written.truncate(written.trim_end().len());
            written.extend(["=", part.trim_start()]);
        } else {
            written.extend([" ", part]);
        }
    }
    written
}

/// True for `1(1) 2(1)` and `1,1 2,1`. Without spaces between them, `1,1` is a list of terms.
fn has_joined_pairs(text: &str) -> bool {
    let is_pair = |one, other| is_number(one) && is_number(other);
    let has_bracket = |word: &str| {
        let (one, rest) = word.split_at(word.find(['(', '[', '{']).unwrap_or(0));
        pieces::inside(rest).is_some_and(|other| is_number(one) && is_number(other))
    };
    let has_comma = |word| str::split_once(word, ',').is_some_and(|(one, other)| is_pair(one, other));

    pieces::words(text).into_iter().any(has_bracket)
        || text.split_whitespace().filter(|word| has_comma(word)).count() > 1
}

/// True if a log has its entries as pairs of numbers in brackets, with or without a command.
fn has_pairs(text: &str) -> bool {
    let groups = text.split(['(', '[', '{', '<']).skip(1);
    let is_pair = |group: &&str| {
        let inner = group.split([')', ']', '}', '>']).next().unwrap_or_default();
        let words = inner.split([',', ' ']).filter(|word| !word.is_empty());
        matches!(
            words.map(is_number).collect::<Vec<_>>()[..],
            [true, true] | [true, true, false]
        )
    };
    groups.filter(is_pair).count() > 1
        || text.split('(').skip(1).any(|group| is_pair(&group)) && text.contains('[')
}
