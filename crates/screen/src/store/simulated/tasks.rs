//! How a [`Desk`] applies the rules of the current task.

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::AttemptedCommands;
use raft_play_files::lesson::CommandKind;
use raft_play_files::save::script::Script;

use super::{Desk, Homework, Store};
use crate::cluster::session::Recording;
use crate::state::assignment::Assignment;
use crate::state::overlay::TaskProgress;
use crate::store::error::{FileError, TaskActionError};
use crate::store::files::{Repeat, TaskFiles};

impl<S: Store> TaskFiles for Desk<S> {
    fn ends_at(&self) -> Option<VirtualTime> {
        let task = &self.task.as_ref()?.task;
        Some(task.start.image.now.after(task.time))
    }

    fn take_run(&mut self) -> Option<Repeat> {
        self.task.as_mut()?.to_repeat.take()
    }

    fn permitted(&self) -> Option<Vec<CommandKind>> {
        // A log has happened already, so no command can change it.
        if self.shows_log() && self.program_options().is_some() {
            return Some(Vec::new());
        }
        Some(self.task.as_ref()?.task.permit.clone())
    }

    fn permits(&self, attempt: AttemptedCommands<'_>, given: usize) -> Result<(), FileError> {
        let Some(Homework { task, .. }) = &self.task else {
            return Ok(());
        };
        if given >= task.most {
            return Err(TaskActionError::NoCommandsLeft { most: task.most }.into());
        }
        let refusal = attempt.refusal(task).or_else(|| attempt.excess(task, given));
        refusal.map_or(Ok(()), |sentence| Err(FileError::Invalid(sentence)))
    }

    fn assignment(&mut self, recording: Recording<'_>) -> Option<Assignment> {
        self.task.as_ref()?.assignment(recording, &self.watcher).ok()
    }

    fn grade(&mut self, recording: Recording<'_>) -> Result<TaskProgress, FileError> {
        let homework = self.task.as_ref().ok_or(TaskActionError::NothingToGrade)?;
        Ok(homework.assignment(recording, &self.watcher)?.progress())
    }

    fn answer(&mut self, number: usize, text: &str) -> Result<String, FileError> {
        let homework = self.task.as_mut().ok_or(TaskActionError::NothingToAnswer)?;
        let place = match homework.answers.len() {
            0 => return Err(TaskActionError::NoQuestions.into()),
            count if (1..=count).contains(&number) => number - 1,
            count => return Err(TaskActionError::NoSuchQuestion { number, count }.into()),
        };

        // An answer that no solution can contain must fail now, and not when the user hands it in.
        let given = Script {
            answer: text.to_owned(),
            ..Script::default()
        };
        given.check()?;
        let question = &homework.task.questions[place];
        question.check(text).map_err(FileError::Invalid)?;

        if let Some(choice) = raft_play_files::__private::find_choice_by_hidden_letter(question, text) {
            choice.clone_into(&mut homework.answers[place]);
            return Ok(format!(
                "`{text}` is no choice, so it counts as a position in the list. Answer {number} is stored as `{choice}`"
            ));
        }

        text.clone_into(&mut homework.answers[place]);
        Ok(format!("Answer {number} is stored"))
    }

    fn course_progress(&self) -> Option<Result<String, FileError>> {
        Some(self.store.course_progress()?.map_err(FileError::Host))
    }

    fn keep_course_progress(&mut self, text: &str) -> Result<(), FileError> {
        self.store.keep_course_progress(text).map_err(FileError::Host)
    }
}
