//! `raft-play fuzz --mutants`: measures how soon the checks detect each broken rule.

use std::io::{self, Write};
use std::ops::ControlFlow;
use std::process::ExitCode;
use std::time::Instant;

use raft_consensus::{Rule, RuleLabel, RuleSet};
use raft_server::machine::KeyValue;
use raft_simulator::fuzz::{Broken, Campaign, Options, budget, is_of_its_kind};

use crate::error::CliError;

/// Number of attempts per rule. Each one starts from a different seed.
const ATTEMPTS_PER_RULE: u64 = 5;
/// Distance between the first seeds of two attempts.
const SEED_SPACING: u64 = 1_000_000;

/// The result of one attempt to detect a broken rule.
struct MutantAttempt {
    seconds: f64,
    /// `None` if no seed within the rule's budget failed.
    detection: Option<Detection>,
}

/// A failed run. Detections are ordered by `seeds_needed` first, so the smallest is the earliest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Detection {
    /// Number of seeds up to and including the one that failed.
    seeds_needed: u64,
    failed_check: Broken,
}

/// Breaks each rule in turn, and prints a table of how soon the fuzzer detects it.
///
/// Succeeds only if every attempt finds the kind of failure that the rule prevents.
pub(super) fn run_mutation_tests(campaign: &Campaign, out: &mut impl Write) -> Result<ExitCode, CliError> {
    writeln!(
        out,
        "{:<38} {:<8} {:>6}  seeds until noticed, seconds, violation",
        "rule", "label", "budget"
    )?;

    let mut has_detected_all = true;
    let mut attempt_seconds = Vec::new();
    for rule in Rule::whole_rules() {
        let attempts: Vec<MutantAttempt> = (0..ATTEMPTS_PER_RULE)
            .map(|index| fuzz_without_rule(campaign, rule, 1 + index * SEED_SPACING))
            .collect();
        print_rule_row(rule, &attempts, out)?;

        for attempt in attempts {
            has_detected_all &= attempt
                .detection
                .is_some_and(|detection| is_of_its_kind(rule, detection.failed_check));
            attempt_seconds.push(attempt.seconds);
        }
    }

    attempt_seconds.sort_by(f64::total_cmp);
    if let Some(worst) = attempt_seconds.last() {
        let median = attempt_seconds[attempt_seconds.len() / 2];
        writeln!(
            out,
            "median {median:.2} s, worst {worst:.1} s, on {} threads",
            campaign.threads
        )?;
    }

    Ok(if has_detected_all {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Prints the rule, the seeds and time of each attempt, e.g. `12 (0.3 s)`, and the failed checks.
fn print_rule_row(rule: Rule, attempts: &[MutantAttempt], out: &mut impl Write) -> io::Result<()> {
    write!(
        out,
        "{:<38} {:<8} {:>6} ",
        rule.word(),
        format_rule_label(rule),
        budget(rule)
    )?;

    let mut failed_checks = Vec::new();
    for MutantAttempt { seconds, detection } in attempts {
        if let Some(detection) = detection {
            write!(out, " {} ({seconds:.1} s)", detection.seeds_needed)?;
            failed_checks.push(detection.failed_check.to_string());
        } else {
            write!(out, " not noticed ({seconds:.1} s)")?;
        }
    }

    failed_checks.sort();
    failed_checks.dedup();
    writeln!(out, "  {}", failed_checks.join(", "))?;
    out.flush()
}

fn format_rule_label(rule: Rule) -> &'static str {
    match rule.label() {
        RuleLabel::Safety => "safety",
        RuleLabel::Liveness => "liveness",
    }
}

/// Runs seeds from `first_seed` with `rule` broken, until one fails or the rule's budget is spent.
fn fuzz_without_rule(campaign: &Campaign, rule: Rule, first_seed: u64) -> MutantAttempt {
    let campaign = Campaign {
        first: first_seed,
        end: Some(first_seed + budget(rule)),
        options: Options {
            rules: RuleSet::sound().without(rule),
            ..campaign.options.clone()
        },
        watch_every: 0,
        ..campaign.clone()
    };

    let started_at = Instant::now();
    let mut earliest: Option<Detection> = None;
    campaign.run::<KeyValue>(|run| {
        // Seeds run in parallel, so an earlier seed can report its failure after a later one.
        if let Some(failure) = run.failure {
            let detection = Detection {
                seeds_needed: run.plan.seed - first_seed + 1,
                failed_check: failure.broken,
            };
            if earliest.is_none_or(|earliest| detection < earliest) {
                earliest = Some(detection);
            }
        }

        if earliest.is_some() {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    });

    MutantAttempt {
        seconds: started_at.elapsed().as_secs_f64(),
        detection: earliest,
    }
}
