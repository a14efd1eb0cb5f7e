//! The wrong steps and the harms that our hooks find, and which of them explain a failure.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_simulator::check::Property;
use raft_simulator::playground::StepRule;
use serde::Deserialize;

use super::output::TestOutput;
use super::run::{GoTestOutcome, TestRun};

/// A tester that notices a harm fails within this time.
const RECENT: Duration = Duration::from_secs(2);
/// A tester that expects no commit waits for two seconds, and then looks.
const AWAITED: Duration = Duration::from_secs(3);
/// Maximum number of steps that explain a harm. Later ones often follow from the first.
const CAUSES_MAX: usize = 2;
/// The harms on `applyCh`, which each tester notices.
const ORDER: &str = "ApplyInOrder";
const COMMANDS: &str = "SameCommands";

/// A step against Figure 2, or a harm.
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
    /// Returns what the explanations of one mistake have in common. It is empty if the cause is unknown.
    pub fn root(&self) -> &str {
        if self.has_hang {
            return "Hang";
        }
        let cause = self.harm.as_ref().and_then(|harm| harm.causes.first());
        cause.map_or("", |cause| &cause.rule)
    }
}

impl GoLabViolation {
    pub fn at(&self) -> VirtualTime {
        VirtualTime::from_nanos(self.nanos)
    }

    /// `None` for a harm.
    pub fn step_rule(&self) -> Option<StepRule> {
        StepRule::ALL
            .iter()
            .copied()
            .find(|rule| rule.name() == self.rule)
    }

    /// Returns the guarantee that a harm on `applyCh` violates. A log of the run does not show those.
    pub fn on_channel(&self) -> Option<Property> {
        match self.rule.as_str() {
            ORDER => Some(Property::IndexOrder),
            COMMANDS => Some(Property::StateMachineSafety),
            _ => None,
        }
    }

    /// Returns its rule, and those of its causes.
    pub fn rules(&self) -> impl Iterator<Item = String> {
        let causes = self.causes.iter().take(CAUSES_MAX);
        [self].into_iter().chain(causes).map(|own| own.rule.clone())
    }

    /// Tells what has happened, how it came about, and what the paper demands.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = vec![format!("At {} s, {}.", self.at(), self.sentence)];
        for (cause, lead) in self.causes.iter().zip(["The cause", "And then"]) {
            lines.push(format!("{lead}, at {} s: {}.", cause.at(), cause.sentence));
            lines.extend(cause.demand().filter(|_| lines.len() == 2));
        }
        lines.extend(self.demand().filter(|_| self.causes.is_empty()));
        lines
    }

    fn demand(&self) -> Option<String> {
        if self.rule == ORDER {
            return Some("  Entries and snapshots must arrive once and in order.".to_owned());
        }
        let mut properties = Property::ALL.iter().copied();
        let property = properties
            .find(|own| own.name() == self.rule)
            .or(self.on_channel());
        let (sentence, section) = match self.step_rule() {
            Some(rule) => (rule.sentence(), rule.section()),
            None => property.map(|own| (own.sentence(), own.section()))?,
        };
        Some(format!("  {sentence} ({section})."))
    }
}

/// Returns only what has to do with the failure. Other broken rules may be unrelated.
pub fn explain(run: &TestRun) -> FailureExplanation {
    let output = &run.output;
    if run.end == GoTestOutcome::Passed {
        return FailureExplanation::default();
    }

    let loops = output.loops();
    if run.end.is_stopped() && !loops.is_empty() {
        let line = format!(
            "A goroutine runs a loop at {}, and never waits.",
            loops.join(" and at ")
        );
        return FailureExplanation {
            harm: None,
            lines: vec![line],
            has_hang: true,
        };
    }

    let mut harms = output.broken();
    harms.retain(|broken| broken.step_rule().is_none());
    let is_recent = |harm: &&GoLabViolation| output.now.since(harm.at()) <= RECENT;
    let noticed = harms
        .iter()
        .find(|harm| harm.on_channel().is_some() && !harm.is_doubtful);

    // A server that hangs fails any test. An old harm has not ended this one.
    let hang = output.hang();
    if !hang.is_empty() && !noticed.as_ref().is_some_and(is_recent) {
        return FailureExplanation {
            harm: None,
            lines: hang,
            has_hang: true,
        };
    }

    let recent = || {
        harms
            .iter()
            .filter(is_recent)
            .rev()
            .min_by_key(|harm| (harm.is_doubtful, harm.causes.is_empty()))
    };
    let stall = output.stall();
    let harm = noticed.or_else(recent).cloned();
    let harm = harm.or_else(|| commit_without_majority(output).filter(|_| stall.is_empty()));
    let lines = harm.as_ref().map_or(stall, GoLabViolation::lines);
    FailureExplanation {
        harm,
        lines,
        has_hang: false,
    }
}

/// Testers notice this wrong step by itself, before it has done any harm.
fn commit_without_majority(output: &TestOutput) -> Option<GoLabViolation> {
    let mut steps = output.broken().into_iter();
    steps.find(|step| {
        step.step_rule() == Some(StepRule::CommitMajority) && output.now.since(step.at()) <= AWAITED
    })
}
