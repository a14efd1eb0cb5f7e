//! Judges "Why?" in random runs with every kind of command.
//!
//! The application replays from checkpoints, within a budget. The judge replays each run from its
//! start, and recognises an outcome by rules of its own.

use std::ops::Range;

use raft_consensus::types::{LogPosition, NodeId, Term, VirtualTime};
use raft_simulator::check::Property;
use raft_simulator::explain::story::{RowContent, StoryRow};
use raft_simulator::explain::{ElectionFailureKind, EventReason, LineFacts, RequestContent, StoryEvent};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{Command, Mark, Switch, Weight};

use super::{AFTERMATH, Run};
use crate::app::tests::every_command::random_command;
use crate::app::tests::{format_explanation, propose_command};
use crate::app::windows::why;
use crate::cluster::story::Story;
use crate::describe::why::RowExplanation;
use crate::describe::why::necessity::is_repair;
use crate::describe::why::premises::DISK_ASSUMPTION;
use crate::describe::why::stale::ReadRisk;
use crate::state::action::Action;
use crate::testing::Keyboard;

/// The application leaves out at most this many commands before an outcome.
const RANDOM_COMMANDS: usize = 12;
/// Maximum number of judged elections without a winner in one run.
const UNWON_ELECTIONS_MAX: usize = 2;

/// A run that was played in the application.
struct PlayedRun {
    keyboard: Keyboard,
    run: Run,
    /// The real run, as the application tells it.
    story: Story,
    /// For each command, the number of lines before it.
    command_lines: Vec<usize>,
}

/// The part of a row's outcome that must not depend on chance.
#[derive(Debug)]
enum Claim {
    Timeout,
    FailedElection,
    Tie,
    Win,
    Deletion(LogPosition),
    Violation(Property),
}

/// How many of each kind of case a search has met.
#[derive(Debug, Default)]
struct Coverage {
    violations: usize,
    needed_commands: usize,
    blamed_commands: usize,
}

impl Claim {
    fn list_for_row(story: &Story, row: &StoryRow, last_line: usize) -> Vec<Self> {
        let claims = match row.latest_content() {
            RowContent::Election(election) if election.winner.is_some() => vec![Self::Win, Self::Tie],
            RowContent::Election(_) => vec![Self::Timeout, Self::FailedElection, Self::Tie],
            RowContent::Repair(repair) => {
                let first_entry = repair.deleted.labelled_entries.first();
                Vec::from_iter(first_entry.map(|entry| Self::Deletion(entry.position)))
            }
            RowContent::Violation(violation) => vec![Self::Violation(violation.property)],
            _ => Vec::new(),
        };

        let lines = || row.line_indices.iter().filter(|line| **line <= last_line);
        let is_made = |claim: &Self| lines().any(|line| claim.is_made_by(story.line_facts(*line)));
        claims.into_iter().filter(is_made).collect()
    }

    fn is_made_by(&self, facts: &LineFacts) -> bool {
        match (self, &facts.event, facts.cause.reason.as_deref()) {
            (Self::Timeout, StoryEvent::Campaign { .. }, _) | (Self::Win, StoryEvent::Won { .. }, _) => true,
            (Self::FailedElection, _, Some(EventReason::Timeout(timeout))) => timeout.failure.is_some(),
            (Self::Tie, _, Some(EventReason::Timeout(timeout))) => timeout
                .failure
                .is_some_and(|failure| failure.kind == ElectionFailureKind::Split),
            (Self::Deletion(entry), StoryEvent::Deleted(entries), _) => entries.contains(*entry),
            (Self::Violation(property), _, Some(EventReason::Violation(violation))) => {
                violation.property == *property
            }
            _ => false,
        }
    }
}

/// True for the commands from which most violations and deletions are made.
const fn is_basic_move(command: &Command) -> bool {
    matches!(
        command,
        Command::Crash(_)
            | Command::CutPower(_)
            | Command::Restart(_)
            | Command::ReplaceDisk { .. }
            | Command::Partition(_)
            | Command::Heal
            | Command::TieTimers(_)
            | Command::Break(_)
            | Command::Read { .. }
    )
}

/// Returns each win among `lines`: its line, its winner and its term.
fn list_wins(story: &Story, lines: Range<usize>) -> Vec<(usize, Option<NodeId>, Term)> {
    let win_at = |line: usize| match story.line_facts(line).event {
        StoryEvent::Won { term, .. } => Some((line, story[line].node, term)),
        _ => None,
    };
    lines.filter_map(win_at).collect()
}

impl PlayedRun {
    fn play_random(seed: u64) -> Self {
        let mut random = Random::new(seed, 129);
        let (mut run, mut keyboard) = Run::from_script(random.one_of(&[2, 3, 3, 4, 5]), seed, "wait 1ms");

        // Among all commands, those that lead to a harm are rare. So every second run has only those.
        let is_hostile = seed % 2 == 1;

        let mut command_lines = Vec::new();
        let mut execute = |keyboard: &mut Keyboard, command: Command| {
            let session = &keyboard.app.workspace.run;
            let passed_lines = session.history_position().passed(session.story().len());
            command_lines.truncate(session.commands().len());
            keyboard.app.update(Action::Do(command));
            command_lines.resize(keyboard.app.workspace.run.commands().len(), passed_lines);
        };
        for step in 0..RANDOM_COMMANDS {
            let mut command = random_command(&mut random, keyboard.app.cluster());
            while is_hostile && !is_basic_move(&command) {
                command = random_command(&mut random, keyboard.app.cluster());
            }
            execute(&mut keyboard, command);
            if random.one_in(2) {
                execute(&mut keyboard, propose_command(None, &format!("x={step}")));
            }

            let millis = random.one_of(&[0, 5, 50, 50, 400, 400]);
            if millis > 0 {
                keyboard.run_command(&format!("wait {millis}ms"));
            }
        }
        keyboard.run_command("wait 600ms");

        run.name = format!("seed {seed}");
        run.commands = keyboard.app.workspace.run.commands().to_vec();
        assert_eq!(command_lines.len(), run.commands.len());
        Self {
            story: keyboard.app.workspace.run.story().clone(),
            keyboard,
            run,
            command_lines,
        }
    }

    fn open_explanation(&mut self, row: usize) -> RowExplanation {
        why::explain_story_row(&mut self.keyboard.app.workspace, row);
        let view = self.keyboard.app.frame_input().view;
        view.chain_of_causes().expect("each row has a chain").clone()
    }

    /// Returns the indices of the commands before `last_line` that a replay can judge.
    fn list_judged_commands(&self, last_line: usize) -> Vec<usize> {
        let mut indices = Vec::new();
        let mut is_manual = false;
        for (index, &line) in self.command_lines.iter().enumerate() {
            if line > last_line {
                break;
            }

            // In manual mode, any omission shifts the numbers by which commands name messages.
            if let Command::Manual(switch) = self.run.commands[index].command {
                is_manual = switch == Switch::On;
                indices.clear();
                continue;
            }

            let has_line = self.command_lines.get(index + 1).is_none_or(|next| *next > line);
            let is_intervention = matches!(
                self.story.line_facts(line).event,
                StoryEvent::Action(_)
                    | StoryEvent::Request {
                        content: RequestContent::Members(_) | RequestContent::Transfer(_),
                        ..
                    }
            );
            if has_line && is_intervention && !is_manual {
                indices.push(index);
            }
        }
        indices
    }

    fn row_of_command(&self, index: usize) -> usize {
        self.story.row_of_line(self.command_lines[index])
    }

    /// Replays the run up to `last_line` without the commands of `left_out_rows`, and lets it go on.
    fn replay_without_rows(&self, left_out_rows: &[usize], last_line: usize) -> Story {
        let judged_commands = self.list_judged_commands(last_line);
        let is_left_out = |index: &usize| {
            self.command_lines[*index] > last_line
                || (judged_commands.contains(index) && left_out_rows.contains(&self.row_of_command(*index)))
        };
        let left_out: Vec<usize> = (0..self.command_lines.len()).filter(is_left_out).collect();

        let end: VirtualTime = self.story[last_line].at.after(AFTERMATH);
        self.run.replay_until(end, None, &left_out).0
    }

    /// Returns the claims of the explained row that `replay` lacks. Returns `None` if the replay lacks
    /// a win before the outcome, because that win has a separate explanation.
    fn list_missing_claims(&self, explanation: &RowExplanation, replay: &Story) -> Option<Vec<Claim>> {
        let story = &self.story;
        let row = &story.rows().all()[explanation.row];
        let is_election = matches!(row.latest_content(), RowContent::Election(_));
        let mut claims = Claim::list_for_row(story, row, explanation.last_line());

        // The wins among the steps of a deletion or a violation are a part of that outcome.
        let step_lines = explanation.steps.iter().map(|step| step.line);
        let first_event = step_lines.filter(|line| story[*line].weight != Weight::Act).min();
        let first_line = match first_event {
            Some(line) if !is_election => line,
            _ => row.first_line_index,
        };

        // A server that has lost its disk can win a term twice, so each win must recur separately.
        let mut replayed_wins = list_wins(replay, 0..replay.len()).into_iter();
        let mut first_replayed_line = 0;
        for (_, winner, term) in list_wins(story, 0..first_line) {
            let (line, ..) = replayed_wins.find(|win| (win.1, win.2) == (winner, term))?;
            if is_election {
                first_replayed_line = line + 1;
            }
        }

        let replayed_facts = &replay.history().line_facts()[first_replayed_line..];
        claims.retain(|claim| !replayed_facts.iter().any(|facts| claim.is_made_by(facts)));
        Some(claims)
    }

    /// True if a step of the explanation is in this row.
    fn has_step_in_row(&self, explanation: &RowExplanation, row: usize) -> bool {
        let mut steps = explanation.steps.iter();
        steps.any(|step| self.story.row_of_line(step.line) == row)
    }

    /// Returns the rows of the commands before `last_line` that a replay can judge, except repairs. The
    /// rest of a run can depend on a repair, although the fault before it was harmless.
    fn list_fault_rows(&self, last_line: usize) -> Vec<usize> {
        let mut commands = self.list_judged_commands(last_line);
        commands.retain(|index| !is_repair(&self.story, self.command_lines[*index]));

        let mut rows: Vec<usize> = commands
            .into_iter()
            .map(|index| self.row_of_command(index))
            .collect();
        rows.dedup();
        rows
    }

    /// Returns a problem for each fault that an outcome needed, but that its explanation lacks.
    fn find_unnamed_commands(&self, explanation: &RowExplanation, coverage: &mut Coverage) -> Vec<String> {
        let last_line = explanation.last_line();
        let mut problems = Vec::new();
        for row in self.list_fault_rows(last_line) {
            let replay = self.replay_without_rows(&[row], last_line);
            let missing_claims = self.list_missing_claims(explanation, &replay).unwrap_or_default();
            if missing_claims.is_empty() {
                continue;
            }

            coverage.needed_commands += 1;
            if !self.has_step_in_row(explanation, row) {
                let command = self.story.rows().all()[row].describe_command();
                problems.push(format!("{missing_claims:?} needed `{command}`"));
            }
        }
        problems
    }

    /// Returns a problem if the blamed command changes nothing.
    fn find_harmless_blamed_command(
        &self,
        explanation: &RowExplanation,
        coverage: &mut Coverage,
    ) -> Option<String> {
        let last_line = explanation.last_line();
        let blamed_row = self.story.row_of_line(explanation.blamed_line?);
        let mut other_rows = self.list_fault_rows(last_line);
        let position = other_rows.iter().position(|row| *row == blamed_row)?;
        other_rows.remove(position);
        coverage.blamed_commands += 1;

        let real_line = &self.story[last_line];
        let has_same_line = |replay: &Story| {
            let mut lines = replay.iter();
            lines.any(|line| line.at == real_line.at && line.long == real_line.long)
        };
        let has_claims = |replay: &Story| {
            let missing_claims = self.list_missing_claims(explanation, replay);
            missing_claims.is_some_and(|claims| claims.is_empty())
        };
        let replay = self.replay_without_rows(&[blamed_row], last_line);
        if !has_same_line(&replay) || !has_claims(&replay) {
            return None;
        }

        // Another fault can have stood in for it. So leave out as many others as the outcome can spare.
        other_rows.sort_by_key(|row| self.has_step_in_row(explanation, *row));
        let can_be_spared = |has_outcome: &dyn Fn(&Story) -> bool| {
            let mut spared_rows = Vec::new();
            for &row in &other_rows {
                spared_rows.push(row);
                if !has_outcome(&self.replay_without_rows(&spared_rows, last_line)) {
                    spared_rows.pop();
                }
            }
            spared_rows.push(blamed_row);
            has_outcome(&self.replay_without_rows(&spared_rows, last_line))
        };

        // One run in which the command decides the outcome shows that it is a cause. The two searches
        // try different runs, because either can meet a stale read, say, that has come by chance.
        let is_harmless = can_be_spared(&has_claims) && can_be_spared(&has_same_line);
        is_harmless.then(|| "the blamed command is harmless".to_owned())
    }

    /// Returns a problem unless the explanation of a violation names a broken rule or assumption,
    /// and the run has really broken all that it names.
    fn check_premises(&self, explanation: &RowExplanation) -> Option<String> {
        let story = &self.story;
        let verdict = explanation.verdict.as_deref().unwrap_or_default();
        let has_step = |is_match: fn(&StoryEvent) -> bool| {
            let mut steps = explanation.steps.iter();
            steps.any(|step| is_match(&story.line_facts(step.line).event))
        };
        let has_break = has_step(|event| matches!(event, StoryEvent::Action(Command::Break(_))));
        let has_wipe = has_step(|event| matches!(event, StoryEvent::Action(Command::ReplaceDisk { .. })));
        let has_read = has_step(|event| {
            matches!(
                event,
                StoryEvent::Request {
                    content: RequestContent::Read(..),
                    ..
                }
            )
        });

        let cites_rule = explanation.steps.iter().any(|step| {
            step.line == explanation.deciding_line && step.why.rule.starts_with("This rule is off")
        });
        let blames_disk = verdict.contains(DISK_ASSUMPTION);
        let read_risks = [ReadRisk::Local, ReadRisk::LeaseWithDrift, ReadRisk::Lease];
        let blames_read = read_risks.iter().any(|risk| verdict.contains(risk.sentence()));
        if (cites_rule && !has_break) || (blames_disk && !has_wipe) || (blames_read && !has_read) {
            return Some("it names a cause that is not among its steps".to_owned());
        }
        (!has_break && !blames_disk && !blames_read)
            .then(|| "it names no broken rule or assumption".to_owned())
    }

    /// Returns the problems with "Why?" for the single lines of violations, which can be folded.
    fn check_violation_lines(&mut self) -> Vec<String> {
        let mut problems = Vec::new();
        for line in 0..self.story.len() {
            if self.story[line].mark != Some(Mark::Violation) {
                continue;
            }
            self.keyboard.app.workspace.view.overlay = None;
            self.keyboard.app.update(Action::WhyLine(line));
            if self.keyboard.app.frame_input().view.explained() != Some(line) {
                problems.push(format!(
                    "{}: `{}` has no explanation",
                    self.run.name, self.story[line].long
                ));
            }
        }
        problems
    }

    fn judge_all_rows(&mut self, coverage: &mut Coverage) -> Vec<String> {
        let mut reports = self.check_violation_lines();
        let mut unwon_election_count = 0;
        for row_index in 0..self.story.rows().all().len() {
            let row = &self.story.rows().all()[row_index];
            let is_violation = matches!(row.latest_content(), RowContent::Violation(_));
            let claims = Claim::list_for_row(&self.story, row, usize::MAX);

            // Elections that keep failing get a new row after each command. Judge only the first few.
            let is_unwon_election = matches!(claims.first(), Some(Claim::Timeout));
            unwon_election_count += usize::from(is_unwon_election);
            if claims.is_empty() || (is_unwon_election && unwon_election_count > UNWON_ELECTIONS_MAX) {
                continue;
            }

            let explanation = self.open_explanation(row_index);
            let mut problems = self.find_unnamed_commands(&explanation, coverage);
            problems.extend(self.find_harmless_blamed_command(&explanation, coverage));
            if is_violation {
                coverage.violations += 1;
                problems.extend(self.check_premises(&explanation));
            }
            if !problems.is_empty() {
                let chain = format_explanation(&self.keyboard);
                reports.push(format!("{}: {}\n{chain}", self.run.name, problems.join("; ")));
            }
        }
        reports
    }
}

/// Plays one run per seed, and asserts that no explanation has a problem.
fn judge_random_runs(seeds: Range<u64>) -> Coverage {
    let mut coverage = Coverage::default();
    let mut reports = Vec::new();
    for seed in seeds {
        reports.extend(PlayedRun::play_random(seed).judge_all_rows(&mut coverage));
    }

    println!("{coverage:?}");
    assert!(reports.is_empty(), "\n{}", reports.join("\n\n"));
    coverage
}

#[test]
fn why_names_the_needed_commands_of_a_random_run() {
    let coverage = judge_random_runs(0..1);
    assert!(coverage.needed_commands > 0, "{coverage:?}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn why_names_the_needed_commands_and_broken_premises_of_forty_runs() {
    let coverage = judge_random_runs(0..40);
    assert!(
        coverage.violations > 0 && coverage.blamed_commands > 0,
        "{coverage:?}"
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_first_of_two_wipes_of_one_disk_is_not_blamed() {
    judge_random_runs(224..225);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_command_is_not_blamed_because_of_shifted_timing() {
    for seed in [861, 1653, 1967] {
        judge_random_runs(seed..seed + 1);
    }
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn why_names_the_needed_commands_and_broken_premises_of_two_thousand_runs() {
    judge_random_runs(0..2000);
}
