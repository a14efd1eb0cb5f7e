//! Matches a typed line against the pattern of a synonym, and rewrites it as a standard command.

use raft_play_syntax::spelling::is_same_name;
use raft_simulator::playground::MachineVtable;

use crate::language::arguments::{LEADER, parse_node_id, parse_server_word};
use crate::notation::typed_time::parse_unit_word;

/// The commands that `set` can precede.
const SETTINGS: &str =
    "loss latency duplication reordering heartbeat timeout election-timeout speed seed theme";
/// The commands that take `on` or `off`.
const SWITCHES: &str = "prevote checkquorum lease gossip reroute autopromote manual figure-2";
/// The most words of a line that is compared. Two placeholders need a time that grows with its square.
const WORDS_MAX: usize = 64;
/// The most words of a phrase with hyphens.
const PHRASE_MAX: usize = 3;

/// An alternative phrase for a command, e.g. `make X leader` for `transfer X`.
///
/// Its pattern consists of the following parts, separated by spaces. Matching ignores case.
///
/// | part | matches |
/// |---|---|
/// | `stop\|halt` | one of these words |
/// | `shut-down` | `shut-down`, `shutdown` or `shut down` |
/// | `[the]` | this part, or nothing |
/// | `X`, `Y` | at least one word |
/// | `…` | any number of words |
/// | another name in capitals | a kind of argument, as defined in `matches_placeholder` |
#[derive(Clone, Copy, Debug)]
pub struct CommandSynonym {
    pattern: &'static str,
    target: SynonymTarget,
    /// True if the synonym is only for the key-value store, because a custom state machine could
    /// have a command that looks the same.
    needs_store: bool,
}

#[derive(Clone, Copy, Debug)]
enum SynonymTarget {
    /// A template for the standard command, with the placeholders of the pattern.
    Line(&'static str),
    /// Advice that names commands which the user can type instead.
    Unclear(&'static str),
}

/// The meaning of a line that matches a synonym.
pub(in crate::language) enum SynonymMatch {
    /// The line, rewritten as a standard command.
    Line(String),
    /// Advice for a phrase that has several meanings or none.
    Unclear(&'static str),
    /// The synonym is for the key-value store, but the cluster runs a custom state machine.
    OtherMachine,
}

/// Creates a synonym that rewrites lines which match `pattern` as `template`.
pub const fn means(pattern: &'static str, template: &'static str) -> CommandSynonym {
    CommandSynonym {
        pattern,
        target: SynonymTarget::Line(template),
        needs_store: false,
    }
}

/// Like [`means`], but the synonym applies only if the state machine is the key-value store.
pub(super) const fn store_synonym(pattern: &'static str, template: &'static str) -> CommandSynonym {
    means(pattern, template).for_store_only()
}

/// Creates a phrase that has several meanings or none. It runs no command, and shows `advice`.
pub const fn unclear_phrase(pattern: &'static str, advice: &'static str) -> CommandSynonym {
    CommandSynonym {
        pattern,
        target: SynonymTarget::Unclear(advice),
        needs_store: false,
    }
}

/// The parts of a pattern, each with the text that it has matched.
type PatternCaptures = Vec<(&'static str, String)>;

impl CommandSynonym {
    /// Restricts the synonym to clusters whose state machine is the key-value store.
    pub(super) const fn for_store_only(self) -> Self {
        Self {
            needs_store: true,
            ..self
        }
    }

    /// Returns the name of the synonym's command, or `None` if it is unclear.
    pub fn command_name(&self) -> Option<&'static str> {
        match self.target {
            SynonymTarget::Line(template) => template.split(' ').next(),
            SynonymTarget::Unclear(_) => None,
        }
    }

    /// Returns the advice of an unclear phrase.
    pub(in crate::language) const fn advice(&self) -> Option<&'static str> {
        match self.target {
            SynonymTarget::Line(_) => None,
            SynonymTarget::Unclear(advice) => Some(advice),
        }
    }

    /// Returns the words by which a search finds the synonym, e.g. `make` and `set` for the pattern
    /// `make|set X [the] leader`. They come from the first part that is a required literal.
    pub fn keywords(&self) -> impl Iterator<Item = &'static str> + use<> {
        let is_required_literal = |part: &&str| !part.starts_with('[') && !is_placeholder(part);
        let first_literal = self.pattern.split(' ').find(is_required_literal);
        first_literal.into_iter().flat_map(|part| part.split('|'))
    }

    /// Returns the meaning of the line with these words, or `None` if the pattern does not match.
    pub(in crate::language) fn match_line(
        &self,
        words: &[&str],
        vtable: &MachineVtable,
    ) -> Option<SynonymMatch> {
        if words.len() > WORDS_MAX {
            return None;
        }
        let parts: Vec<&'static str> = self.pattern.split(' ').collect();
        let captures = match_pattern(&parts, words)?;

        if self.needs_store && vtable.is_custom_machine() {
            return Some(SynonymMatch::OtherMachine);
        }
        Some(match self.target {
            SynonymTarget::Unclear(advice) => SynonymMatch::Unclear(advice),
            SynonymTarget::Line(template) => SynonymMatch::Line(fill_template(template, &captures)),
        })
    }
}

/// True for `…` and for a name in capitals, such as `SERVER`.
fn is_placeholder(part: &str) -> bool {
    part == "…" || part.chars().all(|character| character.is_ascii_uppercase())
}

/// Matches the parts of a pattern against all of `words`, with backtracking. Returns the text that
/// each part has matched, or `None` if the pattern does not match.
fn match_pattern(parts: &[&'static str], words: &[&str]) -> Option<PatternCaptures> {
    let Some((first_part, remaining_parts)) = parts.split_first() else {
        // The pattern has ended, so no words may be left.
        return if words.is_empty() { Some(Vec::new()) } else { None };
    };
    let without_brackets = first_part
        .strip_prefix('[')
        .and_then(|part| part.strip_suffix(']'));
    let is_optional = without_brackets.is_some();
    let part = without_brackets.unwrap_or(first_part);

    // A placeholder takes as few words as possible. A literal takes as many as possible, so that
    // `clock skew` matches as one phrase although `clock` alone matches too.
    let word_counts: Vec<usize> = if is_placeholder(part) {
        (0..=words.len()).collect()
    } else {
        (0..=words.len().min(PHRASE_MAX)).rev().collect()
    };

    for word_count in word_counts {
        let (part_words, remaining_words) = words.split_at(word_count);
        if matches_part(part, part_words)
            && let Some(mut captures) = match_pattern(remaining_parts, remaining_words)
        {
            captures.push((part, format_capture(part, part_words)));
            return Some(captures);
        }
    }

    // Try again without this part, if the pattern allows that.
    if is_optional {
        match_pattern(remaining_parts, words)
    } else {
        None
    }
}

/// True if one part of a pattern, e.g. `stop|halt` or `SERVER`, matches exactly these words.
fn matches_part(part: &str, words: &[&str]) -> bool {
    if is_placeholder(part) {
        matches_placeholder(part, words)
    } else {
        part.split('|').any(|phrase| matches_phrase(phrase, words))
    }
}

/// True if the words are the kind of argument that a placeholder accepts, e.g. `node 2` for
/// `SERVER`.
fn matches_placeholder(placeholder: &str, words: &[&str]) -> bool {
    let is_in_list = |list: &str, word: &str| list.split(' ').any(|name| is_same_name(name, word));
    let starts_with_digit = |word: &str| word.starts_with(|first: char| first.is_ascii_digit());

    match (placeholder, words) {
        ("…", _) | ("X" | "Y", [_, ..]) => true,

        // Keys and values.
        ("WORD", [word]) => is_complete_word(word) && !word.contains('='),
        ("VALUE" | "OLD", [word]) => is_complete_word(word) && *word != "=",
        ("KEY", [word]) => {
            // `del 17` and `del 1>3` deliver a message, so a number or a link is not a key.
            let is_number = word.parse::<u64>().is_ok();
            is_complete_word(word) && !is_number && !word.contains(['>', '→', '='])
        }
        ("ASSIGNMENT", [word]) => is_complete_word(word) && word.find('=').is_some_and(|index| index > 0),

        // Servers and links. `NAMED` is a server that is not given as a bare number.
        ("SERVER" | "RECEIVER", [word]) => {
            parse_server_word(word).is_some() || word.eq_ignore_ascii_case(LEADER)
        }
        ("SERVER" | "RECEIVER", [noun, number]) => {
            is_in_list("node server", noun) && parse_server_word(number).is_some()
        }
        ("NAMED", _) => matches_placeholder("SERVER", words) && !matches_placeholder("NUMBER", words),
        ("ID", [word]) => parse_server_word(word).is_some(),
        ("LINK", [word]) => {
            let is_one_way = word.contains(['>', '→']);
            is_one_way
                || word
                    .split_once('-')
                    .is_some_and(|(from, _)| parse_server_word(from).is_some())
        }

        // Amounts and settings.
        ("NUMBER", [word]) => word.parse::<u64>().is_ok(),
        ("SHARE", [word]) => starts_with_digit(word) && word.ends_with('%'),
        ("TIME", [word]) => {
            let unit = word.trim_start_matches(|character: char| !character.is_alphabetic());
            starts_with_digit(word) && (word.ends_with('s') || parse_unit_word(unit).is_some())
        }
        ("TIME", [number, unit]) => starts_with_digit(number) && parse_unit_word(unit).is_some(),
        ("SETTING", [word]) => is_in_list(SETTINGS, word),
        ("SWITCH", [word]) => is_in_list(SWITCHES, word),

        _ => false,
    }
}

/// True if the words spell a phrase. `shut-down` also matches `shut down` and `shutdown`.
fn matches_phrase(phrase: &str, words: &[&str]) -> bool {
    match words {
        [] => false,
        // A leading hyphen is significant: `-9` must not match `9`.
        [word] if phrase.starts_with('-') => phrase == *word,
        [word] => is_same_name(phrase, word),
        [..] => words.join("-").eq_ignore_ascii_case(phrase),
    }
}

/// True for `a` and `"a"`. False for `""`, and for `"a` or `b"`, which are only a part of `"a b"`.
fn is_complete_word(word: &str) -> bool {
    let word = strip_quotes(word);
    !word.is_empty() && !word.starts_with(['"', '\'']) && !word.ends_with(['"', '\''])
}

/// Removes a matching pair of double or single quotes around a word.
fn strip_quotes(word: &str) -> &str {
    let strip_pair = |quote: char| word.strip_prefix(quote)?.strip_suffix(quote);
    strip_pair('"').or_else(|| strip_pair('\'')).unwrap_or(word)
}

/// Returns the text that replaces a placeholder in the template, e.g. `S2` if `RECEIVER` has
/// matched `node 2`.
fn format_capture(placeholder: &str, words: &[&str]) -> String {
    match (placeholder, words) {
        ("WORD" | "VALUE" | "OLD" | "KEY" | "ASSIGNMENT", [word]) => strip_quotes(word).to_owned(),

        // In front of a request's payload, the parser accepts `2` and `S2`, but not `n2` or
        // `node 2`. Convert those forms.
        ("RECEIVER", [word]) if parse_node_id(word).is_some() => (*word).to_owned(),
        ("RECEIVER", [.., last_word]) => match parse_server_word(last_word) {
            Some(id) => id.to_string(),
            None => LEADER.to_owned(),
        },

        _ => words.join(" "),
    }
}

/// Replaces the placeholders in a template, e.g. turns `propose WORD=VALUE` into `propose x=1`.
fn fill_template(template: &str, captures: &PatternCaptures) -> String {
    const SEPARATORS: [char; 2] = [' ', '='];

    let mut line = String::new();
    for word_and_separator in template.split_inclusive(SEPARATORS) {
        let word = word_and_separator.trim_end_matches(SEPARATORS);
        let separator = &word_and_separator[word.len()..];

        let capture = captures.iter().find(|(part, _)| *part == word);
        match capture {
            Some((_, captured_text)) if is_placeholder(word) => line.push_str(captured_text),
            _ => line.push_str(word),
        }
        line.push_str(separator);
    }
    line
}
