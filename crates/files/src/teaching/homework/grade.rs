//! Grades a script as the solution of a task.

use raft_consensus::types::VirtualTime;
use raft_server::machine::KeyValue;
use raft_simulator::playground::{Command, HostKind, ImageError, TimedCommand, World};

use super::{Aim, Task, plain_name};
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
    /// Problems of the script, in one sentence each. Commands that were not permitted or not
    /// possible were ignored.
    pub faults: Vec<String>,
    /// Result of each goal.
    pub goals: Vec<GoalGrade>,
    /// Result of each question.
    pub questions: Vec<QuestionGrade>,
    /// Number of executed commands.
    pub commands: usize,
    /// Time of the end.
    pub end: VirtualTime,
    /// Hash of the trace.
    pub trace_hash: u128,
    /// Says why this may not be the run that the student saw.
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
    /// Returns whether the solution passes. Returns `None` if its run could not be repeated, or if it
    /// depends on an answer that the program can't compare with the right one.
    pub fn verdict(&self) -> Option<bool> {
        let is_open = self.unrepeatable.is_some() || self.has_no_mistake();
        Some(self.passes()).filter(|passes| *passes || !is_open)
    }

    /// True if all goals are met, all questions are answered, those with a right answer are right, and
    /// the script has no problems.
    pub fn passes(&self) -> bool {
        let is_clear = |question: &QuestionGrade| question.expected.is_none() || question.is_right.is_some();
        self.has_no_mistake() && self.questions.iter().all(is_clear)
    }

    fn has_no_mistake(&self) -> bool {
        self.faults.is_empty()
            && self.goals.iter().all(|goal| goal.is_met)
            && self
                .questions
                .iter()
                .all(|question| question.is_answered() && question.is_right != Some(false))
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

/// Like [`grade`], but calls `goes_on` with the virtual time after every few events. If it returns
/// false, the script is stopped, which counts as a problem.
///
/// # Errors
///
/// Those of [`grade`].
pub fn grade_while(
    task: &Task,
    script: &Script,
    goes_on: &mut dyn FnMut(VirtualTime) -> bool,
) -> Result<Grade, ImageError> {
    let mut world = World::<KeyValue>::restore(task.start.image.clone(), HostKind::Inline, None)?;
    let start = world.now();
    let latest = start.after(task.time);
    let end = script.until.map_or(latest, |until| until.clamp(start, latest));
    let mut run = GradingRun {
        task,
        watches: task
            .goals
            .iter()
            .map(|goal| GoalProgress::new(Watch::new(goal.aim.condition().clone())))
            .collect(),
        done: Vec::new(),
        faults: faults_of(task, script),
        events: 0,
        goes_on,
        is_over: false,
    };

    run.look(&mut world);
    run.execute(&mut world, &script.commands, start, end);
    run.follow(
        &mut world,
        CommandPlayer::to(end, script.after.unwrap_or(u32::MAX)),
    );
    let reached = Fingerprint::of(&world.snapshot());

    // If the task has forbidden a part of the run, that explains any difference.
    let is_whole = !run.is_over
        && script.until.is_none_or(|until| until == end)
        && script.commands.len() <= task.most
        && script
            .commands
            .iter()
            .all(|timed| task.permits(&timed.command).is_ok());
    let unrepeatable = difference(task, script, reached).filter(|_| is_whole);

    run.follow(&mut world, CommandPlayer::through(end));
    run.look(&mut world);
    Ok(run.judge(script, end, unrepeatable, world.trace_hash()))
}

/// Says why a run that has reached this state may differ from the recorded one.
fn difference(task: &Task, script: &Script, reached: Fingerprint) -> Option<String> {
    let is_same_task = match task.is_start_of(script) {
        Some(false) => script.is_of_other_simulator() && script.task.as_ref() == Some(&task.name),
        Some(true) | None => true,
    };
    let reason = match script.expected() {
        _ if !is_same_task => None,
        Some(expected) => (expected != reached).then_some("here its commands lead to another state"),
        None if script.is_of_first_release() => script
            .commands
            .iter()
            .any(|timed| has_changed(&timed.command))
            .then_some("one of its commands has another effect now"),
        None => script
            .is_of_other_simulator()
            .then_some("it does not say which state it reached"),
    };
    reason.map(|reason| {
        format!("the run can't be repeated for certain: {reason}. Grade it with the version that recorded it")
    })
}

/// True if a command can have another effect than in the first release.
fn has_changed(command: &Command) -> bool {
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

/// Returns the problems that are visible before the script runs.
fn faults_of(task: &Task, script: &Script) -> Vec<String> {
    let mut faults = Vec::new();
    let is_from_start = task.is_start_of(script);
    let named = script.task.as_deref().filter(|named| *named != task.name);
    // The first release named a teacher's task by its path on the student's computer.
    let is_path = |named: &str| {
        script.is_of_first_release() && task.revision.is_none() && super::TaskText::included(named).is_none()
    };
    let named = named.filter(|named| !is_path(named));
    if let Some(named) = named.filter(|_| is_from_start != Some(true)) {
        faults.push(format!(
            "this is a solution of `{}`, not of `{}`",
            neutralised(named),
            task.name
        ));
    }
    let own = task.variant.student.as_deref();
    if own.map(plain_name) != script.student.as_deref().map(plain_name) {
        let whose = own.map_or("no student".to_owned(), |own| format!("`{own}`"));
        faults.push(format!("the script is for another variant than that of {whose}"));
    }
    // Without its starting state, a copy could pass as the solution of another student.
    match is_from_start {
        Some(false) => faults.push("the script was recorded from a different starting state".to_owned()),
        None if own.is_some() => faults.push(
            "the line `start:` is missing, so the solution could be a copy. `:script` writes it".to_owned(),
        ),
        Some(true) | None => {}
    }
    let (given, most) = (script.commands.len(), task.most);
    if given > most {
        faults.push(format!(
            "{given} commands, but the task allows {most}. The rest was ignored"
        ));
    }
    faults
}

/// A condition, with the results so far.
struct GoalProgress {
    watch: Watch,
    holds: bool,
    first_met: Option<VirtualTime>,
    first_failed: Option<VirtualTime>,
}

impl GoalProgress {
    fn new(watch: Watch) -> Self {
        Self {
            watch,
            holds: false,
            first_met: None,
            first_failed: None,
        }
    }
}

/// State of a running script.
struct GradingRun<'a> {
    task: &'a Task,
    watches: Vec<GoalProgress>,
    done: Vec<TimedCommand>,
    faults: Vec<String>,
    events: usize,
    goes_on: &'a mut dyn FnMut(VirtualTime) -> bool,
    /// True if the script was stopped.
    is_over: bool,
}

/// Number of events between two calls of `goes_on`.
const EVENTS_AT_ONCE: usize = 100;

impl GradingRun<'_> {
    fn execute(
        &mut self,
        world: &mut World<KeyValue>,
        commands: &[TimedCommand],
        start: VirtualTime,
        end: VirtualTime,
    ) {
        for timed in commands.iter().take(self.task.most) {
            if self.is_over {
                return;
            }
            let at = timed.at;
            let problem = if at < start {
                Some(format!("the task begins at {start}"))
            } else if at > end {
                Some(format!("the task ends at {end}"))
            } else {
                self.task.permits(&timed.command).err()
            };
            let problem =
                problem.or_else(
                    || match self.follow(world, CommandPlayer::giving([timed.clone()])) {
                        PlayerStopReason::Refused(_, error) => Some(
                            self.task
                                .variant
                                .labels
                                .shown_names()
                                .replace_usual_names(&error.to_string()),
                        ),
                        PlayerStopReason::Interrupted => Some("the run was stopped before".to_owned()),
                        PlayerStopReason::Goal | PlayerStopReason::Limit | PlayerStopReason::Violation => {
                            None
                        }
                    },
                );
            if let Some(problem) = problem {
                let fault = format!("the command at {at} was ignored: {problem}");
                self.faults.push(fault);
            }
        }
    }

    /// Plays on, and checks the goals after each step.
    fn follow(&mut self, world: &mut World<KeyValue>, mut player: CommandPlayer) -> PlayerStopReason {
        if self.is_over {
            return PlayerStopReason::Interrupted;
        }

        player.play_while(world, |world, step| {
            match step {
                PlayerStep::Command(timed) => self.done.push(timed.clone()),
                PlayerStep::Event => self.count_event(world.now()),
            }
            self.look(world);
            !self.is_over
        })
    }

    /// Gives up if the next event would be too many.
    fn count_event(&mut self, now: VirtualTime) {
        self.events += 1;
        let next = self.events + 1;
        let why = if next == EVENTS_MOST {
            format!("more than {EVENTS_MOST} events")
        } else if next.is_multiple_of(EVENTS_AT_ONCE) && !(self.goes_on)(now) {
            "it took too long".to_owned()
        } else {
            return;
        };
        self.is_over = true;
        self.faults.push(format!("stopped at {now} s: {why}"));
    }

    fn look(&mut self, world: &mut World<KeyValue>) {
        world.drain_records();
        let cluster = world.snapshot();
        for seen in &mut self.watches {
            seen.holds = seen.watch.is_met(&cluster, &self.done);
            let first = if seen.holds {
                &mut seen.first_met
            } else {
                &mut seen.first_failed
            };
            first.get_or_insert(cluster.now);
        }
    }

    fn judge(
        self,
        script: &Script,
        end: VirtualTime,
        unrepeatable: Option<String>,
        trace_hash: u128,
    ) -> Grade {
        let goals = self.task.goals.iter().zip(&self.watches);
        let goals = goals.map(|(goal, seen)| {
            let (is_met, at) = match goal.aim {
                Aim::Reach(_) => (seen.first_met.is_some(), seen.first_met),
                Aim::Keep(_) => (seen.first_failed.is_none(), seen.first_failed),
                Aim::End(_) => (seen.holds, None),
            };
            GoalGrade {
                goal: goal.to_string(),
                condition: goal.aim.condition().to_string(),
                aim: goal.aim.word(),
                is_met,
                at,
                points: goal.points,
            }
        });
        Grade {
            goals: goals.collect(),
            questions: questions_of(self.task, script),
            faults: self.faults,
            unrepeatable,
            commands: self.done.len(),
            end,
            trace_hash,
        }
    }
}

fn questions_of(task: &Task, script: &Script) -> Vec<QuestionGrade> {
    // In a script for a task with one question, `answer` can contain the answer.
    let answers = match script.answers.as_slice() {
        [] => std::slice::from_ref(&script.answer),
        answers => answers,
    };
    let mut answers = answers.iter();
    let questions = task.questions.iter().map(|question| {
        let answer = answers.next().cloned().unwrap_or_default();
        QuestionGrade {
            question: question.text.clone(),
            expected: question.right.clone(),
            is_right: question.judge(&answer),
            points: question.points,
            answer,
        }
    });
    questions.collect()
}
