//! The view of a program's server on the screen.

use std::collections::{BTreeMap, VecDeque};

use raft_consensus::types::{Address, LogIndex};
use raft_consensus::{Log, ReplicationState, RoleName};
use raft_server::machine::SessionTable;
use raft_server::node::Routes;

use super::ProgramServerState;
use super::server::ProgramServer;
use crate::check::Ballot;
use crate::playground::clock::Clock;
use crate::playground::cluster_view::{Condition, DiskView, NodeView, PeerView, RoleView, SnapshotView};
use crate::playground::disk_writes::DiskRecords;
use crate::playground::host::{HostRequest, HostResponse};

impl ProgramServer {
    /// Answers a request about the server. Settings of the algorithm have no effect on a program.
    pub(in crate::playground) fn serve(&self, request: &HostRequest) -> HostResponse {
        match request {
            HostRequest::Inspect | HostRequest::InspectWithoutContents => {
                HostResponse::Inspected(Box::new(self.view()))
            }
            HostRequest::List => HostResponse::Listed(Box::new(self.disk_records())),
            HostRequest::Dump => HostResponse::Dumped(None),
            _ => HostResponse::Done(None),
        }
    }

    fn disk_records(&self) -> DiskRecords {
        let state = self.state();
        let text = match state.disk.latest() {
            Some(saved) => {
                format!("its program has saved {}", saved.text)
            }
            None => "its program has saved nothing".to_owned(),
        };
        DiskRecords::unreadable(state.id, text)
    }

    /// Returns the reported state. The world adds what only the world knows.
    fn view(&self) -> NodeView {
        let state = self.state();

        // A stopped server shows what a restart would read.
        let saved = state.disk.latest();
        let (ballot, log, snapshot) = if self.is_running() {
            (state.ballot, state.log.clone(), state.snapshot.as_ref())
        } else {
            let log = saved.map(|saved| saved.log.clone());
            let ballot = saved.map_or_else(Ballot::default, |saved| saved.ballot);
            let snapshot = saved.and_then(|saved| saved.snapshot.as_ref());
            (ballot, log.unwrap_or_else(|| state.log.clone()), snapshot)
        };

        NodeView {
            id: state.id,
            condition: Condition::Up,
            role: role_view(state),
            term: ballot.term,
            vote: ballot.vote,
            durable: last_durable_index(state, &log),
            log,
            commit: state.commit,
            applied: state.applied,
            snapshot: snapshot.map(SnapshotView::of),
            taking: None,
            incoming: None,
            writes: Vec::new(),
            timer: None,
            contents: self.machine().machine().contents(),
            sessions: SessionTable::default(),
            clock: Clock::default(),
            routes: Routes::new(state.id, Address::new("program").expect("a short name")),
            backlog: 0,
            failure: None,
            unknown: state.unknown,
            disk: DiskView {
                used: saved.map_or(0, |saved| saved.text.len() as u64),
                ..DiskView::default()
            },
            unreachable: None,
        }
    }
}

/// Returns the last index up to which the durable log equals `log`.
fn last_durable_index(state: &ProgramServerState, log: &Log) -> LogIndex {
    let Some(saved) = state.disk.durable() else {
        return LogIndex::GENESIS;
    };

    let mut last = saved.log.last_index().min(log.last_index());
    while last > LogIndex::GENESIS && saved.log.term_at(last) != log.term_at(last) {
        last = last.previous();
    }
    last
}

fn role_view(state: &ProgramServerState) -> RoleView {
    match state.role {
        RoleName::Follower => RoleView::Follower { leader: state.leader },
        RoleName::Candidate | RoleName::PreCandidate => RoleView::Candidate {
            granted: state.granted.clone(),
            refused: state.refused.clone(),
        },
        RoleName::Leader => {
            let peers = state.progress.iter().map(|(&id, &(next, matched))| {
                let flow = ReplicationState::Replicate {
                    in_flight: VecDeque::new(),
                };
                (id, PeerView { matched, next, flow })
            });
            RoleView::Leader {
                peers: peers.collect::<BTreeMap<_, _>>(),
                transfer: None,
                lease_end: None,
            }
        }
    }
}
