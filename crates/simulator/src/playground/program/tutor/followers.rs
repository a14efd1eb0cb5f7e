//! Checks of a follower's log and commit index (§5.3).

use raft_consensus::types::{AppendEntries, Entries, Entry, LogIndex, Message, NodeId};
use raft_consensus::{Log, RoleName};

use super::{ProgramRpcResponse, ProgramStepUnderReview, ServerObservedFacts, StepFindings, StepRule};
use crate::playground::program::{ProgramEvent, Rpc};

impl ProgramStepUnderReview<'_> {
    /// Checks the responses to `AppendEntries`, and the changes of the log.
    pub(super) fn check_log(&self, findings: &mut StepFindings) {
        if self.role() == RoleName::Leader {
            return self.check_leaders_log(findings);
        }

        for response in self.responses() {
            let (Rpc::AppendEntriesResponse { success, .. }, Message::AppendEntries(request)) =
                (&response.message.rpc, &response.request.message)
            else {
                continue;
            };
            if *success {
                self.check_accepted_entries(&response, request, findings);
            } else if response.is_immediate {
                self.check_refused_entries(&response, request, findings);
            }
        }

        // A wrong response already explains wrong entries.
        if findings.has_append_response_mistake() {
            return;
        }
        let Some(change) = self.change else { return };
        if let Some(from) = change.truncate {
            self.check_deletion(from, findings);
        }
        self.check_new_entries(&change.append, findings);
    }

    /// Returns the requests of the current term's leader without a response. They include a request
    /// that has just arrived.
    fn open_append_requests(&self) -> impl Iterator<Item = &AppendEntries> {
        let term = self.term();
        self.open_requests()
            .filter(move |request| request.term == term)
            .filter_map(|request| match &request.message {
                Message::AppendEntries(request) => Some(request),
                _ => None,
            })
    }

    /// Checks a successful response: the consistency check must pass, and the log must have all sent entries.
    fn check_accepted_entries(
        &self,
        response: &ProgramRpcResponse<'_>,
        request: &AppendEntries,
        findings: &mut StepFindings,
    ) {
        let leader = response.request.from;
        let term = response.request.term;
        let id = self.id();
        let log = &self.state.log;
        if term != self.term() {
            // A late response can have been decided before the term changed.
            if term < self.term() && response.is_immediate {
                let current_term = self.term();
                let sentence = format!(
                    "{id} accepts entries of {leader} in term {term}, but it is already in term {current_term}"
                );
                findings.add(StepRule::RefuseOldTerm, sentence);
            }
            return;
        }

        let previous = request.previous;
        // An entry that a snapshot has replaced can't be checked.
        if previous.index < log.base().index {
            return;
        }
        // Handling the request can have deleted the entry. If that happened in this step, check the old log.
        let checked_log = if response.is_immediate {
            &self.before.log
        } else {
            log
        };
        if checked_log.term_at(previous.index) != Some(previous.term) {
            let actual = describe_index(checked_log, previous.index);
            let sentence = format!("{id} accepts {leader}'s entries after entry {previous}, but {actual}");
            return findings.add(StepRule::ConsistencyCheck, sentence);
        }

        let is_missing = |(index, entry): &(LogIndex, &Entry)| log.term_at(*index) != Some(entry.term);
        if let Some((index, entry)) = request.entries.iter().find(is_missing) {
            let actual = describe_index(log, index);
            let sentence = format!(
                "{id} responds to {leader} that it has entry {index} of term {}, but {actual}",
                entry.term
            );
            findings.add(StepRule::StoreEntries, sentence);
        }
    }

    /// Checks that a follower does not refuse a request that passes the consistency check.
    fn check_refused_entries(
        &self,
        response: &ProgramRpcResponse<'_>,
        request: &AppendEntries,
        findings: &mut StepFindings,
    ) {
        let leader = response.request.from;
        let term = response.request.term;
        let previous = request.previous;
        let log = &self.before.log;
        // A server can refuse requests that are so old that they contain nothing new.
        let is_current = term == self.term() && previous.index >= self.before.commit;
        let was_follower = self.before.role == RoleName::Follower;
        if is_current && was_follower && log.term_at(previous.index) == Some(previous.term) {
            let reason_to_accept = if previous.index == LogIndex::GENESIS {
                "they begin with entry 1".to_owned()
            } else {
                format!("its log has entry {previous}, which precedes them")
            };
            let sentence = format!("{} refuses {leader}'s entries, but {reason_to_accept}", self.id());
            findings.add(StepRule::AcceptMatching, sentence);
        }
    }

    /// Checks that the entries from `from` on were deleted because of a conflict with the leader's.
    fn check_deletion(&self, from: LogIndex, findings: &mut StepFindings) {
        let log = &self.before.log;
        let conflict = self
            .open_append_requests()
            .filter_map(|request| first_conflict(request, log))
            .min();
        let is_justified = conflict.is_some_and(|conflict| conflict <= from);
        if is_justified {
            return;
        }

        let id = self.id();
        let last = log.last_index();
        // If the new entry has the same term as the deleted one, only its command can differ.
        let is_command_changed = self.state.log.term_at(from) == log.term_at(from);
        let sentence = match (self.received_append_request(), conflict) {
            _ if is_command_changed => format!("{id} changes the command of entry {from}"),
            (Some(_), Some(conflict)) => format!(
                "{id} deletes its entries from {from} on, but only those from {conflict} on conflict with the leader's"
            ),
            (Some((leader, request)), None) => format!(
                "{id} deletes {}, but {} {leader}'s request",
                describe_range(from, last),
                if request.last_index() < from {
                    "no entry conflicts with"
                } else {
                    "they are the same as in"
                }
            ),
            (None, _) => format!(
                "{id} deletes {}, although the leader has not asked for it",
                describe_range(from, last)
            ),
        };
        findings.add(StepRule::DeleteOnlyConflicts, sentence);
    }

    /// Checks that each new entry was sent by the leader, or was in the log before.
    fn check_new_entries(&self, new_entries: &Entries, findings: &mut StepFindings) {
        let has_source = |index: LogIndex, entry: &Entry| {
            let mut requests = self.open_append_requests();
            self.before.log.entry(index) == Some(entry)
                || requests.any(|request| request.entries.entry(index) == Some(entry))
        };
        let Some((index, entry)) = new_entries
            .iter()
            .find(|(index, entry)| !has_source(*index, entry))
        else {
            return;
        };
        let id = self.id();
        let term = self.term();
        match (self.event, self.received) {
            (ProgramEvent::Propose { .. }, _) => {
                let sentence = format!("{id} adds entry {index} to its log, but does not lead term {term}");
                findings.add(StepRule::OnlyLeadersAppend, sentence);
            }
            (_, Some(envelope)) if envelope.term < term => {
                let from = envelope.from;
                let sender_term = envelope.term;
                let sentence = format!(
                    "{id} stores entries of {from} in term {sender_term}, but it is already in term {term}"
                );
                findings.add(StepRule::RefuseOldTerm, sentence);
            }
            _ => {
                let sentence = format!(
                    "{id} stores entry {index} of term {}, but the leader has not sent it",
                    entry.term
                );
                findings.add(StepRule::StoreEntries, sentence);
            }
        }
    }

    /// Checks the commit index of any server.
    pub(super) fn check_commit(&self, facts: &ServerObservedFacts, findings: &mut StepFindings) {
        let id = self.id();
        let old_commit = self.before.commit;
        let commit = self.commit();
        if commit < old_commit {
            let sentence = format!("{id} reduces commitIndex from {old_commit} to {commit}");
            return findings.add(StepRule::CommitIncreases, sentence);
        }
        if commit == old_commit {
            return;
        }
        if self.role() == RoleName::Leader {
            self.check_leaders_commit(facts, findings);
        } else {
            self.check_followers_commit(facts, findings);
        }
    }

    /// Checks the increased commit index of a server that does not lead.
    fn check_followers_commit(&self, facts: &ServerObservedFacts, findings: &mut StepFindings) {
        let id = self.id();
        let commit = self.commit();

        // A follower may commit only what the leader has committed, and only where both logs are equal.
        let leader_commit = facts.leader_commit;
        let verified_through = facts.verified_through;
        if commit <= leader_commit.min(verified_through) {
            return;
        }

        let append_request = self.received_append_request();
        let last_new = append_request.map(|(_, request)| request.last_index());
        let leader = append_request.map(|(leader, _)| leader);
        let leader = leader.map_or_else(|| "the leader".to_owned(), |leader: NodeId| leader.to_string());
        let reason = if commit > leader_commit {
            format!("{leader} has sent leaderCommit {leader_commit}")
        } else if last_new.is_some_and(|last| last > verified_through) {
            format!("its log equals {leader}'s only up to entry {verified_through}")
        } else {
            format!(
                "the last new entry from {leader} is {verified_through}. What follows can differ from the leader's log"
            )
        };
        let sentence = format!("{id} sets commitIndex to {commit}, but {reason}");
        findings.add(StepRule::CommitWithinRequest, sentence);
    }
}

impl StepFindings {
    /// True if a response about entries is wrong.
    fn has_append_response_mistake(&self) -> bool {
        let rules = [StepRule::ConsistencyCheck, StepRule::RefuseOldTerm];
        rules.iter().any(|rule| self.has(*rule))
    }
}

/// Returns the first index at which a log has another entry than the leader.
fn first_conflict(request: &AppendEntries, log: &Log) -> Option<LogIndex> {
    let sent_positions = request.entries.iter().map(|(index, entry)| (index, entry.term));
    let leader_positions =
        std::iter::once((request.previous.index, request.previous.term)).chain(sent_positions);
    let mut conflicts =
        leader_positions.filter(|(index, term)| log.term_at(*index).is_some_and(|stored| stored != *term));
    conflicts.next().map(|(index, _)| index)
}

/// Describes what a log has at an index.
fn describe_index(log: &Log, index: LogIndex) -> String {
    match log.term_at(index) {
        Some(term) => format!("its own entry {index} has term {term}"),
        None => format!("its log ends with entry {}", log.last_index()),
    }
}

/// Names a range of entries.
fn describe_range(first: LogIndex, last: LogIndex) -> String {
    if first == last {
        format!("entry {first}")
    } else {
        format!("entries {first} to {last}")
    }
}
