//! The signs on the lifelines of the Story. They mark the servers that took part in a row.

use std::collections::BTreeMap;

use raft_consensus::types::{NodeId, Term};
use raft_simulator::explain::story::{
    RowContent, RowEventKind, StoryHistory, TrackedRequest, command_verb_and_server,
};
use raft_simulator::explain::{LifelineRole, LifelineServerState};
use raft_simulator::playground::Command;
use serde::Serialize;

/// The role that a server played in a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum LifelineSign {
    Vote,
    Copy,
    /// The server has a copy of an entry that is not committed.
    OpenCopy,
    Stop,
    Commit,
    /// The user has acted on the server.
    User,
    Win,
    Campaign,
    Snapshot,
    Event,
}

/// The signs of one row.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RowLifelineSigns {
    pub(crate) of_server: BTreeMap<NodeId, LifelineSign>,
    /// If the signs belong together, the term of the horizontal line that connects them.
    pub(crate) joined_by: Option<Term>,
}

impl RowLifelineSigns {
    /// Returns the signs of a row as it is after `passed_lines` lines of the Story.
    pub(crate) fn for_row(history: &StoryHistory, row_index: usize, passed_lines: usize) -> Self {
        let row = &history.rows().all()[row_index];
        let row_server = row.head_line.node;

        let mut signs = Self::default();
        match row.content_after(passed_lines) {
            RowContent::Actions(commands) => signs.mark_command_targets(commands, row_server),
            RowContent::Request(request) => {
                signs.mark_copies(request);
                if row_server != request.committer {
                    signs.mark(row_server, LifelineSign::User);
                }
            }
            // A server that has the last of these entries has the others, too.
            RowContent::Results(requests) => signs.mark_copies(&requests[requests.len() - 1]),
            RowContent::Election(election) => match &election.winner {
                Some(winner) => {
                    signs.mark(winner.votes.iter().copied(), LifelineSign::Vote);
                    signs.mark([winner.id], LifelineSign::Win);
                    signs.joined_by = Some(winner.term);
                }
                None => signs.mark(election.candidates.keys().copied(), LifelineSign::Campaign),
            },
            RowContent::Repair(repair) => signs.mark([repair.follower], LifelineSign::Event),
            RowContent::Snapshots(nodes) => signs.mark(nodes.iter().copied(), LifelineSign::Snapshot),
            RowContent::Event(RowEventKind::Failure, _) => signs.mark(row_server, LifelineSign::Stop),
            RowContent::Event(RowEventKind::NewServer(id), _) => signs.mark([*id], LifelineSign::Event),
            RowContent::Event(..) | RowContent::Entries(_) => signs.mark(row_server, LifelineSign::Event),
            RowContent::Workload(_) | RowContent::Omitted(_) | RowContent::Violation(_) => {}
        }

        signs.unmark_down_servers(history.lifelines_beside_row(row_index, passed_lines));
        signs
    }

    /// Returns the signs for an event that concerns at most one server.
    pub(crate) fn for_event(server: Option<NodeId>) -> Self {
        let mut signs = Self::default();
        signs.mark(server, LifelineSign::Event);
        signs
    }

    /// Marks the servers on which the user's commands have acted. The first command decides the
    /// sign.
    fn mark_command_targets(&mut self, commands: &[Command], row_server: Option<NodeId>) {
        let sign = match commands[0] {
            Command::Crash(_) | Command::CutPower(_) | Command::Tear(_) => LifelineSign::Stop,
            _ => LifelineSign::User,
        };

        let targets = commands
            .iter()
            .filter_map(command_verb_and_server)
            .map(|(_, id)| id);
        self.mark(targets, sign);
        self.mark(row_server, sign);
    }

    /// Marks the servers that have a request's entry, and the leader that has committed it.
    fn mark_copies(&mut self, request: &TrackedRequest) {
        let holders = request.holders.iter().copied();
        if request.is_committed() {
            self.mark(holders, LifelineSign::Copy);
            self.mark(request.committer, LifelineSign::Commit);
        } else {
            self.mark(holders, LifelineSign::OpenCopy);
        }

        self.joined_by = request.entry.as_ref().map(|entry| entry.position.term);
    }

    /// Gives each of `servers` this sign, replacing any earlier one.
    fn mark(&mut self, servers: impl IntoIterator<Item = NodeId>, sign: LifelineSign) {
        for id in servers {
            self.of_server.insert(id, sign);
        }
    }

    /// Removes the signs of servers that are down, except those for a stop or a user's command.
    /// Such a server takes no part, even if it has a vote or a copy on its disk.
    fn unmark_down_servers(&mut self, lifelines: &[LifelineServerState]) {
        let is_down = |id: NodeId| {
            lifelines
                .iter()
                .any(|lifeline| lifeline.id == id && lifeline.role == LifelineRole::Down)
        };
        self.of_server
            .retain(|id, sign| matches!(sign, LifelineSign::Stop | LifelineSign::User) || !is_down(*id));
    }

    /// Returns the term of the connecting line if that line continues from this server to the next.
    pub(crate) fn connecting_line_term_after(&self, id: NodeId) -> Option<Term> {
        let (&first_marked, _) = self.of_server.first_key_value()?;
        let (&last_marked, _) = self.of_server.last_key_value()?;
        if (first_marked..last_marked).contains(&id) {
            self.joined_by
        } else {
            None
        }
    }
}
