//! The report of `raft-play golab test`: failures with their causes, then all else that is wrong.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_labs::__private::golab::run::{GoTestOutcome, TestRun};
use raft_play_labs::__private::golab::{failure, finding, folders};
use serde_json::json;

use super::{GoFieldNameHints, show_command};
use crate::words::counted;

/// After this many runs that were stopped at a limit, a test gets no more seeds. Each takes long.
pub(super) const STOPPED_MAX: usize = 2;
/// Maximum number of seeds that the text lists for a kind of failure.
const LISTED_MAX: usize = 10;

/// The runs of a test.
#[derive(Default)]
pub(super) struct GoTestTally {
    pub(super) runs: usize,
    pub(super) stopped: usize,
    pub(super) simulated: Duration,
    failures: GoTestFindingsByKind,
    /// The broken rules that explain no failure of their runs.
    warnings: GoTestFindingsByKind,
    /// The checks that some run has lost, each with the reason.
    unchecked: BTreeSet<String>,
    /// A file that a failed run has written.
    written: Option<PathBuf>,
}

/// The finding of each seed, for each kind.
#[derive(Default)]
struct GoTestFindingsByKind(BTreeMap<String, BTreeMap<u64, GoTestSeedFinding>>);

struct GoTestSeedFinding {
    sentence: String,
    details: Vec<String>,
    /// The rules that it tells of.
    rules: BTreeSet<String>,
}

/// The findings of one kind.
struct GoTestFindingGroup<'a> {
    name: &'a str,
    /// The first seed with the fullest explanation, and its finding.
    seed: u64,
    shown: &'a GoTestSeedFinding,
    seeds: Vec<u64>,
}

pub(super) struct GoLabReport<'a> {
    pub(super) folder: &'a Path,
    pub(super) hints: &'a GoFieldNameHints,
    /// The checks that are off in all runs.
    pub(super) unchecked: Vec<String>,
    pub(super) tests: Vec<(&'a String, &'a GoTestTally)>,
}

impl GoTestFindingsByKind {
    fn add(&mut self, kind: String, seed: u64, finding: GoTestSeedFinding) {
        self.0.entry(kind).or_default().insert(seed, finding);
    }

    /// Returns the most frequent kind first.
    fn groups(&self) -> Vec<GoTestFindingGroup<'_>> {
        let groups = self.0.iter().filter_map(|(name, seeds)| {
            let (&seed, shown) = seeds
                .iter()
                .min_by_key(|(_, own)| (own.rules.len() < 2, own.details.is_empty()))?;
            Some(GoTestFindingGroup {
                name,
                seed,
                shown,
                seeds: seeds.keys().copied().collect(),
            })
        });
        let mut groups: Vec<_> = groups.collect();
        groups.sort_by_key(|group| (std::cmp::Reverse(group.seeds.len()), group.seeds[0]));
        groups
    }
}

impl GoTestTally {
    pub(super) fn add(&mut self, seed: u64, run: &TestRun) {
        self.runs += 1;
        self.stopped += usize::from(run.end.is_stopped());
        self.simulated += run.output.now.since(VirtualTime::default());
        self.unchecked.extend(run.output.unchecked());

        let explanation = finding::explain(run);
        let explained: BTreeSet<String> = explanation
            .harm
            .iter()
            .flat_map(finding::GoLabViolation::rules)
            .collect();
        for broken in run.output.broken() {
            if !broken.is_doubtful && !explained.contains(&broken.rule) {
                let mut details = broken.lines();
                let sentence = details.remove(0);
                if let Some(first) = details.first_mut() {
                    *first = first.trim_start().to_owned();
                }
                let finding = GoTestSeedFinding {
                    sentence,
                    details,
                    rules: broken.rules().collect(),
                };
                self.warnings.add(broken.rule, seed, finding);
            }
        }
        if run.end == GoTestOutcome::Passed {
            return;
        }

        // Two mistakes can give the same message, and each needs its own repair.
        let sentence = failure::sentence(run);
        let kind = format!("{} {}", failure::kind(&sentence), explanation.root());
        let finding = GoTestSeedFinding {
            sentence,
            details: explanation.lines,
            rules: explained,
        };
        self.failures.add(kind, seed, finding);

        let written = run
            .changed
            .iter()
            .flat_map(folders::TestRunFolders::written)
            .map(|(name, _)| name);
        self.written = written.chain(self.written.take()).min();
    }

    pub(super) fn failed(&self) -> usize {
        self.failures.0.values().map(BTreeMap::len).sum()
    }
}

impl GoLabReport<'_> {
    fn unchecked<'t>(&'t self, tally: &'t GoTestTally) -> Vec<&'t str> {
        self.unchecked
            .iter()
            .chain(&tally.unchecked)
            .map(String::as_str)
            .collect()
    }

    /// The failures come first, so that a student need not search for them.
    pub(super) fn write_text(&self, out: &mut impl Write) -> io::Result<()> {
        let (passed, failed): (Vec<_>, Vec<_>) = self
            .tests
            .iter()
            .copied()
            .partition(|(_, tally)| tally.failed() == 0);
        for (name, tally) in &failed {
            let rest = if tally.stopped < STOPPED_MAX {
                ""
            } else {
                ". Later seeds were not tried"
            };
            writeln!(
                out,
                "FAIL  {name}, {} of {}{rest}",
                tally.failed(),
                counted(tally.runs, "seed")
            )?;
            for group in tally.failures.groups() {
                self.write_kind(name, &group, out)?;
            }
        }
        // This says why a failure has no explanation.
        let lost: BTreeSet<&str> = failed
            .iter()
            .flat_map(|(_, tally)| self.unchecked(tally))
            .collect();
        for what in lost {
            writeln!(out, "      Not checked: {what}")?;
        }
        if let Some(file) = failed.iter().find_map(|(_, tally)| tally.written.as_ref()) {
            writeln!(
                out,
                "      These runs write files, such as {}. `golab show` keeps them.",
                file.display()
            )?;
        }

        let mut told = Vec::new();
        for (name, tally) in passed {
            let rest = match self.unchecked(tally) {
                unchecked if unchecked.is_empty() => String::new(),
                unchecked if unchecked == told => ". Not checked: the same".to_owned(),
                unchecked => {
                    told = unchecked;
                    format!(". Not checked: {}", told.join("; "))
                }
            };
            writeln!(out, "pass  {name}, {}{rest}", counted(tally.runs, "seed"))?;
        }

        self.write_warnings(!failed.is_empty(), out)
    }

    /// Tells each broken rule once, with the first test that shows it, unless a failure has told it.
    fn write_warnings(&self, has_failures: bool, out: &mut impl Write) -> io::Result<()> {
        let failures = self.tests.iter().flat_map(|(_, tally)| tally.failures.groups());
        let mut told: BTreeSet<&str> = failures
            .flat_map(|group| &group.shown.rules)
            .map(String::as_str)
            .collect();

        // A harm with its causes says more than each of these.
        let mut warnings = Vec::new();
        for (name, tally) in &self.tests {
            warnings.extend(tally.warnings.groups().into_iter().map(|group| (name, group)));
        }
        warnings.sort_by_key(|(_, group)| group.shown.rules.len() < 2);

        for (name, group) in warnings {
            let mut causes = group
                .shown
                .rules
                .iter()
                .filter(|rule| *rule != group.name)
                .peekable();
            let has_known_causes = causes.peek().is_some() && causes.all(|rule| told.contains(rule.as_str()));
            if has_known_causes || told.contains(group.name) {
                continue;
            }
            told.extend(group.shown.rules.iter().map(String::as_str));

            if has_failures {
                writeln!(out, "warn  Also wrong, perhaps unrelated, in {name}")?;
            } else {
                writeln!(out, "warn  {name} breaks Figure 2 in runs that pass")?;
            }
            self.write_kind(name, &group, out)?;
        }
        Ok(())
    }

    fn write_kind(&self, test: &str, group: &GoTestFindingGroup<'_>, out: &mut impl Write) -> io::Result<()> {
        let GoTestFindingGroup {
            seed, shown, seeds, ..
        } = group;
        writeln!(out, "      {}", shown.sentence)?;
        for line in &shown.details {
            writeln!(out, "        {line}")?;
        }

        let listed: Vec<String> = seeds.iter().take(LISTED_MAX).map(u64::to_string).collect();
        let more = if seeds.len() > LISTED_MAX { ", …" } else { "" };
        writeln!(
            out,
            "        {}: {}{more}",
            counted(seeds.len(), "seed"),
            listed.join(", ")
        )?;
        writeln!(
            out,
            "        To see it: {}",
            show_command(self.folder, test, *seed, self.hints)
        )
    }

    pub(super) fn write_json(&self, out: &mut impl Write) -> io::Result<()> {
        for (name, tally) in &self.tests {
            let object = |GoTestFindingGroup {
                              seed, shown, seeds, ..
                          }: GoTestFindingGroup<'_>| {
                let show = show_command(self.folder, name, seed, self.hints);
                json!({"message": shown.sentence, "details": shown.details, "seeds": seeds, "show": show})
            };
            let list = |findings: &GoTestFindingsByKind| {
                findings.groups().into_iter().map(object).collect::<Vec<_>>()
            };
            let line = json!({
                "test": name,
                "passed": tally.failed() == 0,
                "runs": tally.runs,
                "simulated_seconds": tally.simulated.as_secs_f64(),
                "failures": list(&tally.failures),
                "warnings": list(&tally.warnings),
                "unchecked": self.unchecked(tally),
            });
            writeln!(out, "{line}")?;
        }
        Ok(())
    }
}
