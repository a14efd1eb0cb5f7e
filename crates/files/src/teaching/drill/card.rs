//! A server or a message as rows of names and values. The terminal, the page and the sheet draw them.

use std::fmt;

use raft_simulator::playground::node_names;
use serde::Serialize;

use super::case::{
    DrillCase, DrillFollowerProgress, DrillMessageBody, DrillOutcome, DrillRole, DrillServerState,
};

/// A server or a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct DrillCard {
    /// What it is.
    pub title: String,
    /// Its fields.
    pub fields: Vec<DrillCardField>,
}

/// A row of a card.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct DrillCardField {
    /// The name in Figure 2.
    pub name: &'static str,
    /// The value.
    pub value: DrillCardValue,
}

/// A value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum DrillCardValue {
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

impl DrillCardValue {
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

fn field(name: &'static str, value: impl fmt::Display) -> DrillCardField {
    DrillCardField {
        name,
        value: DrillCardValue::Text(value.to_string()),
    }
}

impl DrillServerState {
    pub(super) fn vote_name(&self) -> String {
        self.vote.map_or("none".to_owned(), |id| id.to_string())
    }
}

impl DrillCase {
    /// Returns the server and the message.
    pub fn cards(&self) -> [DrillCard; 2] {
        [self.card_of(&self.state), self.message_card()]
    }

    /// Returns the server afterwards, with its reply.
    pub fn card_after(&self, outcome: &DrillOutcome) -> DrillCard {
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
            .is_some_and(|it| matches!(it.body, DrillMessageBody::RequestVote { .. }));
        format!(
            "term {term}, {} {reply}",
            if is_vote { "voteGranted" } else { "success" }
        )
    }

    fn card_of(&self, state: &DrillServerState) -> DrillCard {
        let each = |value: fn(&DrillFollowerProgress) -> u64| {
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
            DrillRole::Follower => {}
            DrillRole::Candidate => fields.push(field("votes", node_names(&state.votes))),
            DrillRole::Leader => fields.extend([
                field("nextIndex", each(|it| it.next)),
                field("matchIndex", each(|it| it.matched)),
            ]),
        }
        fields.push(DrillCardField {
            name: "log",
            value: DrillCardValue::entries(&state.log, Some(state.commit)),
        });

        let title = match state.role {
            DrillRole::Follower => format!("{}, a follower", self.id),
            role => format!("{}, a {} among {} servers", self.id, role.word(), self.servers),
        };
        DrillCard { title, fields }
    }

    fn message_card(&self) -> DrillCard {
        let Some(message) = &self.message else {
            return DrillCard {
                title: "Election timeout".to_owned(),
                fields: vec![field("timer", "has run out")],
            };
        };
        body_card(&message.body, message.term, &format!("from {}", message.from))
    }
}

/// `way` names the sender or the receivers.
pub(super) fn body_card(body: &DrillMessageBody, term: u64, way: &str) -> DrillCard {
    let (name, rest) = match *body {
        DrillMessageBody::RequestVote {
            last_index,
            last_term,
        } => (
            "RequestVote",
            vec![field("lastLogIndex", last_index), field("lastLogTerm", last_term)],
        ),
        DrillMessageBody::AppendEntries(ref request) => (
            "AppendEntries",
            vec![
                field("prevLogIndex", request.previous),
                field("prevLogTerm", request.previous_term),
                DrillCardField {
                    name: "entries",
                    value: DrillCardValue::entries(&request.entries, None),
                },
                field("leaderCommit", request.commit),
            ],
        ),
        DrillMessageBody::VoteReply { is_granted } => {
            ("RequestVote reply", vec![field("voteGranted", is_granted)])
        }
        DrillMessageBody::AppendReply {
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
    DrillCard {
        title: format!("{name} {way}"),
        fields: [field("term", term)].into_iter().chain(rest).collect(),
    }
}

impl fmt::Display for DrillCardValue {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text(text) => formatter.write_str(text),
            Self::Entries { terms, .. } => write!(formatter, "{terms:?}"),
        }
    }
}

impl fmt::Display for DrillCard {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.title)?;
        self.fields
            .iter()
            .try_for_each(|DrillCardField { name, value }| write!(formatter, "\n  {name:14}{value}"))
    }
}
