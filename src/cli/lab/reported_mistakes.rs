//! Remembers which mistakes `lab` has explained. One mistake can fail many tests, but is explained
//! only once.

use raft_simulator::playground::{StepRule, WrongStep};

/// Identifies a mistake across the tests that it fails.
#[derive(PartialEq)]
enum MistakeDedupKey {
    Step(StepRule),
    /// The program crashed, hung or gave an invalid answer. Holds the message without its digits.
    Protocol(String),
}

/// The mistakes that have been reported so far.
#[derive(Default)]
pub(super) struct ReportedMistakes {
    /// Each mistake that failed a test, with the number of the stage that reported it.
    failures: Vec<(MistakeDedupKey, usize)>,
    /// Rules that were broken in tests that passed.
    warnings: Vec<StepRule>,
}

/// How much of a failure has not been reported yet.
pub(super) enum FailureNovelty {
    /// The whole failure is new.
    New,
    /// The failure's first wrong step was already reported, but this later one is new.
    NewStep(WrongStep),
    /// The stage with this number has already reported the mistake.
    RepeatsStage(usize),
}

impl ReportedMistakes {
    /// Returns the number of the first stage that reported a mistake.
    fn find_reporting_stage(&self, key: &MistakeDedupKey) -> Option<usize> {
        let (_, stage) = self
            .failures
            .iter()
            .find(|(reported_key, _)| reported_key == key)?;
        Some(*stage)
    }

    fn has_failure_for_rule(&self, rule: StepRule) -> bool {
        self.find_reporting_stage(&MistakeDedupKey::Step(rule)).is_some()
    }

    /// Records a crash, a hang or an invalid answer. Messages that differ only in their numbers
    /// count as the same mistake.
    pub(super) fn record_protocol_failure(&mut self, message: &str, stage: usize) -> FailureNovelty {
        let key = MistakeDedupKey::Protocol(message.replace(char::is_numeric, ""));
        let novelty = match self.find_reporting_stage(&key) {
            Some(earlier_stage) => FailureNovelty::RepeatsStage(earlier_stage),
            None => FailureNovelty::New,
        };
        self.failures.push((key, stage));
        novelty
    }

    /// Records a failure by the wrong steps that explain it. Only the steps that the user will see
    /// count as reported.
    pub(super) fn record_wrong_steps(&mut self, steps: &[WrongStep], stage: usize) -> FailureNovelty {
        let Some(first_step) = steps.first() else {
            return FailureNovelty::New;
        };

        // If the first step is new, the user sees the whole explanation.
        let Some(earlier_stage) = self.find_reporting_stage(&MistakeDedupKey::Step(first_step.rule)) else {
            for step in steps {
                self.failures.push((MistakeDedupKey::Step(step.rule), stage));
            }
            return FailureNovelty::New;
        };

        // Otherwise the user sees at most one new step.
        let Some(new_step) = steps.iter().find(|step| !self.has_failure_for_rule(step.rule)) else {
            return FailureNovelty::RepeatsStage(earlier_stage);
        };
        self.failures.push((MistakeDedupKey::Step(new_step.rule), stage));
        FailureNovelty::NewStep(new_step.clone())
    }

    /// Records a rule that was broken in a test that passed. Returns true if it is new.
    pub(super) fn record_warning(&mut self, rule: StepRule) -> bool {
        if self.warnings.contains(&rule) || self.has_failure_for_rule(rule) {
            return false;
        }
        self.warnings.push(rule);
        true
    }
}

#[cfg(test)]
mod tests {
    use raft_consensus::types::{NodeId, VirtualTime};

    use super::*;

    #[test]
    fn reports_each_broken_rule_once() {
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
            reported.record_wrong_steps(&rules.iter().map(step).collect::<Vec<_>>(), stage)
        };

        assert!(matches!(add(&[vote, term], 1), FailureNovelty::New));
        assert!(matches!(add(&[term, vote], 2), FailureNovelty::RepeatsStage(1)));
        assert!(matches!(add(&[vote, save], 3), FailureNovelty::NewStep(step) if step.rule == save));
        assert!(matches!(add(&[save], 4), FailureNovelty::RepeatsStage(3)));
        assert!(matches!(add(&[], 4), FailureNovelty::New));

        let warnings = [vote, StepRule::CommitOwnTerm, StepRule::CommitOwnTerm]
            .map(|rule| reported.record_warning(rule));
        assert_eq!(warnings, [false, true, false]);
    }
}
