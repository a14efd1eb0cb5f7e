//! Cards, which show a server or a message as rows of names and values. The terminal, the web page
//! and the printed sheet all render them.

use std::fmt;

use raft_simulator::explain::phrases::choose_form;
use raft_simulator::playground::node_names;
use serde::Serialize;

use super::case::{
    DrillCase, DrillFollowerProgress, DrillMessageBody, DrillOutcome, DrillRole, DrillServerState,
};

/// A titled table that describes a server or a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct DrillCard {
    /// The heading, e.g. `S3, a follower`.
    pub title: String,
    /// The rows, from top to bottom.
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

/// The value in a row of a card, or in a choice of an exercise.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum DrillCardValue {
    /// Words or a number.
    Text(String),
    /// One or more log entries.
    Entries {
        /// The term of each entry.
        terms: Vec<u64>,
        /// The commit index, if the entries are a server's log. A log is shown with its indices.
        commit: Option<u64>,
    },
}

impl DrillCardValue {
    /// Returns entries with these terms, or the text `none` if `terms` is empty.
    pub(super) fn from_entry_terms(terms: &[u64], commit: Option<u64>) -> Self {
        if terms.is_empty() {
            return Self::Text("none".to_owned());
        }
        Self::Entries {
            terms: terms.to_vec(),
            commit,
        }
    }
}

impl DrillCardField {
    fn from_text(name: &'static str, value: impl fmt::Display) -> Self {
        Self {
            name,
            value: DrillCardValue::Text(value.to_string()),
        }
    }
}

impl DrillServerState {
    /// Returns the value of `votedFor`, e.g. `S2` or `none`.
    pub(super) fn format_voted_for(&self) -> String {
        self.vote.map_or("none".to_owned(), |id| id.to_string())
    }

    /// Formats one index for each follower, e.g. `S2:4 S3:2`.
    fn format_follower_indices(&self, select_index: fn(&DrillFollowerProgress) -> u64) -> String {
        let labeled_indices: Vec<String> = self
            .followers
            .iter()
            .map(|(id, progress)| format!("{id}:{}", select_index(progress)))
            .collect();
        labeled_indices.join(" ")
    }
}

impl DrillCase {
    /// Returns the card of the server, followed by the card of the message or timeout.
    pub fn build_server_and_message_cards(&self) -> [DrillCard; 2] {
        [self.build_server_card(&self.state), self.build_input_card()]
    }

    /// Returns the card of the server after it has handled the case, with its reply and its timer.
    pub fn build_outcome_card(&self, outcome: &DrillOutcome) -> DrillCard {
        let mut card = self.build_server_card(&outcome.state);

        if let Some(is_accepted) = outcome.reply {
            let reply = self.format_reply(is_accepted, outcome.state.term);
            card.fields.push(DrillCardField::from_text("reply", reply));
        }
        if let Some(restarts_timer) = outcome.restarts_timer {
            let timer = if restarts_timer {
                "restarts"
            } else {
                "keeps running"
            };
            card.fields.push(DrillCardField::from_text("timer", timer));
        }
        card
    }

    /// Formats the reply to this case's request, e.g. `term 3, voteGranted true`.
    pub(super) fn format_reply(&self, is_accepted: bool, term: u64) -> String {
        let request = self.message.as_ref().map(|message| &message.body);
        let field_name = match request {
            Some(DrillMessageBody::RequestVote { .. }) => "voteGranted",
            _ => "success",
        };
        format!("term {term}, {field_name} {is_accepted}")
    }

    /// Builds the card of this case's server in `state`, which is from before or after the message.
    fn build_server_card(&self, state: &DrillServerState) -> DrillCard {
        let mut fields = vec![
            DrillCardField::from_text("currentTerm", state.term),
            DrillCardField::from_text("votedFor", state.format_voted_for()),
            DrillCardField::from_text("commitIndex", state.commit),
        ];
        match state.role {
            DrillRole::Follower => {}
            DrillRole::Candidate => fields.push(DrillCardField::from_text("votes", node_names(&state.votes))),
            DrillRole::Leader => {
                let next_indices = state.format_follower_indices(|progress| progress.next);
                let match_indices = state.format_follower_indices(|progress| progress.matched);
                fields.push(DrillCardField::from_text("nextIndex", next_indices));
                fields.push(DrillCardField::from_text("matchIndex", match_indices));
            }
        }
        fields.push(DrillCardField {
            name: "log",
            value: DrillCardValue::from_entry_terms(&state.log, Some(state.commit)),
        });

        // The cluster size only matters to a server that counts votes or copies.
        let title = match state.role {
            DrillRole::Follower => format!("{}, a follower", self.id),
            role => format!("{}, a {} among {} servers", self.id, role.name(), self.servers),
        };
        DrillCard { title, fields }
    }

    /// Builds the card of the incoming message, or of the election timeout if there is no message.
    fn build_input_card(&self) -> DrillCard {
        let Some(message) = &self.message else {
            return DrillCard {
                title: "Election timeout".to_owned(),
                fields: vec![DrillCardField::from_text("timer", "has run out")],
            };
        };
        build_message_card(&message.body, message.term, &format!("from {}", message.from))
    }
}

/// Builds the card of a message. `direction` ends the title, e.g. `from S1` or `to S2 S3`.
pub(super) fn build_message_card(body: &DrillMessageBody, term: u64, direction: &str) -> DrillCard {
    let mut fields = vec![DrillCardField::from_text("term", term)];
    fields.extend(body.to_card_fields());

    DrillCard {
        title: format!("{} {direction}", body.rpc_name()),
        fields,
    }
}

impl DrillMessageBody {
    fn rpc_name(&self) -> &'static str {
        match self {
            Self::RequestVote { .. } => "RequestVote",
            Self::AppendEntries(_) => "AppendEntries",
            Self::VoteReply { .. } => "RequestVote reply",
            Self::AppendReply { .. } => "AppendEntries reply",
        }
    }

    fn to_card_fields(&self) -> Vec<DrillCardField> {
        match *self {
            Self::RequestVote {
                last_index,
                last_term,
            } => vec![
                DrillCardField::from_text("lastLogIndex", last_index),
                DrillCardField::from_text("lastLogTerm", last_term),
            ],
            Self::AppendEntries(ref request) => vec![
                DrillCardField::from_text("prevLogIndex", request.previous),
                DrillCardField::from_text("prevLogTerm", request.previous_term),
                DrillCardField {
                    name: "entries",
                    value: DrillCardValue::from_entry_terms(&request.entries, None),
                },
                DrillCardField::from_text("leaderCommit", request.commit),
            ],
            Self::VoteReply { is_granted } => vec![DrillCardField::from_text("voteGranted", is_granted)],
            Self::AppendReply {
                is_success,
                previous,
                count,
            } => {
                let noun = choose_form(count, "entry", "entries");
                vec![
                    DrillCardField::from_text("success", is_success),
                    DrillCardField::from_text("you had sent", format!("{count} {noun}")),
                    DrillCardField::from_text("after index", previous),
                ]
            }
        }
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
        for DrillCardField { name, value } in &self.fields {
            write!(formatter, "\n  {name:14}{value}")?;
        }
        Ok(())
    }
}
