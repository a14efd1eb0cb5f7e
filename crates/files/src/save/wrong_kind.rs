//! Recognizes a RON file that is given in place of another kind, such as a save after `--task`.
//!
//! Each kind counts its versions separately. Without this check, a save of version 6 would look like
//! a task from a later release.

use super::DocumentError;
use super::document::refuse_later;
use super::locate::{SaveProblemLocation, find_line_and_column};

/// A kind of RON file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RonFileKind {
    /// Homework.
    Task,
    /// Trials of a cluster, and what they measure.
    Experiment,
    /// A list of scenes.
    Lecture,
    /// Timed commands, which may be the solution of a task.
    Script,
    /// The operations of clients.
    History,
    /// A save or a scene.
    Save,
    /// The settings of the screen.
    Configuration,
}

/// The top-level field that identifies each kind. The first one that a file has decides.
const IDENTIFYING_FIELDS: [(&str, RonFileKind); 7] = [
    ("goals", RonFileKind::Task),
    ("measure", RonFileKind::Experiment),
    ("scenes", RonFileKind::Lecture),
    ("commands", RonFileKind::Script),
    ("operations", RonFileKind::History),
    ("nodes", RonFileKind::Save),
    ("servers", RonFileKind::Save),
];

/// The explanation that a file is of another kind than expected.
#[derive(Debug)]
pub struct WrongFileKind {
    /// The line of the field that shows the kind, from 1.
    pub line: usize,
    /// The column of that field's value, from 1.
    pub column: usize,
    /// Names both kinds, and the command that reads the file.
    pub problem: String,
}

impl RonFileKind {
    /// Returns an explanation if `text` is recognizably of another kind than this one.
    ///
    /// Call this only for a text that was rejected, so that it changes nothing but the message.
    pub fn diagnose_other_kind(self, text: &str) -> Option<WrongFileKind> {
        let locate = |field| find_line_and_column(text, SaveProblemLocation::Field(field));

        // A file with the expected kind's own field has a mistake, or really is from a later release.
        let has_own_field = IDENTIFYING_FIELDS
            .iter()
            .any(|(field, kind)| *kind == self && locate(field).is_some());
        if has_own_field {
            return None;
        }
        let (kind, (line, column)) = IDENTIFYING_FIELDS
            .iter()
            .find_map(|(field, kind)| Some((*kind, locate(field)?)))?;

        let problem = match (kind, self) {
            // These have only version 1, so such a field in a later version proves nothing.
            (Self::Task | Self::Experiment | Self::Lecture, _) if refuse_later(text, 1).is_err() => {
                return None;
            }
            // A configuration can have `nodes`, too.
            (Self::Save, Self::Configuration) if locate("now").or(locate("title")).is_none() => return None,
            (Self::Script, Self::Task) => {
                "this is a solution, not a task. Name the task first: raft-play grade TASK SOLUTION"
                    .to_owned()
            }
            _ => format!("this is {}, not {}. {}", kind.noun(), self.noun(), kind.advice()),
        };
        Some(WrongFileKind {
            line,
            column,
            problem,
        })
    }

    const fn noun(self) -> &'static str {
        match self {
            Self::Task => "a task",
            Self::Experiment => "an experiment",
            Self::Lecture => "a lecture",
            Self::Script => "a script",
            Self::History => "a history",
            Self::Save => "a save",
            Self::Configuration => "a configuration",
        }
    }

    /// Names the command that reads a file of this kind.
    const fn advice(self) -> &'static str {
        match self {
            Self::Task => "`raft-play --task` starts it",
            Self::Experiment => "`raft-play experiment` runs it",
            Self::Lecture => "`raft-play --lecture` presents it",
            Self::Script => "`raft-play run --commands` runs it",
            Self::History => "`raft-play check-history` checks it",
            Self::Save => "raft-play --load opens it",
            Self::Configuration => "`raft-play --config` reads it",
        }
    }

    /// Returns `error`, unless the file `name` with this `text` is of another kind.
    pub fn prefer_wrong_kind_error(self, error: DocumentError, text: &str, name: &str) -> DocumentError {
        match self.diagnose_other_kind(text) {
            Some(WrongFileKind {
                line,
                column,
                problem,
            }) => DocumentError::Part {
                name: name.to_owned(),
                place: format!("line {line}, column {column}: "),
                problem,
            },
            None => error,
        }
    }
}
