//! The story filter. It can select lines by server, by kind and by text.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Mark, ServerNames, StoryLine};

/// A filter for lines of the story. A line must match every word of the filter.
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
    /// Parses a filter such as `S3 commit x=1`. Returns `None` if the text is empty, because all
    /// lines are shown then.
    pub fn new(text: &str) -> Option<Self> {
        let words: Vec<&str> = text.split_whitespace().collect();
        if words.is_empty() {
            return None;
        }

        Some(Self {
            text: words.join(" "),
            terms: words.into_iter().map(parse_condition).collect(),
        })
    }

    /// Parses the filter again, so that custom server names such as `Ann` select servers. A custom
    /// name wins over a default one: if the servers are called `S0` and `S1`, `S1` is the second.
    pub(super) fn reparse_with_server_names(mut self, names: &ServerNames) -> Self {
        // Short names must match in case: `To`, short for Tom, must not capture the word `to`.
        let short_names = names.shortened();
        let find_by_short_name = |word: &str| {
            let (id, _) = short_names.all().find(|(_, name)| *name == word)?;
            Some(id)
        };

        self.terms.clear();
        for word in self.text.split_whitespace() {
            let server = names.find(word).or_else(|| find_by_short_name(word));
            self.terms.push(match server {
                Some(id) => StoryFilterCondition::Node(id),
                None => parse_condition(word),
            });
        }
        self
    }

    /// Returns the text of the filter.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns true if the line matches every word of the filter.
    pub fn shows(&self, line: &StoryLine) -> bool {
        self.terms.iter().all(|term| match term {
            StoryFilterCondition::Node(id) => line.node == Some(*id),
            StoryFilterCondition::Kind(mark, name) => line.mark == Some(*mark) || line_contains(line, name),
            StoryFilterCondition::Text(text) => line_contains(line, text),
        })
    }
}

/// Parses one word of a filter: a server (`S3`), a kind of line (`commit`), or any other text.
fn parse_condition(word: &str) -> StoryFilterCondition {
    if let Some(digits) = word.strip_prefix(['S', 's'])
        && let Ok(number) = digits.parse()
    {
        return StoryFilterCondition::Node(NodeId::new(number));
    }

    match KINDS.iter().find(|(name, _)| name.eq_ignore_ascii_case(word)) {
        Some((name, mark)) => StoryFilterCondition::Kind(*mark, name),
        None => StoryFilterCondition::Text(word.to_owned()),
    }
}

/// Returns true if the line's long or short text contains `needle`, ignoring ASCII case. Must not
/// allocate, because it runs for each line of the story.
fn line_contains(line: &StoryLine, needle: &str) -> bool {
    contains_ignoring_case(&line.long, needle.as_bytes())
        || contains_ignoring_case(&line.short, needle.as_bytes())
}

/// Returns true if `text` contains `needle`, ignoring ASCII case.
fn contains_ignoring_case(text: &str, needle: &[u8]) -> bool {
    let Some(first_byte) = needle.first() else {
        return true;
    };
    let lowercase = first_byte.to_ascii_lowercase();
    let uppercase = first_byte.to_ascii_uppercase();

    // Searching for the first byte rules out most positions cheaply.
    let mut rest = text.as_bytes();
    while let Some(start) = rest
        .iter()
        .position(|byte| *byte == lowercase || *byte == uppercase)
    {
        let Some(candidate) = rest.get(start..start + needle.len()) else {
            // The remaining text is shorter than the needle.
            return false;
        };
        if candidate.eq_ignore_ascii_case(needle) {
            return true;
        }
        rest = &rest[start + 1..];
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::fixture::story_line;

    fn filter_shows(filter: &str, line: &StoryLine) -> bool {
        Filter::new(filter).is_none_or(|filter| filter.shows(line))
    }

    #[test]
    fn line_must_match_every_filter_word() {
        let line = StoryLine {
            node: Some(NodeId::new(3)),
            mark: Some(Mark::Leader),
            ..story_line(7, "S3 leads term 4: votes S3 S4")
        };
        for shown in ["", "  ", "S3", "s3 Leader", "VOTES", "s3 term 4", "leads"] {
            assert!(filter_shows(shown, &line), "`{shown}`");
        }
        for hidden in ["S4", "commit", "s3 crash", "votes S9", "S3 nothing"] {
            assert!(!filter_shows(hidden, &line), "`{hidden}`");
        }
    }

    #[test]
    fn custom_name_selects_lines_of_its_server() {
        let line = StoryLine {
            node: Some(NodeId::new(2)),
            ..story_line(7, "it votes for Ann")
        };
        let finds = |word: &str, names: [&str; 2]| {
            let names: ServerNames = names.into_iter().map(|name| Some(name.to_owned())).collect();
            Filter::new(word)
                .unwrap()
                .reparse_with_server_names(&names)
                .shows(&line)
        };
        assert!(finds("bob", ["Ann", "Bob"]));
        assert!(finds("S2", ["Ann", "Bob"]));
        assert!(finds("Ev", ["Ann", "Eve"]));
        assert!(!finds("Ann", ["Ann", "Bob"]));
        assert!(finds("S1", ["S0", "S1"]));
    }

    #[test]
    fn kind_matches_its_name_in_unmarked_line() {
        assert!(filter_shows("crash", &story_line(7, "you crash S5")));
        assert!(!filter_shows("election", &story_line(7, "you crash S5")));
    }
}
