//! The course for people who know nothing of Raft. Its chapters are in `assets/course`.
//!
//! A chapter is a scene whose steps are [`LectureNote`]s. Instead of a lecturer pressing `PgDn`,
//! the learner advances by making a prediction or performing an action.
//!
//! The first chapters form two lessons. Each remaining chapter is a level: in a [`Puzzle`], the
//! learner attacks a cluster that lacks one rule, and then sees the same attack fail with the rule.
//!
//! A text introduces a glossary word by writing it as `*word*`. The screen hides the details that
//! belong to a word until it has been introduced.

pub mod lesson;
pub mod level;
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

/// Includes the named files from `assets/course`, as a slice of texts.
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

/// The initial cluster of a chapter or a step.
#[derive(Clone, Debug)]
pub enum Start {
    /// The RON text of a save, which is parsed on demand.
    Text(String),
    /// A parsed save.
    Save(Box<Save>),
}

/// A step of a chapter.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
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
pub struct Puzzle {
    /// A condition for the win. That of an included level always holds, because its harm decides.
    #[serde(default = "always_true_condition")]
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
pub enum Choice {
    /// The correct prediction.
    Right(String),
    /// A wrong prediction, and the explanation of the mistake.
    Wrong(String, String),
}

impl Course {
    /// Returns the built-in course.
    pub fn included() -> Self {
        // The palette needs the course on every keystroke, and cloning is much faster than parsing.
        static COURSE: LazyLock<Course> = LazyLock::new(Course::parse_included);
        COURSE.clone()
    }

    /// Parses the built-in lessons, levels and glossary.
    fn parse_included() -> Self {
        let mut chapters = Vec::new();
        let mut lessons = Vec::new();
        for lesson_text in LESSONS {
            lessons.push(CourseLesson::parse_and_append_chapters(
                lesson_text,
                &mut chapters,
            ));
        }

        let options = save::ron_options();
        for level_text in LEVELS {
            chapters.push(options.from_str(level_text).expect("a test reads all chapters"));
        }

        Self {
            chapters,
            words: parse_glossary(),
            quiz: None,
            lessons,
        }
    }

    /// Returns the names of the glossary words that have been introduced up to a step.
    ///
    /// Both indices count from 0. `is_played` is true if the learner also sees the step's `then`
    /// text.
    pub fn known_at(&self, (chapter_index, step_index): (usize, usize), is_played: bool) -> BTreeSet<String> {
        // In a quiz, every word counts as known, except `client`: the screen draws the client only
        // if that word is known.
        if self.quiz.is_some() {
            let names = self.words.iter().map(|word| word.name.clone());
            return names.filter(|name| name != "client").collect();
        }

        // Levels can be played in any order, so only lessons count among the earlier chapters.
        let earlier_lesson_steps = self.chapters[..chapter_index]
            .iter()
            .filter(|chapter| CourseLevel::from_chapter(chapter).is_none())
            .flat_map(|chapter| &chapter.steps);
        let steps = &self.chapters[chapter_index].steps;
        let played_count = if is_played { step_index + 1 } else { step_index };

        let mut known_words = BTreeSet::new();
        for step in earlier_lesson_steps.chain(&steps[..played_count]) {
            known_words.extend(self.find_introduced_words(&step.text));
            if let Some(closing_text) = &step.then {
                known_words.extend(self.find_introduced_words(closing_text));
            }
        }

        // The current step's text is visible before the step is played.
        known_words.extend(self.find_introduced_words(&steps[step_index].text));
        known_words
    }

    /// Returns the names of the glossary words that `text` marks, e.g. `entry` for `two *entries*`.
    fn find_introduced_words(&self, text: &str) -> impl Iterator<Item = String> {
        runs(text)
            .filter(|(_, is_marked)| *is_marked)
            .filter_map(|(form, _)| self.word(form))
            .map(|word| word.name.clone())
    }

    /// Looks up a glossary word by any of its forms, e.g. `leader` for `Leaders` or `leading`.
    pub fn word(&self, form: &str) -> Option<&Word> {
        let form = form.to_lowercase();
        let singular = form.strip_suffix('s');
        let matches_form = |spelling: &String| *spelling == form || singular == Some(spelling);

        self.words
            .iter()
            .find(|word| matches_form(&word.name) || word.forms.iter().any(matches_form))
    }
}

/// Returns a condition that always holds. It is the default goal of a puzzle.
fn always_true_condition() -> Condition {
    "time 0 ms".parse().expect("this is a condition")
}

/// Parses the built-in glossary: all words that the course explains.
pub(crate) fn parse_glossary() -> Vec<Word> {
    let words = save::ron_options().from_str(included!("assets/course/words.ron"));
    words.expect("a test reads the glossary")
}

/// Splits a text at its `*` marks. The flag is true for a marked part, which introduces a word.
///
/// For example, `A *leader* writes` gives `("A ", false)`, `("leader", true)` and
/// `(" writes", false)`.
pub fn runs(text: &str) -> impl Iterator<Item = (&str, bool)> {
    // Every second part lies between two marks.
    let is_marked = [false, true].into_iter().cycle();
    text.split('*')
        .zip(is_marked)
        .filter(|(part, _)| !part.is_empty())
}

impl Chapter {
    /// Returns the initial cluster that is in effect after the first `played_count` steps.
    ///
    /// It comes from the last of these steps that has a `start`, or else from the chapter.
    ///
    /// # Errors
    ///
    /// If the cluster is invalid.
    pub fn start_after(&self, played_count: usize) -> Result<Save, SaveError> {
        let played_steps = self.steps.iter().take(played_count);
        let latest_start = played_steps.rev().find_map(|step| step.start.as_ref());

        match latest_start.unwrap_or(&self.start) {
            Start::Text(text) => save::parse(text, &self.name),
            Start::Save(save) => Ok(Save::clone(save)),
        }
    }
}

impl<'de> Deserialize<'de> for Start {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // Keep the RON text unparsed. `Chapter::start_after` parses it on demand.
        let raw_save = Box::<RawValue>::deserialize(deserializer)?;
        Ok(Self::Text(raw_save.get_ron().to_owned()))
    }
}

impl CourseStep {
    /// Converts the step to a lecture note. Puzzles and their replays omit the `then` text.
    pub fn note(&self) -> LectureNote {
        let is_puzzle_or_replay = self.puzzle.is_some() || self.defends;
        let restarts_cluster = self.switches || self.start.is_some() || is_puzzle_or_replay;
        let closing_text = if is_puzzle_or_replay {
            None
        } else {
            self.then.clone()
        };

        LectureNote {
            show: self.text.clone(),
            say: Vec::new(),
            again: restarts_cluster,
            commands: self.commands.clone(),
            until: self.until.clone(),
            for_ms: self.for_ms,
            then: closing_text,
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
            Self::Wrong(_, explanation) => Some(explanation),
        }
    }
}

/// Parses a chapter number and an optional step number: `3.2` gives `(3, 2)`, and `3` gives
/// `(3, 1)`.
///
/// # Errors
///
/// A message that describes the expected format.
pub fn parse_place(text: &str) -> Result<(usize, usize), String> {
    let (chapter, step) = text.split_once('.').unwrap_or((text, "1"));
    match (chapter.parse(), step.parse()) {
        (Ok(chapter), Ok(step)) => Ok((chapter, step)),
        _ => Err("Expected the number of a chapter, such as 3, or of a step in it, such as 3.2".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn step_names_are_unique_and_kebab_case() {
        for chapter in Course::included().chapters {
            let names: BTreeSet<&str> = chapter.steps.iter().map(|step| step.name.as_str()).collect();
            assert_eq!(names.len(), chapter.steps.len(), "{}", chapter.name);

            let is_allowed = |character: char| character.is_ascii_lowercase() || character == '-';
            let is_kebab_case = |name: &&str| !name.is_empty() && name.chars().all(is_allowed);
            assert!(names.iter().all(is_kebab_case), "{names:?}");
        }
    }
}
