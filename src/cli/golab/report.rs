//! The report of `raft-play golab test`: failures with their causes, passes, and warnings.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_labs::golab::run::{GoTestOutcome, TestRun};
use raft_play_labs::golab::{failure, finding};
use raft_simulator::explain::phrases::format_count;
use serde_json::{Value, json};

use super::{GoFieldNameHints, format_show_command};

/// A test gets no more seeds after this many runs were stopped at a limit. Such runs are slow.
const STOPPED_RUNS_MAX: usize = 2;
/// Maximum number of seeds that the text report lists for one kind of finding.
const LISTED_SEEDS_MAX: usize = 10;

/// The accumulated results of all runs of one test.
#[derive(Default)]
pub(super) struct GoTestTally {
    pub(super) runs: usize,
    /// Number of runs that were stopped at a limit.
    stopped_runs: usize,
    pub(super) simulated_time: Duration,
    failures: GoTestFindingsByKind,
    /// Broken rules that are not the cause of a failure in their run.
    warnings: GoTestFindingsByKind,
    /// Checks that were disabled in at least one run, each with the reason.
    disabled_checks: BTreeSet<String>,
    /// The alphabetically first file that a failed run has written.
    first_written_file: Option<PathBuf>,
}

/// Findings, indexed by kind and then by seed.
#[derive(Default)]
struct GoTestFindingsByKind(BTreeMap<String, BTreeMap<u64, GoTestSeedFinding>>);

/// A failure or a warning in the run with one seed.
struct GoTestSeedFinding {
    sentence: String,
    details: Vec<String>,
    /// The broken rules that the finding mentions, including its causes.
    rules: BTreeSet<String>,
}

/// All findings of one kind, represented by one example.
struct GoTestFindingGroup<'a> {
    /// For a warning, this is the name of the broken rule.
    kind: &'a str,
    /// The first seed with the fullest explanation.
    example_seed: u64,
    example: &'a GoTestSeedFinding,
    seeds: Vec<u64>,
}

pub(super) struct GoLabReport<'a> {
    pub(super) folder: &'a Path,
    pub(super) hints: &'a GoFieldNameHints,
    /// Checks that were disabled in all runs.
    pub(super) disabled_checks: Vec<String>,
    /// The name and the results of each test that has run.
    pub(super) tests: Vec<(&'a String, &'a GoTestTally)>,
}

impl GoTestSeedFinding {
    /// True if the finding names a cause in addition to the rule that it is about.
    fn has_causes(&self) -> bool {
        self.rules.len() >= 2
    }
}

impl GoTestFindingsByKind {
    fn insert(&mut self, kind: String, seed: u64, finding: GoTestSeedFinding) {
        self.0.entry(kind).or_default().insert(seed, finding);
    }

    /// Returns one group for each kind, the most frequent first. Ties go to the lower first seed.
    fn groups_by_frequency(&self) -> Vec<GoTestFindingGroup<'_>> {
        let mut groups = Vec::new();
        for (kind, findings_by_seed) in &self.0 {
            // Prefer an example with causes, and then one with details. `false` sorts first.
            let fullest = findings_by_seed
                .iter()
                .min_by_key(|(_, finding)| (!finding.has_causes(), finding.details.is_empty()));
            if let Some((&example_seed, example)) = fullest {
                groups.push(GoTestFindingGroup {
                    kind,
                    example_seed,
                    example,
                    seeds: findings_by_seed.keys().copied().collect(),
                });
            }
        }

        groups.sort_by_key(|group| (Reverse(group.seeds.len()), group.seeds[0]));
        groups
    }
}

impl GoTestFindingGroup<'_> {
    /// True if this warning's rule was already reported, or if it has causes and all of them were.
    fn is_covered_by(&self, reported_rules: &BTreeSet<&str>) -> bool {
        if reported_rules.contains(self.kind) {
            return true;
        }

        let mut causes = self
            .example
            .rules
            .iter()
            .filter(|rule| *rule != self.kind)
            .peekable();
        let has_causes = causes.peek().is_some();
        has_causes && causes.all(|rule| reported_rules.contains(rule.as_str()))
    }
}

impl GoTestTally {
    /// Counts a run, and records its warnings and its failure, if any.
    pub(super) fn record_run(&mut self, seed: u64, run: &TestRun) {
        self.runs += 1;
        if run.outcome.is_stopped() {
            self.stopped_runs += 1;
        }
        self.simulated_time += run.output.now.since(VirtualTime::default());
        self.disabled_checks.extend(run.output.collect_disabled_checks());

        let explanation = finding::explain_failure(run);
        let explained_rules: BTreeSet<String> = match &explanation.harm {
            Some(harm) => harm.rule_names_with_causes().collect(),
            None => BTreeSet::new(),
        };
        self.record_warnings(seed, run, &explained_rules);
        if run.outcome == GoTestOutcome::Passed {
            return;
        }

        // The kind includes the root cause: two mistakes can give the same message, and each needs
        // a separate fix.
        let sentence = failure::describe_outcome(run);
        let kind = format!(
            "{} {}",
            failure::to_grouping_key(&sentence),
            explanation.root_cause_name()
        );
        let finding = GoTestSeedFinding {
            sentence,
            details: explanation.lines,
            rules: explained_rules,
        };
        self.failures.insert(kind, seed, finding);

        if let Some(folders) = &run.changed_folders {
            let file_names = folders.list_written_files().into_iter().map(|(name, _)| name);
            self.first_written_file = file_names.chain(self.first_written_file.take()).min();
        }
    }

    /// Records each rule that the run has certainly broken, unless it explains the run's failure.
    fn record_warnings(&mut self, seed: u64, run: &TestRun, explained_rules: &BTreeSet<String>) {
        for violation in run.output.collect_violations() {
            if violation.is_doubtful || explained_rules.contains(&violation.rule) {
                continue;
            }

            // The first line is the headline. The details below it start without indentation.
            let mut details = violation.format_explanation();
            let sentence = details.remove(0);
            if let Some(first_detail) = details.first_mut() {
                *first_detail = first_detail.trim_start().to_owned();
            }

            let finding = GoTestSeedFinding {
                sentence,
                details,
                rules: violation.rule_names_with_causes().collect(),
            };
            self.warnings.insert(violation.rule, seed, finding);
        }
    }

    pub(super) fn failed_runs(&self) -> usize {
        self.failures.0.values().map(BTreeMap::len).sum()
    }

    /// False once too many runs of this test were stopped at a limit.
    pub(super) fn accepts_more_seeds(&self) -> bool {
        self.stopped_runs < STOPPED_RUNS_MAX
    }
}

impl GoLabReport<'_> {
    /// Returns the checks that were disabled for all tests, followed by those of this test.
    fn disabled_checks_for<'t>(&'t self, tally: &'t GoTestTally) -> Vec<&'t str> {
        self.disabled_checks
            .iter()
            .chain(&tally.disabled_checks)
            .map(String::as_str)
            .collect()
    }

    /// Prints the report. The failures come first, so that a student need not search for them.
    pub(super) fn write_text(&self, out: &mut impl Write) -> io::Result<()> {
        let (passed, failed): (Vec<_>, Vec<_>) = self
            .tests
            .iter()
            .copied()
            .partition(|(_, tally)| tally.failed_runs() == 0);

        self.write_failed_tests(&failed, out)?;
        self.write_passed_tests(&passed, out)?;
        self.write_warnings(!failed.is_empty(), out)
    }

    /// Prints e.g. `FAIL  TestFigure83C, 2 of 10 seeds` for each test, followed by its findings.
    fn write_failed_tests(&self, tests: &[(&String, &GoTestTally)], out: &mut impl Write) -> io::Result<()> {
        for (name, tally) in tests {
            let suffix = if tally.accepts_more_seeds() {
                ""
            } else {
                ". Later seeds were not tried"
            };
            writeln!(
                out,
                "FAIL  {name}, {} of {}{suffix}",
                tally.failed_runs(),
                format_count(tally.runs, "seed", "seeds")
            )?;
            for group in tally.failures.groups_by_frequency() {
                self.write_finding_group(name, &group, out)?;
            }
        }

        // A disabled check can be the reason why a failure has no explanation.
        let disabled_checks: BTreeSet<&str> = tests
            .iter()
            .flat_map(|(_, tally)| self.disabled_checks_for(tally))
            .collect();
        for check in disabled_checks {
            writeln!(out, "      Not checked: {check}")?;
        }

        if let Some(file) = tests
            .iter()
            .find_map(|(_, tally)| tally.first_written_file.as_ref())
        {
            writeln!(
                out,
                "      These runs write files, such as {}. `golab show` keeps them.",
                file.display()
            )?;
        }
        Ok(())
    }

    /// Prints e.g. `pass  TestFigure83C, 10 seeds` for each test, with its disabled checks.
    fn write_passed_tests(&self, tests: &[(&String, &GoTestTally)], out: &mut impl Write) -> io::Result<()> {
        let mut last_listed_checks = Vec::new();
        for (name, tally) in tests {
            let disabled_checks = self.disabled_checks_for(tally);
            let suffix = if disabled_checks.is_empty() {
                String::new()
            } else if disabled_checks == last_listed_checks {
                ". Not checked: the same".to_owned()
            } else {
                last_listed_checks = disabled_checks;
                format!(". Not checked: {}", last_listed_checks.join("; "))
            };
            writeln!(
                out,
                "pass  {name}, {}{suffix}",
                format_count(tally.runs, "seed", "seeds")
            )?;
        }
        Ok(())
    }

    /// Prints each broken rule once, with the first test that shows it. Skips the rules that a
    /// failure has already reported.
    fn write_warnings(&self, has_failures: bool, out: &mut impl Write) -> io::Result<()> {
        let mut reported_rules: BTreeSet<&str> = BTreeSet::new();
        let mut warnings = Vec::new();
        for (name, tally) in &self.tests {
            for group in tally.failures.groups_by_frequency() {
                reported_rules.extend(group.example.rules.iter().map(String::as_str));
            }
            for group in tally.warnings.groups_by_frequency() {
                warnings.push((name, group));
            }
        }

        // Warnings with causes come first, because they say more than each cause alone.
        warnings.sort_by_key(|(_, group)| !group.example.has_causes());

        for (name, group) in warnings {
            if group.is_covered_by(&reported_rules) {
                continue;
            }
            reported_rules.extend(group.example.rules.iter().map(String::as_str));

            if has_failures {
                writeln!(out, "warn  Also wrong, perhaps unrelated, in {name}")?;
            } else {
                writeln!(out, "warn  {name} breaks Figure 2 in runs that pass")?;
            }
            self.write_finding_group(name, &group, out)?;
        }
        Ok(())
    }

    /// Prints the group's example, its seeds, and the command that shows the example.
    fn write_finding_group(
        &self,
        test: &str,
        group: &GoTestFindingGroup<'_>,
        out: &mut impl Write,
    ) -> io::Result<()> {
        writeln!(out, "      {}", group.example.sentence)?;
        for line in &group.example.details {
            writeln!(out, "        {line}")?;
        }

        let seeds = &group.seeds;
        let listed_seeds: Vec<String> = seeds.iter().take(LISTED_SEEDS_MAX).map(u64::to_string).collect();
        let ellipsis = if seeds.len() > LISTED_SEEDS_MAX {
            ", …"
        } else {
            ""
        };
        writeln!(
            out,
            "        {}: {}{ellipsis}",
            format_count(seeds.len(), "seed", "seeds"),
            listed_seeds.join(", ")
        )?;

        let show_command = format_show_command(self.folder, test, group.example_seed, self.hints);
        writeln!(out, "        To see it: {show_command}")
    }

    /// Prints one line of JSON for each test.
    pub(super) fn write_json(&self, out: &mut impl Write) -> io::Result<()> {
        for (name, tally) in &self.tests {
            let line = json!({
                "test": name,
                "passed": tally.failed_runs() == 0,
                "runs": tally.runs,
                "simulated_seconds": tally.simulated_time.as_secs_f64(),
                "failures": self.findings_to_json(name, &tally.failures),
                "warnings": self.findings_to_json(name, &tally.warnings),
                "unchecked": self.disabled_checks_for(tally),
            });
            writeln!(out, "{line}")?;
        }
        Ok(())
    }

    /// Returns one JSON object for each kind of finding, the most frequent first.
    fn findings_to_json(&self, test: &str, findings: &GoTestFindingsByKind) -> Vec<Value> {
        let to_json = |group: GoTestFindingGroup<'_>| {
            json!({
                "message": group.example.sentence,
                "details": group.example.details,
                "seeds": group.seeds,
                "show": format_show_command(self.folder, test, group.example_seed, self.hints),
            })
        };
        findings.groups_by_frequency().into_iter().map(to_json).collect()
    }
}
