//! The signs on the lifelines of the Story. They mark the servers that took part in a row.

use std::collections::BTreeMap;

use raft_consensus::types::{NodeId, Term};
use raft_simulator::__private::explain::LifelineRole;
use raft_simulator::__private::story::{
    RowContent, RowEventKind, StoryHistory, TrackedRequest, verb_and_server,
};
use raft_simulator::playground::Command;
use serde::Serialize;

/// The part that a server had in a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum LifelineSign {
    Vote,
    Copy,
    /// It has a copy of an entry that is not committed.
    OpenCopy,
    Stop,
    Commit,
    /// The user has acted on it.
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
    /// The term of the line that joins them, if they belong together.
    pub(crate) joined_by: Option<Term>,
}

impl RowLifelineSigns {
    /// Returns the signs of a row after `passed` lines.
    pub(crate) fn of(history: &StoryHistory, place: usize, passed: usize) -> Self {
        let row = &history.rows().all()[place];
        let node = row.head.node;

        let mut signs = Self::default();
        match row.after(passed) {
            RowContent::Actions(commands) => {
                let stops = matches!(
                    commands[0],
                    Command::Crash(_) | Command::CutPower(_) | Command::Tear(_)
                );
                let servers = commands.iter().filter_map(verb_and_server).map(|(_, id)| id);
                signs.mark(
                    servers.chain(node),
                    if stops {
                        LifelineSign::Stop
                    } else {
                        LifelineSign::User
                    },
                );
            }
            RowContent::Request(request) => {
                signs.mark_copies(request);
                signs.mark(node.filter(|_| node != request.committer), LifelineSign::User);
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
            RowContent::Event(RowEventKind::Failure, _) => signs.mark(node, LifelineSign::Stop),
            RowContent::Event(RowEventKind::NewServer(id), _) => signs.mark([*id], LifelineSign::Event),
            RowContent::Event(..) | RowContent::Entries(_) => signs.mark(node, LifelineSign::Event),
            RowContent::Workload(_) | RowContent::Omitted(_) | RowContent::Violation(_) => {}
        }

        // A server that is down takes no part, even if it has a vote or a copy on its disk.
        let lifelines = history.lifelines(place, passed);
        let is_down = |id| {
            lifelines
                .iter()
                .any(|own| own.id == id && own.role == LifelineRole::Down)
        };
        signs
            .of_server
            .retain(|id, sign| matches!(sign, LifelineSign::Stop | LifelineSign::User) || !is_down(*id));
        signs
    }

    fn mark_copies(&mut self, request: &TrackedRequest) {
        let is_committed = request.is_committed();
        self.mark(
            request.holders.iter().copied(),
            if is_committed {
                LifelineSign::Copy
            } else {
                LifelineSign::OpenCopy
            },
        );
        self.mark(request.committer.filter(|_| is_committed), LifelineSign::Commit);
        self.joined_by = request.entry.as_ref().map(|entry| entry.position.term);
    }

    /// Returns the sign for an event of one server.
    pub(crate) fn of_event(node: Option<NodeId>) -> Self {
        let mut signs = Self::default();
        signs.mark(node, LifelineSign::Event);
        signs
    }

    fn mark(&mut self, servers: impl IntoIterator<Item = NodeId>, sign: LifelineSign) {
        self.of_server.extend(servers.into_iter().map(|id| (id, sign)));
    }

    /// Returns the term of the joining line, if it runs on from this server.
    pub(crate) fn line_after(&self, id: NodeId) -> Option<Term> {
        let (first, _) = self.of_server.first_key_value()?;
        let (last, _) = self.of_server.last_key_value()?;
        self.joined_by.filter(|_| (*first..*last).contains(&id))
    }
}
