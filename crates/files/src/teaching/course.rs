//! The course for people who know nothing of Raft. Its chapters are in `assets/course`.
//!
//! A chapter is a scene whose steps are [`LectureNote`]s, with a prediction before them and an action of
//! the learner in place of the lecturer's `PgDn`.
//!
//! It ends with a [`Puzzle`]: the learner attacks a cluster that lacks the rule, and then sees the same
//! attack fail.
//!
//! A text introduces a word of the glossary by writing it as `*word*`. The screen hides what belongs to
//! the words that are not introduced yet.

mod progress;

use std::collections::BTreeSet;

use ron::value::RawValue;
use serde::{Deserialize, Deserializer};

pub use self::progress::Progress;
use crate::included;
use crate::lesson::{Condition, LectureNote};
use crate::playground::Command;
use crate::save::{self, Save, SaveError};

macro_rules! chapters {
    ($($name:literal),+) => {
        &[$(included!("assets/course/", $name, ".ron")),+]
    };
}

/// The chapters, in order.
const CHAPTERS: &[&str] = chapters![
    "one-server",
    "majority",
    "log",
    "elections",
    "one-vote",
    "who-may-win",
    "partition",
    "repair",
    "disk",
    "figure-8",
    "retries",
    "reads",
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
    /// The seed, if the chapters are the questions of a [quiz](crate::quiz).
    pub quiz: Option<u64>,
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
    /// The cluster that starts then, or with a puzzle, if it is not the one that started last.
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
    /// The promise that is broken at the end of the step.
    pub breaks: Option<String>,
    /// The answers that are wrong then: the request as the picture names it, and what is wrong with it.
    pub wrong: Vec<(String, String)>,
    /// Makes the step a puzzle. Its commands prepare the cluster, and `then` follows its solution.
    pub puzzle: Option<Puzzle>,
    /// True if the step plays the learner's solution of the puzzle before it. Its own commands come
    /// first, and switch the rule on.
    pub defends: bool,
}

/// A goal that the learner must reach alone. After each action, the cluster runs for one turn.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Puzzle {
    /// The condition that must hold after a turn. Raft with all its rules never gets there.
    pub goal: Condition,
    /// The keys of the actions, each with its server: `p3 n1 h`. No solution may be longer.
    pub solution: String,
    /// The keys of the tools. Without them, the learner has all that the course has introduced.
    #[serde(default)]
    pub tools: Option<String>,
    /// The length of a turn in virtual milliseconds, if it is not the usual one.
    #[serde(default)]
    pub turn_ms: Option<u32>,
    /// The commands of a write, instead of the next value. The selected server gets the requests.
    #[serde(default)]
    pub write: Vec<Command>,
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
        let options = save::ron_options();
        let chapter = |text| options.from_str(text).expect("a test reads all chapters");
        let words = options.from_str(included!("assets/course/words.ron"));
        Self {
            chapters: CHAPTERS.iter().copied().map(chapter).collect(),
            words: words.expect("a test reads the glossary"),
            quiz: None,
        }
    }

    /// Returns the chapter and the step that a link names, both from 1. A link has names, as in
    /// `elections.terms`, or the numbers of `assets/course/numbers.ron`. The step is optional.
    ///
    /// # Errors
    ///
    /// Says what exists instead.
    pub fn find(&self, place: &str) -> Result<(usize, usize), String> {
        let place = match parse_place(place) {
            Ok(numbers) => numbered(numbers)?,
            Err(_) => place.to_owned(),
        };
        let (chapter, step) = place.split_once('.').unzip();
        let chapters = self.chapters.iter().map(|chapter| chapter.name.as_str());
        let number = place_among(chapters, chapter.unwrap_or(&place), "chapter")?;
        let steps = self.chapters[number - 1]
            .steps
            .iter()
            .map(|step| step.name.as_str());
        Ok((
            number,
            step.map_or(Ok(1), |step| place_among(steps, step, "step"))?,
        ))
    }

    /// Returns the names of the words that the learner has met at a step. Both numbers are indices.
    /// `is_played` is true if the learner also sees the end of the step.
    pub fn known_at(&self, (chapter, step): (usize, usize), is_played: bool) -> BTreeSet<String> {
        if self.quiz.is_some() {
            let words = self.words.iter().map(|word| word.name.clone());
            return words.filter(|word| word != "client").collect();
        }
        let earlier = self.chapters[..chapter].iter().flat_map(|chapter| &chapter.steps);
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

/// Returns the names of the chapters and their steps, by their numbers in links.
fn numbers() -> Vec<(String, Vec<String>)> {
    let table = save::ron_options().from_str(included!("assets/course/numbers.ron"));
    table.expect("a test reads the numbers")
}

/// Returns the names that the numbers of a chapter and a step mean.
fn numbered((chapter, step): (usize, usize)) -> Result<String, String> {
    let all = numbers();
    let (name, steps) = all.get(chapter.wrapping_sub(1)).ok_or_else(|| {
        format!(
            "There is no chapter {chapter}. The chapters are 1 to {}.",
            all.len()
        )
    })?;
    let found = steps.get(step.wrapping_sub(1));
    let step = found.ok_or_else(|| {
        format!(
            "Chapter {chapter} has no step {step}. Its steps are 1 to {}.",
            steps.len()
        )
    })?;
    Ok(format!("{name}.{step}"))
}

/// Returns the place of a name, from 1.
fn place_among<'a>(names: impl Iterator<Item = &'a str>, name: &str, kind: &str) -> Result<usize, String> {
    let names: Vec<&str> = names.collect();
    let place = names.iter().position(|other| other.eq_ignore_ascii_case(name));
    place.map(|place| place + 1).ok_or_else(|| {
        format!(
            "There is no {kind} `{}`. Give a number, or one of {}.",
            save::scalar::brief(name),
            names.join(", ")
        )
    })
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
            again: self.switches || self.puzzle.is_some() || self.defends,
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
    fn links_and_progress_survive_another_order() {
        let (course, mut other) = (Course::included(), Course::included());
        other.chapters.rotate_left(3);
        other
            .chapters
            .iter_mut()
            .for_each(|chapter| chapter.steps.reverse());
        let text = |course: &Course, (chapter, step): (usize, usize)| {
            course.chapters[chapter - 1].steps[step - 1].text.clone()
        };
        for ((chapter, steps), number) in numbers().into_iter().zip(1..) {
            for (step, place) in steps.iter().zip(1..) {
                let found = course.find(&format!("{chapter}.{step}")).unwrap();
                let mut reached = Progress::default();
                reached.reach(&course.chapters[found.0 - 1], found.1);
                let stored = [
                    reached.text(),
                    format!("(version:1,chapter:{chapter:?},step:{place})"),
                ];
                let stored = stored.map(|text| Progress::parse(&text).unwrap().place(&other));
                let links = [format!("{number}.{place}"), format!("{chapter}.{step}")];
                for moved in links
                    .map(|link| other.find(&link).unwrap())
                    .into_iter()
                    .chain(stored)
                {
                    assert_eq!(text(&other, moved), text(&course, found), "{chapter}.{step}");
                }
            }
        }
    }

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
