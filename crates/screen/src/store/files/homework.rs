//! The current task, with the user's solution.

use std::path::Path;

use raft_play_files::lesson::SceneNote;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::script::Script;
use raft_play_files::save::{DocumentError, Save, UNFINISHED};
use raft_play_files::teaching::homework;
use raft_play_files::teaching::homework::{Task, TaskText};
use raft_play_syntax::shell::quote_for_shell;
use raft_simulator::playground::ImageError;

use super::{Repeat, Store, recording_to_script};
use crate::cluster::progress::{Watcher, Work};
use crate::cluster::session::Recording;
use crate::state::assignment::{Asked, Assignment};
use crate::store::error::TaskActionError;
use crate::store::host::can_load;
use crate::store::lookup::unambiguous_save_name;

/// Maximum number of automatic saves for the same task and student.
const ATTEMPTS_MOST: u32 = 9;

/// The current task, with the user's solution.
#[derive(Debug)]
pub struct Homework {
    pub(super) text: TaskText,
    pub(super) task: Task,
    pub(super) answers: Vec<String>,
    /// The run so far.
    pub(super) run: Script,
    /// The solution that was saved last. The next save replaces it.
    pub(super) saved_solution: Option<Script>,
    /// The run of an earlier session, until the screen replays it.
    pub(super) run_to_repeat: Option<Repeat>,
    /// The name of the save with another attempt that the user has not finished.
    unfinished_save_name: Option<String>,
    /// The size of the solution that was last refused, because it would replace a larger one.
    refused_size: Option<SolutionSize>,
}

/// How much work a solution contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct SolutionSize {
    commands: usize,
    /// The number of questions that have an answer.
    answers: usize,
}

impl SolutionSize {
    fn from_script(script: &Script) -> Self {
        Self {
            commands: script.commands.len(),
            answers: script.answers.iter().filter(|answer| !answer.is_empty()).count(),
        }
    }
}

impl Homework {
    /// Starts the task in `text`, in the variant for `student`.
    pub(super) fn new(text: TaskText, student: Option<&str>) -> Result<Self, DocumentError> {
        let task = text.task(student)?;
        Ok(Self::with_empty_solution(text, task))
    }

    fn with_empty_solution(text: TaskText, task: Task) -> Self {
        Self {
            answers: vec![String::new(); task.questions.len()],
            text,
            task,
            run: Script::default(),
            saved_solution: None,
            run_to_repeat: None,
            unfinished_save_name: None,
            refused_size: None,
        }
    }

    /// Continues a saved solution, in the variant of the task that the student got.
    pub(super) fn from_solution(solution: &Script) -> Result<Self, String> {
        // A solution contains the text of its task, unless that is an included one.
        let task_name = solution.task.as_deref().unwrap_or_default();
        let text = match &solution.task_text {
            Some(text) => TaskText::of(text.clone(), task_name),
            None => TaskText::included(task_name).ok_or_else(|| {
                let name = neutralised(task_name);
                format!("This save is a solution of the task `{name}`, which this program does not have")
            })?,
        };
        let task = text.task_of(solution).map_err(|error| error.to_string())?;
        let text = text.with_numbering_of(&task);

        let mut answers = solution.answers.clone();
        answers.resize(task.questions.len(), String::new());

        Ok(Self {
            answers,
            run: solution.clone(),
            saved_solution: Some(solution.clone()),
            ..Self::with_empty_solution(text, task)
        })
    }

    /// Turns a solution that was handed in into a save that continues it. `text` is its task.
    pub(super) fn build_save_from_solution(text: &TaskText, solution: Script) -> Result<Save, DocumentError> {
        let task = text.task_of(&solution)?;

        // The file has the text of a choice, where the student has given its letter.
        let mut answers = solution.answers.clone();
        for (question, answer) in task.questions.iter().zip(&mut answers) {
            if question.has_lettered_choices()
                && let Some((letter, _)) = ('a'..='z')
                    .zip(&question.choices)
                    .find(|(_, choice)| *choice == answer)
            {
                *answer = letter.to_string();
            }
        }

        let solution = Script {
            answers,
            task_text: text.own_text().map(str::to_owned),
            ..solution
        };
        Ok(Save {
            solution: Some(Box::new(solution)),
            ..task.start
        })
    }

    /// Returns the number of notes that precede the task's notes: 1 if there is a reminder of an
    /// unfinished attempt, and otherwise 0.
    pub(super) fn reminder_count(&self) -> usize {
        usize::from(self.unfinished_save_name.is_some())
    }

    /// Continues the task in a save. Returns `None` if the save is not a task.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the task does not exist any more, or if it has changed.
    pub fn saved_in(save: &Save) -> Result<Option<Self>, String> {
        let Some(solution) = save.solution.as_deref() else {
            return Ok(None);
        };

        let mut homework = Self::from_solution(solution)?;
        let has_task_changed = homework.task.is_start_of(solution) == Some(false);
        if has_task_changed {
            return Err(format!(
                "This save is a solution of another version of `{}`. Delete its `solution` to open only the cluster",
                homework.task.name
            ));
        }

        // After the replay, go back to the saved moment if it is in the middle of the run. A share code
        // contains the state at the start of the task, and opens at the end of the run.
        let start_time = homework.task.start.image.now;
        let end_time = solution.until.unwrap_or_default();
        let saved_time = save.image.now;
        let is_saved_midway = start_time < saved_time && saved_time < end_time;

        homework.run_to_repeat = Some(Repeat {
            commands: solution.commands.clone(),
            until: end_time,
            events: solution.after.unwrap_or(u32::MAX),
            back_to: is_saved_midway.then_some(saved_time),
        });
        Ok(Some(homework))
    }

    /// Looks for an unfinished solution of this task. The notes tell the user how to continue it.
    #[must_use]
    pub fn with_reminder(self, store: &dyn Store) -> Self {
        let existing_name = self.autosave_names().find(|name| can_load(store, name));
        Self {
            unfinished_save_name: existing_name.map(|name| unambiguous_save_name(store, name)),
            ..self
        }
    }

    /// Returns the path of the task file, or the name of an included task.
    pub fn source(&self) -> &str {
        self.text.name()
    }

    /// Returns the student who solves the task.
    pub fn student(&self) -> Option<&str> {
        self.task.variant.student.as_deref()
    }

    /// Returns the save that the task starts from, with the task's title and notes.
    pub fn start(&self) -> Save {
        let mut notes = build_task_notes(&self.task);
        if let Some(name) = &self.unfinished_save_name {
            let reminder =
                format!("You have begun this task before. To continue that solution: `:open {name}`");
            notes.insert(0, SceneNote::from(reminder));
        }

        Save {
            title: Some(self.task.title.clone()),
            notes,
            ..self.task.start.clone()
        }
    }

    /// Turns `run` into the script that the user hands in, by adding the answers, the task and the
    /// student.
    pub(super) fn attach_task_and_answers(&self, run: Script) -> Script {
        Script {
            answers: self.answers.clone(),
            task: Some(self.task.name.clone()),
            student: self.task.variant.student.clone(),
            start: Some(self.task.start_hash()),
            revision: self.task.revision,
            variant: self.task.variant.key.clone(),
            ..run
        }
    }

    /// Returns the solution so far, for a save. It contains the task's text, unless that is an included
    /// task.
    pub(super) fn build_solution(&self) -> Script {
        Script {
            task_text: self.text.own_text().map(str::to_owned),
            ..self.attach_task_and_answers(self.run.clone())
        }
    }

    /// True if the solution has no student, no command and no answer.
    pub(super) fn is_blank(&self) -> bool {
        self.student().is_none() && self.run.commands.is_empty() && !self.has_answers()
    }

    pub(crate) fn has_answers(&self) -> bool {
        self.answers.iter().any(|answer| !answer.is_empty())
    }

    /// Returns the names under which attempts at this task are saved automatically, e.g.
    /// `unfinished-two-down`, `unfinished-two-down-2` and so on.
    pub(super) fn autosave_names(&self) -> impl Iterator<Item = String> + use<> {
        let name = match self.student() {
            Some(student) => homework::file_name(&[&self.task.name, student]),
            None => homework::file_name(&[&self.task.name]),
        };

        (1..=ATTEMPTS_MOST).map(move |attempt| match attempt {
            1 => format!("{UNFINISHED}{name}"),
            _ => format!("{UNFINISHED}{name}-{attempt}"),
        })
    }

    /// True if `script` is a solution of this task by the same student.
    pub(super) fn has_same_task_and_student(&self, script: &Script) -> bool {
        let script_student = script.student.as_deref().map(homework::plain_name);
        let current_student = self.student().map(homework::plain_name);
        script.task.as_ref() == Some(&self.task.name) && script_student == current_student
    }

    /// Checks that a stored solution may be replaced. If the new one has fewer commands or answers, the
    /// first attempt is refused, and the user confirms by trying again.
    pub(super) fn refuse_smaller_solution_once(
        &mut self,
        stored_solution: &Script,
        new_solution: &Script,
    ) -> Result<(), TaskActionError> {
        let stored_size = SolutionSize::from_script(stored_solution);
        let new_size = SolutionSize::from_script(new_solution);
        let loses_commands = new_size.commands < stored_size.commands;
        let loses_answers = new_size.answers < stored_size.answers;

        let loses_work = loses_commands || loses_answers;
        let is_confirmed = self.refused_size == Some(new_size);
        if !loses_work || is_confirmed {
            self.refused_size = None;
            return Ok(());
        }

        self.refused_size = Some(new_size);
        if loses_commands {
            Err(TaskActionError::SmallerSolution {
                items: "commands",
                stored_count: stored_size.commands,
                new_count: new_size.commands,
            })
        } else {
            Err(TaskActionError::SmallerSolution {
                items: "answers",
                stored_count: stored_size.answers,
                new_count: new_size.answers,
            })
        }
    }

    /// Grades the recorded run, and returns the content of the task's panel. `watcher` can cancel the
    /// grading.
    pub(super) fn grade_recording(
        &self,
        recording: Recording<'_>,
        watcher: &Watcher,
    ) -> Result<Assignment, ImageError> {
        let mut work = Work::new(watcher, "grading", recording.until);
        let solution = self.attach_task_and_answers(recording_to_script(recording));
        let grade = homework::grade_while(&self.task, &solution, &mut |now| work.goes_on(now))?;

        let server_names = self.task.labels().shown_names();
        let mut goals = Vec::new();
        for (goal, goal_grade) in self.task.goals.iter().zip(&grade.goals) {
            goals.push((goal.describe(&server_names), goal_grade.is_met));
        }

        Ok(Assignment {
            student: self.student().map(str::to_owned),
            used: format!(
                "{} s · {} of {} commands",
                grade.end, grade.commands, self.task.most
            ),
            problems: grade.faults,
            goals,
            questions: self.list_questions_with_answers(),
            file: self.task.solution_file(),
            names_value: self
                .task
                .goals
                .iter()
                .any(|goal| goal.aim.condition().names_value()),
        })
    }

    /// Returns the task's questions for its panel, each with the user's answer.
    fn list_questions_with_answers(&self) -> Vec<Asked> {
        let questions = self.task.questions.iter().zip(&self.answers);
        questions
            .map(|(question, answer)| Asked {
                text: question.text.clone(),
                expects: question.expects(),
                choices: question.choices.clone(),
                answer: answer.trim().to_owned(),
                is_number: question.asks_for_number(),
                has_letters: question.has_lettered_choices(),
                question: question.clone(),
            })
            .collect()
    }

    /// Starts the same task in the variant for `student`.
    pub(super) fn variant_for_student(&self, student: &str) -> Result<Self, DocumentError> {
        let mut homework = Self::new(self.text.clone(), Some(student))?;

        // Keep the answers that were given before the user entered a name.
        if self.student().is_none() {
            for (new_answer, old_answer) in homework.answers.iter_mut().zip(&self.answers) {
                new_answer.clone_from(old_answer);
            }
        }
        Ok(homework)
    }

    /// Returns the comment at the top of the solution file at `path`. Its first line is e.g.
    /// `TITLE: raft-play grade two-down two-down-anna.ron`, and the numbered questions follow.
    pub(super) fn format_solution_comment(&self, path: &Path) -> String {
        let file_name = path.file_name().unwrap_or_default().to_string_lossy();
        let mut lines = vec![format!(
            "{}: raft-play grade {} {}",
            self.task.title,
            quote_for_shell(&self.task.name),
            quote_for_shell(&file_name)
        )];

        for (question, number) in self.task.questions.iter().zip(1..) {
            lines.push(format!("{number}. {}", question.text));
        }
        lines.join("\n")
    }
}

/// Returns the notes of a task, followed by a note with its limits. Its goals and questions are in the
/// panel instead.
pub(super) fn build_task_notes(task: &Task) -> Vec<SceneNote> {
    let mut notes = task.notes.clone();
    notes.push(SceneNote::from(task.limits()));
    notes
}
