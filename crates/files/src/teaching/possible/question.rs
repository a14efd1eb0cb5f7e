//! Questions as people type them. A text that is not understood is never changed into another question
//! silently.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use raft_consensus::types::NodeId;

use super::log::Entry;
use super::state::State;
use crate::language::typed_logs::number_in;
use crate::save::scalar::brief;

const ASSUMPTION: &str = "if crashed servers stay down";
const EXAMPLES: &str = "Examples: S2 leads next, entry 2 of term 4 lost, entry 2 of term 4 committed, \
                        is entry 2 of term 4 committed, all";

/// A question about a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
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

/// The meaning of a typed question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ParsedPossibilityQuestion {
    /// The question. It is for all answers if the text is not understood.
    pub question: Question,
    /// True if the text means this question.
    pub is_understood: bool,
}

impl ParsedPossibilityQuestion {
    /// Tells the user why the answer is to another question.
    pub fn remark(self) -> Option<&'static str> {
        (!self.is_understood).then_some(
            "This question is not understood, so here are all answers. For a run, ask like this: S2 leads next, entry 2 of term 4 lost.",
        )
    }
}

/// A question about the future. The variants are those of [`Question`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Outlook {
    /// Can this server be the next leader?
    LeadsNext(NodeId),
    /// Can this entry disappear from the logs of all running servers?
    Lost(Entry),
    /// Can this entry be committed?
    Committed(Entry),
    /// All of them.
    All,
}

impl Question {
    /// Returns the question as a sentence.
    pub fn sentence(self) -> String {
        match self {
            Self::Occurs => "Can this state occur?".to_owned(),
            Self::LeadsNext(id) => format!("Can {id} be the next leader?"),
            Self::Lost(entry) => format!("Can {entry} disappear from all logs?"),
            Self::Committed(entry) => format!("Can {entry} be committed?"),
            Self::IsCommitted(entry) => format!("Is {entry} committed for sure?"),
            Self::All => "What can happen?".to_owned(),
            Self::WhileDown(Outlook::Lost(entry)) => {
                format!("Can {entry} disappear from all running servers {ASSUMPTION}?")
            }
            Self::WhileDown(_) => format!("{} {ASSUMPTION}?", self.plain().sentence().trim_end_matches('?')),
        }
    }

    /// Adds the assumption that crashed servers stay down.
    ///
    /// # Errors
    ///
    /// If the question is not about the future.
    pub fn while_down(self) -> Result<Self, String> {
        Ok(Self::WhileDown(match self {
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
        }))
    }

    /// If the question names an entry without its term, adds the only one that the logs have there.
    pub(super) fn completed(mut self, state: &State) -> Result<Self, String> {
        if let Self::Lost(entry)
        | Self::Committed(entry)
        | Self::IsCommitted(entry)
        | Self::WhileDown(Outlook::Lost(entry) | Outlook::Committed(entry)) = &mut self
            && entry.term == 0
        {
            let found: BTreeSet<Entry> = state
                .servers
                .iter()
                .filter_map(|server| server.log.at(entry.index))
                .collect();
            if found.len() > 1 {
                let names: Vec<String> = found.iter().map(Entry::to_string).collect();
                return Err(format!(
                    "The logs differ at {entry}. Ask about {}",
                    names.join(", or ")
                ));
            }
            *entry = *found.first().ok_or_else(|| format!("No log has {entry}"))?;
        }
        Ok(self)
    }

    /// Returns the question without its assumption.
    pub(crate) fn plain(self) -> Self {
        match self {
            Self::WhileDown(Outlook::LeadsNext(id)) => Self::LeadsNext(id),
            Self::WhileDown(Outlook::Lost(entry)) => Self::Lost(entry),
            Self::WhileDown(Outlook::Committed(entry)) => Self::Committed(entry),
            Self::WhileDown(Outlook::All) => Self::All,
            plain => plain,
        }
    }
}

impl FromStr for Question {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        State::default().question(text)
    }
}

impl State {
    /// Reads a question that names the servers as the typed logs do.
    ///
    /// # Errors
    ///
    /// If it is no question.
    pub fn question(&self, text: &str) -> Result<Question, String> {
        let parsed = self.asked(text)?;
        if parsed.is_understood {
            Ok(parsed.question)
        } else {
            Err(format!("`{}` is not a question. {EXAMPLES}", brief(text)))
        }
    }

    /// Like [`question`](Self::question), but a text that is not understood asks for all answers.
    pub(super) fn asked(&self, text: &str) -> Result<ParsedPossibilityQuestion, String> {
        let lower = text
            .to_lowercase()
            .replace(['?', '.', ',', '"', '\'', '“', '”', '(', ')'], " ");
        let words: Vec<&str> = lower.split_whitespace().collect();
        let (words, stays_down) = match &words[..] {
            [rest @ .., "if" | "when", "crashed", "servers", "stay", "down"]
            | ["if" | "when", "crashed", "servers", "stay", "down", rest @ ..]
            | [rest @ .., "while", "down"] => (rest, true),
            all => (all, false),
        };
        let question = match words {
            [] | ["can", "this", "state", "occur"] | ["can", "this", "happen" | "occur"] => {
                Some(Question::Occurs)
            }
            ["all"] | ["what", "can", "happen"] => Some(Question::All),
            ["who", rest @ ..] | ["which", "server" | "servers" | "node" | "nodes", rest @ ..] => {
                is_about_winning(words, rest).then_some(Question::All)
            }
            _ => of_entry(words, stays_down).or_else(|| self.of_server(words)),
        };
        let is_understood = question.is_some();
        let question = question.unwrap_or(Question::All);
        Ok(ParsedPossibilityQuestion {
            question: if stays_down {
                question.while_down()?
            } else {
                question
            },
            is_understood,
        })
    }

    fn of_server(&self, words: &[&str]) -> Option<Question> {
        let (name, rest) = match words
            .strip_prefix(&["can"])
            .or(words.strip_prefix(&["could"]))
            .or(words.strip_prefix(&["is"]))
            .unwrap_or(words)
        {
            ["server" | "node", number, rest @ ..] => (*number, rest),
            [name, rest @ ..] => (*name, rest),
            [] => return None,
        };
        is_about_winning(words, rest).then(|| self.id_of(name).map(Question::LeadsNext))?
    }

    /// Returns the server with a name in lower case.
    fn id_of(&self, name: &str) -> Option<NodeId> {
        let plain = name.trim_start_matches('s').parse::<u64>().ok();
        let names = &self.labels.names;
        let numbered = names
            .custom_names()
            .find(|(_, own)| plain.is_some() && number_in(own) == plain);
        let short = || self.labels.shown_names().shortened().find(name);
        let own = names.find(name).or(numbered.map(|(id, _)| id)).or_else(short);

        // If the user counts from S0, then S1 is never the first server.
        let has_numbers = names.custom_names().any(|(_, own)| number_in(own).is_some());
        own.or(plain
            .filter(|number| *number > 0 && !has_numbers)
            .map(NodeId::new))
    }
}

/// True if the `rest` of a question after its subject asks about the next election.
fn is_about_winning(all: &[&str], rest: &[&str]) -> bool {
    let is_filler = |word: &&str| {
        matches!(
            *word,
            "can" | "could" | "be" | "become" | "get" | "a" | "an" | "as" | "is" | "the"
        )
    };
    let mut rest = rest.iter().copied().filter(|word| !is_filler(word));
    let is_verb = matches!(
        rest.next(),
        Some("leads" | "lead" | "wins" | "win" | "leader" | "next" | "elected")
    );

    // "Is S2 the leader?" and "Who leads?" are about the present.
    let has = |word| all.contains(&word);
    let is_future = has("next") || !has("is") && (has("can") || has("could") || !has("who") && !has("which"));
    is_verb && is_future && rest.all(|word| matches!(word, "next" | "leader" | "election"))
}

fn of_entry(words: &[&str], stays_down: bool) -> Option<Question> {
    let is_filler = |word: &&str| {
        matches!(
            *word,
            "can" | "be" | "become" | "a" | "is" | "the" | "of" | "in" | "from"
        )
    };
    let rest: Vec<&str> = words.iter().copied().filter(|word| !is_filler(word)).collect();
    let number = |word: &str| word.parse().ok().filter(|number| *number > 0);
    let (index, term, fate) = match &rest[..] {
        ["entry", index, "term", term, fate @ ..] => (index, number(term)?, fate),
        ["entry", index, fate @ ..] => (index, 0, fate),
        _ => return None,
    };
    let entry = Entry {
        index: number(index)?,
        term,
    };
    match (words.contains(&"is"), words.contains(&"can"), fate) {
        (_, false, ["committed", "for", "sure"]) | (true, false, ["committed"]) => {
            Some(Question::IsCommitted(entry))
        }
        (false, _, ["committed"]) => Some(Question::Committed(entry)),
        (false, _, ["lost" | "disappear"] | ["disappear", "all", "logs"]) => Some(Question::Lost(entry)),
        (false, _, ["disappear", "all", "running", "servers"]) if stays_down => Some(Question::Lost(entry)),
        _ => None,
    }
}

impl fmt::Display for Question {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Occurs => Ok(()),
            Self::LeadsNext(id) => write!(formatter, "{id} leads next"),
            Self::Lost(entry) => write!(formatter, "{entry} lost"),
            Self::Committed(entry) => write!(formatter, "{entry} committed"),
            Self::IsCommitted(entry) => write!(formatter, "is {entry} committed"),
            Self::All => formatter.write_str("all"),
            Self::WhileDown(_) => write!(formatter, "{} while down", self.plain()),
        }
    }
}
