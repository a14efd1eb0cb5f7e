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

impl ProgramStepUnderReview<'_> {
    pub(super) fn check_messages(&self, evidence: &mut ServerObservedFacts, found: &mut StepFindings) {
        self.check_saved(found);
        self.check_timer(found);
        let requests = self
            .answer
            .send
            .iter()
            .filter(|message| message.reply_to.is_none());
        for (place, message) in (1..).zip(requests) {
            let to = message.to;
            match &message.rpc {
                rpc if self.has_clock() && rpc.term() < self.term() => {}
                Rpc::RequestVote { term, last, .. } => self.check_candidacy(to, *term, *last, found),
                Rpc::AppendEntries {
                    term,
                    previous,
                    entries,
                    commit,
                    ..
                } => {
                    self.check_entries((to, *term), (*previous, entries, *commit), found);
                    let round = Round::new(self.state.rounds + place);
                    let refused = evidence.note_request(to, round, previous.index);
                    if let Some(refused) = refused.filter(|_| !entries.is_empty() && !self.has_clock()) {
                        found.add(
                            StepRule::DecreaseNextIndex,
                            format!(
                                "{} sends entries from {} on to {to}, but {to} has refused those after {refused}",
                                self.id(),
                                previous.index.next()
                            ),
                        );
                    }
                }
                // The snapshot itself was compared with the one that the program got.
                Rpc::InstallSnapshot { last, .. } => evidence.note_snapshot(to, last.index),
                Rpc::RequestVoteResponse { .. }
                | Rpc::AppendEntriesResponse { .. }
                | Rpc::InstallSnapshotResponse { .. } => {}
            }
        }
    }

    /// Checks that a candidate describes its own log.
    fn check_candidacy(&self, to: NodeId, term: Term, last: LogPosition, found: &mut StepFindings) {
        let (id, own) = (self.id(), self.state.log.last_position());
        if self.role() != RoleName::Candidate {
            return;
        }
        if term != self.term() {
            let sentence = format!(
                "{id} asks {to} for a vote in term {term}, but is in term {}",
                self.term()
            );
            found.add(StepRule::RequestMatchesLog, sentence);
        } else if last != own {
            let sentence =
                format!("{id} tells {to} that its last entry is {last}, but its log ends with {own}");
            found.add(StepRule::RequestMatchesLog, sentence);
        }
    }

    /// Checks that only leaders send entries, and as they are in their log.
    fn check_entries(
        &self,
        (to, term): (NodeId, Term),
        (previous, entries, commit): (LogPosition, &Entries, LogIndex),
        found: &mut StepFindings,
    ) {
        let (id, log) = (self.id(), &self.state.log);
        if self.role() != RoleName::Leader {
            if self.before.role != RoleName::Leader {
                let sentence = format!("{id} sends AppendEntries to {to}, but does not lead term {term}");
                found.add(StepRule::OnlyLeadersAppend, sentence);
            }
            return;
        }
        let own = log.term_at(previous.index);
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
        } else if own.is_some_and(|own| own != previous.term) {
            format!(
                "{id} tells {to} that entry {previous} precedes the new ones, but in its log that entry has term {}",
                own.unwrap_or_default()
            )
        } else if let Some((index, _)) = entries
            .iter()
            .filter(|(index, _)| *index > log.base().index)
            .find(|(index, entry)| log.entry(*index).is_none_or(|own| own != *entry))
        {
            format!("{id} sends entry {index} to {to}, but its log does not have this entry there")
        } else if commit > self.commit().max(self.before.commit) {
            let own = self.commit();
            format!("{id} sends leaderCommit {commit}, but its commitIndex is {own}")
        } else {
            return;
        };
        found.add(StepRule::RequestMatchesLog, sentence);
    }

    /// Checks that everything is saved that the messages depend on.
    fn check_saved(&self, found: &mut StepFindings) {
        if self.answer.save.is_some() {
            return;
        }
        let saved = self.state.disk.latest();
        let saved = saved.map_or_else(DurableStateView::default, |state| DurableStateView {
            ballot: state.ballot,
            log: Some(&state.log),
        });
        for message in &self.answer.send {
            let (to, term) = (message.to, message.rpc.term());
            let what = if term > saved.ballot.term && term == self.term() {
                format!("term {term}")
            } else if let Some(vote) = self.vote_in(&message.rpc, to)
                && saved.ballot.vote != Some(vote)
            {
                format!("its vote for {vote} in term {term}")
            } else {
                continue;
            };
            let (id, name) = (self.id(), message.rpc.name());
            let sentence = format!("{id} sends {name} to {to}, but has not saved {what}");
            return found.add(StepRule::SaveBeforeSending, sentence);
        }
        for ProgramRpcResponse { message, request, .. } in self.responses() {
            let (Rpc::AppendEntriesResponse { success: true, .. }, Message::AppendEntries(append)) =
                (&message.rpc, &request.message)
            else {
                continue;
            };
            let (last, log) = (append.last_index(), &self.state.log);
            let on_disk = saved.log.and_then(|log| log.term_at(last)).unwrap_or_default();
            if log.term_at(last).is_some_and(|term| term != on_disk) {
                let (id, to) = (self.id(), message.to);
                let sentence =
                    format!("{id} confirms the entries up to {last} to {to}, but has not saved them");
                return found.add(StepRule::SaveBeforeSending, sentence);
            }
        }
    }

    /// Returns the vote in the current term that a message depends on.
    fn vote_in(&self, rpc: &Rpc, to: NodeId) -> Option<NodeId> {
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
    fn check_timer(&self, found: &mut StepFindings) {
        let has_changed = self.before.ballot != self.state.ballot || self.before.role != self.role();
        let is_restarted = self.answer.election == Some(TimerChange::Restart);
        if has_changed || !is_restarted || self.role() == RoleName::Leader {
            return;
        }
        if matches!(self.event, ProgramEvent::Propose { .. }) {
            let sentence = format!("{} restarts its election timer for a client's command", self.id());
            return found.add(StepRule::RestartTimer, sentence);
        }
        let Some(envelope) = self.received else { return };
        let (id, from, theirs) = (self.id(), envelope.from, envelope.term);
        let sentence = match &envelope.message {
            Message::RequestVote(_) if self.vote() != Some(from) || theirs < self.term() => {
                format!("{id} restarts its election timer, but has not voted for {from}")
            }
            Message::RequestVoteResponse(response) if *response != RequestVoteResponse::Granted => {
                format!("{id} restarts its election timer because {from} refuses its vote")
            }
            Message::AppendEntries(_) if theirs < self.term() => format!(
                "{id} restarts its election timer for {from}, whose term {theirs} is over: {id} is in term {}",
                self.term()
            ),
            _ => return,
        };
        found.add(StepRule::RestartTimer, sentence);
    }
}
