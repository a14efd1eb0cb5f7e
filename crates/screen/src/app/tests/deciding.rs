//! The marks agree with what the servers did. The oracle knows no event: it applies Figure 2 to the
//! logs, and reads the responses that the servers send.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{LogIndex, LogPosition, Message, NodeId, Term};
use raft_simulator::__private::explain::{ConsistencyCheckResult, ServerDecision};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{ClusterView, NodeView, RoleView};

use super::outcomes::actions;
use crate::describe::decision::{DecisionAnnotations, LogMark};
use crate::describe::prediction::acknowledged;
use crate::draw::text::width;
use crate::state::action::Action;
use crate::testing::Keyboard;

/// A decision on the screen, with the moments before and after it.
struct Step<'a> {
    before: &'a ClusterView,
    after: &'a ClusterView,
    id: NodeId,
    decision_annotations: DecisionAnnotations,
}

impl Step<'_> {
    fn node(&self) -> &NodeView {
        self.after.node(self.id).unwrap()
    }

    fn mark(&self, server: NodeId) -> Option<LogIndex> {
        let mark = self
            .decision_annotations
            .marks
            .iter()
            .find(|mark| mark.server == server);
        mark.map(|mark| mark.index)
    }

    fn term_at_mark(&self, server: NodeId) -> Option<Term> {
        self.after.node(server)?.log.term_at(self.mark(server)?)
    }

    fn is_refusal(&self) -> bool {
        self.decision_annotations
            .comparison
            .as_ref()
            .is_some_and(|own| own.is_refusal)
    }

    /// Returns the messages of a sender that have arrived, if they were on their way before.
    fn arrived_from(&self, sender: NodeId) -> Vec<&Message> {
        let messages = self.before.messages.iter();
        let gone = messages.filter(|old| self.after.messages.iter().all(|new| new.id != old.id));
        let own = gone.filter(|old| (old.envelope.from, old.envelope.to) == (sender, self.id));
        own.map(|old| &old.envelope.message).collect()
    }

    /// Returns the name of the case, or `None` if too little of it can be seen.
    fn check(&self, decision: &ServerDecision) -> Option<&'static str> {
        match decision {
            ServerDecision::Check(check, result) => self.check_append(check.leader, result),
            ServerDecision::Vote { candidate, .. } => self.check_vote(*candidate),
            ServerDecision::VoteGiven { candidate, vote } => {
                assert!(self.node().vote == Some(*vote) && vote != candidate && self.is_refusal());
                Some("vote given")
            }
            ServerDecision::StaleTerm { theirs, .. } => {
                assert!(
                    *theirs < self.node().term
                        && self.is_refusal()
                        && self.decision_annotations.marks.is_empty()
                );
                Some("stale term")
            }
            ServerDecision::Retry { follower, next, .. } => {
                let RoleView::Leader { peers, .. } = &self.node().role else {
                    panic!("only a leader retries");
                };
                let pointed = self.decision_annotations.pointer.as_ref().unwrap().index;
                (*next >= self.node().log.first_index())
                    .then(|| assert_eq!(pointed, peers[follower].next))?;
                Some("retry")
            }
            ServerDecision::Count { .. } => self.check_count(),
        }
    }

    fn check_append(&self, leader: NodeId, result: &ConsistencyCheckResult) -> Option<&'static str> {
        let index = self
            .mark(leader)
            .filter(|index| *index >= self.node().log.base().index)?;
        assert_eq!(self.mark(self.id), Some(index));
        assert_eq!(
            self.decision_annotations.pointer.as_ref().unwrap().index,
            index.next()
        );

        let are_equal = self.term_at_mark(self.id) == self.term_at_mark(leader);
        if matches!(result, ConsistencyCheckResult::Saved(_)) {
            return are_equal.then_some("saved");
        }
        assert_eq!(self.is_refusal(), !are_equal);

        let is_it = |message: &&Message| matches!(message, Message::AppendEntries(own) if own.previous.index == index);
        self.arrived_from(leader).iter().find(|message| is_it(message))?;
        let is_unchanged = self.before.node(self.id)?.log.last_position() == self.node().log.last_position();
        assert_eq!(
            are_equal && is_unchanged,
            matches!(result, ConsistencyCheckResult::Kept(_))
        );
        Some(if are_equal { "accepted" } else { "refused" })
    }

    fn check_vote(&self, candidate: NodeId) -> Option<&'static str> {
        let position = |id| Some(LogPosition::new(self.mark(id)?, self.term_at_mark(id)?));
        let (own, theirs) = (position(self.id)?, position(candidate)?);
        assert_eq!(own, self.node().log.last_position());
        assert_eq!(
            self.is_refusal(),
            (own.term, own.index) > (theirs.term, theirs.index)
        );
        assert_eq!(self.is_refusal(), self.node().vote != Some(candidate));
        Some(if self.is_refusal() { "denied" } else { "granted" })
    }

    fn check_count(&self) -> Option<&'static str> {
        let (node, index) = (
            self.node(),
            self.decision_annotations.pointer.as_ref().unwrap().index,
        );
        let voters = node.log.configuration().all_voters();
        if self.before.node(self.id)?.log.configuration() != node.log.configuration() {
            return None;
        }

        // A leader that has removed itself no longer knows its followers.
        let known = Some(&acknowledged(node, index) & &voters).filter(|known| !known.is_empty())?;
        let term = node.log.term_at(index)?;
        let has_it = |id: &&NodeId| {
            self.after
                .node(**id)
                .is_some_and(|own| own.log.term_at(index) == Some(term))
        };
        let expected: Vec<LogMark> = known
            .iter()
            .filter(has_it)
            .map(|&server| LogMark { server, index })
            .collect();
        assert_eq!(self.decision_annotations.marks, expected);
        assert!(known.len() > node.log.configuration().voters.len() / 2);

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
                let nodes = app.scene().snapshot.nodes.len() as u64;
                app.update(Action::Words(actions::action(&mut random, nodes, turn)));
            }
            let before = app.scene().snapshot.clone();
            app.update(Action::NextLine);
            while app.runs() {
                app.tick(Duration::from_millis(100));
            }

            let input = app.scene();
            let Some(decision_annotations) = input.decision_annotations() else {
                continue;
            };
            let line = app.session.here().unwrap();
            assert!(
                decision_annotations
                    .sentences
                    .iter()
                    .any(|text| width(text) <= 77),
                "{decision_annotations:?}"
            );
            let step = Step {
                before: &before,
                after: input.snapshot,
                id: input.story[line].node.unwrap(),
                decision_annotations,
            };
            let decision = input.story.meaning(line).decision.as_ref().unwrap();
            if let Some(case) = step.check(decision) {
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
