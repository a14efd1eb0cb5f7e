//! Runs a case on the real Raft implementation, and reduces the result to the fields of Figure 2.

use std::time::Duration;

use raft_consensus::durable::simulation::peek_held_value;
use raft_consensus::durable::{Inbound, Metadata};
use raft_consensus::types::{
    AppendEntries, AppendEntriesResponse, Configuration, ElectionOrigin, Entries, Entry, Envelope,
    Incarnation, LocalTime, LogIndex, LogPosition, RequestVote, RequestVoteResponse, Round, Term,
};
use raft_consensus::{
    Input, NoopObserver, Output, Probe, Progress, Raft, ReplicationState, RuleSet, TimerChange, types,
};

use super::case::{
    DrillCase, DrillFollowerProgress, DrillMessage, DrillMessageBody, DrillOutcome, DrillRole,
    DrillServerState,
};

impl DrillCase {
    /// Returns the reply and the new state of a correct server that handles this case.
    pub fn compute_correct_outcome(&self) -> DrillOutcome {
        self.compute_outcome_with_rules(RuleSet::sound())
    }

    /// Runs this case on a core that keeps only `rules`. Returns the server's new state, and the
    /// messages and timer changes that it outputs.
    pub(super) fn run_on_core(&self, rules: RuleSet) -> (DrillServerState, Output) {
        let input = match &self.message {
            Some(message) => Input::Receive(Inbound::received(self.build_envelope(message))),
            None => Input::ElectionTimeout,
        };
        let mut raft = self.build_raft(rules.with_plain_figure_2(true));
        raft.absorb(LocalTime::default(), input, &mut NoopObserver);

        // Read the state before the flush, which sends further entries and so advances `nextIndex`.
        let new_state = self.to_drill_server_state(raft.state());

        let mut output = Output::default();
        raft.flush(&mut output);
        (new_state, output)
    }

    /// Returns the outcome of this case on a server that keeps only `rules`.
    pub(super) fn compute_outcome_with_rules(&self, rules: RuleSet) -> DrillOutcome {
        let (new_state, output) = self.run_on_core(rules);

        // The paper does not say what happens to the timer when a server steps down or leads.
        let is_timer_specified =
            self.state.role == DrillRole::Follower || new_state.role == DrillRole::Candidate;
        let restarts_timer = output.election == Some(TimerChange::Restart);

        DrillOutcome {
            reply: find_granted_or_success_flag(&output),
            restarts_timer: is_timer_specified.then_some(restarts_timer),
            state: new_state,
        }
    }

    /// Builds the core's state for this case's server, as it is before the message or timeout.
    fn build_core_state(&self) -> raft_consensus::State {
        let server = &self.state;
        let metadata = Metadata {
            term: Term::new(server.term),
            vote: server.vote,
        };
        let configuration = Configuration::of_voters(self.peer_ids().chain([self.id]));
        let log = raft_consensus::Log::of(configuration, build_noop_entries(0, &server.log));

        let mut core_state = raft_consensus::State::recovered(metadata, log, None);
        core_state.volatile.commit = LogIndex::new(server.commit);
        core_state.role = match server.role {
            DrillRole::Follower => raft_consensus::Role::Follower(raft_consensus::Follower::default()),
            DrillRole::Candidate => raft_consensus::Role::Candidate(raft_consensus::Candidate {
                granted: server.votes.clone(),
                ..raft_consensus::Candidate::default()
            }),
            DrillRole::Leader => raft_consensus::Role::Leader(raft_consensus::Leader {
                peers: server
                    .followers
                    .iter()
                    .map(|(id, progress)| (*id, to_core_progress(*progress)))
                    .collect(),
                uncommitted: core_state.weight_past(core_state.volatile.commit),
                ..raft_consensus::Leader::default()
            }),
        };
        core_state
    }

    /// Builds a Raft core in the state of this case's server.
    fn build_raft(&self, rules: RuleSet) -> Raft {
        let settings = raft_consensus::Settings {
            id: self.id,
            incarnation: Incarnation::new(1),
            started: LocalTime::default(),
            election_timeout: Duration::from_millis(150),
            protections: raft_consensus::Protections::default(),
            auto_promote: false,
            reroute: false,
            drift_ppm: 0,
            // The paper's leader sends all entries from `nextIndex` on in one request.
            limits: raft_consensus::Limits {
                entries_per_request: usize::MAX,
                weight_per_request: u64::MAX,
                ..raft_consensus::Limits::default()
            },
            rules,
        };
        Raft::resume(settings, self.build_core_state()).expect("a case is checked when it is read")
    }

    /// Converts `message` to the core's types, addressed to this case's server.
    fn build_envelope(&self, message: &DrillMessage) -> Envelope {
        let round = Round::default();
        let body = match message.body {
            DrillMessageBody::RequestVote {
                last_index,
                last_term,
            } => types::Message::RequestVote(RequestVote {
                last: to_log_position(last_index, last_term),
                origin: ElectionOrigin::Timeout,
            }),
            DrillMessageBody::AppendEntries(ref request) => types::Message::AppendEntries(AppendEntries {
                previous: to_log_position(request.previous, request.previous_term),
                entries: build_noop_entries(request.previous, &request.entries),
                commit: LogIndex::new(request.commit),
                round,
            }),
            DrillMessageBody::VoteReply { is_granted: true } => {
                types::Message::RequestVoteResponse(RequestVoteResponse::Granted)
            }
            DrillMessageBody::VoteReply { is_granted: false } => {
                types::Message::RequestVoteResponse(RequestVoteResponse::Refused)
            }
            DrillMessageBody::AppendReply {
                is_success: true,
                previous,
                count,
            } => {
                let through = LogIndex::new(previous + count);
                types::Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, round })
            }
            DrillMessageBody::AppendReply {
                is_success: false,
                previous,
                ..
            } => {
                // Plain Figure 2 ignores the hint.
                types::Message::AppendEntriesResponse(AppendEntriesResponse::Diverged {
                    rejected: LogIndex::new(previous),
                    hint: LogPosition::GENESIS,
                    round,
                })
            }
        };
        Envelope {
            from: message.from,
            to: self.id,
            term: Term::new(message.term),
            message: body,
        }
    }

    /// Reduces the core's state to the fields of Figure 2.
    fn to_drill_server_state(&self, core_state: &raft_consensus::State) -> DrillServerState {
        let Metadata { term, vote } = core_state.persistent.metadata;
        let log = &core_state.persistent.log;
        let mut state = DrillServerState {
            term: term.number(),
            vote,
            log: log.iter().map(|(_, entry)| entry.term.number()).collect(),
            commit: core_state.volatile.commit.number(),
            ..DrillServerState::default()
        };

        match &core_state.role {
            raft_consensus::Role::Follower(_) | raft_consensus::Role::PreCandidate(_) => {}
            raft_consensus::Role::Candidate(candidate) => {
                // The paper's candidate does not wait for its disk before it counts itself.
                state.role = DrillRole::Candidate;
                state.votes = candidate.granted.iter().copied().chain([self.id]).collect();
            }
            raft_consensus::Role::Leader(leader) => {
                state.role = DrillRole::Leader;
                for (id, peer) in leader.peers.iter() {
                    let progress = DrillFollowerProgress {
                        next: peer.next.number(),
                        matched: peer.matched.number(),
                    };
                    state.followers.insert(*id, progress);
                }
            }
        }
        state
    }
}

/// Returns `voteGranted` or `success` of the first reply in `output`, if there is a reply.
fn find_granted_or_success_flag(output: &Output) -> Option<bool> {
    output
        .messages
        .iter()
        .find_map(|pending| match peek_held_value(pending).message {
            types::Message::RequestVoteResponse(reply) => Some(reply == RequestVoteResponse::Granted),
            types::Message::AppendEntriesResponse(reply) => {
                Some(matches!(reply, AppendEntriesResponse::Matched { .. }))
            }
            _ => None,
        })
}

/// Returns the core's progress for a follower whose reply the leader is waiting for.
fn to_core_progress(progress: DrillFollowerProgress) -> Progress {
    Progress {
        matched: LogIndex::new(progress.matched),
        flow: ReplicationState::Probe(Probe::Awaiting),
        ..Progress::new(LogIndex::new(progress.next), LocalTime::default())
    }
}

fn to_log_position(index: u64, term: u64) -> LogPosition {
    LogPosition::new(LogIndex::new(index), Term::new(term))
}

/// Builds one no-op for each of `terms`. The first one follows `previous_index`.
fn build_noop_entries(previous_index: u64, terms: &[u64]) -> Entries {
    let entries: Vec<Entry> = terms.iter().map(|term| Entry::noop(Term::new(*term))).collect();
    Entries::new(LogIndex::new(previous_index + 1), entries)
}
