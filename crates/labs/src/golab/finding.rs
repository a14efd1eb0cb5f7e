//! The violations that our hooks detect, and which of them explain a failed test.
//!
//! A *wrong step* breaks a rule of Figure 2. A *harm* is a result of wrong steps: a violated
//! guarantee, or a wrong message on `applyCh`.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_simulator::check::Property;
use raft_simulator::playground::StepRule;
use serde::Deserialize;

use super::output::TestOutput;
use super::run::{GoTestOutcome, TestRun};

/// A tester that notices a harm fails within this time.
const HARM_NOTICE_TIME: Duration = Duration::from_secs(2);
/// A tester that expects no commit notices one within this time. It checks after two seconds.
const COMMIT_NOTICE_TIME: Duration = Duration::from_secs(3);
/// Maximum number of steps that explain a harm. Later ones often follow from the first.
const CAUSES_MAX: usize = 2;
/// Rule names of the harms on `applyCh`, which every tester notices.
const APPLY_IN_ORDER_RULE: &str = "ApplyInOrder";
const SAME_COMMANDS_RULE: &str = "SameCommands";

/// A wrong step or a harm.
#[derive(Clone, Deserialize)]
#[serde(rename = "Broken")]
pub struct GoLabViolation {
    /// The name of a [`StepRule`], of a [`Property`], or of a harm on `applyCh`.
    pub rule: String,
    pub server: u64,
    pub sentence: String,
    nanos: u64,
    /// The wrong steps that have led to a harm, the earliest first.
    #[serde(default)]
    pub causes: Vec<GoLabViolation>,
    /// True if some testers allow it.
    pub is_doubtful: bool,
}

/// Why a run has failed.
#[derive(Default)]
pub struct FailureExplanation {
    pub harm: Option<GoLabViolation>,
    pub lines: Vec<String>,
    has_hang: bool,
}

impl FailureExplanation {
    fn from_hang(lines: Vec<String>) -> Self {
        Self {
            harm: None,
            lines,
            has_hang: true,
        }
    }

    /// Returns `Hang` or the rule of the first wrong step, so that failures can be grouped by their
    /// root cause. Returns an empty string if the cause is unknown.
    pub fn root_cause_name(&self) -> &str {
        if self.has_hang {
            return "Hang";
        }

        let first_cause = self.harm.as_ref().and_then(|harm| harm.causes.first());
        first_cause.map_or("", |cause| &cause.rule)
    }
}

impl GoLabViolation {
    /// Returns the virtual time at which the violation occurred.
    pub fn time(&self) -> VirtualTime {
        VirtualTime::from_nanos(self.nanos)
    }

    /// Returns the rule of Figure 2 that a wrong step breaks, or `None` for a harm.
    pub fn step_rule(&self) -> Option<StepRule> {
        StepRule::ALL
            .iter()
            .copied()
            .find(|rule| rule.name() == self.rule)
    }

    /// Returns the guarantee that a harm on `applyCh` violates, or `None` for any other violation.
    /// The log of a run does not show these harms.
    pub fn apply_channel_property(&self) -> Option<Property> {
        match self.rule.as_str() {
            APPLY_IN_ORDER_RULE => Some(Property::IndexOrder),
            SAME_COMMANDS_RULE => Some(Property::StateMachineSafety),
            _ => None,
        }
    }

    /// Returns the name of the broken rule, followed by the rule names of the first causes.
    pub fn rule_names_with_causes(&self) -> impl Iterator<Item = String> {
        let causes = self.causes.iter().take(CAUSES_MAX);
        std::iter::once(self)
            .chain(causes)
            .map(|violation| violation.rule.clone())
    }

    /// Describes what happened, what caused it, and what the paper requires. The lines have the
    /// form `At 1.500 s, ….` and `The cause, at 1.200 s: ….`
    pub fn format_explanation(&self) -> Vec<String> {
        let mut lines = vec![format!("At {} s, {}.", self.time(), self.sentence)];

        // Only the earliest mistake is followed by the rule that it breaks.
        let Some(first_cause) = self.causes.first() else {
            if let Some(requirement) = self.format_requirement() {
                lines.push(requirement);
            }
            return lines;
        };

        lines.push(first_cause.format_as_cause("The cause"));
        if let Some(requirement) = first_cause.format_requirement() {
            lines.push(requirement);
        }
        if let Some(second_cause) = self.causes.get(1) {
            lines.push(second_cause.format_as_cause("And then"));
        }
        lines
    }

    /// Returns a line of the form `And then, at 1.200 s: ….`, if `lead_in` is `And then`.
    fn format_as_cause(&self, lead_in: &str) -> String {
        format!("{lead_in}, at {} s: {}.", self.time(), self.sentence)
    }

    /// Returns an indented line that states the broken rule, e.g. `Entries and snapshots must
    /// arrive once and in order.` Returns `None` if the rule is unknown.
    fn format_requirement(&self) -> Option<String> {
        if self.rule == APPLY_IN_ORDER_RULE {
            return Some("  Entries and snapshots must arrive once and in order.".to_owned());
        }
        if let Some(rule) = self.step_rule() {
            return Some(format!("  {} ({}).", rule.sentence(), rule.section()));
        }

        let named_property = Property::ALL
            .iter()
            .copied()
            .find(|property| property.name() == self.rule);
        let property = named_property.or(self.apply_channel_property())?;
        Some(format!("  {} ({}).", property.sentence(), property.section()))
    }
}

/// Explains why a run failed. Leaves out broken rules that may be unrelated to the failure.
pub fn explain_failure(run: &TestRun) -> FailureExplanation {
    let output = &run.output;
    if run.outcome == GoTestOutcome::Passed {
        return FailureExplanation::default();
    }

    let loop_locations = output.busy_loop_locations();
    if run.outcome.is_stopped() && !loop_locations.is_empty() {
        let line = format!(
            "A goroutine runs a loop at {}, and never waits.",
            loop_locations.join(" and at ")
        );
        return FailureExplanation::from_hang(vec![line]);
    }

    let mut harms = output.collect_violations();
    harms.retain(|violation| violation.step_rule().is_none());
    let is_recent = |harm: &GoLabViolation| output.now.since(harm.time()) <= HARM_NOTICE_TIME;
    let channel_harm = harms
        .iter()
        .find(|harm| harm.apply_channel_property().is_some() && !harm.is_doubtful);

    // A server that hangs fails any test. Only a recent harm on `applyCh` is a better explanation.
    let hang_lines = output.last_hang_report();
    if !hang_lines.is_empty() && !channel_harm.is_some_and(is_recent) {
        return FailureExplanation::from_hang(hang_lines);
    }

    // Among recent harms, prefer a certain one, then one with known causes, then the latest.
    let recent_harms = harms.iter().rev().filter(|harm| is_recent(harm));
    let best_recent_harm = recent_harms.min_by_key(|harm| (harm.is_doubtful, harm.causes.is_empty()));
    let mut harm = channel_harm.or(best_recent_harm).cloned();

    let stall_lines = output.last_stall_report();
    if harm.is_none() && stall_lines.is_empty() {
        harm = find_recent_commit_without_majority(output);
    }

    let lines = harm
        .as_ref()
        .map_or(stall_lines, GoLabViolation::format_explanation);
    FailureExplanation {
        harm,
        lines,
        has_hang: false,
    }
}

/// Testers notice this wrong step directly, before it has done any harm.
fn find_recent_commit_without_majority(output: &TestOutput) -> Option<GoLabViolation> {
    output.collect_violations().into_iter().find(|violation| {
        violation.step_rule() == Some(StepRule::CommitMajority)
            && output.now.since(violation.time()) <= COMMIT_NOTICE_TIME
    })
}
