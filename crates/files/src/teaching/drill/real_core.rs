//! Gives a case to the real core, and reads the result in the paper's words.

use std::time::Duration;

use raft_consensus::__private::{peek_held_value, with_plain_figure_2};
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
    /// Returns what a correct server does.
    pub fn outcome(&self) -> DrillOutcome {
        self.outcome_with(RuleSet::sound())
    }

    /// Returns the state after the message, and all that the server sends.
    pub(super) fn handled_with(&self, rules: RuleSet) -> (DrillServerState, Output) {
        let input = self.message.as_ref().map_or(Input::ElectionTimeout, |message| {
            Input::Receive(Inbound::received(self.envelope(message)))
        });
        let mut raft = self.raft(with_plain_figure_2(rules, true));
        raft.absorb(LocalTime::default(), input, &mut NoopObserver);

        // A flush sends further entries, and so moves `nextIndex` on.
        let state = self.state_of(raft.state());
        let mut output = Output::default();
        raft.flush(&mut output);
        (state, output)
    }

    pub(super) fn outcome_with(&self, rules: RuleSet) -> DrillOutcome {
        let (state, output) = self.handled_with(rules);
        let reply = output
            .messages
            .iter()
            .find_map(|held| match peek_held_value(held).message {
                types::Message::RequestVoteResponse(reply) => Some(reply == RequestVoteResponse::Granted),
                types::Message::AppendEntriesResponse(reply) => {
                    Some(matches!(reply, AppendEntriesResponse::Matched { .. }))
                }
                _ => None,
            });

        // The paper does not say what happens to the timer when a server steps down or leads.
        let is_stated = self.state.role == DrillRole::Follower || state.role == DrillRole::Candidate;
        let restarts_timer = is_stated.then_some(output.election == Some(TimerChange::Restart));
        DrillOutcome {
            reply,
            restarts_timer,
            state,
        }
    }

    fn raft(&self, rules: RuleSet) -> Raft {
        let own = &self.state;
        let log = raft_consensus::Log::of(
            Configuration::of_voters(self.others().chain([self.id])),
            entries(0, &own.log),
        );
        let mut state = raft_consensus::State::recovered(
            Metadata {
                term: Term::new(own.term),
                vote: own.vote,
            },
            log,
            None,
        );
        state.volatile.commit = LogIndex::new(own.commit);

        let progress = |follower: &DrillFollowerProgress| Progress {
            matched: LogIndex::new(follower.matched),
            flow: ReplicationState::Probe(Probe::Awaiting),
            ..Progress::new(LogIndex::new(follower.next), LocalTime::default())
        };
        state.role = match own.role {
            DrillRole::Follower => raft_consensus::Role::Follower(raft_consensus::Follower::default()),
            DrillRole::Candidate => raft_consensus::Role::Candidate(raft_consensus::Candidate {
                granted: own.votes.clone(),
                ..raft_consensus::Candidate::default()
            }),
            DrillRole::Leader => raft_consensus::Role::Leader(raft_consensus::Leader {
                peers: own
                    .followers
                    .iter()
                    .map(|(id, follower)| (*id, progress(follower)))
                    .collect(),
                uncommitted: state.weight_past(state.volatile.commit),
                ..raft_consensus::Leader::default()
            }),
        };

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
        Raft::resume(settings, state).expect("a case is checked when it is read")
    }

    fn envelope(&self, message: &DrillMessage) -> Envelope {
        let round = Round::default();
        let body = match message.body {
            DrillMessageBody::RequestVote {
                last_index,
                last_term,
            } => types::Message::RequestVote(RequestVote {
                last: position(last_index, last_term),
                origin: ElectionOrigin::Timeout,
            }),
            DrillMessageBody::AppendEntries(ref request) => types::Message::AppendEntries(AppendEntries {
                previous: position(request.previous, request.previous_term),
                entries: entries(request.previous, &request.entries),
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

    fn state_of(&self, core: &raft_consensus::State) -> DrillServerState {
        let Metadata { term, vote } = core.persistent.metadata;
        let mut state = DrillServerState {
            term: term.number(),
            vote,
            log: core
                .persistent
                .log
                .iter()
                .map(|(_, entry)| entry.term.number())
                .collect(),
            commit: core.volatile.commit.number(),
            ..DrillServerState::default()
        };
        match &core.role {
            raft_consensus::Role::Follower(_) | raft_consensus::Role::PreCandidate(_) => {}
            raft_consensus::Role::Candidate(candidate) => {
                // The paper's candidate does not wait for its disk before it counts itself.
                state.role = DrillRole::Candidate;
                state.votes = candidate.granted.iter().copied().chain([self.id]).collect();
            }
            raft_consensus::Role::Leader(leader) => {
                state.role = DrillRole::Leader;
                for (id, peer) in leader.peers.iter() {
                    state.followers.insert(
                        *id,
                        DrillFollowerProgress {
                            next: peer.next.number(),
                            matched: peer.matched.number(),
                        },
                    );
                }
            }
        }
        state
    }
}

fn position(index: u64, term: u64) -> LogPosition {
    LogPosition::new(LogIndex::new(index), Term::new(term))
}

fn entries(previous: u64, terms: &[u64]) -> Entries {
    let entries: Vec<Entry> = terms.iter().map(|term| Entry::noop(Term::new(*term))).collect();
    Entries::new(LogIndex::new(previous + 1), entries)
}
