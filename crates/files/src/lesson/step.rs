//! The notes of a scene. In a save they are `"a sentence"`,
//! `(text: "who wins?", answer: "S3 does")`, or `(text: "crash the leader", until: "you crash")`.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::CommandKind;
use super::lecture_note::{LectureNote, LectureNoteFile, TYPED_COMMAND_NEEDS_SCENE_ERROR};
use super::short_form::deserialize_text_or_fields;
use crate::language::condition::{Condition, ConditionError, WrittenCondition};
use crate::language::{ServerNameResolver, StoredCommand};

/// A note of a scene. It can have an answer or wait for a condition, but not both.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SceneNote {
    /// The text, which can be a question.
    pub text: String,
    /// Answer to the question. It is hidden until the user continues.
    pub answer: Option<String>,
    /// Condition for which the step waits.
    pub until: Option<Condition>,
    /// How a lecture shows this step.
    pub lecture: Option<Box<LectureNote>>,
    /// True for the step that the screen showed when the cluster was saved.
    pub is_current: bool,
    /// True if the screen shows which entries are committed while the answer is hidden. By default,
    /// it hides that too.
    pub shows_commits: bool,
}

impl SceneNote {
    /// Returns the visible text: the answer if it was revealed, otherwise the text.
    pub fn shown(&self, is_answered: bool) -> &str {
        match &self.answer {
            Some(answer) if is_answered => answer,
            Some(_) | None => &self.text,
        }
    }

    /// True if the step has a hidden answer.
    pub fn asks(&self) -> bool {
        self.answer.is_some()
    }

    /// True if the step asks a question that is answered later: by its hidden answer, or by the cluster
    /// for which it waits.
    pub fn is_question(&self) -> bool {
        /// The Latin, full-width and Arabic question marks.
        const QUESTION_MARKS: [char; 3] = ['?', '？', '؟'];

        let is_answered_by_cluster = self.until.is_some() && self.text.contains(QUESTION_MARKS);
        self.asks() || is_answered_by_cluster
    }

    /// Returns true if the step adds servers to the cluster in a lecture.
    pub fn adds_servers(&self) -> bool {
        let Some(note) = &self.lecture else {
            return false;
        };
        note.commands
            .iter()
            .any(|command| CommandKind::of(command) == CommandKind::Join)
    }

    /// Returns the conditions that the step waits for, on the screen and in a lecture.
    pub fn conditions(&self) -> impl Iterator<Item = &Condition> {
        let lecture_condition = self.lecture.as_ref().and_then(|note| note.until.as_ref());
        self.until.iter().chain(lecture_condition)
    }

    /// Returns a copy of the step with `reword` applied to each text, also in its lecture note.
    #[must_use]
    pub fn reworded(&self, reword: impl Fn(&str) -> String + Copy) -> Self {
        Self {
            text: reword(&self.text),
            answer: self.answer.as_deref().map(reword),
            until: self.until.clone(),
            lecture: self.lecture.as_ref().map(|note| Box::new(note.reworded(reword))),
            is_current: self.is_current,
            shows_commits: self.shows_commits,
        }
    }
}

impl<T: Into<String>> From<T> for SceneNote {
    fn from(text: T) -> Self {
        Self {
            text: text.into(),
            answer: None,
            until: None,
            lecture: None,
            is_current: false,
            shows_commits: false,
        }
    }
}

/// Structure of a step with fields.
#[derive(Serialize, Deserialize)]
#[serde(rename = "Step", deny_unknown_fields)]
struct StepFields {
    /// The text, which can be a question.
    text: String,
    /// The answer, which is hidden until `PgDn`. Until then, the screen also hides what is committed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    answer: Option<String>,
    /// A condition for which the note waits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    until: Option<WrittenCondition>,
    /// How a lecture shows this note, and how `PgDn` plays it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    lecture: Option<Box<LectureNoteFile>>,
    /// True for the note that the screen shows first.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    current: bool,
    /// True if the screen shows what is committed although the answer is hidden.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    shows_commits: bool,
}

impl Serialize for SceneNote {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self {
            text,
            answer,
            until,
            lecture,
            is_current,
            shows_commits,
        } = self.clone();

        // A step that has only a text is written as a plain string.
        if answer.is_none() && until.is_none() && lecture.is_none() && !is_current {
            return text.serialize(serializer);
        }

        let fields = StepFields {
            text,
            answer,
            until: until.map(WrittenCondition::Usual),
            lecture: lecture.map(|note| Box::new(LectureNoteFile::from(*note))),
            current: is_current,
            shows_commits,
        };
        fields.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for SceneNote {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut file = StepFile::deserialize(deserializer)?;

        // A standalone step has no cluster, so it can't use custom server names or typed commands.
        file.resolve_server_names(ServerNameResolver::without_custom_names())
            .map_err(serde::de::Error::custom)?;
        if file.has_typed_commands() {
            return Err(serde::de::Error::custom(TYPED_COMMAND_NEEDS_SCENE_ERROR));
        }
        Ok(file.step)
    }
}

/// A step as it is read from a save, before the parts that depend on the cluster are resolved.
///
/// `step` lacks typed commands until its scene is rehearsed, and lacks conditions with custom
/// server names until those names are known.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(transparent)]
pub(crate) struct StepFile {
    pub(crate) step: SceneNote,
    /// All commands of the step's lecture note, as they were written.
    #[serde(skip)]
    pub(crate) orders: Vec<StoredCommand>,
    #[serde(skip)]
    conditions: UnresolvedConditions,
}

/// The conditions of a step, as they were written.
#[derive(Clone, Debug, Default, PartialEq)]
struct UnresolvedConditions {
    /// The `until` of the step.
    on_screen: Option<WrittenCondition>,
    /// The `until` of its lecture note.
    in_lecture: Option<WrittenCondition>,
}

impl StepFile {
    fn from_fields(fields: StepFields) -> Result<Self, &'static str> {
        if fields.answer.is_some() && fields.until.is_some() {
            return Err("a note can have an answer or an `until`, not both");
        }

        let mut step_file = Self::from(SceneNote {
            text: fields.text,
            answer: fields.answer,
            until: fields
                .until
                .as_ref()
                .and_then(WrittenCondition::resolve_with_usual_names),
            lecture: None,
            is_current: fields.current,
            shows_commits: fields.shows_commits,
        });
        step_file.conditions.on_screen = fields.until;

        if let Some(mut note_file) = fields.lecture {
            note_file.fill_in_from(&step_file.step, step_file.conditions.on_screen.as_ref());
            step_file.conditions.in_lecture.clone_from(&note_file.until);
            let (note, stored_commands) = note_file.into_note_and_commands();
            step_file.step.lecture = Some(Box::new(note));
            step_file.orders = stored_commands;
        }
        Ok(step_file)
    }

    /// Resolves the server names in the written conditions, and stores the results in the step.
    pub(crate) fn resolve_server_names(
        &mut self,
        names: ServerNameResolver<'_>,
    ) -> Result<(), ConditionError> {
        if let Some(condition) = &self.conditions.on_screen {
            self.step.until = Some(condition.resolve_with_names(names)?);
        }
        if let Some(condition) = &self.conditions.in_lecture
            && let Some(note) = &mut self.step.lecture
        {
            note.until = Some(condition.resolve_with_names(names)?);
        }
        Ok(())
    }

    /// True if the lecture note has a typed command, e.g. `"crash leader"`, whose meaning depends
    /// on the cluster.
    pub(crate) fn has_typed_commands(&self) -> bool {
        self.orders
            .iter()
            .any(|command| command.as_serialized_command().is_none())
    }
}

impl From<SceneNote> for StepFile {
    fn from(step: SceneNote) -> Self {
        Self {
            step,
            orders: Vec::new(),
            conditions: UnresolvedConditions::default(),
        }
    }
}

impl<'de> Deserialize<'de> for StepFile {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let expected = "a note: a text, or (text: \"…\", answer: \"…\"), or (text: \"…\", until: \"…\")";
        let from_text = |text: &str| Ok(Self::from(SceneNote::from(text)));
        deserialize_text_or_fields(deserializer, expected, from_text, Self::from_fields)
    }
}
