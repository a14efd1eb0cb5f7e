//! How [`ScreenFiles`] applies the rules of the current task.

use raft_consensus::types::VirtualTime;
use raft_play_files::lesson::CommandKind;
use raft_play_files::save::script::Script;
use raft_play_files::teaching::homework::permit::AttemptedCommands;

use super::{Homework, Repeat, ScreenFiles};
use crate::cluster::session::Recording;
use crate::describe::command_prefix::CommandPrefix;
use crate::state::assignment::Assignment;
use crate::state::overlay::TaskProgress;
use crate::store::error::{FileError, TaskActionError};

impl ScreenFiles {
    /// Returns the time at which the current task ends, or `None` without a task.
    pub(crate) fn task_end_time(&self) -> Option<VirtualTime> {
        let task = &self.task.as_ref()?.task;
        let start_time = task.start.image.now;
        Some(start_time.after(task.time))
    }

    /// True if the current task has a teacher's answers, so that a share code has only its handout.
    pub(crate) fn has_private_answers(&self) -> bool {
        self.task
            .as_ref()
            .is_some_and(|homework| homework.text.has_private_answers())
    }

    /// Takes the run that must be replayed when the user continues a task. Later calls return `None`.
    pub(crate) fn take_run_to_repeat(&mut self) -> Option<Repeat> {
        self.task.as_mut()?.run_to_repeat.take()
    }

    /// Returns the kinds of commands that are permitted, or `None` if all are.
    pub(crate) fn permitted_command_kinds(&self) -> Option<Vec<CommandKind>> {
        // A log describes a run that has already happened, so no command can change it.
        if self.is_replaying_log() && self.runs_user_programs() {
            return Some(Vec::new());
        }

        let homework = self.task.as_ref()?;
        Some(homework.task.permit.clone())
    }

    /// Checks that the current task permits the commands of a typed line, after the user has already
    /// given `used_count` commands.
    pub(crate) fn check_commands_permitted(
        &self,
        attempt: AttemptedCommands<'_>,
        used_count: usize,
    ) -> Result<(), FileError> {
        let Some(Homework { task, .. }) = &self.task else {
            return Ok(());
        };

        let limit = task.most;
        if used_count >= limit {
            return Err(TaskActionError::NoCommandsLeft { limit }.into());
        }
        if let Some(reason) = attempt.explain_refusal(task) {
            return Err(FileError::Invalid(reason));
        }

        // One line can stand for several commands, and so exceed the limit.
        if let Some(reason) = attempt.explain_partial_fit_in_limit(task, used_count) {
            return Err(FileError::Invalid(reason));
        }
        Ok(())
    }

    /// Grades the run, and returns the content of the task's panel, or `None` without a task.
    pub(crate) fn grade_for_task_panel(&mut self, recording: Recording<'_>) -> Option<Assignment> {
        let homework = self.task.as_ref()?;
        homework.grade_recording(recording, &self.watcher).ok()
    }

    /// Grades the run, because the user has asked for that.
    pub(crate) fn grade_run(
        &mut self,
        recording: Recording<'_>,
        colon: CommandPrefix,
    ) -> Result<TaskProgress, FileError> {
        let homework = self.task.as_ref().ok_or(TaskActionError::NothingToGrade)?;
        let assignment = homework.grade_recording(recording, &self.watcher)?;
        Ok(assignment.to_task_progress(colon))
    }

    /// Stores the answer to a question, and returns a confirmation. Questions are numbered from 1.
    pub(crate) fn store_answer(&mut self, number: usize, text: &str) -> Result<String, FileError> {
        let homework = self.task.as_mut().ok_or(TaskActionError::NothingToAnswer)?;
        let count = homework.answers.len();
        if count == 0 {
            return Err(TaskActionError::NoQuestions.into());
        }
        if !(1..=count).contains(&number) {
            return Err(TaskActionError::NoSuchQuestion { number, count }.into());
        }
        let index = number - 1;

        // An answer that no solution can contain must fail now, and not when the user hands it in.
        let script_with_answer = Script {
            answer: text.to_owned(),
            ..Script::default()
        };
        script_with_answer.check()?;
        let question = &homework.task.questions[index];
        question.check(text).map_err(FileError::Invalid)?;

        // A letter can select a choice by its position, even if the question shows no letters.
        if let Some(choice) = question.find_choice_by_hidden_letter(text) {
            choice.clone_into(&mut homework.answers[index]);
            return Ok(format!(
                "`{text}` is not a choice, so it counts as a position in the list. Answer {number} is stored as `{choice}`"
            ));
        }

        text.clone_into(&mut homework.answers[index]);
        Ok(format!("Answer {number} is stored"))
    }

    /// Returns the progress in the course, or `None` if nothing is stored.
    pub(crate) fn load_course_progress(&self) -> Option<Result<String, FileError>> {
        let text = self.store.course_progress()?;
        Some(text.map_err(FileError::from))
    }

    /// Stores the progress in the course.
    pub(crate) fn save_course_progress(&mut self, text: &str) -> Result<(), FileError> {
        self.store.keep_course_progress(text).map_err(FileError::from)
    }
}
