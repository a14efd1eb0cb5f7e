//! Parses and formats questions as people type them. A text that is not understood is never
//! silently turned into another question.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use raft_consensus::types::NodeId;

use super::log::Entry;
use super::state::State;
use crate::language::typed_logs::parse_number_in_name;
use crate::save::scalar::brief;

/// The term of an entry that a question names only by its index.
const OMITTED_TERM: u64 = 0;
const ASSUMPTION: &str = "if crashed servers stay down";
const EXAMPLES: &str = "Examples: S2 leads next, entry 2 of term 4 lost, entry 2 of term 4 committed, \
                        is entry 2 of term 4 committed, all";

/// A question about a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    /// Can this state occur?
    Occurs,
    /// Can this server be the next leader?
    LeadsNext(NodeId),
    /// Can this entry disappear from all logs?
    Lost(Entry),
    /// Can this entry be committed?
    Committed(Entry),
    /// Is this entry committed for sure, so that it can't be lost?
    IsCommitted(Entry),
    /// Who can lead next, and what becomes of each entry?
    All,
    /// A question about the future, if crashed servers stay down.
    WhileDown(Outlook),
}

/// The result of parsing a question leniently.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ParsedPossibilityQuestion {
    /// The question. If the text is not understood, it asks for all answers.
    pub question: Question,
    /// False if `question` is only the fallback.
    pub is_understood: bool,
}

impl ParsedPossibilityQuestion {
    /// If the text was not understood, returns a notice that says why the user gets all answers.
    pub fn fallback_notice(self) -> Option<&'static str> {
        if self.is_understood {
            return None;
        }
        Some(
            "This question is not understood, so here are all answers. For a run, ask like this: S2 leads next, entry 2 of term 4 lost.",
        )
    }
}

/// A question about the future. The variants are those of [`Question`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outlook {
    /// Can this server be the next leader?
    LeadsNext(NodeId),
    /// Can this entry disappear from the logs of all running servers?
    Lost(Entry),
    /// Can this entry be committed?
    Committed(Entry),
    /// Who can lead next, and what becomes of each entry?
    All,
}

impl Question {
    /// Returns the question as a sentence, e.g. `Can S2 be the next leader?`
    pub fn sentence(self) -> String {
        format!("{}?", self.format_without_question_mark())
    }

    fn format_without_question_mark(self) -> String {
        match self {
            Self::Occurs => "Can this state occur".to_owned(),
            Self::LeadsNext(id) => format!("Can {id} be the next leader"),
            Self::Lost(entry) => format!("Can {entry} disappear from all logs"),
            Self::Committed(entry) => format!("Can {entry} be committed"),
            Self::IsCommitted(entry) => format!("Is {entry} committed for sure"),
            Self::All => "What can happen".to_owned(),
            Self::WhileDown(Outlook::Lost(entry)) => {
                format!("Can {entry} disappear from all running servers {ASSUMPTION}")
            }
            Self::WhileDown(_) => format!(
                "{} {ASSUMPTION}",
                self.without_assumption().format_without_question_mark()
            ),
        }
    }

    /// Adds the assumption that crashed servers stay down.
    ///
    /// # Errors
    ///
    /// If the question is not about the future.
    pub fn while_down(self) -> Result<Self, String> {
        let outlook = match self {
            Self::LeadsNext(id) => Outlook::LeadsNext(id),
            Self::Lost(entry) => Outlook::Lost(entry),
            Self::Committed(entry) => Outlook::Committed(entry),
            Self::All => Outlook::All,
            Self::WhileDown(outlook) => outlook,
            Self::Occurs | Self::IsCommitted(_) => {
                return Err(format!(
                    "“{}” is not about the future. Leave out that crashed servers stay down",
                    self.sentence()
                ));
            }
        };
        Ok(Self::WhileDown(outlook))
    }

    /// If the question names an entry only by its index, fills in the term from the logs. Fails
    /// unless the logs have exactly one term at that index.
    pub(super) fn resolve_entry_term(mut self, state: &State) -> Result<Self, String> {
        let (Self::Lost(entry)
        | Self::Committed(entry)
        | Self::IsCommitted(entry)
        | Self::WhileDown(Outlook::Lost(entry) | Outlook::Committed(entry))) = &mut self
        else {
            return Ok(self);
        };
        if entry.term != OMITTED_TERM {
            return Ok(self);
        }

        let entries_at_index: BTreeSet<Entry> = state
            .servers
            .iter()
            .filter_map(|server| server.log.at(entry.index))
            .collect();
        if entries_at_index.len() > 1 {
            let alternatives: Vec<String> = entries_at_index.iter().map(Entry::to_string).collect();
            return Err(format!(
                "The logs differ at {entry}. Ask about {}",
                alternatives.join(", or ")
            ));
        }

        *entry = *entries_at_index
            .first()
            .ok_or_else(|| format!("No log has {entry}"))?;
        Ok(self)
    }

    /// Returns the question without the assumption that crashed servers stay down.
    pub(crate) fn without_assumption(self) -> Self {
        match self {
            Self::WhileDown(Outlook::LeadsNext(id)) => Self::LeadsNext(id),
            Self::WhileDown(Outlook::Lost(entry)) => Self::Lost(entry),
            Self::WhileDown(Outlook::Committed(entry)) => Self::Committed(entry),
            Self::WhileDown(Outlook::All) => Self::All,
            question => question,
        }
    }
}

impl FromStr for Question {
    type Err = String;

    /// Parses a question such as `S2 leads next` or `Can entry 2 of term 4 be lost?`.
    fn from_str(text: &str) -> Result<Self, String> {
        State::default().question(text)
    }
}

impl State {
    /// Parses a question such as `S2 leads next`. It may use the server names of the typed logs.
    ///
    /// # Errors
    ///
    /// If the text is not understood, or its parts contradict each other.
    pub fn question(&self, text: &str) -> Result<Question, String> {
        let parsed = self.parse_question_leniently(text)?;
        if parsed.is_understood {
            Ok(parsed.question)
        } else {
            Err(format!("`{}` is not a question. {EXAMPLES}", brief(text)))
        }
    }

    /// Like [`question`](Self::question), but a text that is not understood asks for all answers.
    pub(super) fn parse_question_leniently(&self, text: &str) -> Result<ParsedPossibilityQuestion, String> {
        let normalized = text
            .to_lowercase()
            .replace(['?', '.', ',', '"', '\'', '“', '”', '(', ')'], " ");
        let words: Vec<&str> = normalized.split_whitespace().collect();

        // Split off the assumption that crashed servers stay down.
        let (words, stays_down) = match &words[..] {
            [rest @ .., "if" | "when", "crashed", "servers", "stay", "down"]
            | ["if" | "when", "crashed", "servers", "stay", "down", rest @ ..]
            | [rest @ .., "while", "down"] => (rest, true),
            words => (words, false),
        };

        let recognized = match words {
            [] | ["can", "this", "state", "occur"] | ["can", "this", "happen" | "occur"] => {
                Some(Question::Occurs)
            }
            ["all"] | ["what", "can", "happen"] => Some(Question::All),
            ["who", predicate @ ..] | ["which", "server" | "servers" | "node" | "nodes", predicate @ ..] => {
                is_about_next_election(words, predicate).then_some(Question::All)
            }
            _ => parse_entry_question(words, stays_down).or_else(|| self.parse_server_question(words)),
        };

        let mut question = recognized.unwrap_or(Question::All);
        if stays_down {
            question = question.while_down()?;
        }
        Ok(ParsedPossibilityQuestion {
            question,
            is_understood: recognized.is_some(),
        })
    }

    /// Parses the lowercase words of a question such as `s2 leads next` or `can server 2 win`.
    fn parse_server_question(&self, words: &[&str]) -> Option<Question> {
        let clause = match words {
            ["can" | "could" | "is", clause @ ..] => clause,
            _ => words,
        };
        let (name, predicate) = match clause {
            ["server" | "node", number, predicate @ ..] => (*number, predicate),
            [name, predicate @ ..] => (*name, predicate),
            [] => return None,
        };

        if !is_about_next_election(words, predicate) {
            return None;
        }
        self.resolve_server_name(name).map(Question::LeadsNext)
    }

    /// Returns the ID for a lowercase server name: a custom name, its short form, `s2` or `2`.
    fn resolve_server_name(&self, name: &str) -> Option<NodeId> {
        let names = &self.labels.names;
        if let Some(id) = names.find(name) {
            return Some(id);
        }

        // `2` and `s2` also refer to a server with a custom name such as `node2`.
        let number = name.trim_start_matches('s').parse::<u64>().ok();
        if number.is_some()
            && let Some((id, _)) = names
                .custom_names()
                .find(|(_, custom_name)| parse_number_in_name(custom_name) == number)
        {
            return Some(id);
        }

        if let Some(id) = self.labels.display_names().shortened().find(name) {
            return Some(id);
        }

        // Otherwise the number is an ID, unless the user has numbered the servers. If the user
        // counts from S0, then S1 is never the first server.
        let has_numbered_names = names
            .custom_names()
            .any(|(_, custom_name)| parse_number_in_name(custom_name).is_some());
        if has_numbered_names {
            return None;
        }
        number.filter(|number| *number > 0).map(NodeId::new)
    }
}

/// True if a question asks who wins the next election. `words` is the whole question, and
/// `predicate` is the part after its subject, e.g. `be the next leader`.
fn is_about_next_election(words: &[&str], predicate: &[&str]) -> bool {
    const FILLER_WORDS: [&str; 10] = [
        "can", "could", "be", "become", "get", "a", "an", "as", "is", "the",
    ];

    let mut keywords = predicate
        .iter()
        .copied()
        .filter(|word| !FILLER_WORDS.contains(word));
    let first_keyword = keywords.next();
    let starts_with_winning = matches!(
        first_keyword,
        Some("leads" | "lead" | "wins" | "win" | "leader" | "next" | "elected")
    );
    let has_no_other_topic = keywords.all(|word| matches!(word, "next" | "leader" | "election"));

    // "Is S2 the leader?" and "Who leads?" are about the present, unless they contain "next".
    let contains = |word| words.contains(&word);
    let has_question_word = contains("who") || contains("which");
    let has_modal_verb = contains("can") || contains("could");
    let has_present_tense = contains("is") || (has_question_word && !has_modal_verb);
    let is_about_future = contains("next") || !has_present_tense;

    starts_with_winning && has_no_other_topic && is_about_future
}

/// Parses the lowercase words of a question such as `entry 2 of term 4 lost` or
/// `is entry 2 committed`. `stays_down` is true if the question assumes that crashed servers stay
/// down.
fn parse_entry_question(words: &[&str], stays_down: bool) -> Option<Question> {
    const FILLER_WORDS: [&str; 9] = ["can", "be", "become", "a", "is", "the", "of", "in", "from"];

    let keywords: Vec<&str> = words
        .iter()
        .copied()
        .filter(|word| !FILLER_WORDS.contains(word))
        .collect();
    let parse_positive = |word: &str| word.parse().ok().filter(|number| *number > 0);
    let (index, term, fate) = match &keywords[..] {
        ["entry", index, "term", term, fate @ ..] => (index, parse_positive(term)?, fate),
        ["entry", index, fate @ ..] => (index, OMITTED_TERM, fate),
        _ => return None,
    };
    let entry = Entry {
        index: parse_positive(index)?,
        term,
    };

    // "Is" asks about the present, and "can" about the future.
    let says_is = words.contains(&"is");
    let says_can = words.contains(&"can");
    match fate {
        ["committed", "for", "sure"] if !says_can => Some(Question::IsCommitted(entry)),
        ["committed"] if says_is && !says_can => Some(Question::IsCommitted(entry)),
        _ if says_is => None,
        ["committed"] => Some(Question::Committed(entry)),
        ["lost" | "disappear"] | ["disappear", "all", "logs"] => Some(Question::Lost(entry)),
        ["disappear", "all", "running", "servers"] if stays_down => Some(Question::Lost(entry)),
        _ => None,
    }
}

impl fmt::Display for Question {
    /// Writes the short form that `from_str` parses, e.g. `S2 leads next`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Occurs => Ok(()),
            Self::LeadsNext(id) => write!(formatter, "{id} leads next"),
            Self::Lost(entry) => write!(formatter, "{entry} lost"),
            Self::Committed(entry) => write!(formatter, "{entry} committed"),
            Self::IsCommitted(entry) => write!(formatter, "is {entry} committed"),
            Self::All => formatter.write_str("all"),
            Self::WhileDown(_) => write!(formatter, "{} while down", self.without_assumption()),
        }
    }
}
