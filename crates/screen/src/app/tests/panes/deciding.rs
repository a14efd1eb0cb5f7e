//! Checks that the marks of a decision in the logs agree with what the servers did. The oracle
//! doesn't use the servers' events: it applies Figure 2 to the logs, and reads the messages.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{LogIndex, LogPosition, Message, NodeId, Term};
use raft_simulator::explain::{ConsistencyCheckResult, ServerDecision};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{ClusterView, NodeView, RoleView};

use crate::app::tests::story::outcomes::actions;
use crate::describe::decision::{DecisionAnnotations, LogMark};
use crate::describe::prediction::acknowledged;
use crate::draw::text::width;
use crate::state::action::Action;
use crate::testing::Keyboard;

/// A server's decision as the screen annotates it, with the cluster before and after it.
struct AnnotatedDecision<'a> {
    before: &'a ClusterView,
    after: &'a ClusterView,
    /// The server that decided.
    id: NodeId,
    annotations: DecisionAnnotations,
}

impl AnnotatedDecision<'_> {
    /// Returns the server that decided, after its decision.
    fn node(&self) -> &NodeView {
        self.after.node(self.id).unwrap()
    }

    /// Returns the index that is marked in the log of `server`.
    fn marked_index(&self, server: NodeId) -> Option<LogIndex> {
        let mark = self.annotations.marks.iter().find(|mark| mark.server == server);
        mark.map(|mark| mark.index)
    }

    fn term_at_mark(&self, server: NodeId) -> Option<Term> {
        self.after.node(server)?.log.term_at(self.marked_index(server)?)
    }

    fn is_refusal(&self) -> bool {
        self.annotations
            .comparison
            .as_ref()
            .is_some_and(|comparison| comparison.is_refusal)
    }

    /// Returns the messages from `sender` to the deciding server that were in flight before the
    /// decision, but not after it.
    fn messages_received_from(&self, sender: NodeId) -> Vec<&Message> {
        let messages = self.before.messages.iter();
        let arrived = messages.filter(|old| self.after.messages.iter().all(|new| new.id != old.id));
        let from_sender = arrived.filter(|old| (old.envelope.from, old.envelope.to) == (sender, self.id));
        from_sender.map(|old| &old.envelope.message).collect()
    }

    /// Asserts that the annotations match `decision`. Returns the name of the case that was checked,
    /// or `None` if the two cluster states don't show enough to check it.
    fn check_annotations(&self, decision: &ServerDecision) -> Option<&'static str> {
        match decision {
            ServerDecision::Check(check, result) => self.check_append(check.leader, result),
            ServerDecision::Vote { candidate, .. } => self.check_vote(*candidate),
            ServerDecision::VoteGiven { candidate, vote } => {
                assert!(self.node().vote == Some(*vote) && vote != candidate && self.is_refusal());
                Some("vote given")
            }
            ServerDecision::StaleTerm { theirs, .. } => {
                assert!(*theirs < self.node().term && self.is_refusal() && self.annotations.marks.is_empty());
                Some("stale term")
            }
            ServerDecision::Retry { follower, next, .. } => {
                let RoleView::Leader { peers, .. } = &self.node().role else {
                    panic!("only a leader retries");
                };
                let pointed = self.annotations.pointer.as_ref().unwrap().index;
                if *next < self.node().log.first_index() {
                    return None;
                }
                assert_eq!(pointed, peers[follower].next);
                Some("retry")
            }
            ServerDecision::Count { .. } => self.check_count(),
        }
    }

    /// Checks a follower's consistency check: it must refuse if the two marked terms differ.
    fn check_append(&self, leader: NodeId, result: &ConsistencyCheckResult) -> Option<&'static str> {
        let index = self
            .marked_index(leader)
            .filter(|index| *index >= self.node().log.base().index)?;
        assert_eq!(self.marked_index(self.id), Some(index));
        assert_eq!(self.annotations.pointer.as_ref().unwrap().index, index.next());

        let are_equal = self.term_at_mark(self.id) == self.term_at_mark(leader);
        if matches!(result, ConsistencyCheckResult::Saved(_)) {
            return are_equal.then_some("saved");
        }
        assert_eq!(self.is_refusal(), !are_equal);

        let is_checked_request = |message: &&Message| matches!(message, Message::AppendEntries(request) if request.previous.index == index);
        if !self.messages_received_from(leader).iter().any(is_checked_request) {
            return None;
        }

        let is_unchanged = self.before.node(self.id)?.log.last_position() == self.node().log.last_position();
        assert_eq!(
            are_equal && is_unchanged,
            matches!(result, ConsistencyCheckResult::Kept(_))
        );
        Some(if are_equal { "accepted" } else { "refused" })
    }

    /// Checks a vote: the voter must refuse if its log is more up to date than the candidate's.
    fn check_vote(&self, candidate: NodeId) -> Option<&'static str> {
        let position = |id| Some(LogPosition::new(self.marked_index(id)?, self.term_at_mark(id)?));
        let voter_last = position(self.id)?;
        let candidate_last = position(candidate)?;

        assert_eq!(voter_last, self.node().log.last_position());
        assert_eq!(
            self.is_refusal(),
            (voter_last.term, voter_last.index) > (candidate_last.term, candidate_last.index)
        );
        assert_eq!(self.is_refusal(), self.node().vote != Some(candidate));
        Some(if self.is_refusal() { "denied" } else { "granted" })
    }

    /// Checks a leader's count of acknowledgements: a majority only commits an entry of the
    /// leader's term.
    fn check_count(&self) -> Option<&'static str> {
        let node = self.node();
        let index = self.annotations.pointer.as_ref().unwrap().index;
        let voters = node.log.configuration().all_voters();
        if self.before.node(self.id)?.log.configuration() != node.log.configuration() {
            return None;
        }

        // A leader that has removed itself no longer knows its followers.
        let acknowledging_voters = &acknowledged(node, index) & &voters;
        if acknowledging_voters.is_empty() {
            return None;
        }

        let term = node.log.term_at(index)?;
        let has_entry = |id: &&NodeId| {
            self.after
                .node(**id)
                .is_some_and(|voter| voter.log.term_at(index) == Some(term))
        };
        let expected: Vec<LogMark> = acknowledging_voters
            .iter()
            .filter(has_entry)
            .map(|&server| LogMark { server, index })
            .collect();
        assert_eq!(self.annotations.marks, expected);
        assert!(acknowledging_voters.len() > node.log.configuration().voters.len() / 2);

        assert_eq!(node.commit >= index, term == node.term);
        Some(if term == node.term {
            "committed"
        } else {
            "withheld"
        })
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn marks_agree_with_the_decisions_of_seeded_runs() {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for seed in 1..=24 {
        let mut random = Random::new(seed, 0);
        let mut keyboard = Keyboard::new(3 + seed % 3, seed);
        let app = &mut keyboard.app;
        if seed % 2 == 0 {
            app.update(Action::Words("figure-2".to_owned()));
        }

        for turn in 0..250 {
            if random.below(4) == 0 {
                let nodes = app.cluster().nodes.len() as u64;
                app.update(Action::Words(actions::action(&mut random, nodes, turn)));
            }
            let before = app.cluster().clone();
            app.update(Action::NextLine);
            while app.runs() {
                app.tick(Duration::from_millis(100));
            }

            let input = app.frame_input();
            let Some(annotations) = input.decision_annotations() else {
                continue;
            };
            let line = app.workspace.run.here().unwrap();
            assert!(
                annotations.sentences.iter().any(|text| width(text) <= 77),
                "{annotations:?}"
            );
            let annotated = AnnotatedDecision {
                before: &before,
                after: input.cluster,
                id: input.story[line].node.unwrap(),
                annotations,
            };
            let decision = input.story.line_facts(line).decision.as_ref().unwrap();
            if let Some(case) = annotated.check_annotations(decision) {
                *counts.entry(case).or_default() += 1;
            }
        }
    }

    let cases = [
        "accepted",
        "committed",
        "denied",
        "granted",
        "refused",
        "retry",
        "saved",
        "stale term",
        "vote given",
        "withheld",
    ];
    assert_eq!(
        counts.keys().copied().collect::<BTreeSet<_>>(),
        cases.into(),
        "{counts:?}"
    );
}
