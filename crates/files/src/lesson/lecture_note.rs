//! How a lecture shows a note of a scene. The lecturer only presses `PgDn`.

use raft_simulator::playground::Command;
use serde::{Deserialize, Serialize};

use super::step::Step;
use crate::language::condition::{Condition, Fact, WrittenCondition};
use crate::language::{ServerNameResolver, StoredCommand, StoredCommands};

/// Presentation of a note in a lecture: the text for the audience, points for the lecturer, and the
/// commands that `PgDn` executes. In a save:
///
/// ```text
/// lecture: (
///     show: "The leader crashes. Is x=1 lost?",
///     say: ["Let the class vote first."],
///     do: "crash leader",
///     until: "a leader",
///     then: "No. The new leader has it.",
/// )
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "LectureNoteFile", into = "LectureNoteFile")]
pub struct LectureNote {
    /// Text for the audience. A second line can have the choices for a vote in the hall.
    pub show: String,
    /// Text for the lecturer, in short points.
    pub say: Vec<String>,
    /// True if the scene starts again before the commands are executed.
    pub again: bool,
    /// Commands that are executed when the lecturer goes on.
    pub commands: Vec<Command>,
    /// After the commands, time runs until this condition is met.
    pub until: Option<Condition>,
    /// After the commands, time runs for this number of virtual milliseconds.
    pub for_ms: Option<u32>,
    /// Text for the audience afterwards. Without it, the next note follows at once.
    pub then: Option<String>,
}

/// Structure of a note in a file.
#[derive(Serialize, Deserialize)]
#[serde(rename = "LectureNote", deny_unknown_fields)]
pub(super) struct LectureNoteFile {
    /// Text for the audience. A second line can have the choices for a vote in the hall.
    show: String,
    /// Text for the lecturer, in short points.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    say: Vec<String>,
    /// True if the scene starts again before the commands are executed.
    #[serde(default, skip_serializing_if = "is_false")]
    again: bool,
    /// Commands that are executed when the lecturer goes on.
    #[serde(default, rename = "do", skip_serializing_if = "StoredCommands::is_empty")]
    commands: StoredCommands,
    /// After the commands, time runs until this condition is met.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) until: Option<WrittenCondition>,
    /// After the commands, time runs for this number of virtual milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    for_ms: Option<u32>,
    /// Text for the audience afterwards. Without it, the next note follows at once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    then: Option<String>,
}

impl LectureNoteFile {
    /// Returns the note with those of its commands that do not depend on the cluster, and all its orders.
    pub(super) fn split(self) -> (LectureNote, Vec<StoredCommand>) {
        let StoredCommands(stored_commands) = self.commands;
        let note = LectureNote {
            show: self.show,
            say: self.say,
            again: self.again,
            commands: stored_commands
                .iter()
                .filter_map(StoredCommand::released)
                .cloned()
                .collect(),
            until: self.until.as_ref().and_then(WrittenCondition::usual),
            for_ms: self.for_ms,
            then: self.then,
        };
        (note, stored_commands)
    }
}

impl From<LectureNote> for LectureNoteFile {
    fn from(note: LectureNote) -> Self {
        Self {
            show: note.show,
            say: note.say,
            again: note.again,
            commands: StoredCommands(note.commands.into_iter().map(StoredCommand::from).collect()),
            until: note.until.map(WrittenCondition::Usual),
            for_ms: note.for_ms,
            then: note.then,
        }
    }
}

impl TryFrom<LectureNoteFile> for LectureNote {
    type Error = String;

    fn try_from(file: LectureNoteFile) -> Result<Self, String> {
        if let Some(until) = &file.until {
            until
                .named(ServerNameResolver::usual())
                .map_err(|error| error.to_string())?;
        }

        let (note, stored_commands) = file.split();
        if note.commands.len() < stored_commands.len() {
            return Err(NEEDS_SCENE.to_owned());
        }
        Ok(note)
    }
}

/// The error for a note that is read without its cluster.
pub(crate) const NEEDS_SCENE: &str = "only the notes of a scene can have this `do`";

#[expect(
    clippy::trivially_copy_pass_by_ref,
    reason = "serde calls it with a reference"
)]
fn is_false(value: &bool) -> bool {
    !value
}

impl LectureNote {
    /// Returns what a lecture shows for a step that says nothing about lectures: its text, its
    /// answer, and what it waits for. Conditions about the user's actions can't be met by waiting, so
    /// they are left out.
    pub fn of(step: &Step) -> Self {
        let needs_user = |fact: &Fact| matches!(fact, Fact::You(_));
        let until = step.until.clone().filter(|until| !until.facts().any(needs_user));
        Self {
            show: step.text.replace('`', ""),
            until,
            then: step.answer.as_deref().map(|answer| answer.replace('`', "")),
            ..Self::default()
        }
    }

    /// Returns true if the cluster changes when the lecturer goes on.
    pub fn plays(&self) -> bool {
        self.again || !self.commands.is_empty() || self.until.is_some() || self.for_ms.is_some()
    }

    /// Returns true if the cluster or the text changes when the lecturer goes on.
    pub fn has_end(&self) -> bool {
        self.plays() || self.then.is_some()
    }

    /// Returns the note as the audience sees it. If time runs until a condition, the step waits for
    /// it.
    pub fn step(&self) -> Step {
        Step {
            text: self.show.clone(),
            answer: self.then.clone(),
            until: self.until.clone(),
            lecture: None,
            is_current: false,
            shows_commits: false,
        }
    }

    /// Returns the note with changed texts.
    #[must_use]
    pub fn reworded(&self, change: impl Fn(&str) -> String + Copy) -> Self {
        Self {
            show: change(&self.show),
            say: self.say.iter().map(|point| change(point)).collect(),
            then: self.then.as_deref().map(change),
            ..self.clone()
        }
    }
}
