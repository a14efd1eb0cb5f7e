//! Checks of the messages that a program sends, and of its election timer.

use raft_consensus::types::{
    Entries, LogIndex, LogPosition, Message, NodeId, RequestVoteResponse, Round, Term,
};
use raft_consensus::{Log, RoleName, TimerChange};

use super::{ProgramRpcResponse, ProgramStepUnderReview, ServerObservedFacts, StepFindings, StepRule};
use crate::check::Ballot;
use crate::playground::program::{ProgramEvent, Rpc};

/// State that a restart would read.
#[derive(Default)]
struct DurableStateView<'a> {
    ballot: Ballot,
    log: Option<&'a Log>,
}

/// Returns the index of the first of `entries` that `log` lacks or has differently. Entries that its snapshot
/// covers can't be compared, and are skipped.
fn first_entry_not_in_log(entries: &Entries, log: &Log) -> Option<LogIndex> {
    entries
        .iter()
        .filter(|(index, _)| *index > log.base().index)
        .find(|(index, entry)| log.entry(*index).is_none_or(|stored| stored != *entry))
        .map(|(index, _)| index)
}

impl ProgramStepUnderReview<'_> {
    /// Checks the messages of the answer, and adds its requests to `facts`.
    pub(super) fn check_messages(&self, facts: &mut ServerObservedFacts, findings: &mut StepFindings) {
        self.check_saved_before_sending(findings);
        self.check_election_timer_restart(findings);

        let requests = self
            .answer
            .send
            .iter()
            .filter(|message| message.reply_to.is_none());
        for (ordinal, message) in (1..).zip(requests) {
            let to = message.to;
            match &message.rpc {
                // A program with threads can still send a request of an earlier term.
                rpc if self.has_clock() && rpc.term() < self.term() => {}
                Rpc::RequestVote { term, last, .. } => self.check_vote_request(to, *term, *last, findings),
                Rpc::AppendEntries {
                    term,
                    previous,
                    entries,
                    commit,
                    ..
                } => {
                    self.check_append_request(to, *term, (*previous, entries, *commit), findings);

                    // The request gets this round when it is translated, after the review.
                    let round = Round::new(self.state.last_round + ordinal);
                    let refused = facts.observe_sent_entries(to, round, previous.index);
                    if let Some(refused) = refused {
                        self.check_request_after_refusal(to, previous.index, entries, refused, findings);
                    }
                }
                // The snapshot itself was compared with the one that the program got.
                Rpc::InstallSnapshot { last, .. } => facts.observe_sent_snapshot(to, last.index),
                Rpc::RequestVoteResponse { .. }
                | Rpc::AppendEntriesResponse { .. }
                | Rpc::InstallSnapshotResponse { .. } => {}
            }
        }
    }

    /// Checks a request to a follower that has refused the entries after `refused`, when the leader has not
    /// gone back since. A heartbeat is allowed, and so is any request of a program with a clock.
    fn check_request_after_refusal(
        &self,
        to: NodeId,
        previous: LogIndex,
        entries: &Entries,
        refused: LogIndex,
        findings: &mut StepFindings,
    ) {
        if entries.is_empty() || self.has_clock() {
            return;
        }
        let sentence = format!(
            "{} sends entries from {} on to {to}, but {to} has refused those after {refused}",
            self.id(),
            previous.next()
        );
        findings.add(StepRule::DecreaseNextIndex, sentence);
    }

    /// Checks that a candidate's request has its real term and last entry.
    fn check_vote_request(
        &self,
        to: NodeId,
        term: Term,
        claimed_last: LogPosition,
        findings: &mut StepFindings,
    ) {
        let id = self.id();
        let actual_last = self.state.log.last_position();
        if self.role() != RoleName::Candidate {
            return;
        }
        if term != self.term() {
            let sentence = format!(
                "{id} asks {to} for a vote in term {term}, but is in term {}",
                self.term()
            );
            findings.add(StepRule::RequestMatchesLog, sentence);
        } else if claimed_last != actual_last {
            let sentence = format!(
                "{id} tells {to} that its last entry is {claimed_last}, but its log ends with {actual_last}"
            );
            findings.add(StepRule::RequestMatchesLog, sentence);
        }
    }

    /// Checks that only a leader sends `AppendEntries`, and that the request agrees with its term, log and
    /// commit index.
    fn check_append_request(
        &self,
        to: NodeId,
        term: Term,
        (previous, entries, leader_commit): (LogPosition, &Entries, LogIndex),
        findings: &mut StepFindings,
    ) {
        let id = self.id();
        let log = &self.state.log;
        if self.role() != RoleName::Leader {
            // A leader that steps down in this step may still send its requests.
            if self.before.role != RoleName::Leader {
                let sentence = format!("{id} sends AppendEntries to {to}, but does not lead term {term}");
                findings.add(StepRule::OnlyLeadersAppend, sentence);
            }
            return;
        }

        let previous_term = log.term_at(previous.index);
        let sentence = if term != self.term() {
            format!(
                "{id} sends AppendEntries with term {term}, but leads term {}",
                self.term()
            )
        } else if previous.index > log.last_index() {
            let last = log.last_index();
            format!(
                "{id} sends entries after {} to {to}, but its log ends with {last}",
                previous.index
            )
        } else if previous_term.is_some_and(|term| term != previous.term) {
            format!(
                "{id} tells {to} that entry {previous} precedes the new ones, but in its log that entry has term {}",
                previous_term.unwrap_or_default()
            )
        } else if let Some(index) = first_entry_not_in_log(entries, log) {
            format!("{id} sends entry {index} to {to}, but its log does not have this entry there")
        } else if leader_commit > self.commit().max(self.before.commit) {
            let commit_index = self.commit();
            format!("{id} sends leaderCommit {leader_commit}, but its commitIndex is {commit_index}")
        } else {
            return;
        };
        findings.add(StepRule::RequestMatchesLog, sentence);
    }

    /// Checks that everything is saved that the messages depend on.
    fn check_saved_before_sending(&self, findings: &mut StepFindings) {
        // A save in this answer is durable before its messages leave.
        if self.answer.save.is_some() {
            return;
        }
        let saved = self.state.disk.latest();
        let saved = saved.map_or_else(DurableStateView::default, |state| DurableStateView {
            ballot: state.ballot,
            log: Some(&state.log),
        });

        // Every message depends on its term, and some depend on a vote.
        for message in &self.answer.send {
            let to = message.to;
            let term = message.rpc.term();
            let unsaved = if term > saved.ballot.term && term == self.term() {
                format!("term {term}")
            } else if let Some(vote) = self.required_vote(&message.rpc, to)
                && saved.ballot.vote != Some(vote)
            {
                format!("its vote for {vote} in term {term}")
            } else {
                continue;
            };
            let id = self.id();
            let name = message.rpc.name();
            let sentence = format!("{id} sends {name} to {to}, but has not saved {unsaved}");
            return findings.add(StepRule::SaveBeforeSending, sentence);
        }

        self.check_confirmed_entries_are_saved(saved.log, findings);
    }

    /// Checks that `saved_log` has the entries that each successful response confirms.
    fn check_confirmed_entries_are_saved(&self, saved_log: Option<&Log>, findings: &mut StepFindings) {
        for ProgramRpcResponse { message, request, .. } in self.responses() {
            let (Rpc::AppendEntriesResponse { success: true, .. }, Message::AppendEntries(append)) =
                (&message.rpc, &request.message)
            else {
                continue;
            };
            let last = append.last_index();
            let log = &self.state.log;
            let saved_term = saved_log.and_then(|log| log.term_at(last)).unwrap_or_default();
            if log.term_at(last).is_some_and(|term| term != saved_term) {
                let id = self.id();
                let to = message.to;
                let sentence =
                    format!("{id} confirms the entries up to {last} to {to}, but has not saved them");
                return findings.add(StepRule::SaveBeforeSending, sentence);
            }
        }
    }

    /// Returns the vote in the current term that a message depends on.
    fn required_vote(&self, rpc: &Rpc, to: NodeId) -> Option<NodeId> {
        match rpc {
            Rpc::RequestVote { term, .. } if *term == self.term() => Some(self.id()),
            Rpc::RequestVoteResponse { term, vote_granted } if *vote_granted && *term == self.term() => {
                Some(to)
            }
            _ => None,
        }
    }

    /// Checks that a refusal or a command does not restart the election timer. With a new term a server
    /// may restart it, as many implementations do.
    fn check_election_timer_restart(&self, findings: &mut StepFindings) {
        let has_new_ballot_or_role =
            self.before.ballot != self.state.ballot || self.before.role != self.role();
        let is_restarted = self.answer.election == Some(TimerChange::Restart);
        if has_new_ballot_or_role || !is_restarted || self.role() == RoleName::Leader {
            return;
        }

        if matches!(self.event, ProgramEvent::Propose { .. }) {
            let sentence = format!("{} restarts its election timer for a client's command", self.id());
            return findings.add(StepRule::RestartTimer, sentence);
        }

        let Some(envelope) = self.received else { return };
        let id = self.id();
        let from = envelope.from;
        let sender_term = envelope.term;
        let sentence = match &envelope.message {
            Message::RequestVote(_) if self.vote() != Some(from) || sender_term < self.term() => {
                format!("{id} restarts its election timer, but has not voted for {from}")
            }
            Message::RequestVoteResponse(response) if *response != RequestVoteResponse::Granted => {
                format!("{id} restarts its election timer because {from} refuses its vote")
            }
            Message::AppendEntries(_) if sender_term < self.term() => format!(
                "{id} restarts its election timer for {from}, whose term {sender_term} is over: {id} is in term {}",
                self.term()
            ),
            _ => return,
        };
        findings.add(StepRule::RestartTimer, sentence);
    }
}
