//! Matches the words of a line with the pattern of a synonym.

use raft_play_syntax::__private::is_same_name;
use raft_simulator::__private::MachineVtable;

use crate::language::arguments::{LEADER, number_of_node, server_number};

/// The commands that `set` can precede.
const SETTINGS: &str =
    "loss latency duplication reordering heartbeat timeout election-timeout speed seed theme";
/// The commands that take `on` or `off`.
const SWITCHES: &str = "prevote checkquorum lease gossip reroute autopromote manual figure-2";
/// The most words of a line that is compared. Two placeholders need a time that grows with its square.
const WORDS_MAX: usize = 64;
/// The most words of a phrase with hyphens.
const PHRASE_MAX: usize = 3;

/// A phrase that means one of our commands.
///
/// Its pattern consists of these parts. Capitals do not count in what the user types.
///
/// | part | matches |
/// |---|---|
/// | `stop\|halt` | one of these words |
/// | `shut-down` | `shut-down`, `shutdown` or `shut down` |
/// | `[the]` | this part, or nothing |
/// | `X`, `Y` | at least one word |
/// | `…` | any number of words |
/// | another name in capitals | what `fits` says |
#[derive(Clone, Copy, Debug)]
pub struct CommandSynonym {
    pattern: &'static str,
    target: SynonymTarget,
    /// True if another state machine could have a command that looks like this.
    needs_store: bool,
}

#[derive(Clone, Copy, Debug)]
enum SynonymTarget {
    /// Our line, with the placeholders of the pattern.
    Line(&'static str),
    /// The advice, with a line that the user can type.
    Unclear(&'static str),
}

/// The meaning of a line that matches a synonym.
pub(in crate::language) enum SynonymMatch {
    Line(String),
    Unclear(&'static str),
    OtherMachine,
}

/// Returns a synonym for one of our lines.
pub const fn means(pattern: &'static str, line: &'static str) -> CommandSynonym {
    CommandSynonym {
        pattern,
        target: SynonymTarget::Line(line),
        needs_store: false,
    }
}

/// Like [`means`], only for the key-value store.
pub(super) const fn of_store(pattern: &'static str, line: &'static str) -> CommandSynonym {
    means(pattern, line).in_store()
}

/// Returns a phrase that never runs, because it has several meanings or none.
pub const fn unclear(pattern: &'static str, advice: &'static str) -> CommandSynonym {
    CommandSynonym {
        pattern,
        target: SynonymTarget::Unclear(advice),
        needs_store: false,
    }
}

/// The placeholders of a pattern, each with the text that it has matched.
type PatternCaptures = Vec<(&'static str, String)>;

impl CommandSynonym {
    pub(super) const fn in_store(self) -> Self {
        Self {
            needs_store: true,
            ..self
        }
    }

    /// Returns the first word of our line.
    pub fn command(&self) -> Option<&'static str> {
        match self.target {
            SynonymTarget::Line(line) => line.split(' ').next(),
            SynonymTarget::Unclear(_) => None,
        }
    }

    /// Returns the words by which a search finds it: those of its first part that is a required word.
    pub fn keywords(&self) -> impl Iterator<Item = &'static str> + use<> {
        let mut parts = self.pattern.split(' ');
        let first = parts.find(|part| !part.starts_with('[') && !is_placeholder(part));
        first.into_iter().flat_map(|part| part.split('|'))
    }

    /// Returns the meaning of a line, or `None` if it does not match.
    pub(in crate::language) fn read(&self, words: &[&str], vtable: &MachineVtable) -> Option<SynonymMatch> {
        if words.len() > WORDS_MAX {
            return None;
        }
        let parts: Vec<&'static str> = self.pattern.split(' ').collect();
        let captures = captures(&parts, words)?;

        Some(match self.target {
            _ if self.needs_store && vtable.is_custom_machine() => SynonymMatch::OtherMachine,
            SynonymTarget::Unclear(advice) => SynonymMatch::Unclear(advice),
            SynonymTarget::Line(line) => SynonymMatch::Line(filled(line, &captures)),
        })
    }
}

fn is_placeholder(part: &str) -> bool {
    part == "…" || part.chars().all(|letter| letter.is_ascii_uppercase())
}

/// Matches all words. An earlier placeholder takes as few words as it can.
fn captures(parts: &[&'static str], words: &[&str]) -> Option<PatternCaptures> {
    let Some((first, later)) = parts.split_first() else {
        return words.is_empty().then(Vec::new);
    };
    let optional = first.strip_prefix('[').and_then(|part| part.strip_suffix(']'));
    let part = optional.unwrap_or(first);

    // `clock skew` is one phrase, although `clock` is one, too.
    let mut counts: Vec<usize> = (0..=words.len()).collect();
    if !is_placeholder(part) {
        counts.truncate(PHRASE_MAX + 1);
        counts.reverse();
    }

    for count in counts {
        let (taken, left) = words.split_at(count);
        if fits(part, taken)
            && let Some(mut captured) = captures(later, left)
        {
            captured.push((part, text_of(part, taken)));
            return Some(captured);
        }
    }
    optional.and_then(|_| captures(later, words))
}

/// True if a part of a pattern matches exactly these words.
fn fits(part: &str, words: &[&str]) -> bool {
    let is_among = |list: &str, word: &str| list.split(' ').any(|own| is_same_name(own, word));
    let is_number = |text: &str| text.starts_with(|first: char| first.is_ascii_digit());

    match (part, words) {
        ("…", _) | ("X" | "Y", [_, ..]) => true,
        ("WORD", [word]) => is_whole(word) && !word.contains('='),
        ("VALUE" | "OLD", [word]) => is_whole(word) && *word != "=",
        // `del 17` and `del 1>3` deliver a message.
        ("KEY", [word]) => is_whole(word) && word.parse::<u64>().is_err() && !word.contains(['>', '→', '=']),
        ("ASSIGNMENT", [word]) => is_whole(word) && word.find('=').is_some_and(|place| place > 0),
        ("SERVER" | "RECEIVER", [word]) => server_number(word).is_some() || word.eq_ignore_ascii_case(LEADER),
        ("SERVER" | "RECEIVER", [noun, number]) => {
            is_among("node server", noun) && server_number(number).is_some()
        }
        ("LINK", [word]) => {
            let ends = word.split_once('-');
            word.contains(['>', '→']) || ends.is_some_and(|(from, _)| server_number(from).is_some())
        }
        ("NAMED", _) => fits("SERVER", words) && !fits("NUMBER", words),
        ("ID", [word]) => server_number(word).is_some(),
        ("NUMBER", [word]) => word.parse::<u64>().is_ok(),
        ("SHARE", [word]) => is_number(word) && word.ends_with('%'),
        ("TIME", [word]) => is_number(word) && word.ends_with('s'),
        ("TIME", [number, unit]) => is_number(number) && is_among("s ms", unit),
        ("SETTING", [word]) => is_among(SETTINGS, word),
        ("SWITCH", [word]) => is_among(SWITCHES, word),
        _ if is_placeholder(part) => false,
        _ => part.split('|').any(|phrase| is_phrase(phrase, words)),
    }
}

/// True if the words are a phrase, in which each hyphen can be a space or nothing.
fn is_phrase(phrase: &str, words: &[&str]) -> bool {
    match words {
        [] => false,
        // `-9` is not `9`.
        [word] if phrase.starts_with('-') => phrase == *word,
        [word] => is_same_name(phrase, word),
        [..] => words.join("-").eq_ignore_ascii_case(phrase),
    }
}

/// False for a part of a quotation that has several words.
fn is_whole(word: &str) -> bool {
    let word = unquoted(word);
    !word.is_empty() && !word.starts_with(['"', '\'']) && !word.ends_with(['"', '\''])
}

fn unquoted(word: &str) -> &str {
    let within = |mark: char| word.strip_prefix(mark)?.strip_suffix(mark);
    within('"').or_else(|| within('\'')).unwrap_or(word)
}

/// Returns the text that replaces a placeholder in our line.
fn text_of(part: &str, words: &[&str]) -> String {
    match (part, words) {
        ("WORD" | "VALUE" | "OLD" | "KEY" | "ASSIGNMENT", [word]) => unquoted(word).to_owned(),
        // Before a user's text, only these two forms mean a server.
        ("RECEIVER", [word]) if number_of_node(word).is_some() => (*word).to_owned(),
        ("RECEIVER", [.., word]) => {
            server_number(word).map_or_else(|| LEADER.to_owned(), |id| id.to_string())
        }
        _ => words.join(" "),
    }
}

/// Replaces the placeholders of our line.
fn filled(line: &str, captures: &PatternCaptures) -> String {
    let fill = |piece: &str| {
        let part = piece.trim_end_matches([' ', '=']);
        let found = captures
            .iter()
            .find(|(own, _)| *own == part && is_placeholder(part));
        found.map_or_else(
            || piece.to_owned(),
            |(_, text)| format!("{text}{}", &piece[part.len()..]),
        )
    };
    line.split_inclusive([' ', '=']).map(fill).collect()
}
