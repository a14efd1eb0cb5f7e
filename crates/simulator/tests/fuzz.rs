//! Tests of the fuzzer: it reports no false alarms, it detects all broken rules, and all runs are
//! repeatable.
//!
//! These tests only run a few seconds. `CONTRIBUTING.md` describes long runs.

use std::ops::RangeInclusive;

use raft_consensus::{Rule, RuleSet};
use raft_server::machine::KeyValue;
use raft_simulator::check::Property;
use raft_simulator::fuzz::{
    Broken, Options, Plan, Run, budget, differs, is_of_its_kind, notice, run, shrink,
};

fn assert_runs_with_all_rules_pass(seeds: RangeInclusive<u64>) {
    for seed in seeds {
        let run = run::<KeyValue>(seed, &Options::default());
        assert_eq!(run.failure, None, "raft-play fuzz --seed {seed}");
    }
}

#[test]
fn a_few_runs_with_all_rules_pass() {
    assert_runs_with_all_rules_pass(1..=8);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_promise_is_broken_where_every_rule_is_kept() {
    assert_runs_with_all_rules_pass(1..=40);
}

#[test]
fn plain_figure_2_keeps_all_promises_too() {
    let options = Options {
        rules: RuleSet::sound().with_plain_figure_2(true),
        ..Options::default()
    };
    for seed in 1..=20 {
        assert_eq!(run::<KeyValue>(seed, &options).failure, None, "seed {seed}");
    }
}

#[test]
fn a_run_is_the_same_on_threads_and_through_a_save() {
    for seed in 1..=4 {
        let run = run::<KeyValue>(seed, &Options::default());
        assert_eq!(
            differs::<KeyValue>(&run),
            None,
            "raft-play fuzz --seed {seed} --twice-every 1"
        );
    }
}

/// The result must be short and reproduce the failure, and every command in it must be necessary.
#[test]
fn shrinking_keeps_the_failure() {
    let options = Options {
        rules: RuleSet::sound().without(Rule::OneVotePerTerm),
        ..Options::default()
    };
    let failed = (1..20)
        .map(|seed| run::<KeyValue>(seed, &options))
        .find(|run| run.failure.is_some())
        .expect("one of the seeds detects the broken rule");

    let small = shrink::<KeyValue>(&failed, &options, &|| true).expect("the failure is reproducible");
    assert_eq!(small.failure.broken, Broken::Property(Property::VoteUnique));
    assert!(small.plan.commands.len() <= 6, "{:#?}", small.plan.commands);

    // A shrinker that must stop at once only repeats the plan.
    let repeated = |plan: Plan| {
        let run = Run {
            plan,
            end: small.end,
            ..failed.clone()
        };
        shrink::<KeyValue>(&run, &options, &|| false)
    };
    assert_eq!(repeated(small.plan.clone()).as_ref(), Some(&small));
    for place in 0..small.plan.commands.len() {
        let mut plan = small.plan.clone();
        plan.commands.remove(place);
        assert_eq!(repeated(plan), None, "command {place} is unnecessary");
    }
}

/// Returns the number of seeds until the broken rule is detected.
fn seeds_until_found(rule: Rule, first: u64) -> Option<u64> {
    let run = notice::<KeyValue>(rule, first, &Options::default())?;
    let failure = run.failure.expect("it was noticed by it");
    assert!(
        is_of_its_kind(rule, failure.broken),
        "{rule}, seed {}: {failure:?}",
        run.plan.seed
    );
    Some(run.plan.seed - first + 1)
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_broken_rule_is_noticed() {
    for &rule in Rule::ALL.iter().filter(|rule| budget(**rule) <= 100) {
        let seeds = seeds_until_found(rule, 1);
        println!("{rule}: {seeds:?} seeds");
        assert!(seeds.is_some(), "{rule} is not missed");
    }
}

#[test]
#[ignore = "minutes: cargo test --release --test suite fuzz:: -- --ignored --nocapture"]
fn every_broken_rule_is_noticed_from_wherever_one_begins() {
    for rule in Rule::whole_rules() {
        let seeds: Vec<_> = (0..5)
            .map(|base| seeds_until_found(rule, 1 + base * 1_000_000))
            .collect();
        println!("{rule}: {seeds:?} seeds of {}", budget(rule));
        assert!(seeds.iter().all(Option::is_some), "{rule} is not missed");
    }
}
