//! A lecturer's custom names for the servers, such as `S0`, `P1` or `(a)`.

pub(crate) mod texts;

use std::collections::BTreeSet;
use std::fmt;

use raft_consensus::types::NodeId;
use serde::{Deserialize, Serialize};

use super::NODES_MAX;

/// Maximum number of characters in a name.
const NAME_MAX: usize = 20;

/// The name of each server, in the order of their IDs. It is empty if all have their usual names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Vec<String>")]
pub struct ServerNames(Vec<String>);

/// The name of one server. It honours the width of a format, as in `{name:<8}`.
#[derive(Clone, Copy, Debug)]
pub struct ServerName<'a> {
    pub(crate) id: NodeId,
    /// The names of all servers of its cluster.
    pub(crate) names: &'a ServerNames,
}

impl<'a> ServerName<'a> {
    fn listed_name(self) -> Option<&'a str> {
        let place = usize::try_from(self.id.number()).ok()?.checked_sub(1)?;
        self.names.0.get(place).map(String::as_str)
    }
}

impl fmt::Display for ServerName<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.listed_name() {
            Some(name) => formatter.pad(name),
            None => self.names.display_id_of_joined(self.id).fmt(formatter),
        }
    }
}

impl FromIterator<Option<String>> for ServerNames {
    /// `None` means the usual name.
    fn from_iter<I: IntoIterator<Item = Option<String>>>(names: I) -> Self {
        let or_usual = |(name, id): (Option<String>, NodeId)| name.unwrap_or_else(|| id.to_string());
        let names = Self(names.into_iter().zip(all_ids()).map(or_usual).collect());
        if names.custom_names().next().is_some() {
            names
        } else {
            Self::default()
        }
    }
}

impl TryFrom<Vec<String>> for ServerNames {
    type Error = &'static str;

    fn try_from(names: Vec<String>) -> Result<Self, &'static str> {
        let are_valid =
            names.len() as u64 <= NODES_MAX && names.iter().all(|name| is_name(name)) && are_distinct(&names);
        if !are_valid {
            return Err("each server needs a name of its own: one word of up to 20 letters and digits");
        }
        Ok(names.into_iter().map(Some).collect())
    }
}

impl ServerNames {
    /// Returns the usual names: `S1`, `S2` and so on.
    pub fn usual() -> &'static Self {
        static USUAL: ServerNames = ServerNames(Vec::new());
        &USUAL
    }

    /// Returns the name of a server. A server that has joined later has a usual name.
    pub fn of(&self, id: NodeId) -> ServerName<'_> {
        ServerName { id, names: self }
    }

    /// Returns the ID whose usual name is given to a server that joined later, so that it clashes with no
    /// listed name. After `S2`, `S3` and `S4`, the fourth server must be called `S5`.
    fn display_id_of_joined(&self, id: NodeId) -> NodeId {
        let taken_ids = self
            .0
            .iter()
            .filter_map(|name| parse_usual_name(&name.to_uppercase()));
        let highest = taken_ids.max().map_or(0, NodeId::number);
        let shift = highest.saturating_sub(self.0.len() as u64);
        if id == NodeId::LEADER {
            id
        } else {
            NodeId::new(id.number().saturating_add(shift))
        }
    }

    /// True if all servers have their usual names.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns each server with its name, or none if all have their usual names.
    pub fn all(&self) -> impl Iterator<Item = (NodeId, &str)> {
        all_ids().zip(self.0.iter().map(String::as_str))
    }

    /// Returns each server whose name is not the usual one.
    pub fn custom_names(&self) -> impl Iterator<Item = (NodeId, &str)> {
        self.all().filter(|(id, name)| id.to_string() != *name)
    }

    /// Returns the name of a server, unless it is the usual one.
    pub fn custom_name(&self, id: NodeId) -> Option<&str> {
        self.custom_names()
            .find(|(server, _)| *server == id)
            .map(|(_, name)| name)
    }

    /// Returns the server with a name. Case and parentheses are ignored.
    pub fn find(&self, name: &str) -> Option<NodeId> {
        let mut all = all_ids().zip(&self.0);
        all.find(|(_, candidate)| normalized(candidate) == normalized(name))
            .map(|(id, _)| id)
    }

    /// Replaces `S1` and so on in a sentence whose words are fixed, such as a `CommandError`.
    ///
    /// The sentence must not contain a user's text, because `owner=S1` would change, too.
    pub fn replace_usual_names(&self, text: &str) -> String {
        let rename = |piece: &str| {
            let word = piece.trim_end_matches(|letter: char| !letter.is_alphanumeric());
            match parse_usual_name(word) {
                Some(id) => format!("{}{}", self.of(id), &piece[word.len()..]),
                None => piece.to_owned(),
            }
        };
        text.split_inclusive(|letter: char| !letter.is_alphanumeric())
            .map(rename)
            .collect()
    }

    /// Returns the short forms of the names, which commands accept, too: `Sa` for `(a)`, `n0` for `node0`,
    /// `Al` for `Alice`. If a name has no short form, or if two would be equal, all servers keep their
    /// usual names.
    #[must_use]
    pub fn shortened(&self) -> Self {
        let names: Option<Vec<String>> = all_ids()
            .zip(&self.0)
            .map(|(id, name)| short_name(id, name))
            .collect();
        let names = names.filter(|names| are_distinct(names)).unwrap_or_default();
        names.into_iter().map(Some).collect()
    }
}

/// Returns the short form of a name. Returns `None` if the name has other characters than ASCII letters and
/// digits, or if its short form is longer than the usual name of `id`.
fn short_name(id: NodeId, name: &str) -> Option<String> {
    let name = name.trim_matches(['(', ')']);
    if !name.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return None;
    }

    let letters = name.trim_end_matches(|character: char| character.is_ascii_digit());
    let digits = &name[letters.len()..];
    let short = if name.len() == 1 || letters.is_empty() {
        format!("S{name}")
    } else if digits.is_empty() {
        name[..2].to_owned()
    } else {
        format!("{}{digits}", &name[..1])
    };
    (short.len() <= id.to_string().len()).then_some(short)
}

/// Returns the server whose usual name is this word.
fn parse_usual_name(word: &str) -> Option<NodeId> {
    let id = NodeId::new(word.strip_prefix('S')?.parse().ok()?);
    (id.to_string() == word).then_some(id)
}

fn all_ids() -> impl Iterator<Item = NodeId> {
    (1..).map(NodeId::new)
}

/// Returns a name in lower case and without parentheses, for comparisons.
fn normalized(name: &str) -> String {
    name.to_lowercase().replace(['(', ')'], "")
}

/// True if no two names are equal, ignoring case.
fn are_distinct(names: &[String]) -> bool {
    let distinct: BTreeSet<String> = names.iter().map(|name| name.to_lowercase()).collect();
    distinct.len() == names.len()
}

/// True if a word can be the name of a server.
pub fn is_name(word: &str) -> bool {
    let is_plain = |letter: char| letter.is_alphanumeric() || "()_-".contains(letter);
    word.chars().all(is_plain) && word.contains(char::is_alphanumeric) && word.chars().count() <= NAME_MAX
}
