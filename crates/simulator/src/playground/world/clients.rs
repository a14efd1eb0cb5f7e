//! Memory of the clients between their requests.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use raft_consensus::types::{ProposalId, SerialNumber, SessionCommand, SessionId};
use raft_server::node::ClientAnswer;
use serde::{Deserialize, Serialize};

use super::Simulation;

/// Memory of the clients between their requests. Clients are not part of the cluster, so nothing of
/// this is replicated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Clients {
    /// The latest command, which can be repeated.
    pub last: Option<LastProposal>,
    /// State of each session that a client has used.
    pub sessions: BTreeMap<SessionId, ClientSession>,
    /// Pending commands in sessions.
    pub asked: BTreeMap<ProposalId, (SessionId, SerialNumber)>,
}

/// The latest command of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LastProposal {
    /// Content of the command.
    pub command: Bytes,
    /// Session and serial number, if it was proposed in a session.
    pub place: Option<(SessionId, SerialNumber)>,
}

/// A client's knowledge of its session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientSession {
    /// Serial number of the next command.
    pub next: SerialNumber,
    /// Serial numbers of commands without a known outcome.
    pub open: BTreeSet<SerialNumber>,
}

impl Default for ClientSession {
    fn default() -> Self {
        Self {
            next: SerialNumber::new(1),
            open: BTreeSet::new(),
        }
    }
}

/// Number of client requests by outcome. This is not part of the trace.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Requests {
    /// Number of requests, including those that were pending when the world was loaded.
    pub asked: u64,
    /// Number of requests with a result or a refusal.
    pub answered: u64,
    /// Number of requests whose outcome the client can never know.
    pub unknown: u64,
}

impl Requests {
    /// Returns the number of pending requests.
    pub fn waiting(self) -> u64 {
        self.asked.saturating_sub(self.answered + self.unknown)
    }

    pub(super) fn count_answer(&mut self, answer: &ClientAnswer) {
        match answer {
            ClientAnswer::Unknown => self.unknown += 1,
            _ => self.answered += 1,
        }
    }
}

impl Simulation {
    /// Returns the number of client requests by outcome.
    pub fn requests(&self) -> Requests {
        self.requests
    }

    /// Returns the memory of the clients.
    pub fn clients(&self) -> &Clients {
        &self.clients
    }
}

impl Clients {
    /// Records a command outside a session.
    pub(super) fn record_command(&mut self, command: Bytes) {
        self.last = Some(LastProposal { command, place: None });
    }

    /// Returns the default serial number of the next command.
    pub(super) fn next_serial(&self, session: SessionId) -> SerialNumber {
        let client = self.sessions.get(&session);
        client.map_or(SerialNumber::new(1), |client| client.next)
    }

    /// Creates a command in a session. It acknowledges all answers that the client has received.
    pub(super) fn create_session_command(
        &mut self,
        id: ProposalId,
        (session, serial): (SessionId, SerialNumber),
        command: Bytes,
    ) -> SessionCommand {
        let client = self.sessions.entry(session).or_default();
        client.open.insert(serial);
        client.next = client.next.max(serial.next());
        // The client has the answers to all commands before its oldest open one.
        let acknowledged = client.open.first().copied().unwrap_or(serial);

        self.asked.insert(id, (session, serial));
        self.last = Some(LastProposal {
            command: command.clone(),
            place: Some((session, serial)),
        });
        SessionCommand {
            session,
            serial,
            acknowledged,
            command,
        }
    }

    /// Records an answer. If the outcome is unknown, the command stays open so that the client can
    /// repeat it.
    pub(super) fn record_answer(&mut self, id: ProposalId, answer: &ClientAnswer) {
        if let ClientAnswer::SessionClosed(session) = answer {
            self.sessions.remove(session);
        }

        let Some((session, serial)) = self.asked.remove(&id) else {
            return;
        };
        if *answer == ClientAnswer::Unknown {
            return;
        }
        if let Some(client) = self.sessions.get_mut(&session) {
            client.open.remove(&serial);
        }
    }
}
