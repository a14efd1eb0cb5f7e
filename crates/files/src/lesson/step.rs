//! Steps of guided notes. In a save they are `"a sentence"`,
//! `(text: "who wins?", answer: "S3 does")`, or `(text: "crash the leader", until: "you crash")`.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::CommandKind;
use super::lecture_note::{LectureNote, LectureNoteFile, NEEDS_SCENE};
use super::short_form::text_or_fields;
use crate::language::condition::{Condition, ConditionError, WrittenCondition};
use crate::language::{ServerNameResolver, StoredCommand};

/// A step of guided notes. It can have an answer or wait for a condition, but not both.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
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
    /// True if the question builds on what is committed. Other hidden answers also hide that.
    pub shows_commits: bool,
}

impl Step {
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
        self.asks() || self.until.is_some() && self.text.contains(['?', '？', '؟'])
    }

    /// Returns true if the step adds servers to the cluster in a lecture.
    pub fn adds_servers(&self) -> bool {
        let commands = self.lecture.iter().flat_map(|note| &note.commands);
        let mut kinds = commands.map(CommandKind::of);
        kinds.any(|kind| kind == CommandKind::Join)
    }

    /// Returns the conditions that the step waits for, on the screen and in a lecture.
    pub fn conditions(&self) -> impl Iterator<Item = &Condition> {
        let in_lecture = self.lecture.iter().filter_map(|note| note.until.as_ref());
        self.until.iter().chain(in_lecture)
    }

    /// Returns the step with changed texts.
    #[must_use]
    pub fn reworded(&self, change: impl Fn(&str) -> String + Copy) -> Self {
        Self {
            text: change(&self.text),
            answer: self.answer.as_deref().map(change),
            until: self.until.clone(),
            lecture: self.lecture.as_ref().map(|note| Box::new(note.reworded(change))),
            is_current: self.is_current,
            shows_commits: self.shows_commits,
        }
    }
}

impl<T: Into<String>> From<T> for Step {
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
    /// How a lecture shows this note.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    lecture: Option<Box<LectureNoteFile>>,
    /// True for the note that the screen shows first.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    current: bool,
    /// True if the screen shows what is committed although the answer is hidden.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    shows_commits: bool,
}

impl Serialize for Step {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self {
            text,
            answer,
            until,
            lecture,
            is_current: current,
            shows_commits,
        } = self.clone();
        if answer.is_none() && until.is_none() && lecture.is_none() && !current {
            return text.serialize(serializer);
        }
        StepFields {
            text,
            answer,
            until: until.map(WrittenCondition::Usual),
            lecture: lecture.map(|note| Box::new(LectureNoteFile::from(*note))),
            current,
            shows_commits,
        }
        .serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Step {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut file = StepFile::deserialize(deserializer)?;
        file.name_servers(ServerNameResolver::usual())
            .map_err(serde::de::Error::custom)?;
        if file.is_typed() {
            return Err(serde::de::Error::custom(NEEDS_SCENE));
        }
        Ok(file.step)
    }
}

/// A step of a save. If it has typed commands, the step lacks them until its scene is rehearsed.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(transparent)]
pub(crate) struct StepFile {
    pub(crate) step: Step,
    /// All commands of its lecture note.
    #[serde(skip)]
    pub(crate) orders: Vec<StoredCommand>,
    /// Its `until`, and that of its lecture note. The step lacks one with own names until they are known.
    #[serde(skip)]
    conditions: [Option<WrittenCondition>; 2],
}

impl StepFile {
    /// Gives the step its conditions, for servers with these names.
    pub(crate) fn name_servers(&mut self, names: ServerNameResolver<'_>) -> Result<(), ConditionError> {
        let [on_screen, in_lecture] = &self.conditions;
        if let Some(until) = on_screen {
            self.step.until = Some(until.named(names)?);
        }
        if let (Some(until), Some(note)) = (in_lecture, &mut self.step.lecture) {
            note.until = Some(until.named(names)?);
        }
        Ok(())
    }

    pub(crate) fn is_typed(&self) -> bool {
        self.orders.iter().any(|stored| stored.released().is_none())
    }
}

impl From<Step> for StepFile {
    fn from(step: Step) -> Self {
        Self {
            step,
            orders: Vec::new(),
            conditions: [None, None],
        }
    }
}

impl<'de> Deserialize<'de> for StepFile {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let expected = "a note: a text, or (text: \"…\", answer: \"…\"), or (text: \"…\", until: \"…\")";
        text_or_fields(
            deserializer,
            expected,
            |text| Ok(Step::from(text).into()),
            |fields: StepFields| {
                if fields.answer.is_some() && fields.until.is_some() {
                    return Err("a note can have an answer or an `until`, not both");
                }

                let in_lecture = fields.lecture.as_ref().and_then(|file| file.until.clone());
                let (lecture, stored_commands) = fields.lecture.map(|file| file.split()).unzip();
                let step = Step {
                    text: fields.text,
                    answer: fields.answer,
                    until: fields.until.as_ref().and_then(WrittenCondition::usual),
                    lecture: lecture.map(Box::new),
                    is_current: fields.current,
                    shows_commits: fields.shows_commits,
                };
                Ok(Self {
                    step,
                    orders: stored_commands.unwrap_or_default(),
                    conditions: [fields.until, in_lecture],
                })
            },
        )
    }
}
