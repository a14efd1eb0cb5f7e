//! Logs and questions as people type them.

use std::fmt;
use std::str::FromStr;

use super::log::{Entry, Log};
use super::repair;
use super::state::State;
use crate::playground::NODES_MAX;
use crate::save::scalar::brief;
use crate::types::NodeId;

/// Maximum number of entries in a typed log.
pub const ENTRIES_MAX: u64 = 200;
/// Highest term in typed logs. A run reaches a term with one timeout for each earlier one.
pub const TERM_MAX: u64 = 200;
const EXAMPLE: &str = "Example: 1 1 2 / 1 / 1 3. `-` is an empty log, t4 a current term, c2 a commit index";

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
}

impl Question {
    /// Returns the question as a sentence.
    pub fn sentence(self) -> String {
        match self {
            Self::Occurs => "Can this state occur?".to_owned(),
            Self::LeadsNext(id) => format!("Can {id} be the next leader?"),
            Self::Lost(entry) => format!("Can {entry} disappear from all logs?"),
            Self::Committed(entry) => format!("Can {entry} be committed?"),
        }
    }
}

impl FromStr for Question {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let lower = text.to_lowercase().replace(['?', '.', ',', '"', '\''], " ");
        let is_filler = |word: &&str| {
            matches!(
                *word,
                "can" | "be" | "become" | "elected" | "a" | "is" | "the" | "of" | "in" | "from"
            )
        };
        let words: Vec<&str> = lower.split_whitespace().filter(|word| !is_filler(word)).collect();
        let number = |word: &str| word.parse().ok().filter(|number| *number > 0);
        let entry = |index, term| {
            Some(Entry {
                index: number(index)?,
                term: number(term)?,
            })
        };
        let question = match words[..] {
            [] => Some(Self::Occurs),
            [id, "leads" | "lead" | "wins" | "win" | "leader" | "next", ..]
                if words[2..].iter().all(|word| matches!(*word, "next" | "leader")) =>
            {
                number(id.trim_start_matches('s')).map(|id| Self::LeadsNext(NodeId::new(id)))
            }
            ["entry", index, "term", term, "lost"] => entry(index, term).map(Self::Lost),
            ["entry", index, "term", term, "committed"] => entry(index, term).map(Self::Committed),
            _ => None,
        };
        question.ok_or_else(|| {
            format!("`{}` is not a question. Examples: S2 leads next, entry 2 of term 4 lost, entry 2 of term 4 committed", brief(text))
        })
    }
}

impl fmt::Display for Question {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Occurs => Ok(()),
            Self::LeadsNext(id) => write!(formatter, "{id} leads next"),
            Self::Lost(entry) => write!(formatter, "{entry} lost"),
            Self::Committed(entry) => write!(formatter, "{entry} committed"),
        }
    }
}

/// One typed server: its log, and its term and commit index if they are given.
type Typed = (Log, Option<u64>, u64);

impl FromStr for State {
    type Err = String;

    /// Reads logs such as `1 1 2 / - / 1 3 t4 c1`. Missing terms are chosen so that the state is possible.
    fn from_str(text: &str) -> Result<Self, String> {
        let joined = separated(text);
        let parts = joined.split('/');
        let count = parts.clone().count();
        if count as u64 > NODES_MAX {
            return Err(format!(
                "These are {count} logs, but a cluster has up to {NODES_MAX} servers"
            ));
        }
        let typed = parts
            .zip(1..)
            .map(|(part, id)| typed(part, id).map_err(|problem| format!("S{id}: {problem}. {EXAMPLE}")));
        let typed: Vec<Typed> = typed.collect::<Result<_, _>>()?;
        let is_glued = |(log, ..): &Typed| log.last().term > 9;
        if typed.iter().any(is_glued)
            && typed
                .iter()
                .all(|(log, term, _)| log.last().index <= 1 && term.is_none())
        {
            return Err("Write spaces between the terms: 1 1 2. If a log has only one entry, of a high term, add the server's current term: 12 t12".to_owned());
        }
        let mut state = Self::of_logs(typed.iter().map(|(log, ..)| log.clone()));
        for (server, (_, term, commit)) in state.servers.iter_mut().zip(&typed) {
            (server.term, server.commit) = (term.unwrap_or(server.term), *commit);
        }
        let is_open: Vec<bool> = typed.iter().map(|(_, term, _)| term.is_none()).collect();
        Ok(repair::with_fitting_terms(&state, &is_open))
    }
}

/// Puts `/` between the logs, however slides and forums separate them.
fn separated(text: &str) -> String {
    let text = text.trim().trim_matches(['"', '\'', '“', '”']);
    // A line can end with a separator, and a pasted text can have empty lines.
    let lines = text
        .split(['\n', '\r'])
        .map(|line| line.trim().trim_end_matches([';', ',']));
    let joined = lines
        .filter(|line| !line.is_empty())
        .collect::<Vec<_>>()
        .join("/")
        .replace([';', '|'], "/");
    let has_words = |part: &str| part.split_whitespace().count() > 1;
    if joined.contains('/') {
        joined
    } else if joined.matches([':', '=']).count() > 1 {
        let named = joined.split_whitespace().map(|word| {
            if word.contains([':', '=']) {
                format!("/{word}")
            } else {
                word.to_owned()
            }
        });
        named
            .collect::<Vec<_>>()
            .join(" ")
            .trim_start_matches('/')
            .to_owned()
    } else if joined.matches(']').count() > 1 {
        let inner = joined.strip_prefix("[[").and_then(|rest| rest.strip_suffix(']'));
        inner
            .map_or(joined.clone(), |inner| format!("[{inner}"))
            .replace('[', "/[")
            .trim_start_matches('/')
            .to_owned()
    } else if joined.contains(',')
        && !joined.contains(['[', ':', '=', 't', 'c'])
        && joined.split(',').any(has_words)
    {
        joined.replace(',', "/")
    } else {
        joined
    }
}

fn typed(text: &str, id: u64) -> Result<Typed, String> {
    // Figure 7 names its servers (a) to (f).
    let lettered = text
        .trim_start()
        .split_once(')')
        .filter(|(name, _)| name.trim_start_matches('(').chars().all(char::is_alphabetic) && name.len() == 2);
    let (name, text) = text.split_once([':', '=']).or(lettered).unwrap_or(("", text));
    let number = name
        .trim_start_matches(|letter: char| !letter.is_ascii_digit())
        .trim();
    if !number.is_empty() && number.parse() != Ok(id) {
        return Err(format!(
            "`{}` is in its place. Write the logs in order, from S1",
            brief(name.trim())
        ));
    }
    if text.trim().is_empty() {
        return Err("its log is missing".to_owned());
    }
    let (mut log, mut term, mut commit) = (Log::default(), None, 0);
    let words = text.split(|letter: char| letter.is_whitespace() || ",[](){}".contains(letter));
    for word in words.filter(|word| !matches!(*word, "" | "-" | "–" | "—")) {
        let number = |digits: &str, least: u64, most: u64| {
            let number = digits
                .parse()
                .ok()
                .filter(|number| (least..=most).contains(number));
            number.ok_or_else(|| format!("`{}` must be a number from {least} to {most}", brief(word)))
        };
        if let Some(digits) = word.strip_prefix(['t', 'T']) {
            let has_log = log.last().index > 0 || text.contains(['-', '–', '—', '[']);
            if term.is_some() || !has_log {
                return Err(format!(
                    "`{}` is a current term. It follows the log once. Write entries without t",
                    brief(word)
                ));
            }
            term = Some(number(digits, 0, TERM_MAX)?);
        } else if let Some(digits) = word.strip_prefix(['c', 'C']) {
            commit = number(digits, 0, ENTRIES_MAX)?;
        } else if log.last().index < ENTRIES_MAX {
            log = log.with(number(word, 1, TERM_MAX)?, 1);
        } else {
            return Err(format!("a typed log has up to {ENTRIES_MAX} entries"));
        }
    }
    Ok((log, term, commit))
}

impl fmt::Display for State {
    /// Writes the text that `from_str` reads.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (place, server) in self.servers.iter().enumerate() {
            formatter.write_str(if place == 0 { "" } else { " / " })?;
            if server.log.last().index == 0 {
                formatter.write_str("- ")?;
            }
            server
                .log
                .terms()
                .try_for_each(|term| write!(formatter, "{term} "))?;
            write!(formatter, "t{}", server.term)?;
            if server.commit > 0 {
                write!(formatter, " c{}", server.commit)?;
            }
        }
        Ok(())
    }
}
