//! Tasks that are part of the program.

use std::borrow::Cow;
use std::path::Path;

use super::task::Task;
use super::variant::{StudentNameMatching, placeholder_in};
use crate::included;
use crate::save::document::{DocumentKind, path_named};
use crate::save::revision::{Included, earlier};
use crate::save::script::Script;
use crate::save::text::read_text;
use crate::save::{BYTES_MAX, DocumentError};

pub(super) const KIND: DocumentKind = DocumentKind {
    name: "task",
    version: 1,
    shipped: SHIPPED,
};

/// Tasks that are part of the program, easier ones first.
const SHIPPED: &[(&str, &str)] = &[
    ("choose-leader", included!("assets/tasks/choose-leader.ron")),
    ("two-down", included!("assets/tasks/two-down.ron")),
    ("split-twice", included!("assets/tasks/split-twice.ron")),
    ("lost-value", included!("assets/tasks/lost-value.ron")),
    ("no-quorum", included!("assets/tasks/no-quorum.ron")),
    ("high-term", included!("assets/tasks/high-term.ron")),
    ("grow", included!("assets/tasks/grow.ron")),
    ("count-too-much", included!("assets/tasks/count-too-much.ron")),
    ("second-vote", included!("assets/tasks/second-vote.ron")),
];

/// The same tasks, with their earlier revisions.
pub(crate) const TASKS: Included = Included {
    current: SHIPPED,
    earlier: earlier!("tasks": 1 => ["count-too-much", "lost-value", "no-quorum"], 2 => ["grow", "high-term", "lost-value", "no-quorum", "second-vote", "split-twice", "two-down"], 3 => ["high-term", "second-vote", "split-twice"]),
};

/// Returns the names of the tasks that are part of the program.
pub fn shipped_names() -> impl Iterator<Item = &'static str> {
    KIND.shipped_names()
}

/// The text of a task, from which the variant of each student is read.
#[derive(Clone, Debug)]
pub struct TaskText {
    text: Cow<'static, str>,
    name: String,
}

impl TaskText {
    /// Returns the task with this name that is part of the program. Other names are paths of files,
    /// with or without `.ron`. So a file can't replace an included task by accident.
    ///
    /// # Errors
    ///
    /// If there is no such task, or if the file is not a valid task for all students.
    pub fn named(name: &str) -> Result<Self, DocumentError> {
        if let Some(included) = Self::included(name) {
            return Ok(included);
        }
        let path = path_named(name, Path::exists).ok_or_else(|| KIND.unknown(name))?;
        let name = path.display().to_string();
        match read_text(&path, BYTES_MAX) {
            Ok(text) => {
                let text = super::own_start::inserted(&text, &path)?.unwrap_or(text);
                Task::check(&text, &name)?;
                Ok(Self::of(text, &name))
            }
            Err(source) => Err(DocumentError::Text { name, source }),
        }
    }

    /// Returns the task with this name that is part of the program.
    pub fn included(name: &str) -> Option<Self> {
        Some(Self {
            text: TASKS.text(name)?.into(),
            name: name.to_owned(),
        })
    }

    /// Returns the task with this text. Errors use `name` for the file.
    pub fn of(text: String, name: &str) -> Self {
        Self {
            text: text.into(),
            name: name.to_owned(),
        }
    }

    /// Returns the path of the file, or the name of a task that is part of the program.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the text, or `None` if the task is part of the program.
    pub fn own_text(&self) -> Option<&str> {
        match &self.text {
            Cow::Borrowed(_) => None,
            Cow::Owned(text) => Some(text),
        }
    }

    /// Returns the text without the right answers and without comments, for students. A solution of it
    /// is graded with the whole task.
    pub fn handout(&self) -> String {
        let variant = self.task(None).map(|task| task.variant);
        super::handout::of(&self.text, &variant.unwrap_or_default())
    }

    /// Returns the variant of a student. `None` returns the task as its author wrote it.
    ///
    /// # Errors
    ///
    /// If the text is not a valid task.
    pub fn task(&self, student: Option<&str>) -> Result<Task, DocumentError> {
        self.variant(student.map(|name| (name, StudentNameMatching::Any)), None)
    }

    fn variant(
        &self,
        student: Option<(&str, StudentNameMatching)>,
        key: Option<&str>,
    ) -> Result<Task, DocumentError> {
        // The title of a revision never changes, so it is the key.
        let key = key.filter(|_| self.own_text().is_some());
        Task::parse_with(&self.text, &self.name, student, key)
    }

    /// Returns the task as the author of a solution got it: its revision, variant and start.
    ///
    /// # Errors
    ///
    /// If the text is not a valid task, or if only a newer program has that revision.
    pub fn task_of(&self, solution: &Script) -> Result<Task, DocumentError> {
        let is_it = self.own_text().is_none() && solution.task.as_ref() == Some(&self.name);
        let revised = solution
            .recorded_revision()
            .filter(|_| is_it)
            .map(|revision| TASKS.stored(&self.name, revision))
            .map(|revision| (revision, Self::included(&TASKS.name_of(&self.name, revision))));
        let latest = TASKS.split(&self.name).1;
        let text = match &revised {
            Some((_, Some(text))) => text,
            &Some((revision, None)) if revision > latest => {
                return Err(DocumentError::Version {
                    kind: KIND.name,
                    name: self.name.clone(),
                    found: revision.into(),
                    supported: latest.into(),
                });
            }
            Some((_, None)) | None => self,
        };
        let (student, key) = (solution.student.as_deref(), solution.variant.as_deref());
        let spelled = |spelling| {
            Ok::<_, DocumentError>(
                text.variant(student.map(|name| (name, spelling)), key)?
                    .with_start_of(solution),
            )
        };
        // The releases drew variants from the name as it was typed.
        if solution.is_of_first_release() {
            return spelled(StudentNameMatching::Typed);
        }
        let task = spelled(StudentNameMatching::Any)?;
        if task.is_start_of(solution) != Some(false) {
            return Ok(task);
        }
        let typed = spelled(StudentNameMatching::Typed)?;
        Ok(if typed.is_start_of(solution) == Some(true) {
            typed
        } else {
            task
        })
    }
}

impl Task {
    /// Returns an earlier revision of an included task with the goals of the latest one, if only those
    /// differ.
    ///
    /// # Errors
    ///
    /// Those of [`TaskText::task`].
    pub fn with_todays_goals(&self) -> Result<Self, DocumentError> {
        let Some(text) = self.revision.and_then(|_| TASKS.text(&self.name)) else {
            return Ok(self.clone());
        };
        let has_variant =
            self.variant.unused(text).is_none() && placeholder_in(&self.variant.fill(text)).is_none();
        let today = has_variant
            .then(|| Self::filled(text, &self.name, self.variant.clone()))
            .transpose()?;
        let today = today.filter(|today| today.start.image == self.start.image && today.notes == self.notes);
        Ok(Self {
            goals: today.map_or_else(|| self.goals.clone(), |today| today.goals),
            ..self.clone()
        })
    }
}

/// Reads a task as its author wrote it, see [`TaskText::named`].
///
/// # Errors
///
/// If there is no such task, or if it is invalid.
pub fn named(name: &str) -> Result<Task, DocumentError> {
    TaskText::named(name)?.task(None)
}
