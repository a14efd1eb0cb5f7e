//! The simulator judges what we say about it.
//!
//! The judges read only the trace, the snapshot, and copies of the world that they play forward. Each matches
//! its kinds of claims without a wildcard, so a new kind does not compile until it has a judge.

mod elections;
mod run;
mod situation;
mod timeouts;
mod writes;

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::ops::Range;

use raft_simulator::explain::{ClusterOutlook, EventReason};

use self::run::{Frame, Run};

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

    fn assert_share(&self, part: &str, whole: &str, percent: usize) {
        let (count, all) = (self.counts[part], self.counts[whole]);
        assert!(100 * count >= percent * all, "{count} {part} of {all} {whole}");
    }
}

fn try_run(seed: u64, court: &mut Court) {
    let (mut run, mut twin) = (Run::new(seed, false), Run::new(seed, true));
    for _ in 0..FRAMES {
        run.advance();
        let (cluster, trace_facts) = (run.world.snapshot(), run.narrator.trace_facts());
        court.place = format!("seed {seed} at {}", cluster.now);

        // Nothing of the twin's extra faults is needed, so its reasons must be the same.
        twin.advance();
        if twin.world.snapshot().delivered == cluster.delivered && !twin.is_harmed() {
            let reasons = (run.reasons(), twin.reasons());
            court.judge("harmless faults", (), &reasons, reasons.0 == reasons.1);
        }

        // A world can't be copied between the failure of a disk and the stop of its server.
        let Ok(image) = run.world.image() else { continue };
        let outlook = ClusterOutlook::new(&cluster, trace_facts.as_ref());
        let frame = Frame::new(&run, &outlook, image);
        situation::judge(&frame, court);
        elections::judge(&frame, court);
        writes::judge(&frame, court);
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
                violation
                    .rule
                    .is_none_or(|rule| rule.word() != "sessions-in-snapshot"),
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
    assert!(
        court.false_claims.is_empty(),
        "\n{}",
        court.false_claims.join("\n")
    );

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

#[test]
#[ignore = "takes minutes"]
fn no_claim_is_false_in_ten_thousand_runs() {
    try_runs(0..10_000);
}
