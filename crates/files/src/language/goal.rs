//! The text after `until`: a [`Condition`], or what a teacher says about a slide, such as `S2 refuses`.
//!
//! The facts of a condition are released and closed. The further ones are [`Sign`]s, which only `until`
//! knows.

mod servers;
mod sign;

use std::fmt;
use std::str::FromStr;

pub use self::sign::SIGNS;
use self::sign::{Before, Sign};
use super::Cluster;
use crate::lesson::{Condition, Watch};
use crate::playground::Snapshot;
use crate::save::scalar::brief;
use crate::types::{NodeId, Term};

/// Facts that must be true at the same moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Goal {
    text: String,
    condition: Option<Condition>,
    signs: Vec<Sign>,
}

/// A text that `until` does not understand.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "`{}` is not a condition. Examples: S2 leads, a new leader, S2 is a follower, S1 has 2 votes, S2 votes, S2 \
     refuses, logs match, entry x=1 committed, entry 3 at S2. Join them with `and`. `raft-play grade --words` \
     lists all",
    brief(.0)
)]
pub struct GoalError(String);

/// Watches for a goal from some moment on.
#[derive(Clone, Debug)]
pub struct Lookout {
    watch: Option<Watch>,
    signs: Vec<Sign>,
    before: Before,
}

impl FromStr for Goal {
    type Err = GoalError;

    fn from_str(text: &str) -> Result<Self, GoalError> {
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");

        // `or` binds less than `and`, so such a text can't be taken apart.
        let parts: Vec<&str> = if text.contains(" or ") {
            vec![&text]
        } else {
            text.split(" and ").collect()
        };
        let mut signs = Vec::new();
        let mut facts = Vec::new();
        for part in parts {
            match Sign::parse(part) {
                Some(sign) => signs.push(sign),
                None => facts.push(as_fact(part).ok_or_else(|| GoalError(part.to_owned()))?),
            }
        }

        let condition = (!facts.is_empty()).then(|| facts.join(" and ").parse());
        let condition = condition.transpose().map_err(|_| GoalError(text.clone()))?;
        Ok(Self {
            text,
            condition,
            signs,
        })
    }
}

/// Returns a fact in the words of a condition. People say `x=1 is committed` for `entry x=1 committed`.
fn as_fact(text: &str) -> Option<String> {
    let text = text
        .replace(" is committed", " committed")
        .replace(" is nowhere", " nowhere");
    let text = text.replace(" is at ", " at ");
    [text.clone(), format!("entry {text}")]
        .into_iter()
        .take(if text.contains('=') { 2 } else { 1 })
        .find(|fact| fact.parse::<Condition>().is_ok())
}

impl From<Condition> for Goal {
    fn from(condition: Condition) -> Self {
        Self {
            text: condition.to_string(),
            condition: Some(condition),
            signs: Vec::new(),
        }
    }
}

impl fmt::Display for Goal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.text)
    }
}

impl Goal {
    /// Parses a text in which servers can have their own names.
    pub(super) fn parse(text: &str, cluster: &Cluster<'_>) -> Result<Self, GoalError> {
        let usual = servers::renamed(text, |word| cluster.node_called(word).map(|id| id.to_string()));
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");

        match usual.parse() {
            Ok(goal) => Ok(Self { text, ..goal }),
            // The error quotes the user's own words.
            Err(GoalError(wrong)) => {
                let mut parts = usual.split(" and ").zip(text.split(" and "));
                let typed = parts.find_map(|(renamed, typed)| (renamed == wrong).then_some(typed));
                Err(GoalError(typed.unwrap_or(&text).to_owned()))
            }
        }
    }

    /// Returns the goal for a condition as a person would type it, or `None` if that text can't be read.
    pub(crate) fn spelled(condition: &Condition, cluster: &Cluster<'_>) -> Option<Self> {
        let names = cluster.names.spelled();
        let own_name = |word: &str| {
            let id = super::number_of_node(word).filter(|_| !names.is_empty())?;
            Some(names.of(id).to_string())
        };
        Self::parse(&servers::renamed(&condition.to_string(), own_name), cluster).ok()
    }

    /// Returns the goal that a message is on its way on this link.
    pub(crate) fn message(from: NodeId, to: NodeId) -> Self {
        Self {
            text: format!("{from} sends to {to}"),
            condition: None,
            signs: vec![Sign::Message(from, to)],
        }
    }

    /// Returns the part that is a condition.
    pub const fn condition(&self) -> Option<&Condition> {
        self.condition.as_ref()
    }

    /// Returns the server whose answer to a request it waits for.
    pub fn decider(&self) -> Option<NodeId> {
        self.signs.iter().find_map(Sign::decider)
    }

    /// Describes a part that can't be true in a cluster with `least` to `most` servers.
    pub(crate) fn impossible_with(&self, least: u64, most: u64) -> Option<String> {
        let missing = self
            .signs
            .iter()
            .flat_map(Sign::servers)
            .find(|id| id.number() > most);
        let of_sign = missing.map(|id| format!("there is no {id}. The servers are S1 to S{most}"));
        of_sign.or_else(|| self.condition.as_ref()?.impossible_with(&(least..=most)))
    }

    /// Begins to watch. `leader` is the latest one, which may be down by now.
    pub fn lookout(&self, now: &Snapshot, leader: Option<(Term, NodeId)>) -> Lookout {
        Lookout {
            watch: self
                .condition
                .clone()
                .map(|condition| Watch::new(condition).led_by(leader)),
            signs: self.signs.clone(),
            before: Before::of(now),
        }
    }
}

impl Lookout {
    /// Returns whether the goal is met. It must be called after each event.
    pub fn is_met(&mut self, now: &Snapshot) -> bool {
        let holds = self.watch.as_mut().is_none_or(|watch| watch.is_met(now, &[]));
        holds && self.signs.iter().all(|sign| sign.shows(now, &self.before))
    }
}
