//! The receiver of AppendEntries (§5.3), with its five steps in the order of Figure 2.

use std::sync::Arc;

use crate::batch::DurabilityRequirement;
use crate::event::{Event, IgnoreReason, Observer, emit};
use crate::io::TimerChange;
use crate::raft::Raft;
use crate::rule::Rule;
use crate::types::{
    AppendEntries, AppendEntriesResponse, Entries, LogIndex, Message, MessageKind, NodeId, Round, Term,
};

impl Raft {
    /// Step 1: refuses the leader of an earlier term.
    ///
    /// The sender's entries could replace those that a newer leader has committed. The election timer
    /// keeps running, because this message is no sign of a current leader.
    pub(super) fn refuse_stale_append(
        &mut self,
        from: NodeId,
        theirs: Term,
        kind: MessageKind,
        observer: &mut impl Observer,
    ) {
        self.ignore_stale(from, theirs, kind, observer);
        self.queue_message(
            from,
            Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm),
            DurabilityRequirement::Metadata,
        );
    }

    /// Handles an AppendEntries of the current term. A heartbeat takes the same steps.
    pub(super) fn on_append_entries(
        &mut self,
        from: NodeId,
        request: &AppendEntries,
        kind: MessageKind,
        observer: &mut impl Observer,
    ) {
        if self.is_malformed(request) {
            return Self::report_ignored_message(from, kind, IgnoreReason::Malformed, observer);
        }
        if self.is_leader() {
            let role = self.state.role.name();
            return Self::report_ignored_message(from, kind, IgnoreReason::WrongRole { role }, observer);
        }

        // The leader is alive, even if the logs differ. Otherwise a long repair would cause elections.
        self.hear_from_leader(from, observer);
        if self.is_from_broken_cluster(request) {
            return Self::report_ignored_message(from, kind, IgnoreReason::ContradictsCommit, observer);
        }
        self.accept_entries(from, request, observer);
    }

    /// Restarts the election timer. A candidate becomes a follower, because its term has a winner (§5.2).
    /// Must not be called on a leader.
    pub(crate) fn hear_from_leader(&mut self, from: NodeId, observer: &mut impl Observer) {
        let is_new = self.state.role.leader() != Some(from);
        if is_new {
            let role = self.state.role.name();
            emit(observer, || Event::RecognisedLeader { leader: from, role });
            self.become_follower(Some(from), observer);
        }
        self.batch.election = Some(TimerChange::Restart);
        self.after_leader_contact(is_new, observer);
    }

    /// Takes steps 2 to 5, and responds.
    fn accept_entries(&mut self, leader: NodeId, request: &AppendEntries, observer: &mut impl Observer) {
        let through = request.last_index();
        let commit = self.state.volatile.commit;
        if through <= commit {
            // The leader has all committed entries of this server, so they can be acknowledged.
            let shared = self.last_shared_committed_index(through);
            return self.acknowledge(leader, shared, request.round);
        }

        // Step 2. Committed entries need no check, and a snapshot may have replaced them.
        let previous = request.previous;
        let own = self.state.persistent.log.term_at(previous.index);
        if previous.index >= commit && self.fails_consistency_check(own, previous.term) {
            return self.refuse_entries(leader, request, own, observer);
        }

        // Steps 3 and 4.
        let entries = request.entries.starting_at(commit.next());
        let configuration = Arc::clone(self.configuration());
        self.store(leader, entries, observer);

        // Step 5.
        self.learn_commit(leader, request, observer);

        self.after_entries(&configuration, observer);
        self.acknowledge(leader, through, request.round);
    }

    /// Step 2: true if the log has no entry at `prevLogIndex` with `prevLogTerm`.
    ///
    /// Each entry was accepted only after this check. So if one entry matches, all before it do (§5.3).
    /// Without the check, entries of a deposed leader would stay before the new ones. Story:
    /// `check-previous-entry`.
    fn fails_consistency_check(&self, own: Option<Term>, theirs: Term) -> bool {
        match own {
            Some(own) => own != theirs && self.rules().keeps(Rule::CheckPreviousEntry),
            // A log can't have gaps. So the request must fail even if the rule is disabled.
            None => true,
        }
    }

    /// Refuses a request after step 2. The hint lets the leader skip whole terms (§5.3).
    fn refuse_entries(
        &mut self,
        leader: NodeId,
        request: &AppendEntries,
        own: Option<Term>,
        observer: &mut impl Observer,
    ) {
        let previous = request.previous;
        let hint = self
            .state
            .persistent
            .log
            .last_not_after(previous.index, previous.term);
        emit(observer, || Event::CheckFailed {
            leader,
            previous,
            own,
            hint,
        });

        let reply = AppendEntriesResponse::Diverged {
            rejected: previous.index,
            hint,
            round: request.round,
        };
        self.queue_message(
            leader,
            Message::AppendEntriesResponse(reply),
            DurabilityRequirement::Metadata,
        );
    }

    /// Steps 3 and 4: deletes from the first conflict on, and appends what the log lacks.
    fn store(&mut self, leader: NodeId, entries: Entries, observer: &mut impl Observer) {
        // Step 3. The leader has every committed entry, so an entry that conflicts is not committed.
        let log = &self.state.persistent.log;
        let first_missing = entries
            .iter()
            .find(|(index, entry)| log.term_at(*index) != Some(entry.term));
        let from = match first_missing {
            Some((index, entry)) => {
                self.remove_from(index, entry.term, leader, observer);
                index
            }
            None if self.truncates_only_on_conflict() => return,
            None => {
                self.remove_from(entries.last_index().next(), self.term(), leader, observer);
                return;
            }
        };

        // Step 4. Entries that the log has are skipped, so a repeated request changes nothing.
        let are_all_new = from == entries.first_index();
        let new_entries = if are_all_new {
            entries
        } else {
            entries.starting_at(from)
        };
        let first = new_entries.first_index();
        let last = new_entries.last_index();
        self.before_appending(&new_entries);
        self.state.persistent.log.extend(new_entries);
        self.mark_log_changed_from(first);
        emit(observer, || Event::Stored { leader, first, last });
    }

    /// True if entries after the end of a matching request stay.
    ///
    /// The request can be late. The follower may have acknowledged later entries since, and the leader
    /// has counted these copies. Story: `truncate-only-on-conflict`.
    fn truncates_only_on_conflict(&self) -> bool {
        self.rules().keeps(Rule::TruncateOnlyOnConflict)
    }

    /// Deletes an entry and all after it, because these build on it.
    fn remove_from(&mut self, from: LogIndex, theirs: Term, leader: NodeId, observer: &mut impl Observer) {
        let through = self.state.persistent.log.last_index();
        let Some(own) = self.state.persistent.log.term_at(from) else {
            return;
        };
        assert!(
            from > self.state.volatile.commit,
            "committed entries must not be removed"
        );
        emit(observer, || Event::Truncated {
            leader,
            from,
            through,
            own,
            theirs,
        });
        self.truncate_log(from);
    }

    /// Step 5: follows `leaderCommit`. Only the leader counts copies, so a follower has no other way to
    /// learn what it may apply. A late request never lowers `commitIndex`.
    fn learn_commit(&mut self, leader: NodeId, request: &AppendEntries, observer: &mut impl Observer) {
        let through = request.commit.min(self.commit_limit(request));
        if through > self.state.volatile.commit {
            emit(observer, || Event::CommitLearned {
                leader,
                through,
                leaders: request.commit,
            });
            self.set_commit(through);
        }
    }

    /// Returns the index of the last new entry, or `prevLogIndex` for a heartbeat.
    ///
    /// Steps 2 to 4 have made the log equal to the leader's only up to there. Later entries may be from
    /// a deposed leader, and must not be applied. Story: `commit-within-request`.
    fn commit_limit(&self, request: &AppendEntries) -> LogIndex {
        let is_kept = self.rules().keeps(Rule::CommitWithinRequest);
        if is_kept {
            request.last_index()
        } else {
            self.state.persistent.log.last_index()
        }
    }

    /// Responds with success for the entries up to `through`, once they are on disk.
    ///
    /// The leader counts this copy, so it must survive a power failure. Story:
    /// `persist-entries-before-acknowledging`.
    pub(crate) fn acknowledge(&mut self, leader: NodeId, through: LogIndex, round: Round) {
        let through = self.limit_ack_and_send_durable_prefix(leader, through, round);

        let is_kept = self.rules().keeps(Rule::PersistEntriesBeforeAcknowledging);
        let requirement = if is_kept {
            DurabilityRequirement::Log(through)
        } else {
            DurabilityRequirement::Nothing
        };
        self.queue_message(
            leader,
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, round }),
            requirement,
        );
    }
}
