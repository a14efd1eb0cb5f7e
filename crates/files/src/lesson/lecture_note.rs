//! How a lecture shows a note of a scene. The lecturer only presses `PgDn`.

use raft_simulator::playground::Command;
use serde::{Deserialize, Deserializer, Serialize};

use super::step::SceneNote;
use crate::language::condition::{Condition, Fact, WrittenCondition};
use crate::language::{ServerNameResolver, StoredCommand, StoredCommands};
use crate::notation::scalar::serialize_without_some;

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
    /// Commands that `PgDn` executes, also outside of a lecture.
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
    /// Text for the audience. A second line can have the choices for a vote in the hall. Without it,
    /// the lecture uses the note's `text`, `answer` and `until`. Lectures omit final notes without any text.
    #[serde(default, deserialize_with = "deserialize_show")]
    #[serde(serialize_with = "serialize_without_some")]
    show: Option<String>,
    /// Text for the lecturer, in short points.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    say: Vec<String>,
    /// True if the scene starts again before the commands are executed.
    #[serde(default, skip_serializing_if = "is_false")]
    again: bool,
    /// Commands that `PgDn` executes, also outside of a lecture.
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

/// Reads `show` as a plain string, even if the caller's RON has no implicit `Some`.
fn deserialize_show<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    String::deserialize(deserializer).map(Some)
}

impl LectureNoteFile {
    /// If `show` is missing, takes the texts and the written condition from `step`.
    pub(super) fn fill_in_from(&mut self, step: &SceneNote, until: Option<&WrittenCondition>) {
        if self.show.is_none() {
            let LectureNote { show, then, .. } = LectureNote::of(step);
            self.show = Some(show);
            self.then = self.then.take().or(then);
            self.until = self.until.take().or(until.cloned());
        }
    }

    /// Converts to a note, and also returns all its commands as they were written.
    ///
    /// The note lacks the parts that depend on the cluster: typed commands such as `"crash leader"`,
    /// and a condition with custom server names.
    pub(super) fn into_note_and_commands(self) -> (LectureNote, Vec<StoredCommand>) {
        let StoredCommands(stored_commands) = self.commands;
        let serialized_commands = stored_commands
            .iter()
            .filter_map(StoredCommand::as_serialized_command);

        let note = LectureNote {
            show: self.show.unwrap_or_default(),
            say: self.say,
            again: self.again,
            commands: serialized_commands.cloned().collect(),
            until: self
                .until
                .as_ref()
                .and_then(WrittenCondition::resolve_with_usual_names),
            for_ms: self.for_ms,
            then: self.then,
        };
        (note, stored_commands)
    }
}

impl From<LectureNote> for LectureNoteFile {
    fn from(note: LectureNote) -> Self {
        Self {
            show: Some(note.show),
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
        // A standalone note has no cluster, so its condition must use the default server names.
        if let Some(until) = &file.until {
            until
                .resolve_with_names(ServerNameResolver::without_custom_names())
                .map_err(|error| error.to_string())?;
        }

        // Typed commands can't be resolved without a cluster either.
        let (note, stored_commands) = file.into_note_and_commands();
        let has_typed_commands = note.commands.len() < stored_commands.len();
        if has_typed_commands {
            return Err(TYPED_COMMAND_NEEDS_SCENE_ERROR.to_owned());
        }
        Ok(note)
    }
}

/// Error message for a note that has typed commands, but no cluster to resolve them in.
pub(crate) const TYPED_COMMAND_NEEDS_SCENE_ERROR: &str = "only the notes of a scene can have this `do`";

#[expect(
    clippy::trivially_copy_pass_by_ref,
    reason = "serde calls it with a reference"
)]
fn is_false(value: &bool) -> bool {
    !value
}

impl LectureNote {
    /// Creates the default lecture note for a step that has none, from the step's text, answer and
    /// condition. Backticks are removed from the texts.
    pub fn of(step: &SceneNote) -> Self {
        // Waiting can't meet a condition about the user's actions, such as `you crash`.
        let is_user_action = |fact: &Fact| matches!(fact, Fact::You(_));
        let until = match &step.until {
            Some(condition) if !condition.facts().any(is_user_action) => Some(condition.clone()),
            Some(_) | None => None,
        };

        Self {
            show: step.text.replace('`', ""),
            until,
            then: step.answer.as_deref().map(|answer| answer.replace('`', "")),
            ..Self::default()
        }
    }

    /// Returns true if the note restarts the scene, executes commands or advances time when the
    /// lecturer continues.
    pub fn plays(&self) -> bool {
        self.again || !self.commands.is_empty() || self.until.is_some() || self.for_ms.is_some()
    }

    /// Returns true if the note has a second phase: the cluster or the text changes when the
    /// lecturer continues.
    pub fn has_end(&self) -> bool {
        self.plays() || self.then.is_some()
    }

    /// Converts the note to the step that the audience sees. The step waits for the same condition.
    pub fn step(&self) -> SceneNote {
        SceneNote {
            text: self.show.clone(),
            answer: self.then.clone(),
            until: self.until.clone(),
            lecture: None,
            is_current: false,
            shows_commits: false,
        }
    }

    /// Returns a copy of the note with `reword` applied to each of its texts.
    #[must_use]
    pub fn reworded(&self, reword: impl Fn(&str) -> String + Copy) -> Self {
        Self {
            show: reword(&self.show),
            say: self.say.iter().map(|point| reword(point)).collect(),
            then: self.then.as_deref().map(reword),
            ..self.clone()
        }
    }
}
