//! Parses one row of typed logs: a name, the entries, and the server's attributes.

use raft_consensus::types::NodeId;

use super::label::{ServerAttributeToken, is_attribute, is_letter_and_number, split_label};
use super::pieces::{self, is_number};
use crate::notation::scalar::{brief, neutralised};

/// Maximum length of a command, in characters.
const COMMAND_MAX: usize = 100;

/// A server and its log, as the user typed them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TypedLogRow {
    pub(super) name: Option<String>,
    pub(crate) entries: Vec<TypedLogEntry>,
    /// The current term, e.g. from `t4`.
    pub(crate) term: Option<u64>,
    /// The vote in that term. It can't be typed, but the logs can imply it.
    pub(crate) vote: Option<NodeId>,
    /// The commit index, e.g. from `c2`.
    pub(crate) commit: Option<u64>,
    pub(crate) is_leader: bool,
    pub(crate) is_down: bool,
    /// True if the log is `?`.
    pub(crate) is_unknown: bool,
    /// The first command that follows its term after a space, as in `1 add`. It may be a typo.
    pub(super) bare_command: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TypedLogEntry {
    pub(crate) term: u64,
    pub(crate) command: Option<String>,
}

/// The limits for parsing a row.
#[derive(Clone, Copy, Debug)]
pub(super) struct LogRowLimits {
    pub(super) max_term: u64,
    pub(super) max_entries: u64,
}

impl LogRowLimits {
    pub(super) const NONE: Self = Self {
        max_term: u32::MAX as u64,
        max_entries: u64::MAX,
    };
}

/// Why a row is invalid.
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
    /// Parses a row such as `S1: 1 1:add 2 t3 c2 leader`.
    pub(super) fn parse(text: &str, limits: LogRowLimits) -> Result<Self, LogRowParseError> {
        let (label, log) = split_label(text)?;
        if log.trim().is_empty() {
            return Err(LogRowParseError::Missing);
        }
        if has_bracketed_number_pairs(log) || has_joined_number_pairs(log) {
            return Err(LogRowParseError::Pairs);
        }

        let is_unknown = log.trim() == "?";
        let has_empty_list = log.replace(' ', "").contains("[]");
        let mut parser = LogRowParser {
            row: Self {
                name: label.name,
                is_unknown,
                ..Self::default()
            },
            limits,
            has_log_begun: has_empty_list,
            has_log_ended: false,
            allows_numeric_commands: has_numeric_commands(log),
        };

        if !is_unknown {
            let mut log = replace_assignment_arrows(log);
            if !pieces::has_balanced_brackets(&log) {
                log = pieces::replace_brackets_with_spaces(&log);
            }
            parser.parse_words(&log)?;
        }

        // The attributes in the label count as if they followed the log.
        parser.has_log_begun = true;
        parser.parse_words(&label.attributes.join(" "))?;

        let row = parser.row;
        if row.is_leader && row.is_down {
            return Err(LogRowParseError::CrashedLeader);
        }
        Ok(row)
    }

    /// Returns the term and the index of the last entry, or zeros for an empty log. The more
    /// up-to-date log has the greater pair (§5.4.1).
    pub(crate) fn last_term_and_index(&self) -> (u64, usize) {
        (self.last_term(), self.entries.len())
    }

    /// Returns the term of the last entry, or 0 for an empty log.
    pub(super) fn last_term(&self) -> u64 {
        self.entries.last().map_or(0, |entry| entry.term)
    }

    /// True if the row has only entries: no name, no attributes and no stray words.
    pub(super) fn has_only_entries(&self) -> bool {
        // A word after a term is probably a typo, unless every entry has a command.
        let has_all_commands = self.entries.iter().all(|entry| entry.command.is_some());
        if self.bare_command.is_some() && !has_all_commands {
            return false;
        }

        let row_with_only_entries = Self {
            entries: self.entries.clone(),
            bare_command: self.bare_command.clone(),
            ..Self::default()
        };
        *self == row_with_only_entries
    }
}

/// Builds a row word by word.
struct LogRowParser {
    row: TypedLogRow,
    limits: LogRowLimits,
    /// True after the first entry, or an explicitly empty log. The current term may then follow.
    has_log_begun: bool,
    /// True if no more entries may follow.
    has_log_ended: bool,
    /// True if `1:100` can only be a term and a command, not an index and a term.
    allows_numeric_commands: bool,
}

impl LogRowParser {
    /// Adds the entries and attributes in a text such as `1 2:add [3 x=1] term = 4` to the row.
    fn parse_words(&mut self, text: &str) -> Result<(), LogRowParseError> {
        let mut words = pieces::split_words(text).into_iter().filter(|word| *word != "=");
        while let Some(word) = words.next() {
            let looks_like_number =
                word.starts_with(|first: char| first.is_ascii_digit() || "+-".contains(first));

            if let Some(attribute) = ServerAttributeToken::parse(word) {
                self.apply_attribute(attribute, word, &mut words)?;
            } else if let Some((term, command)) = split_term_and_command(word) {
                self.push_entry(term)?;
                self.set_last_command(command)?;
            } else if let Some((term, command)) = split_numbers_at_colon(word) {
                if !self.allows_numeric_commands {
                    return Err(LogRowParseError::NumberAfterColon(brief(word)));
                }
                self.push_entry(term)?;
                self.set_last_command(command)?;
            } else if let Some(contents) = pieces::strip_brackets(word) {
                self.parse_words(contents)?;
            } else if !looks_like_number && self.can_accept_command() {
                // The `add` of `1 add`.
                self.set_last_command(word)?;
                self.row.bare_command.get_or_insert_with(|| brief(word));
            } else {
                self.parse_term_and_trailing_group(word)?;
            }
        }
        Ok(())
    }

    /// Stores an attribute, which was typed as `word`, in the row. If the attribute's number is a
    /// separate word, as in `term 4`, takes it from `remaining_words`.
    fn apply_attribute<'w>(
        &mut self,
        attribute: ServerAttributeToken<'w>,
        word: &str,
        remaining_words: &mut impl Iterator<Item = &'w str>,
    ) -> Result<(), LogRowParseError> {
        let mut parse_value = |digits: &'w str, max: u64| {
            let digits = if digits.is_empty() {
                remaining_words.next().unwrap_or_default()
            } else {
                digits
            };
            parse_number_in_range(digits, word, 0, max)
        };

        match attribute {
            ServerAttributeToken::EndOfLog => {
                self.has_log_begun = true;
                self.has_log_ended = true;
            }
            ServerAttributeToken::Down => self.row.is_down = true,
            ServerAttributeToken::Leader => self.row.is_leader = true,
            ServerAttributeToken::Follower | ServerAttributeToken::Filler => {}
            ServerAttributeToken::Term(digits) => {
                // The current term appears once, after the log.
                if self.row.term.is_some() || !self.has_log_begun {
                    return Err(LogRowParseError::Term(brief(word)));
                }
                self.row.term = Some(parse_value(digits, self.limits.max_term)?);
                self.has_log_ended = true;
            }
            ServerAttributeToken::Commit(digits) => {
                if self.row.commit.is_some() {
                    return Err(LogRowParseError::TwoCommits);
                }
                self.row.commit = Some(parse_value(digits, super::ENTRIES_MAX)?);
            }
        }
        Ok(())
    }

    /// True if the log is still open, and its last entry has no command yet.
    fn can_accept_command(&self) -> bool {
        let lacks_command = self
            .row
            .entries
            .last()
            .is_some_and(|entry| entry.command.is_none());
        !self.has_log_ended && lacks_command
    }

    /// Parses a term, and the brackets that can follow it without a space: `2` or `2(leader)`.
    fn parse_term_and_trailing_group(&mut self, word: &str) -> Result<(), LogRowParseError> {
        let (term, rest) = pieces::split_leading_digits(word);
        if term.is_empty() || !rest.starts_with(['(', '[', '{']) {
            return self.push_entry(word);
        }

        self.push_entry(term)?;
        self.parse_words(rest)
    }

    /// Parses a term, and appends an entry with that term and no command.
    fn push_entry(&mut self, term_text: &str) -> Result<(), LogRowParseError> {
        if self.has_log_ended {
            return Err(LogRowParseError::Gap(brief(term_text)));
        }
        if self.row.entries.len() as u64 >= self.limits.max_entries {
            return Err(LogRowParseError::TooLong);
        }

        let term = parse_number_in_range(term_text, term_text, 1, self.limits.max_term)?;
        self.row.entries.push(TypedLogEntry { term, command: None });
        self.has_log_begun = true;
        Ok(())
    }

    /// Sets the command of the last entry to `text` without its quotes. `""` means no command.
    fn set_last_command(&mut self, text: &str) -> Result<(), LogRowParseError> {
        let command = text.trim().trim_matches(['"', '\'', '“', '”']);
        if command.chars().count() > COMMAND_MAX {
            return Err(LogRowParseError::LongCommand);
        }

        let command = neutralised(command);
        let entry = self.row.entries.last_mut().expect("a command follows its term");
        entry.command = if command.is_empty() { None } else { Some(command) };
        Ok(())
    }
}

/// Parses a number from `min` to `max`. An error quotes `word`, e.g. `t999` for the digits `999`.
fn parse_number_in_range(digits: &str, word: &str, min: u64, max: u64) -> Result<u64, LogRowParseError> {
    match digits.parse() {
        Ok(number) if (min..=max).contains(&number) => Ok(number),
        Ok(_) | Err(_) => Err(LogRowParseError::Number(brief(word), min, max)),
    }
}

/// Returns the term and the command in `1:add`, `1(add)`, `(1, add)` or `(add, 1)`.
fn split_term_and_command(word: &str) -> Option<(&str, &str)> {
    let (term, command) = match split_entry_in_two(word)? {
        (first, second) if is_number(first) => (first, second),
        (first, second) if is_number(second) => (second, first),
        _ => return None,
    };

    // `[1 2]` and `[1 [2]]` are lists of terms.
    let first_command_word = *pieces::split_words(command).first()?;
    if pieces::starts_with_digit_or_bracket(first_command_word) {
        return None;
    }

    // `2(leader)` and `[1 t3]` contain attributes. But directly after a colon, `C1` is a command.
    if ServerAttributeToken::parse(first_command_word).is_some() {
        let follows_colon = word.ends_with(&format!(":{first_command_word}"));
        if !follows_colon || !is_letter_and_number(first_command_word) {
            return None;
        }
    }
    Some((term, command))
}

/// Splits `1:add`, `1(add)`, `(add, 1)` or `[1 add]` into its two parts, in their written order.
fn split_entry_in_two(word: &str) -> Option<(&str, &str)> {
    if let Some(contents) = pieces::strip_brackets(word) {
        // Prefer the comma, because the command in `(1, set x 3)` contains spaces.
        let mut parts = pieces::split_outside_brackets(contents, |character| character == ',');
        if parts.len() != 2 {
            parts = pieces::split_words(contents);
        }
        let [first, second] = parts[..] else { return None };
        return Some((first.trim(), second.trim()));
    }

    let (term, rest) = pieces::split_leading_digits(word);
    if term.is_empty() {
        return None;
    }
    let command = rest.strip_prefix(':').or_else(|| pieces::strip_brackets(rest))?;
    Some((term, command))
}

/// Returns the two numbers in `1:100`.
fn split_numbers_at_colon(word: &str) -> Option<(&str, &str)> {
    let (first, second) = word.split_once(':')?;
    (is_number(first) && is_number(second)).then_some((first, second))
}

/// True for `1:100 1:101`. A number before a colon repeats, so it is a term and not an index.
fn has_numeric_commands(log: &str) -> bool {
    let log = pieces::replace_brackets_with_spaces(log);
    let numbers_before_colons: Vec<&str> = pieces::split_words(&log)
        .into_iter()
        .filter_map(split_numbers_at_colon)
        .map(|(before_colon, _)| before_colon)
        .collect();
    numbers_before_colons.windows(2).any(|pair| pair[0] == pair[1])
}

/// Rewrites `x ← 3` and `x <- 3` as `x=3`, which the state machine understands. Any other arrow
/// only points at a remark, as in `1 2 <- leader`, and becomes a space.
fn replace_assignment_arrows(text: &str) -> String {
    let text = text.replace("<-", "←");
    let mut parts = text.split('←');
    let mut rewritten = parts.next().unwrap_or_default().to_owned();

    for after_arrow in parts {
        // A key starts with a letter, unlike a term.
        let before_arrow = rewritten.trim_end();
        let last_word_start = before_arrow.trim_end_matches(char::is_alphanumeric).len();
        let follows_key = before_arrow[last_word_start..].starts_with(char::is_alphabetic);
        let precedes_attribute = after_arrow.split_whitespace().next().is_some_and(is_attribute);

        if follows_key && !precedes_attribute {
            rewritten.truncate(before_arrow.len());
            rewritten.push('=');
            rewritten.push_str(after_arrow.trim_start());
        } else {
            rewritten.push(' ');
            rewritten.push_str(after_arrow);
        }
    }
    rewritten
}

/// True if a log's entries are written as pairs of numbers like `1(1) 2(1)` or `1,1 2,1`.
fn has_joined_number_pairs(log: &str) -> bool {
    let is_number_with_bracketed_number = |word: &str| {
        let (digits, rest) = pieces::split_leading_digits(word);
        !digits.is_empty() && pieces::strip_brackets(rest).is_some_and(is_number)
    };
    if pieces::split_words(log)
        .into_iter()
        .any(is_number_with_bracketed_number)
    {
        return true;
    }

    // A lone `1,1` is a list of terms, so it takes two such pairs.
    let is_comma_pair = |word: &str| {
        word.split_once(',')
            .is_some_and(|(first, second)| is_number(first) && is_number(second))
    };
    log.split_whitespace().filter(|word| is_comma_pair(word)).count() > 1
}

/// True if a log's entries are written as bracketed pairs of numbers, e.g. `(1,1) (2,1)`.
fn has_bracketed_number_pairs(log: &str) -> bool {
    // Two or more pairs count in any kind of bracket: `<1,1> <2,1>`.
    let groups = log.split(['(', '[', '{', '<']).skip(1);
    if groups.filter(|group| is_number_pair(group)).count() > 1 {
        return true;
    }

    // A lone `[1, 2]` may be a list of terms. One pair needs parentheses and a list: `[(1, 2)]`.
    log.contains('[') && log.split('(').skip(1).any(is_number_pair)
}

/// True if `group`, up to its closing bracket, is two numbers and an optional command.
fn is_number_pair(group: &str) -> bool {
    let contents = group.split([')', ']', '}', '>']).next().unwrap_or_default();
    let words: Vec<&str> = contents
        .split([',', ' '])
        .filter(|word| !word.is_empty())
        .collect();
    match words[..] {
        [first, second] => is_number(first) && is_number(second),
        [first, second, command] => is_number(first) && is_number(second) && !is_number(command),
        _ => false,
    }
}
