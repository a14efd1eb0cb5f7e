//! Grades a script as the solution of a task.

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::{Command, HostKind, ImageError, MachineVtable, Simulation, TimedCommand};

use super::{Aim, Goal, Task, plain_name};
use crate::lesson::Watch;
use crate::player::{CommandPlayer, PlayerStep, PlayerStopReason};
use crate::save::Fingerprint;
use crate::save::scalar::neutralised;
use crate::save::script::Script;

/// Maximum number of events. A script that needs more is stopped.
pub const EVENTS_MOST: usize = 1_000_000;

/// Result of grading a script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Grade {
    /// The script's problems, one sentence each. Forbidden and impossible commands were ignored.
    pub faults: Vec<String>,
    /// Result of each goal.
    pub goals: Vec<GoalGrade>,
    /// Result of each question.
    pub questions: Vec<QuestionGrade>,
    /// Number of executed commands.
    pub commands: usize,
    /// Virtual time at which the run ended.
    pub end: VirtualTime,
    /// Hash of the trace.
    pub trace_hash: u128,
    /// The reason why the graded run may differ from the run that the student saw.
    pub unrepeatable: Option<String>,
}

/// Result of a goal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GoalGrade {
    /// Description of the goal.
    pub goal: String,
    /// The condition as text.
    pub condition: String,
    /// Time at which the condition must be met: `reach`, `keep` or `end`.
    pub aim: &'static str,
    /// True if the goal is met.
    pub is_met: bool,
    /// Time at which the condition was first met, or first failed for `keep`.
    pub at: Option<VirtualTime>,
    /// Points for meeting it.
    pub points: u32,
}

/// Result of a question.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuestionGrade {
    /// Text of the question.
    pub question: String,
    /// The answer, which can be empty.
    pub answer: String,
    /// The expected answer. `None` if a person must read the answer.
    pub expected: Option<String>,
    /// Whether the answer is correct. `None` if a person must decide that.
    pub is_right: Option<bool>,
    /// Points for a right answer.
    pub points: u32,
}

impl QuestionGrade {
    /// True if the student wrote an answer.
    pub fn is_answered(&self) -> bool {
        !self.answer.trim().is_empty()
    }
}

impl Grade {
    /// Returns whether the solution passes.
    ///
    /// Returns `None` if a person must decide: either the solution fails in a run that could not be
    /// reproduced, or it depends on an answer that the program can't compare with the right one.
    pub fn verdict(&self) -> Option<bool> {
        if self.passes() {
            return Some(true);
        }

        // A solution that has no mistake and doesn't pass has an undecided answer.
        let needs_review = self.unrepeatable.is_some() || self.has_no_mistake();
        if needs_review { None } else { Some(false) }
    }

    /// True if the script has no faults, all goals are met, all questions are answered, and every
    /// answer that can be checked is right.
    pub fn passes(&self) -> bool {
        let is_undecided =
            |question: &QuestionGrade| question.expected.is_some() && question.is_right.is_none();
        self.has_no_mistake() && !self.questions.iter().any(is_undecided)
    }

    /// True if there is no fault, unmet goal, missing answer or wrong answer. Undecided answers
    /// don't count as mistakes.
    fn has_no_mistake(&self) -> bool {
        let is_acceptable =
            |question: &QuestionGrade| question.is_answered() && question.is_right != Some(false);
        self.faults.is_empty()
            && self.goals.iter().all(|goal| goal.is_met)
            && self.questions.iter().all(is_acceptable)
    }
}

/// Runs a script from the task's starting state, and checks the goals after every event.
///
/// # Errors
///
/// If the starting state can't be restored. Parsing the task has already checked that.
pub fn grade(task: &Task, script: &Script) -> Result<Grade, ImageError> {
    grade_while(task, script, &mut |_| true)
}

/// Like [`grade`], but periodically calls `should_continue` with the virtual time. If the callback
/// returns false, the run stops, which counts as a fault.
///
/// # Errors
///
/// See [`grade`].
pub fn grade_while(
    task: &Task,
    script: &Script,
    should_continue: &mut dyn FnMut(VirtualTime) -> bool,
) -> Result<Grade, ImageError> {
    let mut world = Simulation::restore(
        MachineVtable::key_value(),
        task.start.image.clone(),
        HostKind::Inline,
        None,
    )?;
    let start = world.now();
    let deadline = start.after(task.time);
    let end = script
        .until
        .map_or(deadline, |until| until.clamp(start, deadline));

    // Replay the script up to the event at which its recording ended.
    let mut run = GradingRun::new(task, find_faults_before_run(task, script), should_continue);
    run.update_goal_progress(&mut world);
    run.execute_commands(&mut world, &script.commands, start, end);
    let events_at_end = script.after.unwrap_or(u32::MAX);
    run.play_and_track_goals(&mut world, CommandPlayer::until_moment(end, events_at_end));
    let reached_state = Fingerprint::of(&world.snapshot());

    // Compare with the recording only after a full replay. If the task's limits cut off a part of
    // the run, that explains any difference.
    let is_permitted = |timed: &TimedCommand| task.permits(&timed.command).is_ok();
    let is_fully_replayed = !run.is_aborted
        && script.until.is_none_or(|until| until == end)
        && script.commands.len() <= task.most
        && script.commands.iter().all(is_permitted);
    let unrepeatable = if is_fully_replayed {
        explain_replay_mismatch(task, script, reached_state)
    } else {
        None
    };

    // The goals also see the remaining events at the end time.
    run.play_and_track_goals(&mut world, CommandPlayer::through_time(end));
    run.update_goal_progress(&mut world);
    Ok(run.into_grade(script, end, unrepeatable, world.trace_hash()))
}

/// Explains why a replay that ended in `reached_state` may differ from the recorded run, or returns
/// `None` if there is no reason to think so.
fn explain_replay_mismatch(task: &Task, script: &Script, reached_state: Fingerprint) -> Option<String> {
    // A different starting state means a different task, unless the script names this task and
    // comes from another version of the simulator.
    let is_same_task = match task.is_start_of(script) {
        Some(false) => script.is_of_other_simulator() && script.task.as_ref() == Some(&task.name),
        Some(true) | None => true,
    };
    if !is_same_task {
        return None;
    }

    // Without a recorded final state, only the script's version can suggest a mismatch.
    let (may_differ, reason) = if let Some(recorded_state) = script.expected() {
        (
            recorded_state != reached_state,
            "here its commands lead to another state",
        )
    } else if script.is_recorded_by_first_release() {
        let has_changed_command = script
            .commands
            .iter()
            .any(|timed| has_changed_since_first_release(&timed.command));
        (has_changed_command, "one of its commands has another effect now")
    } else {
        (
            script.is_of_other_simulator(),
            "it does not say which state it reached",
        )
    };
    if !may_differ {
        return None;
    }

    Some(format!(
        "the run can't be repeated for certain: {reason}. Grade it with the version that recorded it"
    ))
}

/// True if a command may have a different effect than it had in the first release.
fn has_changed_since_first_release(command: &Command) -> bool {
    matches!(
        command,
        Command::TieTimers(_)
            | Command::ElectionTimeout { .. }
            | Command::Promote(_)
            | Command::Demote(_)
            | Command::Remove(_)
            | Command::Reconfigure { .. }
            | Command::Reroute(_)
            | Command::Via { .. }
    )
}

/// Returns the faults that show without running the script: a wrong task, student or starting
/// state, and too many commands.
fn find_faults_before_run(task: &Task, script: &Script) -> Vec<String> {
    let mut faults = Vec::new();
    let has_same_start = task.is_start_of(script);

    // A different task name is acceptable if the starting state matches.
    if let Some(recorded_name) = script.task.as_deref()
        && recorded_name != task.name
        && has_same_start != Some(true)
    {
        // The first release named a teacher's task by its path on the student's computer.
        let is_student_path = script.is_recorded_by_first_release()
            && task.revision.is_none()
            && super::TaskText::included(recorded_name).is_none();
        if !is_student_path {
            faults.push(format!(
                "this is a solution of `{}`, not of `{}`",
                neutralised(recorded_name),
                task.name
            ));
        }
    }

    let expected_student = task.variant.student.as_deref();
    if expected_student.map(plain_name) != script.student.as_deref().map(plain_name) {
        let owner = expected_student.map_or("no student".to_owned(), |name| format!("`{name}`"));
        faults.push(format!("the script is for another variant than that of {owner}"));
    }

    // Without its starting state, a copy could pass as the solution of another student.
    match has_same_start {
        Some(false) => faults.push("the script was recorded from a different starting state".to_owned()),
        None if expected_student.is_some() => faults.push(
            "the line `start:` is missing, so the solution could be a copy. `:script` writes it".to_owned(),
        ),
        Some(true) | None => {}
    }

    let command_count = script.commands.len();
    if command_count > task.most {
        faults.push(format!(
            "{command_count} commands, but the task allows {}. The rest was ignored",
            task.most
        ));
    }
    faults
}

/// Tracks a goal's condition during a run.
struct GoalProgress {
    watch: Watch,
    /// True if the condition held at the latest check.
    holds: bool,
    first_met: Option<VirtualTime>,
    first_failed: Option<VirtualTime>,
}

impl GoalProgress {
    fn new(goal: &Goal) -> Self {
        Self {
            watch: Watch::new(goal.aim.condition().clone()),
            holds: false,
            first_met: None,
            first_failed: None,
        }
    }

    /// Grades the tracked goal at the end of the run.
    fn grade_goal(&self, goal: &Goal) -> GoalGrade {
        let (is_met, decided_at) = match goal.aim {
            Aim::Reach(_) => (self.first_met.is_some(), self.first_met),
            Aim::Keep(_) => (self.first_failed.is_none(), self.first_failed),
            Aim::End(_) => (self.holds, None),
        };

        GoalGrade {
            goal: goal.to_string(),
            condition: goal.aim.condition().to_string(),
            aim: goal.aim.word(),
            is_met,
            at: decided_at,
            points: goal.points,
        }
    }
}

/// The state of a script while it is replayed for grading.
struct GradingRun<'a> {
    task: &'a Task,
    /// One element for each of the task's goals, in the same order.
    goal_progress: Vec<GoalProgress>,
    executed_commands: Vec<TimedCommand>,
    faults: Vec<String>,
    event_count: usize,
    should_continue: &'a mut dyn FnMut(VirtualTime) -> bool,
    /// True if the run was stopped early, by the event limit or by `should_continue`.
    is_aborted: bool,
}

/// Number of events between two calls of `should_continue`.
const EVENTS_PER_CALLBACK: usize = 100;

impl<'a> GradingRun<'a> {
    fn new(
        task: &'a Task,
        faults: Vec<String>,
        should_continue: &'a mut dyn FnMut(VirtualTime) -> bool,
    ) -> Self {
        Self {
            task,
            goal_progress: task.goals.iter().map(GoalProgress::new).collect(),
            executed_commands: Vec::new(),
            faults,
            event_count: 0,
            should_continue,
            is_aborted: false,
        }
    }

    /// Executes commands up to the task's limit, and records a fault for each that must be ignored.
    fn execute_commands(
        &mut self,
        world: &mut Simulation,
        commands: &[TimedCommand],
        start: VirtualTime,
        end: VirtualTime,
    ) {
        for timed in commands.iter().take(self.task.most) {
            if self.is_aborted {
                return;
            }

            let time = timed.at;
            let result = if time < start {
                Err(format!("the task begins at {start}"))
            } else if time > end {
                Err(format!("the task ends at {end}"))
            } else {
                self.advance_and_execute_if_permitted(world, timed)
            };
            if let Err(reason) = result {
                self.faults
                    .push(format!("the command at {time} was ignored: {reason}"));
            }
        }
    }

    /// Advances to the command's time and executes it, or returns the reason why it was not
    /// executed.
    fn advance_and_execute_if_permitted(
        &mut self,
        world: &mut Simulation,
        timed: &TimedCommand,
    ) -> Result<(), String> {
        self.task.permits(&timed.command)?;

        match self.play_and_track_goals(world, CommandPlayer::for_commands([timed.clone()])) {
            PlayerStopReason::Refused(_, error) => {
                let server_names = self.task.variant.labels.shown_names();
                Err(server_names.replace_usual_names(&error.to_string()))
            }
            PlayerStopReason::Interrupted => Err("the run was stopped before".to_owned()),
            PlayerStopReason::Goal | PlayerStopReason::Limit | PlayerStopReason::Violation => Ok(()),
        }
    }

    /// Runs `player` until it stops or the run is aborted, and checks the goals after each step.
    fn play_and_track_goals(
        &mut self,
        world: &mut Simulation,
        mut player: CommandPlayer,
    ) -> PlayerStopReason {
        if self.is_aborted {
            return PlayerStopReason::Interrupted;
        }

        player.play_while(world, |world, step| {
            match step {
                PlayerStep::Command(timed) => self.executed_commands.push(timed.clone()),
                PlayerStep::Event => self.count_event_and_maybe_abort(world.now()),
            }
            self.update_goal_progress(world);
            !self.is_aborted
        })
    }

    /// Counts an event. Aborts the run if the next event would reach the limit, or if the
    /// `should_continue` callback asks for it.
    fn count_event_and_maybe_abort(&mut self, now: VirtualTime) {
        self.event_count += 1;
        let next_event_number = self.event_count + 1;

        if next_event_number == EVENTS_MOST {
            self.abort(now, &format!("more than {EVENTS_MOST} events"));
        } else if next_event_number.is_multiple_of(EVENTS_PER_CALLBACK) {
            let may_continue = (self.should_continue)(now);
            if !may_continue {
                self.abort(now, "it took too long");
            }
        }
    }

    /// Stops the run, and records the reason as a fault.
    fn abort(&mut self, now: VirtualTime, reason: &str) {
        self.is_aborted = true;
        self.faults.push(format!("stopped at {now} s: {reason}"));
    }

    /// Evaluates each goal's condition, and records when it first held and first failed.
    fn update_goal_progress(&mut self, world: &mut Simulation) {
        // Grading doesn't read the trace records, so discard them.
        world.drain_records();

        let cluster = world.snapshot();
        for progress in &mut self.goal_progress {
            progress.holds = progress.watch.is_met(&cluster, &self.executed_commands);
            if progress.holds {
                progress.first_met.get_or_insert(cluster.now);
            } else {
                progress.first_failed.get_or_insert(cluster.now);
            }
        }
    }

    /// Builds the grade of the finished run, including the script's answers.
    fn into_grade(
        self,
        script: &Script,
        end: VirtualTime,
        unrepeatable: Option<String>,
        trace_hash: u128,
    ) -> Grade {
        let mut goals = Vec::new();
        for (goal, progress) in self.task.goals.iter().zip(&self.goal_progress) {
            goals.push(progress.grade_goal(goal));
        }

        Grade {
            goals,
            questions: grade_answers(self.task, script),
            faults: self.faults,
            unrepeatable,
            commands: self.executed_commands.len(),
            end,
            trace_hash,
        }
    }
}

/// Grades the script's answer to each of the task's questions. A missing answer counts as empty.
fn grade_answers(task: &Task, script: &Script) -> Vec<QuestionGrade> {
    // A script for a task with one question may use the field `answer` instead of `answers`.
    let answers = match script.answers.as_slice() {
        [] => std::slice::from_ref(&script.answer),
        answers => answers,
    };

    let mut grades = Vec::new();
    for (index, question) in task.questions.iter().enumerate() {
        let answer = answers.get(index).cloned().unwrap_or_default();
        grades.push(QuestionGrade {
            question: question.text.clone(),
            expected: question.right.clone(),
            is_right: question.check_correctness(&answer),
            points: question.points,
            answer,
        });
    }
    grades
}
