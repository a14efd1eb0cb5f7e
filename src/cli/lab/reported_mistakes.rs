//! The mistakes that `lab` has explained. One mistake fails many tests, but is told once.

use std::slice;

use raft_simulator::playground::{StepRule, WrongStep};

/// The feature that all failures of one mistake share.
#[derive(PartialEq)]
enum MistakeDedupKey {
    Step(StepRule),
    /// The program has crashed, hung or given a wrong answer. This is the message, without its numbers.
    Protocol(String),
}

/// The told mistakes, each with the stage that has told it.
#[derive(Default)]
pub(super) struct ReportedMistakes {
    failures: Vec<(MistakeDedupKey, usize)>,
    warnings: Vec<StepRule>,
}

/// How much of a failure is new.
pub(super) enum FailureNovelty {
    All,
    /// The failure begins with a told step, but this one is new.
    Step(WrongStep),
    /// This stage has told it.
    Nothing(usize),
}

impl ReportedMistakes {
    fn stage_of(&self, key: &MistakeDedupKey) -> Option<usize> {
        let told = self.failures.iter().find(|(own, _)| own == key);
        told.map(|(_, stage)| *stage)
    }

    pub(super) fn add_protocol(&mut self, message: &str, stage: usize) -> FailureNovelty {
        let key = MistakeDedupKey::Protocol(message.replace(char::is_numeric, ""));
        let novelty = self
            .stage_of(&key)
            .map_or(FailureNovelty::All, FailureNovelty::Nothing);
        self.failures.push((key, stage));
        novelty
    }

    /// Adds a failure with the wrong steps that its explanation has.
    pub(super) fn add_steps(&mut self, steps: &[WrongStep], stage: usize) -> FailureNovelty {
        let stage_of = |step: &WrongStep| self.stage_of(&MistakeDedupKey::Step(step.rule));
        let new = steps.iter().find(|step| stage_of(step).is_none());

        let (novelty, told) = match (steps.first().and_then(stage_of), new) {
            (None, _) => (FailureNovelty::All, steps),
            (Some(_), Some(new)) => (FailureNovelty::Step(new.clone()), slice::from_ref(new)),
            (Some(earlier), None) => return FailureNovelty::Nothing(earlier),
        };
        self.failures
            .extend(told.iter().map(|step| (MistakeDedupKey::Step(step.rule), stage)));
        novelty
    }

    /// Adds a wrong step of a test that passes. Returns true if it is new.
    pub(super) fn add_warning(&mut self, rule: StepRule) -> bool {
        let is_new = !self.warnings.contains(&rule) && self.stage_of(&MistakeDedupKey::Step(rule)).is_none();
        self.warnings.extend(is_new.then_some(rule));
        is_new
    }
}

#[cfg(test)]
mod tests {
    use raft_consensus::types::{NodeId, VirtualTime};

    use super::*;

    #[test]
    fn each_broken_rule_is_told_once() {
        let [vote, term, save] = [
            StepRule::VoteOnce,
            StepRule::TermIncreases,
            StepRule::SaveBeforeSending,
        ];
        let mut reported = ReportedMistakes::default();
        let mut add = |rules: &[StepRule], stage| {
            let step = |&rule| WrongStep {
                at: VirtualTime::default(),
                node: NodeId::new(1),
                rule,
                sentence: String::new(),
            };
            reported.add_steps(&rules.iter().map(step).collect::<Vec<_>>(), stage)
        };

        assert!(matches!(add(&[vote, term], 1), FailureNovelty::All));
        assert!(matches!(add(&[term, vote], 2), FailureNovelty::Nothing(1)));
        assert!(matches!(add(&[vote, save], 3), FailureNovelty::Step(step) if step.rule == save));
        assert!(matches!(add(&[save], 4), FailureNovelty::Nothing(3)));
        assert!(matches!(add(&[], 4), FailureNovelty::All));

        let warnings =
            [vote, StepRule::CommitOwnTerm, StepRule::CommitOwnTerm].map(|rule| reported.add_warning(rule));
        assert_eq!(warnings, [false, true, false]);
    }
}
