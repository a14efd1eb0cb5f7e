//! The mistakes that `lab` has explained. One mistake fails many tests, but is told once.

use std::slice;

use raft_simulator::playground::{StepRule, WrongStep};

/// The feature that all failures of one mistake share.
#[derive(PartialEq)]
enum Sign {
    Step(StepRule),
    /// The program has crashed, hung or given a wrong answer. This is the message, without its numbers.
    Protocol(String),
}

/// The told mistakes, each with the stage that has told it.
#[derive(Default)]
pub(super) struct Told {
    failures: Vec<(Sign, usize)>,
    warnings: Vec<StepRule>,
}

/// How much of a failure is new.
pub(super) enum News {
    All,
    /// The failure begins with a told step, but this one is new.
    Step(WrongStep),
    /// This stage has told it.
    Nothing(usize),
}

impl Told {
    fn stage_of(&self, sign: &Sign) -> Option<usize> {
        let told = self.failures.iter().find(|(own, _)| own == sign);
        told.map(|(_, stage)| *stage)
    }

    pub(super) fn add_protocol(&mut self, message: &str, stage: usize) -> News {
        let sign = Sign::Protocol(message.replace(char::is_numeric, ""));
        let news = self.stage_of(&sign).map_or(News::All, News::Nothing);
        self.failures.push((sign, stage));
        news
    }

    /// Adds a failure with the wrong steps that its explanation has.
    pub(super) fn add_steps(&mut self, steps: &[WrongStep], stage: usize) -> News {
        let stage_of = |step: &WrongStep| self.stage_of(&Sign::Step(step.rule));
        let new = steps.iter().find(|step| stage_of(step).is_none());

        let (news, told) = match (steps.first().and_then(stage_of), new) {
            (None, _) => (News::All, steps),
            (Some(_), Some(new)) => (News::Step(new.clone()), slice::from_ref(new)),
            (Some(earlier), None) => return News::Nothing(earlier),
        };
        self.failures
            .extend(told.iter().map(|step| (Sign::Step(step.rule), stage)));
        news
    }

    /// Adds a wrong step of a test that passes. Returns true if it is new.
    pub(super) fn add_warning(&mut self, rule: StepRule) -> bool {
        let is_new = !self.warnings.contains(&rule) && self.stage_of(&Sign::Step(rule)).is_none();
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
        let mut told = Told::default();
        let mut add = |rules: &[StepRule], stage| {
            let step = |&rule| WrongStep {
                at: VirtualTime::default(),
                node: NodeId::new(1),
                rule,
                sentence: String::new(),
            };
            told.add_steps(&rules.iter().map(step).collect::<Vec<_>>(), stage)
        };

        assert!(matches!(add(&[vote, term], 1), News::All));
        assert!(matches!(add(&[term, vote], 2), News::Nothing(1)));
        assert!(matches!(add(&[vote, save], 3), News::Step(step) if step.rule == save));
        assert!(matches!(add(&[save], 4), News::Nothing(3)));
        assert!(matches!(add(&[], 4), News::All));

        let warnings =
            [vote, StepRule::CommitOwnTerm, StepRule::CommitOwnTerm].map(|rule| told.add_warning(rule));
        assert_eq!(warnings, [false, true, false]);
    }
}
