//! The questions of a task.

use serde::{Deserialize, Deserializer};

use super::answer::{self, has_same_words};
use super::score::PointScore;
use crate::lesson::deserialize_text_or_fields;
use crate::save::scalar::{List, neutralised};

/// A question of a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    /// Text of the question.
    pub text: String,
    /// The correct answer, if the program can check it. Its form does not matter: `3 servers` and
    /// `Three.` are equal to `3`.
    pub right: Option<String>,
    /// The possible answers, or empty for a free answer. They are labelled `a`, `b` and so on,
    /// unless a choice is itself a letter.
    pub choices: Vec<String>,
    /// Points for a right answer, rounded up.
    pub points: u32,
    /// Whether the answer is a number or a name. `None` if it is free text.
    is_number: Option<bool>,
    /// True if the number may be phrased as "at most 4", and false for "at least 4".
    is_maximum: bool,
}

impl Question {
    /// Describes the expected kind of answer, e.g. `A number` or `a) They stop, b) They go on`.
    pub fn expects(&self) -> String {
        if self.has_lettered_choices() {
            let labelled_choices: Vec<String> = ('a'..='z')
                .zip(&self.choices)
                .map(|(letter, choice)| format!("{letter}) {choice}"))
                .collect();
            return labelled_choices.join(", ");
        }
        if !self.choices.is_empty() {
            return self.choices.join(", ");
        }

        match self.is_number {
            Some(true) => "A number".to_owned(),
            Some(false) => "A name or a word".to_owned(),
            None => "In your own words".to_owned(),
        }
    }

    /// Validates the format of an answer, but not whether it is right. An empty answer is valid.
    ///
    /// # Errors
    ///
    /// A message that says what the question expects.
    pub fn check(&self, answer: &str) -> Result<(), String> {
        if answer.trim().is_empty() {
            return Ok(());
        }

        if !self.choices.is_empty() && self.find_choice_index(answer).is_none() {
            return Err(format!("Choose one of {}", self.expects()));
        }
        if self.asks_for_number() && !answer::is_number(answer) {
            return Err("This question asks for one number. Type only that number".to_owned());
        }
        Ok(())
    }

    /// Returns whether an answer is right, or `None` if a person must decide.
    pub(super) fn check_correctness(&self, answer: &str) -> Option<bool> {
        let right_answer = self.right.as_deref()?;
        if self.choices.is_empty() || answer.trim().is_empty() {
            return answer::check_correctness(right_answer, answer, self.is_maximum);
        }

        let selected_index = self.find_choice_index(answer)?;
        let right_index = self.find_choice_index(right_answer)?;
        Some(selected_index == right_index)
    }

    /// Returns the index of the choice that an answer selects, e.g. `They go on`, `b` or
    /// `b) They go on`.
    pub(super) fn find_choice_index(&self, answer: &str) -> Option<usize> {
        // Try an exact match first. `has_same_words` ignores case and symbols, so it can't tell `<`
        // from `>`, or `-1` from `1`.
        if let Some(index) = self
            .choices
            .iter()
            .position(|choice| choice.trim() == answer.trim())
        {
            return Some(index);
        }
        if let Some(index) = self
            .choices
            .iter()
            .position(|choice| has_same_words(choice, answer))
        {
            return Some(index);
        }

        // Otherwise, accept the letter, alone or followed by the text.
        ('a'..='z').zip(&self.choices).position(|(letter, choice)| {
            has_same_words(&letter.to_string(), answer)
                || has_same_words(&format!("{letter} {choice}"), answer)
        })
    }

    /// True if the answer to a question must be a number.
    pub fn asks_for_number(&self) -> bool {
        self.choices.is_empty() && self.is_number == Some(true)
    }

    /// Returns the choice that an answer selects by letter, although the question shows no letters.
    ///
    /// Earlier releases accepted `b` for the second of the choices `c`, `d` and `e`, so that still
    /// works.
    pub fn find_choice_by_hidden_letter<'a>(&'a self, answer: &str) -> Option<&'a str> {
        let index = self.find_choice_index(answer)?;
        let choice = &self.choices[index];
        if self.has_lettered_choices() || has_same_words(choice, answer) {
            return None;
        }
        Some(choice)
    }

    /// True if the choices of a question are labelled with letters.
    ///
    /// They are not if a choice is itself a letter, because a choice's text takes priority over a
    /// label. With the choices `B`, `C` and `A`, a student who reads "c) A" and types `c` would select
    /// `C`.
    pub fn has_lettered_choices(&self) -> bool {
        let is_letter =
            |choice: &String| ('a'..='z').any(|letter| has_same_words(choice, &letter.to_string()));
        !self.choices.is_empty() && !self.choices.iter().any(is_letter)
    }
}

/// The long form of a question in a task file, e.g. `(text: "How many?", right: "3")`.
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
    /// Builds the question. Fails if it has choices, and the right answer is not among them.
    fn into_question(self) -> Result<Question, &'static str> {
        // Without a `number` field, the right answer determines the expected type.
        let is_right_answer_a_number = self.right.as_deref().map(answer::is_number);
        let question = Question {
            text: neutralised(&self.text),
            is_number: self.number.or(is_right_answer_a_number),
            right: self.right,
            choices: self.choices.iter().map(|choice| neutralised(choice)).collect(),
            points: self.points.map_or(1, PointScore::rounded_up),
            is_maximum: self.maximum,
        };

        if let Some(right_answer) = &question.right
            && !question.choices.is_empty()
            && question.find_choice_index(right_answer).is_none()
        {
            return Err("`right` must be one of the `choices`");
        }
        Ok(question)
    }
}

impl<'de> Deserialize<'de> for Question {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // A plain string is a question with a free answer.
        let from_text = |text: &str| {
            let fields = QuestionFile {
                text: text.to_owned(),
                ..QuestionFile::default()
            };
            fields.into_question().map_err(str::to_owned)
        };

        let expected = "a question: a text, or (text: \"…\", right: \"…\")";
        deserialize_text_or_fields(deserializer, expected, from_text, QuestionFile::into_question)
    }
}
