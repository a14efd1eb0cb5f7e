//! The view of a program's server on the screen.

use std::collections::{BTreeMap, VecDeque};

use raft_consensus::types::{Address, LogIndex};
use raft_consensus::{Log, ReplicationState, RoleName};
use raft_server::machine::{Inspect, SessionTable};
use raft_server::node::Routes;

use super::ProgramServerState;
use super::server::ProgramServer;
use crate::check::Ballot;
use crate::playground::clock::Clock;
use crate::playground::cluster_view::{Condition, DiskView, NodeView, PeerView, RoleView, SnapshotView};
use crate::playground::disk_writes::DiskRecords;
use crate::playground::host::{HostRequest, HostResponse};

impl<M: Inspect + Default> ProgramServer<M> {
    /// Answers a request about the server. Settings of the algorithm do not reach a program.
    pub(in crate::playground) fn serve(&self, request: &HostRequest) -> HostResponse {
        match request {
            HostRequest::Inspect => HostResponse::Inspected(Box::new(self.view())),
            HostRequest::List => HostResponse::Listed(Box::new(self.records())),
            HostRequest::Dump => HostResponse::Dumped(None),
            _ => HostResponse::Done(None),
        }
    }

    fn records(&self) -> DiskRecords {
        let state = self.state();
        let text = match state.disk.latest() {
            Some(persisted_program_state) => {
                format!("its program has saved {}", persisted_program_state.text)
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
            let log = saved.map(|persisted_program_state| persisted_program_state.log.clone());
            let ballot = saved.map_or_else(Ballot::default, |persisted_program_state| {
                persisted_program_state.ballot
            });
            let snapshot =
                saved.and_then(|persisted_program_state| persisted_program_state.snapshot.as_ref());
            (ballot, log.unwrap_or_else(|| state.log.clone()), snapshot)
        };
        NodeView {
            id: state.id,
            condition: Condition::Up,
            role: role(state),
            term: ballot.term,
            vote: ballot.vote,
            durable: durable(state, &log),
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
                used: saved.map_or(0, |persisted_program_state| {
                    persisted_program_state.text.len() as u64
                }),
                ..DiskView::default()
            },
            unreachable: None,
        }
    }
}

/// Returns the last index up to which the durable log equals this one.
fn durable(state: &ProgramServerState, log: &Log) -> LogIndex {
    let Some(persisted_program_state) = state.disk.durable() else {
        return LogIndex::GENESIS;
    };
    let mut last = persisted_program_state.log.last_index().min(log.last_index());
    while last > LogIndex::GENESIS && persisted_program_state.log.term_at(last) != log.term_at(last) {
        last = last.previous();
    }
    last
}

fn role(state: &ProgramServerState) -> RoleView {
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
