//! Experiments: their results depend on nothing but the file, the number of trials and the first seed.

use std::num::NonZeroUsize;

use raft_play::experiment::{Experiment, Options, Results, named, shipped};
use raft_play_files::save;

use crate::common::program::{ROOT, folder_with};

/// With a bare name, a user's file in the checkout would take the experiment's place.
fn read_included(name: &str) -> Experiment {
    named(&format!("{ROOT}/assets/experiments/{name}.ron")).unwrap_or_else(|error| panic!("{error}"))
}

fn run(experiment: &Experiment, trials: u32, threads: usize) -> Results {
    let options = Options {
        trials,
        first_seed: 1,
        threads: NonZeroUsize::new(threads).expect("at least one thread"),
    };
    let results = experiment.run(options, &|_, _| true);
    results.unwrap_or_else(|error| panic!("{error}"))
}

/// Returns the median of each case.
fn medians(name: &str, trials: u32) -> Vec<(String, f64)> {
    let experiment = read_included(name);
    let results = run(&experiment, trials, 2);
    let cases = experiment.cases.iter().zip(&results.cases);
    cases
        .map(|(case, result)| (case.name(), result.median()))
        .collect()
}

#[test]
#[ignore = "slow; ./check runs it"]
fn included_experiments_give_the_same_results_for_any_thread_count() {
    for name in shipped() {
        let experiment = read_included(name);
        let results = run(&experiment, 2, 1);
        assert_eq!(results, run(&experiment, 2, 3), "{name}");
    }
}

/// A trial that is written to a file and read again has the same result.
#[test]
fn trial_gives_the_same_result_after_saving_and_loading() {
    let experiment = read_included("election-timeout");
    let case = &experiment.cases[5];
    let trial = experiment.trial(case, 17).expect("a trial");
    let text = save::render(&trial);
    let again = save::parse(&text, "trial").expect("it can be read");
    assert!(again.then.len() >= 3, "the commands are scheduled");
    let once = experiment.measure(trial);
    let twice = experiment.measure(again);
    assert_eq!(once.expect("a result"), twice.expect("a result"));
}

/// The commands of a value count from the beginning, as if the start had these settings. A timer that
/// the start states is kept.
#[test]
fn initial_commands_act_like_settings_of_the_start() {
    let text = r#"(
        title: "t",
        start: (nodes: 5),
        time: 20,
        vary: [(name: "t", values: [
            (name: "start", start: (nodes: 5, settings: (election_timeout_ms: (1200, 2400)))),
            (name: "do", do: [ElectionTimeout(min_ms: 1200, max_ms: 2400)]),
            (name: "timer", start: (nodes: [(timer: 0.3), (), ()]), do: [ElectionTimeout(min_ms: 1200, max_ms: 2400)]),
        ])],
        measure: Time(until: "a leader"),
    )"#;
    let experiment = Experiment::parse(text, "t").expect("it is valid");
    let results = run(&experiment, 20, 2);
    let [start, commanded, timer] = &results.cases[..] else {
        panic!("there are three cases");
    };
    assert!(start.median() > 1200.0, "{}", start.median());
    assert_eq!(start.samples(), commanded.samples());
    assert!(
        (300.0..500.0).contains(&timer.worst().value),
        "{:?}",
        timer.worst()
    );
}

/// More randomness in the timeouts helps (§9.3), until the timeouts themselves take longer.
#[test]
#[ignore = "slow; ./check runs it"]
fn election_timeouts_need_randomness() {
    let medians = medians("election-timeout", 25);
    let of = |name: &str| medians.iter().find(|(case, _)| case == name).expect("a case").1;
    assert!(of("150-150") >= 10_000.0, "{medians:?}");
    assert!(
        of("150-151") > of("150-155") && of("150-155") > of("150-175"),
        "{medians:?}"
    );
    assert!((75.0..300.0).contains(&of("150-300")), "{medians:?}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn loss_costs_availability_and_pre_vote_keeps_the_leader() {
    let availability = medians("availability", 4);
    let first = availability[0].1;
    let last = availability[availability.len() - 1].1;
    assert!(first > 99.0 && last < 50.0, "{availability:?}");
    let terms = medians("pre-vote", 4);
    let (without, with) = terms.split_at(terms.len() / 2);
    assert!(without.iter().all(|(_, terms)| *terms >= 1.0), "{terms:?}");
    assert!(with.iter().all(|(_, terms)| *terms < 1.0), "{terms:?}");
}

#[test]
fn errors_say_where_and_what() {
    let error = |rest: &str| {
        let text = format!("(title: \"t\", start: (nodes: 3),\n  {rest})");
        Experiment::parse(&text, "t.ron")
            .expect_err("it is invalid")
            .to_string()
    };
    let measure = "measure: Time(until: \"a leader\")";
    insta::assert_snapshot!(
        [
            error(""),
            error("measure: Time(until: \"fame\")").split(" Examples").next().unwrap_or_default().to_owned(),
            error(&format!("{measure}, time: 0")),
            error(&format!("{measure}, trials: 0")),
            error(&format!("{measure}, vary: [(name: \"a\", values: [(name: \"x y\")])]")),
            error(&format!("{measure}, vary: [(name: \"a\", values: [(name: \"x\"), (name: \"x\")])]")),
            error(&format!("{measure}, vary: [(name: \"a\", values: [])]")),
            error(&format!("{measure}, commands: [(at: (2, 1), do: Heal)]")),
            error("measure: Share(of: \"S4 leads\")"),
            error(&format!("{measure}, vary: [(name: \"a\", values: [(name: \"x\", start: (nodes: 99))])]")),
            named("no-such").expect_err("there is none").to_string(),
        ]
        .join("\n"),
        @r"
    t.ron: line 2, column 3: the field `measure` is missing
    t.ron: line 2, column 25: `fame` is not a condition.
    t.ron: line 2, column 43: `time` must be 0.001 to 3600 seconds
    t.ron: line 2, column 45: an experiment needs at least one trial
    t.ron: line 2, column 43: `x y` can't be a name. Names have up to 30 letters, digits, and the characters - _ . %
    t.ron: line 2, column 43: two values of `a` are called `x`
    t.ron: line 2, column 43: `vary` has 0 combinations of values. Possible are 1 to 100
    t.ron: line 2, column 59: the first bound of a random time is the earlier one
    t.ron: line 2, column 12: there is no S4. The servers are S1 to S3
    its start: t.ron: line 2, column 92: a cluster has 1 to 25 servers, not 99
    there is no experiment and no file called `no-such`. The included experiments are election-timeout, short-timeouts, split-votes, availability, commit-latency, pre-vote
    "
    );
}

#[test]
fn measure_without_samples_fails_with_advice() {
    for (rest, advice) in [
        ("measure: Answered(within: 1)", "workload"),
        (
            "commands: [(at: 0, do: \"workload 10\")], measure: Answered(within: 20)",
            "`time`",
        ),
        (
            "commands: [(at: 10, do: \"heal\")], measure: Share(of: \"a leader\")",
            "`time`",
        ),
    ] {
        let text = format!("(title: \"t\", start: (nodes: 3), trials: 1, {rest})");
        let ran = crate::common::program::run(folder_with(&[("t.ron", text)]), "experiment t.ron");
        assert!(
            ran.code != 0 && ran.error.contains(advice),
            "{}{}",
            ran.out,
            ran.error
        );
    }
}

#[test]
fn the_start_of_a_value_keeps_the_settings_that_it_does_not_name() {
    let text = r#"(title: "t", measure: Terms(),
        start: (nodes: 3, settings: (heartbeat_ms: 20, pre_vote: On, link: (loss_ppm: 5, latency_ms: (1, 2)))),
        vary: [
            (name: "a", values: [(name: "own", start: (nodes: 3, settings: (
                pre_vote: Off, // The default, but (not) the common one.
                link: (loss_ppm: 7),
            )))]),
            (name: "b", values: [(name: "same"), (name: "logs", start: "1 / 1"), (name: "count", start: (nodes: 4))]),
        ])"#;
    let expected = "(nodes: 1, settings: (heartbeat_ms: 20, link: (loss_ppm: 7, latency_ms: (1, 2))))";
    let expected = save::parse(expected, "expected").unwrap().image.settings;

    let experiment = Experiment::parse(text, "t").unwrap();
    for (case, nodes) in experiment.cases.iter().zip([3, 2, 4]) {
        let image = experiment.trial(case, 1).unwrap().image;
        assert_eq!((image.nodes.len(), &image.settings), (nodes, &expected));
    }

    let hidden = text.replace("\"own\", start: (nodes: 3", "\"own\", start: (nodes: 5");
    let error = Experiment::parse(&hidden, "t").unwrap_err().to_string();
    assert!(error.contains("would replace the servers"), "{error}");
}

/// A command that is not possible ends the experiment, and the error names the trial.
#[test]
fn impossible_command_fails_with_the_name_of_its_trial() {
    let text = "(title: \"t\", start: (nodes: 3), commands: [(at: 0, do: Crash(leader))], measure: Terms())";
    let experiment = Experiment::parse(text, "t").expect("it is valid");
    let options = Options {
        trials: 9,
        first_seed: 5,
        threads: NonZeroUsize::MIN,
    };
    let error = experiment
        .run(options, &|_, _| true)
        .expect_err("no server leads");
    let error = error.to_string();
    assert!(
        error.starts_with("trial all/5: the command at 0.000 s: There is no leader"),
        "{error}"
    );
    let stopped = experiment
        .run(options, &|_, _| false)
        .expect_err("it was stopped");
    assert!(!stopped.to_string().is_empty());
}
