//! Solutions that students hand in, and grading them against a task that may have been edited
//! since.
//!
//! A solution records its variant's placeholder values, and fingerprints of the starting state and
//! the goals that don't depend on any wording. The state's fingerprint includes the values, so a
//! student can't copy the values from another file.
//!
//! Solutions from earlier releases only have a hash of the rendered starting state, which
//! `Task::start_hash` must keep producing. That hash also reveals whether the variant was selected
//! by the student's name as typed, or by its normalized form.
//!
//! A save of a task contains the solution so far, and the task's text unless the task is built in.
//! Its history begins at the start of the task. If that history can't be replayed, the state opens
//! without the task, because grading could not replay it either.

pub mod fit;

use std::collections::BTreeMap;
use std::path::Path;

use raft_consensus::types::VirtualTime;
use raft_play_syntax::skip_blank;
use raft_simulator::playground::{HostKind, ImageError, MachineVtable, Simulation, TimedCommand};

use super::permit::AttemptedCommands;
use super::{Grade, Question, SUBMISSION_BYTES_MAX, Task, TaskText, grade_while};
use crate::language::{LineReading, StoredCommandError, TimedStoredCommand, parse_verb_and_arguments};
use crate::rehearsal::Rehearsal;
use crate::save::scalar::brief;
use crate::save::script::written::WrittenScript;
use crate::save::script::{FormatError, Script, ScriptError, SolvedTaskFingerprints};
use crate::save::{self, DocumentError, Fingerprint};

/// A script, with fingerprints of its task as the student solved it. They make the grade
/// independent of later changes to the wording or the order of the task's text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Solution {
    /// The commands and the answers.
    pub script: Script,
    /// `None` for handwritten scripts, and for scripts from earlier releases.
    fingerprints: Option<SolvedTaskFingerprints>,
    /// All command lines, if any is typed rather than serialized. Typed lines can't be resolved
    /// until the task is known, so `script` lacks them.
    typed_lines: Option<Vec<TimedStoredCommand>>,
}

impl Solution {
    /// Creates a solution from a script, and records the fingerprints of its task.
    pub fn of(task: &Task, mut script: Script) -> Self {
        // Store a choice's text rather than its letter, so that the teacher can reorder the
        // choices.
        for (question, answer) in task.questions.iter().zip(&mut script.answers) {
            if let Some(index) = question.find_choice_index(answer) {
                answer.clone_from(&question.choices[index]);
            }
        }

        let values = task.variant.values_by_name();
        let fingerprints = SolvedTaskFingerprints {
            program: env!("CARGO_PKG_VERSION").to_owned(),
            seed: task.variant.seed,
            state: fingerprint_start(task, &values),
            values,
            goals: fingerprint_goals(task),
            questions: fingerprint_questions(task),
        };
        Self {
            script,
            fingerprints: Some(fingerprints),
            typed_lines: None,
        }
    }

    /// Parses a script, or a save of the task that contains a script. Errors use `path` for the
    /// file.
    ///
    /// # Errors
    ///
    /// If the text contains no solution.
    pub fn parse(text: &str, path: &Path) -> Result<Self, ScriptError> {
        if let Some(script) = extract_script_from_save(text, path)? {
            return Ok(Self::from_saved_script(script));
        }

        let mut parsed = WrittenScript::parse(text).map_err(|source| ScriptError::Format {
            path: path.to_owned(),
            source: diagnose_plain_command_lines(text).unwrap_or(source),
        })?;
        // A handwritten solution need not name its task.
        parsed.keep_ambiguous_meanings();
        let typed_lines = parsed.is_typed().then_some(parsed.orders);

        // In version 1, only the header comment has the title that selected the variant.
        let mut script = parsed.script;
        if script.student.is_some() && script.variant.is_none() {
            script.variant = parse_title_from_header(text).map(str::to_owned);
        }

        Ok(Self {
            script,
            fingerprints: parsed.basis,
            typed_lines,
        })
    }

    /// Creates a solution from the script in a save.
    ///
    /// A save contains a teacher's task as the student had it, so the fingerprints can be computed
    /// from that text.
    fn from_saved_script(script: Script) -> Self {
        if let (Some(text), Some(name)) = (&script.task_text, &script.task)
            && let Ok(task) = TaskText::of(text.clone(), name).task_of(&script)
            && task.is_start_of(&script) == Some(true)
        {
            return Self::of(&task, script);
        }

        Self {
            script,
            fingerprints: None,
            typed_lines: None,
        }
    }

    /// Serializes the solution as the text of a file that starts with `comment`.
    ///
    /// # Errors
    ///
    /// If it exceeds the limits of a solution.
    pub fn text(&self, comment: &str) -> Result<String, FormatError> {
        self.script.check()?;

        let text = self.script.render_with_basis(self.fingerprints.as_ref(), comment);
        if text.len() as u64 > SUBMISSION_BYTES_MAX {
            return Err(FormatError::Large(SUBMISSION_BYTES_MAX));
        }
        Ok(text)
    }

    /// Reconstructs the revision and the variant of the task that the student had, as far as
    /// `task_text` still allows.
    ///
    /// # Errors
    ///
    /// See [`TaskText::task_of`].
    pub fn task(&self, task_text: &TaskText) -> Result<Task, DocumentError> {
        let Some(fingerprints) = &self.fingerprints else {
            return task_text.task_of(&self.script);
        };

        // The fingerprints identify the starting state, so ignore the script's start hash.
        let mut task = task_text.task_of(&Script {
            start: None,
            ..self.script.clone()
        })?;

        // If the teacher has edited `variants`, the student's name may select different values.
        if let Some(custom_text) = task_text.own_text()
            && let Some(task_with_recorded_values) =
                task.reparse_with_values(custom_text, &fingerprints.values)
        {
            task = task_with_recorded_values;
        }

        // The task may have had another start in the student's release.
        let has_recorded_start =
            |task: &Task| fingerprint_start(task, &fingerprints.values) == fingerprints.state;
        if has_recorded_start(&task) {
            return Ok(task);
        }
        Ok(task.with_matching_earlier_start(has_recorded_start))
    }

    /// Grades the solution like [`grade_while`]. `task` should come from [`task`](Self::task).
    ///
    /// If the task has changed so that the solution can't be judged, the verdict is unknown, and
    /// [`Grade::unrepeatable`] says why.
    ///
    /// # Errors
    ///
    /// See [`grade_while`].
    pub fn grade(
        &self,
        task: &Task,
        should_continue: &mut dyn FnMut(VirtualTime) -> bool,
    ) -> Result<Grade, ImageError> {
        if let Some(lines) = &self.typed_lines {
            return self.grade_typed_lines(task, lines, should_continue);
        }
        let Some(fingerprints) = &self.fingerprints else {
            return grade_while(task, &self.script, should_continue);
        };

        // A copy of another student's file, or a solution of another task, must fail. It can't be
        // excused by an edit of the task.
        let start_change = describe_start_change(task, fingerprints);
        let is_genuine = fingerprints.seed == task.variant.seed
            && (start_change.is_none() || self.may_be_for_task(task, fingerprints));

        // `grade_while` only compares start hashes. An inverted hash makes it report a fault.
        let start_hash = if is_genuine {
            task.start_hash()
        } else {
            !task.start_hash()
        };
        let script = Script {
            start: Some(start_hash),
            answers: reorder_answers(
                &self.script.answers,
                &fingerprints.questions,
                &fingerprint_questions(task),
            ),
            ..self.script.clone()
        };
        let mut grade = grade_while(task, &script, should_continue)?;
        if !is_genuine {
            return Ok(grade);
        }

        // Report the first edit of the task that makes the grade unreliable.
        if start_change.is_some() {
            grade.faults.push("the solution is for another start".to_owned());
        }
        let change = start_change
            .or_else(|| self.describe_requirement_change(task, fingerprints))
            .or_else(|| describe_question_change(task, &script.answers, fingerprints));
        if let Some(change) = change {
            grade.unrepeatable = Some(format!(
                "the task has changed since the student solved it with raft-play {}: {change}. Grade it with the task as it was",
                brief(&fingerprints.program)
            ));
        }
        Ok(grade)
    }

    /// True if the student seems to have solved some version of `task`.
    ///
    /// A handout can have a different name than the teacher's file. So for a custom task, the same
    /// goals or one shared question are enough.
    fn may_be_for_task(&self, task: &Task, fingerprints: &SolvedTaskFingerprints) -> bool {
        let has_same_name = self.script.task.as_ref() == Some(&task.name);
        let is_custom_task = task.revision.is_none();
        let shares_question = fingerprint_questions(task)
            .iter()
            .any(|question| fingerprints.questions.contains(question));

        has_same_name
            || (is_custom_task && (shares_question || fingerprints.goals == fingerprint_goals(task)))
    }

    /// Resolves typed lines to commands, and grades the result. A line that can't be resolved is a
    /// fault, and then no command is executed.
    fn grade_typed_lines(
        &self,
        task: &Task,
        lines: &[TimedStoredCommand],
        should_continue: &mut dyn FnMut(VirtualTime) -> bool,
    ) -> Result<Grade, ImageError> {
        let resolve_lines = |reading| -> Result<_, ImageError> {
            let rehearsal = Rehearsal::of(&task.start)?
                .with_server_names(task.variant.labels.names().clone())
                .with_reading(reading);
            Ok(resolve_allowed_commands(task, rehearsal, lines))
        };

        // A handwritten solution doesn't say for which release it was written. It keeps its grade
        // if a line of it is refused today.
        let (commands, faults) = match resolve_lines(LineReading::Current)? {
            Ok(commands_and_faults) => commands_and_faults,
            Err(error) => {
                resolve_lines(LineReading::Former)?.unwrap_or_else(|_| (Vec::new(), vec![error.to_string()]))
            }
        };

        let mut resolved_solution = Self {
            typed_lines: None,
            ..self.clone()
        };
        resolved_solution.script.commands = commands;

        let mut grade = resolved_solution.grade(task, should_continue)?;
        grade.faults.extend(faults);
        Ok(grade)
    }

    /// Describes how a custom task's goals, limits, question count or permitted commands have
    /// changed since the student solved it, e.g. `it has 3 questions, and had 2`.
    fn describe_requirement_change(
        &self,
        task: &Task,
        fingerprints: &SolvedTaskFingerprints,
    ) -> Option<String> {
        // A revision of a built-in task never changes.
        if task.revision.is_some() {
            return None;
        }

        if fingerprints.goals != fingerprint_goals(task) {
            return Some("it has other goals or limits".to_owned());
        }

        let old_count = fingerprints.questions.len();
        let new_count = task.questions.len();
        if new_count != old_count {
            return Some(format!("it has {new_count} questions, and had {old_count}"));
        }

        // The screen never records a forbidden command. So if an unedited script has one, the
        // command was permitted at the time.
        let is_unedited = self.script.expected().is_some();
        let is_forbidden = |timed: &TimedCommand| task.permits(&timed.command).is_err();
        if is_unedited && self.script.commands.iter().any(is_forbidden) {
            return Some("it permits other commands".to_owned());
        }
        None
    }
}

/// Returns the script in a save's `solution` field, or `None` if `text` is not a valid save with
/// one.
///
/// Fails only if the save has an unsupported version.
fn extract_script_from_save(text: &str, path: &Path) -> Result<Option<Script>, ScriptError> {
    let has_solution_field = !save::place_of(text, "solution").is_empty();
    if !has_solution_field {
        return Ok(None);
    }

    match save::parse(text, &path.display().to_string()) {
        Ok(save) => Ok(save.solution.map(|script| *script)),
        Err(error @ save::SaveError::Version { .. }) => Err(ScriptError::Read {
            path: path.to_owned(),
            source: save::TextError::Read(std::io::Error::other(error)),
        }),
        Err(_) => Ok(None),
    }
}

/// Returns the task's title from a first line such as `// One down: raft-play grade down ada.ron`.
fn parse_title_from_header(text: &str) -> Option<&str> {
    let comment = text.lines().next()?.strip_prefix("// ")?;
    let (title, _) = comment.rsplit_once(": raft-play grade ")?;
    Some(title)
}

/// Returns an error with advice if `text` has plain command lines, e.g. `:crash 3`, instead of RON.
///
/// Such a file can't be a solution, because it has no place for answers or a student's name.
fn diagnose_plain_command_lines(text: &str) -> Option<FormatError> {
    let looks_like_ron = skip_blank(text).starts_with('(') || text.contains("commands:");
    if looks_like_ron {
        return None;
    }

    let is_command = |line: &str| {
        parse_verb_and_arguments(
            line.trim().trim_start_matches(':'),
            MachineVtable::key_value(),
            LineReading::Former,
        )
        .is_ok()
    };
    let first_command_index = text.lines().position(is_command)?;
    Some(FormatError::Syntax {
        line: first_command_index + 1,
        column: 1,
        reason: "plain lines of commands are not a solution yet. Play them with `raft-play --task TASK --commands \
                 FILE`, type :hand-in, and grade the file that it writes"
            .to_owned(),
        unknown_line: None,
    })
}

/// Resolves script lines to commands. Also returns a fault for each line that the task refuses.
///
/// A refused line has no effect, as on the screen.
fn resolve_allowed_commands(
    task: &Task,
    rehearsal: Rehearsal,
    lines: &[TimedStoredCommand],
) -> Result<(Vec<TimedCommand>, Vec<String>), StoredCommandError> {
    let mut faults = Vec::new();

    // The callback returns true to keep a line, and false to skip it.
    let allowed_commands = rehearsal.resolve_allowed_script_lines(lines, |line, commands, used_count| {
        let attempt = AttemptedCommands {
            verb: line.stored.typed_verb_name(),
            commands,
        };
        let refusal = attempt
            .explain_refusal(task)
            .or_else(|| attempt.explain_partial_fit_in_limit(task, used_count));
        let Some(refusal) = refusal else {
            return true;
        };

        faults.push(format!("the command at {} was ignored: {refusal}", line.at));
        false
    })?;
    Ok((allowed_commands, faults))
}

/// Describes an edit after which an answer may not match its choice or its question, e.g.
/// `` `They go on` is no longer a choice ``.
fn describe_question_change(
    task: &Task,
    answers: &[String],
    fingerprints: &SolvedTaskFingerprints,
) -> Option<String> {
    // The teacher may have removed or reworded the choice that the student selected.
    let is_custom_task = task.revision.is_none();
    for (question, answer) in task.questions.iter().zip(answers) {
        if is_custom_task && !question.choices.is_empty() && question.check(answer).is_err() {
            return Some(format!("`{}` is no longer a choice", brief(answer)));
        }
    }

    // Answers to reworded questions are assigned by position. If an answer is wrong for its
    // question but right for another reworded one, the questions may also have been swapped.
    let is_reworded = |question: &Question| {
        !fingerprints
            .questions
            .contains(&Fingerprint::from_text(&question.text))
    };
    let reworded: Vec<(&Question, &String)> = task
        .questions
        .iter()
        .zip(answers)
        .filter(|(question, _)| is_reworded(question))
        .collect();
    let is_right_elsewhere = |answer: &str| {
        reworded
            .iter()
            .any(|(other_question, _)| other_question.check_correctness(answer) == Some(true))
    };
    for (question, answer) in &reworded {
        if question.check_correctness(answer) == Some(false) && is_right_elsewhere(answer) {
            return Some("several questions have new texts, and may have changed places".to_owned());
        }
    }
    None
}

/// Describes how the task's placeholder values or starting state differ from the recorded ones,
/// e.g. `it starts from another state`. Returns `None` if they are the same.
fn describe_start_change(task: &Task, fingerprints: &SolvedTaskFingerprints) -> Option<String> {
    let current_values = task.variant.values_by_name();
    for (name, recorded_value) in &fingerprints.values {
        if current_values.get(name) != Some(recorded_value) {
            return Some(format!(
                "`{}` can't be `{}` any more",
                brief(name),
                brief(recorded_value)
            ));
        }
    }

    if fingerprint_start(task, &fingerprints.values) != fingerprints.state {
        return Some("it starts from another state".to_owned());
    }
    None
}

/// Hashes the task's starting cluster, seed, cut links, broken rules and numbering, and the
/// placeholder values.
///
/// Solution files store the result, so it must be the same in every version. Any difference that it
/// misses shows up in the final state of the run.
fn fingerprint_start(task: &Task, values: &BTreeMap<String, String>) -> Fingerprint {
    let Ok(mut world) = Simulation::restore(
        MachineVtable::key_value(),
        task.start.image.clone(),
        HostKind::Inline,
        None,
    ) else {
        return Fingerprint::from_text("");
    };
    let cluster = world.snapshot();

    let mut lines = vec![format!("{} {}", Fingerprint::of(&cluster).number(), cluster.seed)];
    for (from, to) in &cluster.cut {
        lines.push(format!("{} {}", from.number(), to.number()));
    }
    for rule in cluster.settings.rules.incomplete() {
        lines.push(rule.word().to_owned());
    }
    for (name, value) in values {
        lines.push(format!("{name}={value}"));
    }
    Fingerprint::from_text(&(lines.join("\n") + &task.labels().format_numbering_for_hash()))
}

/// Hashes the task's limits and goal conditions, ignoring the goals' order and descriptions.
fn fingerprint_goals(task: &Task) -> Fingerprint {
    let mut goal_lines: Vec<String> = task
        .goals
        .iter()
        .map(|goal| format!("{} {}", goal.aim.word(), goal.aim.condition()))
        .collect();
    goal_lines.sort();

    Fingerprint::from_text(&format!(
        "{} {} {}",
        task.most,
        task.time.as_nanos(),
        goal_lines.join("\n")
    ))
}

/// Hashes the text of each question.
fn fingerprint_questions(task: &Task) -> Vec<Fingerprint> {
    task.questions
        .iter()
        .map(|question| Fingerprint::from_text(&question.text))
        .collect()
}

/// Reorders the `answers` to `old_questions` so that they match `new_questions`.
///
/// A question without an answer gets an empty string.
fn reorder_answers(
    answers: &[String],
    old_questions: &[Fingerprint],
    new_questions: &[Fingerprint],
) -> Vec<String> {
    // A question with unchanged text keeps its answer, even if it has moved.
    let mut unassigned: Vec<(&Fingerprint, &String)> = old_questions.iter().zip(answers).collect();
    let mut new_answers: Vec<Option<&String>> = vec![None; new_questions.len()];
    for (question, new_answer) in new_questions.iter().zip(&mut new_answers) {
        if let Some(index) = unassigned
            .iter()
            .position(|(old_question, _)| *old_question == question)
        {
            let (_, answer) = unassigned.remove(index);
            *new_answer = Some(answer);
        }
    }

    // If the number of questions is unchanged, assume that the others were only reworded. They get
    // the remaining answers in order.
    if old_questions.len() == new_questions.len() {
        let gaps = new_answers.iter_mut().filter(|answer| answer.is_none());
        for (gap, (_, answer)) in gaps.zip(unassigned) {
            *gap = Some(answer);
        }
    }

    new_answers
        .into_iter()
        .map(|answer| answer.cloned().unwrap_or_default())
        .collect()
}

#[cfg(test)]
mod tests;
