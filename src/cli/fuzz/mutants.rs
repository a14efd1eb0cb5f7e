//! `raft-play fuzz --mutants`: measures how soon the checks detect each broken rule.

use std::io::Write;
use std::ops::ControlFlow;
use std::process::ExitCode;
use std::time::Instant;

use raft_consensus::{Rule, RuleLabel, RuleSet};
use raft_server::machine::KeyValue;
use raft_simulator::fuzz::{Broken, Campaign, Options, budget, is_of_its_kind};

use crate::error::CliError;

/// Number of attempts per rule. Each one starts from a different seed.
const BASES: u64 = 5;
/// Distance between these seeds.
const APART: u64 = 1_000_000;

/// The result of one attempt.
struct MutantDetection {
    seconds: f64,
    /// The number of seeds and the failed check. `None` if the broken rule was not detected.
    what: Option<(u64, Broken)>,
}

/// Breaks each rule in turn. Prints how soon it was detected.
pub(super) fn table(campaign: &Campaign, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let mut is_complete = true;
    let mut all = Vec::new();
    writeln!(
        out,
        "{:<38} {:<8} {:>6}  seeds until noticed, seconds, violation",
        "rule", "label", "budget"
    )?;
    for &rule in Rule::ALL {
        let found: Vec<MutantDetection> = (0..BASES)
            .map(|base| notice(campaign, rule, 1 + base * APART))
            .collect();
        let is_right = |detection: &MutantDetection| {
            detection
                .what
                .is_some_and(|(_, broken)| is_of_its_kind(rule, broken))
        };
        is_complete &= found.iter().all(is_right);
        write!(out, "{:<38} {:<8} {:>6} ", rule.word(), label(rule), budget(rule))?;
        for MutantDetection { seconds, what } in &found {
            match what {
                Some((seeds, _)) => write!(out, " {seeds} ({seconds:.1} s)")?,
                None => write!(out, " not noticed ({seconds:.1} s)")?,
            }
        }
        let mut kinds: Vec<String> = found
            .iter()
            .filter_map(|detection| Some(detection.what?.1.to_string()))
            .collect();
        kinds.sort();
        kinds.dedup();
        writeln!(out, "  {}", kinds.join(", "))?;
        out.flush()?;
        all.extend(found.into_iter().map(|detection| detection.seconds));
    }
    all.sort_by(f64::total_cmp);
    let (median, worst) = (all.get(all.len() / 2), all.last());
    if let (Some(median), Some(worst)) = (median, worst) {
        writeln!(
            out,
            "median {median:.2} s, worst {worst:.1} s, on {} threads",
            campaign.threads
        )?;
    }
    Ok(if is_complete {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

fn label(rule: Rule) -> &'static str {
    match rule.label() {
        RuleLabel::Safety => "safety",
        RuleLabel::Liveness => "liveness",
    }
}

fn notice(campaign: &Campaign, rule: Rule, first: u64) -> MutantDetection {
    let campaign = Campaign {
        first,
        end: Some(first + budget(rule)),
        options: Options {
            rules: RuleSet::sound().without(rule),
            ..campaign.options.clone()
        },
        watch_every: 0,
        ..campaign.clone()
    };
    let begun = Instant::now();
    let mut earliest: Option<(u64, Broken)> = None;
    campaign.run::<KeyValue>(|run| {
        if let Some(failure) = run.failure {
            let here = (run.plan.seed - first + 1, failure.broken);
            earliest = Some(earliest.map_or(here, |before| before.min(here)));
        }
        if earliest.is_some() {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    });
    MutantDetection {
        seconds: begun.elapsed().as_secs_f64(),
        what: earliest,
    }
}
