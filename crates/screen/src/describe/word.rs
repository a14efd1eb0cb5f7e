//! The words that the course introduces one by one.

use serde::de::value::{Error, StrDeserializer};
use serde::{Deserialize, Serialize};

/// A word of `assets/course/words.ron`. The page's JSON lists words in this alphabetical order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum CourseWord {
    Apply,
    Candidate,
    Client,
    Committed,
    Consensus,
    Disk,
    Election,
    Entry,
    Follower,
    Heartbeat,
    Index,
    Leader,
    Learner,
    Log,
    Majority,
    #[serde(rename = "nextIndex")]
    NextIndex,
    NoOp,
    Partition,
    Server,
    Session,
    Snapshot,
    Term,
    Timeout,
    Timer,
    UpToDate,
    Vote,
    Voter,
}

impl CourseWord {
    /// Returns the word that has this name in the glossary, e.g. `NoOp` for `no-op`.
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        Self::deserialize(StrDeserializer::<Error>::new(name)).ok()
    }
}

#[cfg(test)]
mod tests {
    use raft_play_files::teaching::course::Course;

    use super::*;

    #[test]
    fn each_glossary_word_has_a_variant_in_alphabetical_order() {
        let mut names: Vec<String> = Course::included()
            .words
            .into_iter()
            .map(|word| word.name)
            .collect();
        names.sort();

        for (position, name) in names.iter().enumerate() {
            let variant_number = CourseWord::from_name(name).map(|word| word as usize);
            assert_eq!(variant_number, Some(position), "{name}");
        }
    }
}
