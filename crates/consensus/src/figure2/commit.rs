//! The rule that decides what is committed (§5.3, §5.4.2).

use std::collections::BTreeSet;

use crate::event::{Event, Observer, emit};
use crate::quorum;
use crate::raft::Raft;
use crate::rule::Rule;
use crate::state::Role;
use crate::types::{LogIndex, NodeId, Term};

impl Raft {
    /// Commits up to the highest entry of the current term that a majority has (Figure 2, last rule for
    /// leaders).
    ///
    /// The next leader needs a vote from that majority. No log ends in a later term yet, so only a log
    /// with this entry is up-to-date enough for that vote (§5.4.3).
    pub(crate) fn advance_commit(&mut self, observer: &mut impl Observer) {
        let Role::Leader(leader) = &self.state.role else {
            return;
        };

        // `through` is the paper's N: the highest index that a majority of the match indices reach.
        let own = self.own_match();
        let matched = |id| {
            if id == self.id() {
                own
            } else {
                leader
                    .peers
                    .get(&id)
                    .map_or(LogIndex::GENESIS, |peer| peer.matched)
            }
        };
        let deciding = self.deciding_configuration();
        let through = quorum::committed(&deciding, self.threshold(), matched);
        if through <= self.state.volatile.commit {
            return;
        }

        // Terms never decrease in a log. If entry N is of an earlier term, so are all before it.
        let position = self
            .state
            .persistent
            .log
            .position_at(through)
            .expect("the leader has all entries that a majority has");
        if !self.may_commit_by_counting(position.term) {
            return emit(observer, || Event::CommitWithheld { position });
        }

        let share = |electorate: &BTreeSet<NodeId>| {
            let copies = electorate.iter().filter(|&&id| matched(id) >= through).count();
            (copies, electorate.len())
        };
        let (copies, voters) = share(&deciding.voters);
        let outgoing = deciding.outgoing.as_ref().map(share);
        emit(observer, || Event::CommittedByCounting {
            through,
            copies,
            voters,
            outgoing,
        });

        // This commits all earlier entries, too, whatever their terms.
        let before = self.state.volatile.commit;
        self.set_commit(through);
        self.on_leader_committed_entries(before, observer);
    }

    /// Returns the leader's own match index: the last entry on its disk.
    ///
    /// The leader sends entries while it saves them (thesis §10.2.1). A copy in memory would be gone
    /// after a power failure. Story: `leader-counts-flushed-only`.
    fn own_match(&self) -> LogIndex {
        let is_kept = self.rules().keeps(Rule::LeaderCountsFlushedOnly);
        if is_kept {
            self.state.volatile.durability.through
        } else {
            self.state.persistent.log.last_index()
        }
    }

    /// True for an entry of the current term (§5.4.2).
    ///
    /// An older entry is not safe even on a majority. A server without it can have a later last term,
    /// win, and replace it, as in Figure 8. Story: `commit-own-term-only`.
    fn may_commit_by_counting(&self, term: Term) -> bool {
        term == self.term() || !self.rules().keeps(Rule::CommitOwnTermOnly)
    }

    /// Advances `commitIndex`, and tells the host to apply the entries.
    pub(super) fn set_commit(&mut self, commit: LogIndex) {
        assert!(
            commit <= self.state.persistent.log.last_index(),
            "the commit index must not exceed the last index"
        );
        assert!(
            commit > self.state.volatile.commit,
            "the commit index must not decrease"
        );

        let before = self.state.volatile.commit;
        self.state.volatile.commit = commit;
        self.batch.commit = Some(commit);
        self.on_commit_index_advanced(before);
    }
}
