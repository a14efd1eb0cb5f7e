//! Solutions that students hand in, and how they fit a task that may have been edited since.
//!
//! A solution records the values of its variant, with hashes of the start and the goals that do not depend
//! on any text. The hash of the start includes the values, so a student can't take those of another file.
//!
//! Released solutions have only a hash of the rendered start. `Task::start_hash` must keep giving it. It
//! also tells whether the variant came from the name as it was typed, or from its normal form.
//!
//! A save of a task contains the solution so far, and the text of the task unless it is an included one.
//! Its past begins at the start of the task. If that past can't be repeated, the state opens without the
//! task, because grading could not repeat it either.

pub(crate) mod fit;

use std::collections::BTreeMap;
use std::path::Path;

use raft_consensus::types::VirtualTime;
use raft_play_syntax::skip_blank;
use raft_server::machine::KeyValue;
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::{HostKind, ImageError, TimedCommand, World};

use super::permit::AttemptedCommands;
use super::{Grade, Question, SUBMISSION_BYTES_MAX, Task, TaskText, grade_while};
use crate::language::{StoredCommandError, TimedStoredCommand, verb_in};
use crate::rehearsal::Rehearsal;
use crate::save::scalar::brief;
use crate::save::script::written::WrittenScript;
use crate::save::script::{FormatError, Script, ScriptError, SolvedTaskFingerprints};
use crate::save::text::read_text;
use crate::save::{self, DocumentError, Fingerprint};

/// Reads a solution: a script, or a save of the task, which contains one.
///
/// # Errors
///
/// If the file can't be read, or if it contains no solution.
pub fn read_solution(path: &Path) -> Result<Script, ScriptError> {
    let read = read_text(path, SUBMISSION_BYTES_MAX);
    let text = read.map_err(|source| ScriptError::Read {
        path: path.to_owned(),
        source,
    })?;
    parse_solution(&text, path)
}

/// Like [`read_solution`], for a text. Errors use `path` for the file.
///
/// # Errors
///
/// If the text contains no solution.
pub fn parse_solution(text: &str, path: &Path) -> Result<Script, ScriptError> {
    let solution = Solution::parse(text, path)?;
    if solution.typed.is_none() {
        return Ok(solution.script);
    }
    // This names the first command that needs the task.
    Script::parse(text).map_err(|source| ScriptError::Format {
        path: path.to_owned(),
        source,
    })
}

/// A script, with what its task meant when the student solved it. So its grade does not depend on the
/// wording or the order of the task's text.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Solution {
    /// The commands and the answers.
    pub script: Script,
    /// `None` for scripts of earlier releases, and for those that a person wrote.
    basis: Option<SolvedTaskFingerprints>,
    /// All commands, if some are typed. `script` lacks those until the task is known.
    typed: Option<Vec<TimedStoredCommand>>,
}

impl Solution {
    /// Returns the solution of a task. An answer that names a choice becomes the text of that choice.
    pub fn of(task: &Task, mut script: Script) -> Self {
        for (question, answer) in task.questions.iter().zip(&mut script.answers) {
            if let Some(place) = question.chosen(answer) {
                answer.clone_from(&question.choices[place]);
            }
        }
        let values = task.variant.values();
        let basis = SolvedTaskFingerprints {
            program: env!("CARGO_PKG_VERSION").to_owned(),
            seed: task.variant.seed,
            state: state_of(task, &values),
            values,
            goals: goals_of(task),
            questions: questions_of(task),
        };
        Self {
            script,
            basis: Some(basis),
            typed: None,
        }
    }

    /// Reads a script, or a save of the task, which contains one. Errors use `path` for the file.
    ///
    /// # Errors
    ///
    /// If the text contains no solution.
    pub fn parse(text: &str, path: &Path) -> Result<Self, ScriptError> {
        if !save::place_of(text, "solution").is_empty() {
            match save::parse(text, &path.display().to_string()) {
                Ok(save::Save {
                    solution: Some(script),
                    ..
                }) => return Ok(Self::saved(*script)),
                Err(error @ save::SaveError::Version { .. }) => {
                    let source = save::TextError::Read(std::io::Error::other(error));
                    return Err(ScriptError::Read {
                        path: path.to_owned(),
                        source,
                    });
                }
                Ok(_) | Err(_) => {}
            }
        }
        let written = WrittenScript::parse(text).map_err(|source| ScriptError::Format {
            path: path.to_owned(),
            source: advice_for_plain_lines(text).unwrap_or(source),
        })?;
        let typed = written.is_typed().then_some(written.orders);
        let (mut script, basis) = (written.script, written.basis);
        if script.student.is_some() && script.variant.is_none() {
            // In version 1, only the first comment has the title that selected the variant.
            let comment = text.lines().next().and_then(|line| line.strip_prefix("// "));
            script.variant = comment
                .and_then(|line| line.rsplit_once(": raft-play grade "))
                .map(|(title, _)| title.to_owned());
        }
        Ok(Self { script, basis, typed })
    }

    /// A save contains a teacher's task as the student had it.
    fn saved(script: Script) -> Self {
        let text = script.task_text.clone().zip(script.task.as_deref());
        let task = text.and_then(|(text, name)| TaskText::of(text, name).task_of(&script).ok());
        match task.filter(|task| task.is_start_of(&script) == Some(true)) {
            Some(task) => Self::of(&task, script),
            None => Self {
                script,
                basis: None,
                typed: None,
            },
        }
    }

    /// Returns the text of the file. `comment` is at its beginning.
    ///
    /// # Errors
    ///
    /// If it exceeds the limits of a solution.
    pub fn text(&self, comment: &str) -> Result<String, FormatError> {
        self.script.check()?;
        let text = self.script.text_with(self.basis.as_ref(), comment);
        if text.len() as u64 > SUBMISSION_BYTES_MAX {
            return Err(FormatError::Large(SUBMISSION_BYTES_MAX));
        }
        Ok(text)
    }

    /// Returns the task in the revision and the variant that the student had, as far as its text still
    /// offers them.
    ///
    /// # Errors
    ///
    /// Those of [`TaskText::task_of`].
    pub fn task(&self, text: &TaskText) -> Result<Task, DocumentError> {
        let Some(basis) = &self.basis else {
            return text.task_of(&self.script);
        };
        let task = text.task_of(&Script {
            start: None,
            ..self.script.clone()
        })?;
        let chosen = text
            .own_text()
            .and_then(|text| task.with_values(text, &basis.values));
        let task = chosen.unwrap_or(task);
        let fits = |task: &Task| state_of(task, &basis.values) == basis.state;
        Ok(if fits(&task) {
            task
        } else {
            task.with_earlier_start(fits)
        })
    }

    /// Like [`grade_while`], for the result of [`task`](Self::task). If the task has changed so that the
    /// solution can't be judged, the verdict is unknown, and [`Grade::unrepeatable`] says why.
    ///
    /// # Errors
    ///
    /// Those of [`grade_while`].
    pub fn grade(
        &self,
        task: &Task,
        goes_on: &mut dyn FnMut(VirtualTime) -> bool,
    ) -> Result<Grade, ImageError> {
        if let Some(orders) = &self.typed {
            return self.grade_typed(task, orders, goes_on);
        }
        let Some(basis) = &self.basis else {
            return grade_while(task, &self.script, goes_on);
        };
        let other_start = other_start(task, basis);
        // A copy of another student's file, or a solution of another task, is not excused.
        let is_own = basis.seed == task.variant.seed && (other_start.is_none() || self.is_of(task, basis));
        let script = Script {
            start: Some(if is_own {
                task.start_hash()
            } else {
                !task.start_hash()
            }),
            answers: answers_in_order(&self.script.answers, &basis.questions, &questions_of(task)),
            ..self.script.clone()
        };
        let mut grade = grade_while(task, &script, goes_on)?;
        let change = other_start.clone().or_else(|| self.other_demands(task, basis));
        let change = change.or_else(|| misplaced_answer(task, &script.answers, basis));
        if let Some(change) = change.filter(|_| is_own) {
            grade
                .faults
                .extend(other_start.map(|_| "the solution is for another start".to_owned()));
            grade.unrepeatable = Some(format!(
                "the task has changed since the student solved it with raft-play {}: {change}. Grade it with the task as it was",
                brief(&basis.program)
            ));
        }
        Ok(grade)
    }

    /// True if the student had this task. A teacher's handout can have another name than her own file.
    fn is_of(&self, task: &Task, basis: &SolvedTaskFingerprints) -> bool {
        let has_question = questions_of(task).iter().any(|own| basis.questions.contains(own));
        let is_renamed = task.revision.is_none() && (basis.goals == goals_of(task) || has_question);
        is_renamed || self.script.task.as_ref() == Some(&task.name)
    }

    /// Grades a solution that a person has typed. A command that means nothing is a fault.
    fn grade_typed(
        &self,
        task: &Task,
        orders: &[TimedStoredCommand],
        goes_on: &mut dyn FnMut(VirtualTime) -> bool,
    ) -> Result<Grade, ImageError> {
        let rehearsal = Rehearsal::of(&task.start)?.named(task.variant.labels.names().clone());
        let resolved = allowed_commands(task, rehearsal, orders);
        let (commands, faults) = resolved.unwrap_or_else(|error| (Vec::new(), vec![error.to_string()]));
        let mut solution = Self {
            typed: None,
            ..self.clone()
        };
        solution.script.commands = commands;

        let mut grade = solution.grade(task, goes_on)?;
        grade.faults.extend(faults);
        Ok(grade)
    }

    /// Says what a teacher's task asks for that it did not ask of the student.
    fn other_demands(&self, task: &Task, basis: &SolvedTaskFingerprints) -> Option<String> {
        let is_forbidden = |timed: &TimedCommand| task.permits(&timed.command).is_err();
        let (had, has) = (basis.questions.len(), task.questions.len());
        if task.revision.is_some() {
            None
        } else if basis.goals != goals_of(task) {
            Some("it has other goals or limits".to_owned())
        } else if has != had {
            Some(format!("it has {has} questions, and had {had}"))
        } else {
            // The screen records no forbidden command, so only an edited script can have had one.
            let is_recorded = self.script.expected().is_some();
            (is_recorded && self.script.commands.iter().any(is_forbidden))
                .then(|| "it permits other commands".to_owned())
        }
    }
}

/// Returns an error if a text has plain lines of commands. They have no place for answers or a student's name.
fn advice_for_plain_lines(text: &str) -> Option<FormatError> {
    if skip_blank(text).starts_with('(') || text.contains("commands:") {
        return None;
    }

    let is_command =
        |line: &str| verb_in(line.trim().trim_start_matches(':'), MachineVtable::key_value()).is_ok();
    Some(FormatError::Syntax {
        line: text.lines().position(is_command)? + 1,
        column: 1,
        reason: "plain lines of commands are not a solution yet. Play them with `raft-play --task TASK --commands \
                 FILE`, type :hand-in, and grade the file that it writes"
            .to_owned(),
    })
}

/// Returns the commands that orders mean, and a fault for each line that the task refuses. Such a line has no
/// effect, as on the screen.
fn allowed_commands(
    task: &Task,
    rehearsal: Rehearsal,
    orders: &[TimedStoredCommand],
) -> Result<(Vec<TimedCommand>, Vec<String>), StoredCommandError> {
    let mut faults = Vec::new();
    let allowed = rehearsal.resolve_where(
        orders,
        |TimedStoredCommand { at, stored, .. }, commands, before| {
            let attempt = AttemptedCommands {
                verb: stored.verb(),
                commands,
            };
            let Some(refusal) = attempt.refusal(task).or_else(|| attempt.excess(task, before)) else {
                return true;
            };
            faults.push(format!("the command at {at} was ignored: {refusal}"));
            false
        },
    )?;
    Ok((allowed, faults))
}

/// Says why an answer may no longer stand at its question or its choice.
fn misplaced_answer(task: &Task, answers: &[String], basis: &SolvedTaskFingerprints) -> Option<String> {
    let pairs = || task.questions.iter().zip(answers);
    let is_gone = |(question, answer): &(&Question, &String)| {
        !question.choices.is_empty() && question.check(answer).is_err()
    };
    if let Some((_, answer)) = pairs().find(is_gone).filter(|_| task.revision.is_none()) {
        return Some(format!("`{}` is no choice any more", brief(answer)));
    }
    let reworded: Vec<_> = pairs()
        .filter(|(question, _)| !basis.questions.contains(&Fingerprint::of_text(&question.text)))
        .collect();
    let fits_another = |(question, answer): &(&Question, &String)| {
        question.judge(answer) == Some(false)
            && reworded
                .iter()
                .any(|(other, _)| other.judge(answer) == Some(true))
    };
    reworded
        .iter()
        .any(fits_another)
        .then(|| "several questions have new texts, and may have changed places".to_owned())
}

/// Says why the task does not start as it did for the student.
fn other_start(task: &Task, basis: &SolvedTaskFingerprints) -> Option<String> {
    let values = task.variant.values();
    match basis
        .values
        .iter()
        .find(|(name, value)| values.get(*name) != Some(value))
    {
        Some((name, value)) => Some(format!("`{}` can't be `{}` any more", brief(name), brief(value))),
        None => {
            (state_of(task, &basis.values) != basis.state).then(|| "it starts from another state".to_owned())
        }
    }
}

/// The result is stored in files, so it must be the same in every version. A difference that it misses
/// shows in the state that the commands reach.
fn state_of(task: &Task, values: &BTreeMap<String, String>) -> Fingerprint {
    let Ok(mut world) = World::<KeyValue>::restore(task.start.image.clone(), HostKind::Inline, None) else {
        return Fingerprint::of_text("");
    };
    let seen = world.snapshot();
    let mut lines = vec![format!("{} {}", Fingerprint::of(&seen).number(), seen.seed)];
    lines.extend(
        seen.cut
            .iter()
            .map(|(from, to)| format!("{} {}", from.number(), to.number())),
    );
    lines.extend(seen.settings.rules.broken().map(|rule| rule.word().to_owned()));
    lines.extend(values.iter().map(|(name, value)| format!("{name}={value}")));
    Fingerprint::of_text(&lines.join("\n"))
}

fn goals_of(task: &Task) -> Fingerprint {
    let goals = task
        .goals
        .iter()
        .map(|goal| format!("{} {}", goal.aim.word(), goal.aim.condition()));
    let mut lines: Vec<String> = goals.collect();
    lines.sort();
    Fingerprint::of_text(&format!(
        "{} {} {}",
        task.most,
        task.time.as_nanos(),
        lines.join("\n")
    ))
}

fn questions_of(task: &Task) -> Vec<Fingerprint> {
    task.questions
        .iter()
        .map(|question| Fingerprint::of_text(&question.text))
        .collect()
}

/// Returns the answers in the order of today's questions. A question that moved keeps its answer. The
/// others count as reworded if their number is the same, and else have no answer.
fn answers_in_order(answers: &[String], asked: &[Fingerprint], today: &[Fingerprint]) -> Vec<String> {
    let mut left: Vec<_> = asked.iter().zip(answers).collect();
    let mut take = |question| {
        let place = left.iter().position(|(asked, _)| *asked == question)?;
        Some(left.remove(place).1)
    };
    let found: Vec<_> = today.iter().map(&mut take).collect();
    let mut reworded = left
        .into_iter()
        .map(|(_, answer)| answer)
        .filter(|_| asked.len() == today.len());
    let answers = found.into_iter().map(|answer| answer.or_else(|| reworded.next()));
    answers
        .map(|answer| answer.cloned().unwrap_or_default())
        .collect()
}

#[cfg(test)]
mod tests;
