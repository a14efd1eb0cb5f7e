//! The simulator judges what we say about it.
//!
//! The judges read only the trace, the snapshot, and copies of the world that they play forward. Each matches
//! its kinds of claims without a wildcard, so a new kind does not compile until it has a judge.

mod cases;
mod elections;
mod run;
mod situation;
mod timeouts;
mod writes;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::ops::Range;

use raft_consensus::Rule;
use raft_simulator::explain::{ClusterOutlook, EventReason};
use raft_simulator::playground::{Command, TraceEvent};

use self::run::{Frame, Run, TWIN_RULE};
use crate::common::every_command::{GENERATORS, variant_name};

/// The number of moments of a run at which all questions are asked.
const FRAMES: usize = 8;

#[derive(Default)]
struct Court {
    place: String,
    /// The number of claims of each kind.
    counts: BTreeMap<String, usize>,
    false_claims: Vec<String>,
}

impl Court {
    fn count(&mut self, what: &str) {
        *self.counts.entry(what.to_owned()).or_default() += 1;
    }

    fn judge(&mut self, topic: &str, claim: impl Debug, subject: impl Debug, is_true: bool) {
        let claim = format!("{claim:?}");
        let kind = claim.split(['(', ' ']).next().unwrap();
        self.count(&format!("{topic} {kind}"));
        if !is_true {
            self.false_claims
                .push(format!("{topic} {claim:.150} of {subject:?}: {}", self.place));
        }
    }

    #[track_caller]
    fn assert_no_false_claim(&self) {
        assert!(self.false_claims.is_empty(), "\n{}", self.false_claims.join("\n"));
    }

    fn assert_share(&self, part: &str, whole: &str, percent: usize) {
        let (count, all) = (self.counts[part], self.counts[whole]);
        assert!(100 * count >= percent * all, "{count} {part} of {all} {whole}");
    }
}

/// Judges all claims about the present moment of a run.
fn judge_present(run: &mut Run, court: &mut Court) {
    // A world can't be copied between the failure of a disk and the stop of its server.
    let Ok(image) = run.world.image() else { return };
    let (cluster, trace_facts) = (run.world.snapshot(), run.narrator.trace_facts());
    let outlook = ClusterOutlook::new(&cluster, trace_facts.as_ref());
    let frame = Frame::new(run, &outlook, image);
    situation::judge(&frame, court);
    elections::judge(&frame, court);
    writes::judge(&frame, court);
}

fn try_run(seed: u64, court: &mut Court) {
    let (mut run, mut twin) = (Run::new(seed, false), Run::new(seed, true));
    for _ in 0..FRAMES {
        run.advance(&mut twin);
        court.place = format!("seed {seed} at {}", run.world.now());

        // Nothing of the twin's extra faults is needed, so its reasons must be the same.
        if twin.world.snapshot().delivered == run.world.snapshot().delivered && !twin.is_harmed() {
            let reasons = (run.reasons(), twin.reasons());
            court.judge("harmless faults", (), &reasons, reasons.0 == reasons.1);
        }
        judge_present(&mut run, court);
    }

    court.place = format!("seed {seed}");
    for reason in twin
        .story
        .line_facts()
        .iter()
        .filter_map(|own| own.cause.reason.as_deref())
    {
        if let EventReason::Violation(violation) = reason {
            court.judge(
                "harmless rule",
                (),
                violation,
                violation.rule != Some(TWIN_RULE) || twin.can_twin_rule_matter(),
            );
        }
    }
    timeouts::judge(&run, court);
    writes::judge_losses(&mut run, court);
}

fn try_runs(seeds: Range<u64>) {
    let mut court = Court::default();
    for seed in seeds {
        try_run(seed, &mut court);
    }

    println!("{:#?}", court.counts);
    court.assert_no_false_claim();

    // Silence is no way out.
    court.assert_share("stuck writes with a reason", "stuck writes", 90);
    court.assert_share("failed elections with a reason", "failed elections", 90);
    court.assert_share("clear answers", "answers", 70);
}

#[test]
fn no_claim_is_false() {
    try_runs(0..8);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_hundred_runs_make_no_false_claim() {
    try_runs(0..100);
}

/// Each seed has found a false claim that needs more luck than a test in `cases` can arrange. A change
/// of the generator gives them other runs.
#[test]
#[ignore = "slow; ./check runs it"]
fn runs_that_made_rare_false_claims_make_none() {
    let mut court = Court::default();
    for seed in [
        330, 869, 1239, 1446, 1650, 1663, 1734, 2958, 3052, 3058, 3447, 3758, 5037,
    ] {
        try_run(seed, &mut court);
    }
    court.assert_no_false_claim();
}

#[test]
#[ignore = "slow; ./check runs it"]
fn runs_execute_every_command_and_break_every_rule() {
    let mut missing_commands: BTreeSet<&str> = GENERATORS.iter().map(|generator| generator.name).collect();
    let mut missing_rules: BTreeSet<Rule> = Rule::ALL.iter().copied().collect();

    for seed in 0..2_000 {
        let (mut run, mut twin) = (Run::new(seed, false), Run::new(seed, true));
        for _ in 0..FRAMES {
            run.advance(&mut twin);
        }

        // The trace has only the commands that the world has accepted.
        missing_rules.retain(|rule| run.initial_rules.keeps(*rule));
        for record in &run.trace {
            if let TraceEvent::Commanded(command) = &record.what {
                missing_commands.remove(variant_name(command));
                missing_rules.retain(|rule| *command != Command::Break(*rule));
            }
        }
        if missing_commands.is_empty() && missing_rules.is_empty() {
            return;
        }
    }
    panic!("no run has {missing_commands:?} or breaks {missing_rules:?}");
}

#[test]
#[ignore = "takes minutes"]
fn no_claim_is_false_in_ten_thousand_runs() {
    try_runs(0..10_000);
}
