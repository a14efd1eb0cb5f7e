//! A server or a message as rows of names and values. The terminal, the page and the sheet draw them.

use std::fmt;

use raft_simulator::playground::node_names;
use serde::Serialize;

use super::case::{Body, Case, Follower, Outcome, Role, State};

/// A server or a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Card {
    /// What it is.
    pub title: String,
    /// Its fields.
    pub fields: Vec<Field>,
}

/// A row of a card.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Field {
    /// The name in Figure 2.
    pub name: &'static str,
    /// The value.
    pub value: Shown,
}

/// A value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Shown {
    /// Words or a number.
    Text(String),
    /// Entries. There is at least one.
    Entries {
        /// Their terms.
        terms: Vec<u64>,
        /// The commit index, if they are a server's log. Such entries are shown with their indices.
        commit: Option<u64>,
    },
}

impl Shown {
    pub(super) fn entries(terms: &[u64], commit: Option<u64>) -> Self {
        if terms.is_empty() {
            return Self::Text("none".to_owned());
        }
        Self::Entries {
            terms: terms.to_vec(),
            commit,
        }
    }
}

fn field(name: &'static str, value: impl fmt::Display) -> Field {
    Field {
        name,
        value: Shown::Text(value.to_string()),
    }
}

impl State {
    pub(super) fn vote_name(&self) -> String {
        self.vote.map_or("none".to_owned(), |id| id.to_string())
    }
}

impl Case {
    /// Returns the server and the message.
    pub fn cards(&self) -> [Card; 2] {
        [self.card_of(&self.state), self.message_card()]
    }

    /// Returns the server afterwards, with its reply.
    pub fn card_after(&self, outcome: &Outcome) -> Card {
        let mut card = self.card_of(&outcome.state);
        card.fields.extend(
            outcome
                .reply
                .map(|reply| field("reply", self.reply_in_words(reply, outcome.state.term))),
        );
        card.fields.extend(
            outcome
                .restarts_timer
                .map(|restarts| field("timer", if restarts { "restarts" } else { "keeps running" })),
        );
        card
    }

    pub(super) fn reply_in_words(&self, reply: bool, term: u64) -> String {
        let is_vote = self
            .message
            .as_ref()
            .is_some_and(|it| matches!(it.body, Body::RequestVote { .. }));
        format!(
            "term {term}, {} {reply}",
            if is_vote { "voteGranted" } else { "success" }
        )
    }

    fn card_of(&self, state: &State) -> Card {
        let each = |value: fn(&Follower) -> u64| {
            let pairs = state
                .followers
                .iter()
                .map(|(id, follower)| format!("{id}:{}", value(follower)));
            pairs.collect::<Vec<_>>().join(" ")
        };

        let mut fields = vec![
            field("currentTerm", state.term),
            field("votedFor", state.vote_name()),
            field("commitIndex", state.commit),
        ];
        match state.role {
            Role::Follower => {}
            Role::Candidate => fields.push(field("votes", node_names(&state.votes))),
            Role::Leader => fields.extend([
                field("nextIndex", each(|it| it.next)),
                field("matchIndex", each(|it| it.matched)),
            ]),
        }
        fields.push(Field {
            name: "log",
            value: Shown::entries(&state.log, Some(state.commit)),
        });

        let title = match state.role {
            Role::Follower => format!("{}, a follower", self.id),
            role => format!("{}, a {} among {} servers", self.id, role.word(), self.servers),
        };
        Card { title, fields }
    }

    fn message_card(&self) -> Card {
        let Some(message) = &self.message else {
            return Card {
                title: "Election timeout".to_owned(),
                fields: vec![field("timer", "has run out")],
            };
        };
        body_card(&message.body, message.term, &format!("from {}", message.from))
    }
}

/// `way` names the sender or the receivers.
pub(super) fn body_card(body: &Body, term: u64, way: &str) -> Card {
    let (name, rest) = match *body {
        Body::RequestVote {
            last_index,
            last_term,
        } => (
            "RequestVote",
            vec![field("lastLogIndex", last_index), field("lastLogTerm", last_term)],
        ),
        Body::AppendEntries(ref request) => (
            "AppendEntries",
            vec![
                field("prevLogIndex", request.previous),
                field("prevLogTerm", request.previous_term),
                Field {
                    name: "entries",
                    value: Shown::entries(&request.entries, None),
                },
                field("leaderCommit", request.commit),
            ],
        ),
        Body::VoteReply { is_granted } => ("RequestVote reply", vec![field("voteGranted", is_granted)]),
        Body::AppendReply {
            is_success,
            previous,
            count,
        } => (
            "AppendEntries reply",
            vec![
                field("success", is_success),
                field(
                    "you had sent",
                    format!("{count} {}", if count == 1 { "entry" } else { "entries" }),
                ),
                field("after index", previous),
            ],
        ),
    };
    Card {
        title: format!("{name} {way}"),
        fields: [field("term", term)].into_iter().chain(rest).collect(),
    }
}

impl fmt::Display for Shown {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text(text) => formatter.write_str(text),
            Self::Entries { terms, .. } => write!(formatter, "{terms:?}"),
        }
    }
}

impl fmt::Display for Card {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.title)?;
        self.fields
            .iter()
            .try_for_each(|Field { name, value }| write!(formatter, "\n  {name:14}{value}"))
    }
}
