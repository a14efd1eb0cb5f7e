//! The course for people who know nothing of Raft. Its chapters are in `assets/course`.
//!
//! A chapter is a scene whose steps are [`LectureNote`]s, with a prediction or an action of the learner
//! in place of the lecturer's `PgDn`.
//!
//! The first chapters form two lessons. Each of the others is a level: in a [`Puzzle`], the learner attacks a
//! cluster that lacks one rule, and then sees the same attack fail.
//!
//! A text introduces a word of the glossary by writing it as `*word*`. The screen hides what belongs to
//! the words that are not introduced yet.

pub(crate) mod lesson;
pub(crate) mod level;
mod places;
mod progress;

use std::collections::BTreeSet;
use std::sync::LazyLock;

use raft_simulator::playground::Command;
use ron::value::RawValue;
use serde::{Deserialize, Deserializer};

use self::lesson::{CourseLesson, LogFocus};
use self::level::CourseLevel;
pub use self::progress::Progress;
use crate::included;
use crate::lesson::{Condition, LectureNote};
use crate::save::{self, Save, SaveError};

macro_rules! chapters {
    ($($name:literal),+) => {
        &[$(included!("assets/course/", $name, ".ron")),+]
    };
}

/// The lessons, in order. Only the first one introduces words, so a level can follow either.
const LESSONS: &[&str] = chapters!["core", "hard-cases"];

/// The levels, in order.
const LEVELS: &[&str] = chapters![
    "majority",
    "one-server",
    "elections",
    "partition",
    "who-may-win",
    "one-vote",
    "log",
    "repair",
    "disk",
    "figure-8",
    "reads",
    "retries",
    "snapshots",
    "membership"
];

/// Chapters and their glossary.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Course {
    /// The chapters. There is at least one.
    pub chapters: Vec<Chapter>,
    /// The glossary, in the order of introduction.
    pub words: Vec<Word>,
    /// The seed, if the chapters are the questions of a [quiz](crate::teaching::quiz).
    pub quiz: Option<u64>,
    /// The lessons. A quiz and a story have none.
    pub(crate) lessons: Vec<CourseLesson>,
}

/// A word of the glossary.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Word {
    /// The word.
    pub name: String,
    /// Its other forms, in lower case. The plural with `s` need not be listed.
    #[serde(default)]
    pub forms: Vec<String>,
    /// The explanation. It uses only this word and earlier ones.
    pub means: String,
}

/// A chapter.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Chapter {
    /// The name in the stored progress. It never changes.
    pub name: String,
    /// The title.
    pub title: String,
    /// The rule that the learner wins, in a few words.
    #[serde(default)]
    pub rule: String,
    /// The cluster at the beginning.
    pub start: Start,
    /// The steps. There is at least one.
    pub steps: Vec<CourseStep>,
}

/// A cluster.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Start {
    /// The text of a save. It is read when it is needed.
    Text(String),
    /// A save.
    Save(Box<Save>),
}

/// A step of a chapter.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct CourseStep {
    /// The name in links and in the stored progress. It never changes.
    pub name: String,
    /// The explanation or the question.
    pub text: String,
    /// The possible predictions.
    pub choices: Vec<Choice>,
    /// A hint for the prediction.
    pub hint: Option<String>,
    /// Why the right prediction is right.
    pub why: Option<String>,
    /// The learner's action, which is the first command. Without it, the commands follow by themselves.
    pub task: Option<String>,
    /// True if the task switches a rule on. The chapter's cluster then starts again.
    pub switches: bool,
    /// The cluster that starts when the step is played, if it is another one.
    pub start: Option<Start>,
    /// The commands.
    #[serde(rename = "do")]
    pub commands: Vec<Command>,
    /// Time runs until this condition is met.
    pub until: Option<Condition>,
    /// Time runs for at least this number of virtual milliseconds.
    pub for_ms: Option<u32>,
    /// The text after the commands.
    pub then: Option<String>,
    /// The harm at the end of the step, as a sentence.
    pub breaks: Option<String>,
    /// The answers that are wrong then: the request as the picture names it, and what is wrong with it.
    pub wrong: Vec<(String, String)>,
    /// Makes the step a puzzle. Its commands prepare the cluster, and `then` follows its solution.
    pub puzzle: Option<Puzzle>,
    /// True if the step plays the learner's solution of the puzzle before it. Its own commands come
    /// first, and switch the rule on. With a `text`, the learner watches their effect before the first
    /// move.
    pub defends: bool,
    /// The places in the logs at which the text points.
    pub(crate) focus: LogFocus,
    /// True if the logs mark the entries of the last decision, at the end of the step.
    pub(crate) marks: bool,
    /// Makes the step a question about one server and one message, without a picture of the cluster.
    #[serde(skip)]
    pub(crate) drill: Option<std::sync::Arc<super::drill::exercise::DrillExercise>>,
}

/// A goal that the learner must reach alone. After each action, the cluster runs for one turn.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Puzzle {
    /// A condition for the win. That of an included level always holds, because its harm decides.
    #[serde(default = "always")]
    pub goal: Condition,
    /// The keys of the actions, each with its server: `p3 n1 h`. No solution is shorter.
    pub solution: String,
    /// The keys of the tools. The included levels have none, so the learner has those of the core, and those
    /// of the solution.
    #[serde(default)]
    pub tools: Option<String>,
    /// The length of a turn in virtual milliseconds, if it is not the usual one.
    #[serde(default)]
    pub turn_ms: Option<u32>,
    /// The commands of a write, instead of the next value. The included levels have none.
    #[serde(default)]
    pub write: Vec<Command>,
    #[serde(default)]
    level: CourseLevel,
}

/// A possible prediction.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub enum Choice {
    /// The right one.
    Right(String),
    /// A wrong one, and why it is wrong.
    Wrong(String, String),
}

impl Course {
    /// Returns the course that is part of the program.
    pub fn included() -> Self {
        // The palette needs it for each key that the user types, and a copy is much faster than parsing.
        static COURSE: LazyLock<Course> = LazyLock::new(Course::parse_included);
        COURSE.clone()
    }

    fn parse_included() -> Self {
        let options = save::ron_options();
        let chapter = |text| options.from_str(text).expect("a test reads all chapters");

        let mut chapters = Vec::new();
        let lessons = LESSONS
            .iter()
            .map(|text| CourseLesson::read(text, &mut chapters))
            .collect();
        chapters.extend(LEVELS.iter().copied().map(chapter));
        Self {
            chapters,
            words: glossary(),
            quiz: None,
            lessons,
        }
    }

    /// Returns the names of the words that the learner has met at a step. Both numbers are indices.
    /// `is_played` is true if the learner also sees the end of the step.
    pub fn known_at(&self, (chapter, step): (usize, usize), is_played: bool) -> BTreeSet<String> {
        if self.quiz.is_some() {
            let words = self.words.iter().map(|word| word.name.clone());
            return words.filter(|word| word != "client").collect();
        }

        // Levels can be played in any order, so each builds only on the lessons.
        let core = self.chapters[..chapter]
            .iter()
            .filter(|own| CourseLevel::of(own).is_none());
        let earlier = core.flat_map(|chapter| &chapter.steps);
        let steps = &self.chapters[chapter].steps;
        let played = earlier.chain(&steps[..step + usize::from(is_played)]);
        let texts = played
            .flat_map(|step| [Some(&step.text), step.then.as_ref()])
            .flatten();
        let marked = texts.chain([&steps[step].text]).flat_map(|text| runs(text));
        let words = marked
            .filter(|(_, is_word)| *is_word)
            .filter_map(|(form, _)| self.word(form));
        words.map(|word| word.name.clone()).collect()
    }

    /// Returns the word of the glossary that has this form.
    pub fn word(&self, form: &str) -> Option<&Word> {
        let form = form.to_lowercase();
        let is_form = |known: &String| *known == form || form.strip_suffix('s') == Some(known);
        let has_form = |word: &&Word| is_form(&word.name) || word.forms.iter().any(is_form);
        self.words.iter().find(has_form)
    }
}

fn always() -> Condition {
    "time 0 ms".parse().expect("this is a condition")
}

/// Returns all words that the course explains.
pub(crate) fn glossary() -> Vec<Word> {
    let words = save::ron_options().from_str(included!("assets/course/words.ron"));
    words.expect("a test reads the glossary")
}

/// Splits a text into parts. The flag is true for a word that the text introduces.
pub fn runs(text: &str) -> impl Iterator<Item = (&str, bool)> {
    let runs = text.split('*').zip([false, true].into_iter().cycle());
    runs.filter(|(run, _)| !run.is_empty())
}

impl Chapter {
    /// Returns the cluster from which the first `played` steps last started.
    ///
    /// # Errors
    ///
    /// If the cluster is invalid.
    pub fn start_after(&self, played: usize) -> Result<Save, SaveError> {
        let start = self
            .steps
            .iter()
            .take(played)
            .rev()
            .find_map(|step| step.start.as_ref());
        match start.unwrap_or(&self.start) {
            Start::Text(text) => save::parse(text, &self.name),
            Start::Save(save) => Ok(Save::clone(save)),
        }
    }
}

impl<'de> Deserialize<'de> for Start {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Box::<RawValue>::deserialize(deserializer).map(|raw| Self::Text(raw.get_ron().to_owned()))
    }
}

impl CourseStep {
    /// Returns the step as a note of a lecture.
    pub fn note(&self) -> LectureNote {
        LectureNote {
            show: self.text.clone(),
            say: Vec::new(),
            again: self.switches || self.start.is_some() || self.puzzle.is_some() || self.defends,
            commands: self.commands.clone(),
            until: self.until.clone(),
            for_ms: self.for_ms,
            then: self
                .then
                .clone()
                .filter(|_| self.puzzle.is_none() && !self.defends),
        }
    }
}

impl Choice {
    /// Returns the prediction.
    pub fn text(&self) -> &str {
        match self {
            Self::Right(text) | Self::Wrong(text, _) => text,
        }
    }

    /// Returns why the prediction is wrong, or `None` if it is right.
    pub fn mistake(&self) -> Option<&str> {
        match self {
            Self::Right(_) => None,
            Self::Wrong(_, why) => Some(why),
        }
    }
}

/// Parses the number of a chapter, or of a step in it, such as `3.2`.
///
/// # Errors
///
/// Says what is expected.
pub fn parse_place(text: &str) -> Result<(usize, usize), String> {
    let (chapter, step) = text.split_once('.').unwrap_or((text, "1"));
    let place = chapter.parse().ok().zip(step.parse().ok());
    place.ok_or_else(|| {
        "Expected the number of a chapter, such as 3, or of a step in it, such as 3.2".to_owned()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_step_has_a_name_of_its_own() {
        for chapter in Course::included().chapters {
            let names: BTreeSet<&str> = chapter.steps.iter().map(|step| step.name.as_str()).collect();
            assert_eq!(names.len(), chapter.steps.len(), "{}", chapter.name);
            let is_plain = |name: &&str| {
                !name.is_empty()
                    && name
                        .chars()
                        .all(|letter| letter.is_ascii_lowercase() || letter == '-')
            };
            assert!(names.iter().all(is_plain), "{names:?}");
        }
    }
}
