//! The story filter. It can select lines by server, by kind and by text.

use raft_consensus::types::NodeId;
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{Mark, StoryLine};

/// A filter for lines of the story. A line must match all parts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Filter {
    text: String,
    terms: Vec<StoryFilterCondition>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum StoryFilterCondition {
    /// Lines about this server.
    Node(NodeId),
    /// Lines with this mark on the timeline, or with the name of the mark in their text.
    Kind(Mark, &'static str),
    /// Lines that contain this text.
    Text(String),
}

/// The marks that a filter can name.
const KINDS: [(&str, Mark); 6] = [
    ("election", Mark::Election),
    ("leader", Mark::Leader),
    ("commit", Mark::Commit),
    ("cut", Mark::Cut),
    ("crash", Mark::Crash),
    ("violation", Mark::Violation),
];

impl Filter {
    /// Parses a filter. Returns `None` if the text is empty, because all lines are shown then.
    pub fn new(text: &str) -> Option<Self> {
        let terms: Vec<StoryFilterCondition> = text.split_whitespace().map(part).collect();
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        (!terms.is_empty()).then_some(Self { text, terms })
    }

    /// Lets the words of the filter name servers. A name wins over a usual one, as `S1` after `S0`.
    pub(super) fn with_names(mut self, names: &ServerNames) -> Self {
        // The short form of a name such as Tom must not capture the word `to`.
        let short = names.shortened();
        let by_short = |word: &str| short.all().find(|(_, name)| *name == word).map(|(id, _)| id);
        let server = |word: &str| names.find(word).or_else(|| by_short(word));

        let words = self.text.split_whitespace();
        self.terms = words
            .map(|word| server(word).map_or_else(|| part(word), StoryFilterCondition::Node))
            .collect();
        self
    }

    /// Returns the text of the filter.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns true if the line matches all parts of the filter.
    pub fn shows(&self, line: &StoryLine) -> bool {
        self.terms.iter().all(|term| match term {
            StoryFilterCondition::Node(id) => line.node == Some(*id),
            StoryFilterCondition::Kind(mark, name) => line.mark == Some(*mark) || says(line, name),
            StoryFilterCondition::Text(text) => says(line, text),
        })
    }
}

fn part(word: &str) -> StoryFilterCondition {
    let number = word
        .strip_prefix(['S', 's'])
        .and_then(|number| number.parse().ok());
    if let Some(number) = number {
        return StoryFilterCondition::Node(NodeId::new(number));
    }
    let mut kinds = KINDS.iter();
    match kinds.find(|(name, _)| name.eq_ignore_ascii_case(word)) {
        Some((name, mark)) => StoryFilterCondition::Kind(*mark, name),
        None => StoryFilterCondition::Text(word.to_owned()),
    }
}

/// Returns true if the line contains the text, in any case. Must not allocate, because it runs for
/// each line of the story.
fn says(line: &StoryLine, wanted: &str) -> bool {
    stands_in(&line.long, wanted.as_bytes()) || stands_in(&line.short, wanted.as_bytes())
}

/// Returns true if `text` contains `wanted`, in any case. Searches for the first letter, which
/// rules out most positions.
fn stands_in(text: &str, wanted: &[u8]) -> bool {
    let Some(first) = wanted.first() else {
        return true;
    };
    let (small, large) = (first.to_ascii_lowercase(), first.to_ascii_uppercase());
    let mut rest = text.as_bytes();
    while let Some(at) = rest.iter().position(|byte| *byte == small || *byte == large) {
        let place = rest.get(at..at + wanted.len());
        match place {
            Some(place) if place.eq_ignore_ascii_case(wanted) => return true,
            Some(_) => rest = &rest[at + 1..],
            None => return false,
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::fixture::story_line;

    fn shows(filter: &str, line: &StoryLine) -> bool {
        Filter::new(filter).is_none_or(|filter| filter.shows(line))
    }

    #[test]
    fn all_words_must_be_true_of_a_line() {
        let line = StoryLine {
            node: Some(NodeId::new(3)),
            mark: Some(Mark::Leader),
            ..story_line(7, "S3 leads term 4: votes S3 S4")
        };
        for shown in ["", "  ", "S3", "s3 Leader", "VOTES", "s3 term 4", "leads"] {
            assert!(shows(shown, &line), "`{shown}`");
        }
        for hidden in ["S4", "commit", "s3 crash", "votes S9", "S3 nothing"] {
            assert!(!shows(hidden, &line), "`{hidden}`");
        }
    }

    #[test]
    fn a_name_finds_the_lines_of_its_server() {
        let line = StoryLine {
            node: Some(NodeId::new(2)),
            ..story_line(7, "it votes for Ann")
        };
        let finds = |word: &str, names: [&str; 2]| {
            let names: ServerNames = names.into_iter().map(|name| Some(name.to_owned())).collect();
            Filter::new(word).unwrap().with_names(&names).shows(&line)
        };
        assert!(finds("bob", ["Ann", "Bob"]));
        assert!(finds("S2", ["Ann", "Bob"]));
        assert!(finds("Ev", ["Ann", "Eve"]));
        assert!(!finds("Ann", ["Ann", "Bob"]));
        assert!(finds("S1", ["S0", "S1"]));
    }

    #[test]
    fn a_kind_is_its_mark_or_its_name() {
        assert!(shows("crash", &story_line(7, "you crash S5")));
        assert!(!shows("election", &story_line(7, "you crash S5")));
    }
}
