//! The questions of a task.

use serde::{Deserialize, Deserializer};

use super::answer;
use super::score::PointScore;
use crate::lesson::text_or_fields;
use crate::save::scalar::{List, neutralised};

/// A question of a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    /// Text of the question.
    pub text: String,
    /// The correct answer, if the program can check it. Its form does not matter: `3 servers` and
    /// `Three.` are equal to `3`.
    pub right: Option<String>,
    /// The possible answers. They have the letters `a`, `b` and so on, unless one is itself a letter. Empty
    /// for a free answer.
    pub choices: Vec<String>,
    /// Points for a right answer, rounded up.
    pub points: u32,
    /// Whether the answer is a number, if it is not in the student's own words.
    is_number: Option<bool>,
    /// True if "at most" fits the number. Otherwise "at least" does.
    is_maximum: bool,
}

impl Question {
    /// Says what kind of answer the student must give.
    #[doc(hidden)]
    pub fn expects(&self) -> String {
        let choices = ('a'..='z')
            .zip(&self.choices)
            .map(|(letter, choice)| format!("{letter}) {choice}"));
        match self.is_number {
            _ if offers_letters(self) => choices.collect::<Vec<_>>().join(", "),
            _ if !self.choices.is_empty() => self.choices.join(", "),
            Some(true) => "A number".to_owned(),
            Some(false) => "A name or a word".to_owned(),
            None => "In your own words".to_owned(),
        }
    }

    /// Checks the form of an answer, and not whether it is right.
    ///
    /// # Errors
    ///
    /// Says what the question expects.
    pub fn check(&self, given: &str) -> Result<(), String> {
        if given.trim().is_empty() {
            Ok(())
        } else if !self.choices.is_empty() {
            self.chosen(given)
                .map(drop)
                .ok_or_else(|| format!("Choose one of {}", self.expects()))
        } else if self.is_number == Some(true) && !answer::is_number(given) {
            Err("This question asks for one number. Type only that number".to_owned())
        } else {
            Ok(())
        }
    }

    /// True if the question asks for a number, but the answer is no clear one. A person then reads it.
    #[doc(hidden)]
    pub fn is_unclear(&self, given: &str) -> bool {
        asks_for_number(self)
            && !given.trim().is_empty()
            && answer::number_in(given, self.is_maximum).is_none()
    }

    /// Returns whether an answer is right, or `None` if a person must decide.
    pub(super) fn judge(&self, given: &str) -> Option<bool> {
        let right = self.right.as_deref()?;
        if self.choices.is_empty() || given.trim().is_empty() {
            return answer::judge(right, given, self.is_maximum);
        }
        Some(self.chosen(given)? == self.chosen(right)?)
    }

    /// Returns the choice that an answer names by its text or its letter.
    pub(super) fn chosen(&self, given: &str) -> Option<usize> {
        // `is_same` ignores case and signs, so only an exact match tells `<` from `>`, or `-1` from `1`.
        let choices = || self.choices.iter();
        let by_text = choices()
            .position(|choice| choice.trim() == given.trim())
            .or_else(|| choices().position(|choice| answer::is_same(choice, given)));
        by_text.or_else(|| {
            let mut choices = ('a'..='z').zip(&self.choices);
            choices.position(|(letter, choice)| {
                answer::is_same(&letter.to_string(), given)
                    || answer::is_same(&format!("{letter} {choice}"), given)
            })
        })
    }
}

/// True if the answer to a question must be a number.
pub fn asks_for_number(question: &Question) -> bool {
    question.choices.is_empty() && question.is_number == Some(true)
}

/// True if the choices of a question are shown with letters.
///
/// An answer that is the text of a choice means that choice. So with the choices `B`, `C` and `A`, a student
/// who reads "c) A" and types `c` would choose `C`.
pub fn offers_letters(question: &Question) -> bool {
    let is_letter = |choice: &String| ('a'..='z').any(|letter| answer::is_same(choice, &letter.to_string()));
    !question.choices.is_empty() && !question.choices.iter().any(is_letter)
}

/// Returns the choice that an answer selects by its position, although the question offers no letters.
///
/// Releases have accepted `b` for the second of the choices `c`, `d` and `e`, so that still works.
pub fn find_choice_by_hidden_letter<'a>(question: &'a Question, given: &str) -> Option<&'a str> {
    let choice = &question.choices[question.chosen(given)?];
    let is_by_position = !offers_letters(question) && !answer::is_same(choice, given);
    is_by_position.then_some(choice.as_str())
}

/// Structure of a question with fields.
#[derive(Default, Deserialize)]
#[serde(rename = "Question", deny_unknown_fields)]
struct QuestionFile {
    text: String,
    #[serde(default)]
    right: Option<String>,
    #[serde(default)]
    choices: List<String, 26>,
    #[serde(default)]
    points: Option<PointScore>,
    #[serde(default)]
    number: Option<bool>,
    #[serde(default)]
    maximum: bool,
}

impl QuestionFile {
    fn question(self) -> Result<Question, &'static str> {
        let question = Question {
            text: neutralised(&self.text),
            is_number: self.number.or(self.right.as_deref().map(answer::is_number)),
            right: self.right,
            choices: self.choices.iter().map(|choice| neutralised(choice)).collect(),
            points: self.points.map_or(1, PointScore::rounded_up),
            is_maximum: self.maximum,
        };
        match &question.right {
            Some(right) if !question.choices.is_empty() && question.chosen(right).is_none() => {
                Err("`right` must be one of the `choices`")
            }
            Some(_) | None => Ok(question),
        }
    }
}

impl<'de> Deserialize<'de> for Question {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        text_or_fields(
            deserializer,
            "a question: a text, or (text: \"…\", right: \"…\")",
            |text| {
                Ok(QuestionFile {
                    text: text.to_owned(),
                    ..QuestionFile::default()
                }
                .question()?)
            },
            QuestionFile::question,
        )
    }
}
