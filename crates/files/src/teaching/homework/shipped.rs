//! The built-in tasks, and loading the text of a built-in or custom task.

use std::borrow::Cow;
use std::path::Path;

use super::task::Task;
use super::variant::{StudentNameMatching, find_placeholder};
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

/// The name and text of each built-in task, easier ones first.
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

/// The built-in tasks, together with their earlier revisions.
pub(crate) const TASKS: Included = Included {
    current: SHIPPED,
    earlier: earlier!("tasks": 1 => ["count-too-much", "lost-value", "no-quorum"], 2 => ["grow", "high-term", "lost-value", "no-quorum", "second-vote", "split-twice", "two-down"], 3 => ["high-term", "second-vote", "split-twice"]),
};

/// Returns the names of the built-in tasks.
pub fn shipped_names() -> impl Iterator<Item = &'static str> {
    KIND.shipped_names()
}

/// The source text of a task, from which each student's variant is parsed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskText {
    /// Borrowed for a built-in task, and owned for a teacher's custom task.
    text: Cow<'static, str>,
    name: String,
    /// True if the text is from a save or a code whose servers have the numbering of 0.2.0.
    has_former_numbering: bool,
}

impl TaskText {
    /// Loads a built-in task by its name, or a task file by its path, with or without `.ron`.
    ///
    /// Built-in names take priority, so that a file can't replace a built-in task by accident.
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
        let file_text = match read_text(&path, BYTES_MAX) {
            Ok(file_text) => file_text,
            Err(source) => return Err(DocumentError::Text { name, source }),
        };

        let text = super::own_start::inline_start_file(&file_text, &path)?.unwrap_or(file_text);
        Task::check(&text, &name)?;
        Ok(Self::of(text, &name))
    }

    /// Returns the built-in task with this name, e.g. `two-down`, or `two-down@2` for a revision.
    pub fn included(name: &str) -> Option<Self> {
        Some(Self {
            text: TASKS.find_text_by_name_and_revision(name)?.into(),
            name: name.to_owned(),
            has_former_numbering: false,
        })
    }

    /// Wraps the text of a custom task without validating it. Errors use `name` for the file.
    pub fn of(text: String, name: &str) -> Self {
        Self {
            text: text.into(),
            name: name.to_owned(),
            has_former_numbering: false,
        }
    }

    /// Makes the variants of all students number their servers as `task` does.
    #[must_use]
    pub fn with_numbering_of(self, task: &Task) -> Self {
        Self {
            has_former_numbering: task.labels().has_former_numbering(),
            ..self
        }
    }

    /// Returns the path of the file, or the name of a built-in task.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the text of a custom task, or `None` for a built-in task.
    pub fn own_text(&self) -> Option<&str> {
        match &self.text {
            Cow::Borrowed(_) => None,
            Cow::Owned(text) => Some(text),
        }
    }

    fn is_built_in(&self) -> bool {
        self.own_text().is_none()
    }

    /// Returns the text for students, without right answers and comments. Solutions of the handout
    /// are graded against the full task.
    pub fn handout(&self) -> String {
        let author_variant = self.task(None).map(|task| task.variant).unwrap_or_default();
        super::handout::strip_answers_and_comments(&self.text, &author_variant)
    }

    /// True for a teacher's own task that contains answers. Those of the included tasks are public.
    pub fn has_private_answers(&self) -> bool {
        self.own_text().is_some_and(super::handout::has_answers)
    }

    /// Parses a student's variant of the task. Without a student, parses the author's variant.
    ///
    /// # Errors
    ///
    /// If the text is not a valid task.
    pub fn task(&self, student: Option<&str>) -> Result<Task, DocumentError> {
        let student = student.map(|name| (name, StudentNameMatching::Normalized));
        self.parse_variant(student, None)
    }

    /// Parses a student's variant. `recorded_key` is the title that selected a solution's variant.
    fn parse_variant(
        &self,
        student: Option<(&str, StudentNameMatching)>,
        recorded_key: Option<&str>,
    ) -> Result<Task, DocumentError> {
        // The title of a built-in revision never changes, so that title is always the key.
        let key = if self.is_built_in() { None } else { recorded_key };
        let task = Task::parse_with_variant_key(&self.text, &self.name, student, key)?;
        Ok(if self.has_former_numbering {
            task.with_former_numbering()
        } else {
            task
        })
    }

    /// Reconstructs the task that a solution's author had: its revision, variant and starting
    /// state.
    ///
    /// # Errors
    ///
    /// If the text is not a valid task, or if only a newer program has that revision.
    pub fn task_of(&self, solution: &Script) -> Result<Task, DocumentError> {
        let recorded_revision = self.find_recorded_revision(solution)?;
        let text = recorded_revision.as_ref().unwrap_or(self);
        let parse_task = |name_matching| -> Result<Task, DocumentError> {
            let student = solution.student.as_deref().map(|name| (name, name_matching));
            let task = text.parse_variant(student, solution.variant.as_deref())?;
            Ok(task.with_start_of(solution))
        };

        // Early releases selected the variant by the student's name exactly as it was typed.
        if solution.is_recorded_by_first_release() {
            return parse_task(StudentNameMatching::Exact);
        }

        // For other solutions, prefer the normalized name, unless only the exact name gives the
        // recorded starting state.
        let task = parse_task(StudentNameMatching::Normalized)?;
        if task.is_start_of(solution) == Some(false) {
            let exact_name_task = parse_task(StudentNameMatching::Exact)?;
            if exact_name_task.is_start_of(solution) == Some(true) {
                return Ok(exact_name_task);
            }
        }
        Ok(task)
    }

    /// Returns the revision of this built-in task that a solution was recorded with.
    ///
    /// Returns `None` for a custom task, and if the solution names no known revision of this task.
    /// Fails if the revision is newer than this program.
    fn find_recorded_revision(&self, solution: &Script) -> Result<Option<Self>, DocumentError> {
        if !self.is_built_in() || solution.task.as_ref() != Some(&self.name) {
            return Ok(None);
        }
        let Some(recorded_revision) = solution.recorded_revision() else {
            return Ok(None);
        };

        let revision = TASKS.resolve_stored_revision(&self.name, recorded_revision);
        let revision_text = Self::included(&TASKS.name_of(&self.name, revision));
        let (_, latest_revision) = TASKS.split(&self.name);
        if revision_text.is_none() && revision > latest_revision {
            return Err(DocumentError::Version {
                kind: KIND.name,
                name: self.name.clone(),
                found: revision.into(),
                supported: latest_revision.into(),
            });
        }
        Ok(revision_text)
    }
}

impl Task {
    /// Returns this revision of a built-in task with the goals of the latest revision, if both have
    /// the same placeholders, starting state and notes. Otherwise, returns an unchanged copy.
    ///
    /// # Errors
    ///
    /// See [`TaskText::task`].
    pub fn with_todays_goals(&self) -> Result<Self, DocumentError> {
        let mut task = self.clone();
        if let Some(latest) = self.parse_latest_revision()?
            && latest.start.image == self.start.image
            && latest.notes == self.notes
        {
            task.goals = latest.goals;
        }
        Ok(task)
    }

    /// Parses the latest revision of this built-in task, with the same variant.
    ///
    /// Returns `None` for a custom task, and if the latest revision has different placeholders.
    fn parse_latest_revision(&self) -> Result<Option<Self>, DocumentError> {
        if self.revision.is_none() {
            return Ok(None);
        }
        let Some(latest_text) = TASKS.find_text_by_name_and_revision(&self.name) else {
            return Ok(None);
        };

        let has_same_placeholders = self.variant.find_unused_placeholder(latest_text).is_none()
            && find_placeholder(&self.variant.fill(latest_text)).is_none();
        if !has_same_placeholders {
            return Ok(None);
        }
        Self::parse_variant(latest_text, &self.name, self.variant.clone()).map(Some)
    }
}

/// Loads a task by name or path, and parses the author's variant. See [`TaskText::named`].
///
/// # Errors
///
/// If there is no such task, or if it is invalid.
pub fn named(name: &str) -> Result<Task, DocumentError> {
    TaskText::named(name)?.task(None)
}
