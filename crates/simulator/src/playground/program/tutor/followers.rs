//! Checks of a follower's log and commit index (§5.3).

use raft_consensus::types::{AppendEntries, Entries, Entry, Envelope, LogIndex, Message, NodeId};
use raft_consensus::{Log, RoleName};

use super::{ProgramRpcResponse, ProgramStepUnderReview, ServerObservedFacts, StepFindings, StepRule};
use crate::playground::program::{ProgramEvent, Rpc};

impl ProgramStepUnderReview<'_> {
    pub(super) fn check_log(&self, found: &mut StepFindings) {
        if self.role() == RoleName::Leader {
            return self.check_leaders_log(found);
        }
        for response in self.responses() {
            let (Rpc::AppendEntriesResponse { success, .. }, Message::AppendEntries(request)) =
                (&response.message.rpc, &response.request.message)
            else {
                continue;
            };
            if *success {
                self.check_success(&response, request, found);
            } else if response.is_immediate {
                self.check_refusal(&response, request, found);
            }
        }
        let Some(change) = self.change.filter(|_| !found.has_entries()) else {
            return;
        };
        if let Some(from) = change.truncate {
            self.check_deletion(from, found);
        }
        self.check_new_entries(&change.append, found);
    }

    /// Returns the requests of the current term's leader without a response. They contain the one
    /// that has just arrived.
    fn requests_of_leader(&self) -> impl Iterator<Item = &AppendEntries> {
        let term = self.term();
        self.open_requests()
            .filter(move |request| request.term == term)
            .filter_map(|request| match &request.message {
                Message::AppendEntries(request) => Some(request),
                _ => None,
            })
    }

    fn check_success(
        &self,
        response: &ProgramRpcResponse<'_>,
        request: &AppendEntries,
        found: &mut StepFindings,
    ) {
        let Envelope {
            from: leader, term, ..
        } = *response.request;
        let (id, log) = (self.id(), &self.state.log);
        if term != self.term() {
            if term < self.term() && response.is_immediate {
                let own = self.term();
                let sentence = format!(
                    "{id} accepts entries of {leader} in term {term}, but it is already in term {own}"
                );
                found.add(StepRule::RefuseOldTerm, sentence);
            }
            return;
        }
        let previous = request.previous;
        if previous.index < log.base().index {
            return;
        }
        // The request can have deleted the entry, so the log before it counts.
        let before = if response.is_immediate {
            &self.before.log
        } else {
            log
        };
        if before.term_at(previous.index) != Some(previous.term) {
            let there = entry_there(before, previous.index);
            let sentence = format!("{id} accepts {leader}'s entries after entry {previous}, but {there}");
            return found.add(StepRule::ConsistencyCheck, sentence);
        }
        let is_missing = |(index, entry): &(LogIndex, &Entry)| log.term_at(*index) != Some(entry.term);
        if let Some((index, entry)) = request.entries.iter().find(is_missing) {
            let there = entry_there(log, index);
            let sentence = format!(
                "{id} responds to {leader} that it has entry {index} of term {}, but {there}",
                entry.term
            );
            found.add(StepRule::StoreEntries, sentence);
        }
    }

    fn check_refusal(
        &self,
        response: &ProgramRpcResponse<'_>,
        request: &AppendEntries,
        found: &mut StepFindings,
    ) {
        let Envelope {
            from: leader, term, ..
        } = *response.request;
        let (previous, log) = (request.previous, &self.before.log);
        // A server can refuse requests that are so old that they contain nothing new.
        let is_current = term == self.term() && previous.index >= self.before.commit;
        let was_follower = self.before.role == RoleName::Follower;
        if is_current && was_follower && log.term_at(previous.index) == Some(previous.term) {
            let has = if previous.index == LogIndex::GENESIS {
                "they begin with entry 1".to_owned()
            } else {
                format!("its log has entry {previous}, which precedes them")
            };
            let sentence = format!("{} refuses {leader}'s entries, but {has}", self.id());
            found.add(StepRule::AcceptMatching, sentence);
        }
    }

    fn check_deletion(&self, from: LogIndex, found: &mut StepFindings) {
        let log = &self.before.log;
        let conflict = self
            .requests_of_leader()
            .filter_map(|request| first_conflict(request, log))
            .min();
        if conflict.is_some_and(|conflict| conflict <= from) {
            return;
        }
        let (id, last) = (self.id(), log.last_index());
        let is_altered = self.state.log.term_at(from) == log.term_at(from);
        let sentence = match (self.entries_of_leader(), conflict) {
            _ if is_altered => format!("{id} changes the command of entry {from}"),
            (Some(_), Some(conflict)) => format!(
                "{id} deletes its entries from {from} on, but only those from {conflict} on conflict with the leader's"
            ),
            (Some((leader, request)), None) => format!(
                "{id} deletes {}, but {} {leader}'s request",
                entries(from, last),
                if request.last_index() < from {
                    "no entry conflicts with"
                } else {
                    "they are the same as in"
                }
            ),
            (None, _) => format!(
                "{id} deletes {}, although the leader has not asked for it",
                entries(from, last)
            ),
        };
        found.add(StepRule::DeleteOnlyConflicts, sentence);
    }

    fn check_new_entries(&self, new: &Entries, found: &mut StepFindings) {
        let is_known = |index: LogIndex, entry: &Entry| {
            let mut requests = self.requests_of_leader();
            self.before.log.entry(index) == Some(entry)
                || requests.any(|request| request.entries.entry(index) == Some(entry))
        };
        let Some((index, entry)) = new.iter().find(|(index, entry)| !is_known(*index, entry)) else {
            return;
        };
        let (id, term) = (self.id(), self.term());
        match (self.event, self.received) {
            (ProgramEvent::Propose { .. }, _) => {
                let sentence = format!("{id} adds entry {index} to its log, but does not lead term {term}");
                found.add(StepRule::OnlyLeadersAppend, sentence);
            }
            (_, Some(envelope)) if envelope.term < term => {
                let Envelope {
                    from, term: theirs, ..
                } = *envelope;
                let sentence = format!(
                    "{id} stores entries of {from} in term {theirs}, but it is already in term {term}"
                );
                found.add(StepRule::RefuseOldTerm, sentence);
            }
            _ => {
                let sentence = format!(
                    "{id} stores entry {index} of term {}, but the leader has not sent it",
                    entry.term
                );
                found.add(StepRule::StoreEntries, sentence);
            }
        }
    }

    /// Checks the commit index of any server.
    pub(super) fn check_commit(&self, evidence: &ServerObservedFacts, found: &mut StepFindings) {
        let (id, before, commit) = (self.id(), self.before.commit, self.commit());
        if commit < before {
            let sentence = format!("{id} reduces commitIndex from {before} to {commit}");
            return found.add(StepRule::CommitIncreases, sentence);
        }
        if commit == before {
            return;
        }
        if self.role() == RoleName::Leader {
            return self.check_leaders_commit(evidence, found);
        }
        let (sent, verified) = (evidence.leader_commit, evidence.verified);
        if commit <= sent.min(verified) {
            return;
        }
        let entries = self.entries_of_leader();
        let last_new = entries.map(|(_, request)| request.last_index());
        let leader = entries.map(|(leader, _)| leader);
        let leader = leader.map_or_else(|| "the leader".to_owned(), |leader: NodeId| leader.to_string());
        let reason = if commit > sent {
            format!("{leader} has sent leaderCommit {sent}")
        } else if last_new.is_some_and(|last| last > verified) {
            format!("its log equals {leader}'s only up to entry {verified}")
        } else {
            format!(
                "the last new entry from {leader} is {verified}. What follows can differ from the leader's log"
            )
        };
        let sentence = format!("{id} sets commitIndex to {commit}, but {reason}");
        found.add(StepRule::CommitWithinRequest, sentence);
    }
}

impl StepFindings {
    /// True if a response about entries is wrong. That explains wrong entries.
    fn has_entries(&self) -> bool {
        let rules = [StepRule::ConsistencyCheck, StepRule::RefuseOldTerm];
        rules.iter().any(|rule| self.has(*rule))
    }
}

/// Returns the first index at which a log has another entry than the leader.
fn first_conflict(request: &AppendEntries, log: &Log) -> Option<LogIndex> {
    let sent = request.entries.iter().map(|(index, entry)| (index, entry.term));
    let known = std::iter::once((request.previous.index, request.previous.term)).chain(sent);
    let mut conflicts = known.filter(|(index, term)| log.term_at(*index).is_some_and(|own| own != *term));
    conflicts.next().map(|(index, _)| index)
}

/// Describes what a log has at an index.
fn entry_there(log: &Log, index: LogIndex) -> String {
    match log.term_at(index) {
        Some(term) => format!("its own entry {index} has term {term}"),
        None => format!("its log ends with entry {}", log.last_index()),
    }
}

/// Names a range of entries.
fn entries(first: LogIndex, last: LogIndex) -> String {
    if first == last {
        format!("entry {first}")
    } else {
        format!("entries {first} to {last}")
    }
}
