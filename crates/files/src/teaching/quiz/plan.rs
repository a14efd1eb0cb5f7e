//! The seed of a quiz, as answer keys and links print it: `g2-7-hard-votes-fate`.
//!
//! A seed names its generator, so that a printed key keeps matching its questions. To change the
//! questions, add a new generator, and keep the earlier ones as they are.

use std::fmt;
use std::str::FromStr;

use super::forms::{self, Form};
use super::{Item, exercises};
use crate::save::scalar::brief;
use crate::teaching::course::Course;
use crate::teaching::drill::kind::ExerciseKind;
use crate::teaching::without::Difficulty;

const LEVEL_NAMES: [(Difficulty, &str); 3] = [
    (Difficulty::Easy, "easy"),
    (Difficulty::Medium, "medium"),
    (Difficulty::Hard, "hard"),
];

/// Generator 2 has the first eight of [`Form::ALL`]: all except `Server`.
const GENERATOR_2_FORM_COUNT: usize = 8;

/// The settings that determine the questions of a quiz, apart from their count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Plan {
    pub(super) seed: u64,
    pub(super) generator: u8,
    /// If `None`, the questions go from easy to hard.
    pub(super) level: Option<Difficulty>,
    /// For each of [`Form::ALL`], true if the seed names it. If it names none, all are used.
    forms: [bool; Form::ALL.len()],
    /// The same for each [`ExerciseKind`] of the form `Server`.
    kinds: [bool; ExerciseKind::COUNT],
}

impl Plan {
    /// Returns a quiz of the second generator with all its forms, from easy to hard.
    pub fn new(seed: u64) -> Self {
        Self {
            seed,
            generator: 2,
            kinds: Default::default(),
            level: None,
            forms: Default::default(),
        }
    }

    /// Returns a quiz of the first generator, which has four forms in a fixed order.
    pub fn first(seed: u64) -> Self {
        Self {
            generator: 1,
            ..Self::new(seed)
        }
    }

    /// Returns the quiz with the same settings and the next seed number.
    #[must_use]
    pub fn next(self) -> Self {
        Self {
            seed: self.seed.wrapping_add(1),
            ..self
        }
    }

    /// Selects a level such as `hard`, a form such as `votes`, or a kind of drill exercise such as
    /// `timer`. Switches to a later generator if the current one lacks that option.
    ///
    /// # Errors
    ///
    /// If `word` is none of these. The message lists the levels and the forms.
    pub fn with(mut self, word: &str) -> Result<Self, String> {
        let matches_word = |name: &str| name.eq_ignore_ascii_case(word.trim());

        // Generator 1 has no options.
        self.generator = self.generator.max(2);

        if let Some((level, _)) = LEVEL_NAMES.iter().find(|(_, name)| matches_word(name)) {
            self.level = Some(*level);
            return Ok(self);
        }

        if let Some(form_index) = Form::ALL.iter().position(|form| matches_word(form.name())) {
            self.forms[form_index] = true;
            if Form::ALL[form_index] == Form::Server {
                self.generator = self.generator.max(3);
            }
            return Ok(self);
        }

        // A kind of drill exercise implies the form `Server`.
        if let Some(kind) = ExerciseKind::all().find(|kind| matches_word(kind.name())) {
            self.kinds[kind.0] = true;
            return self.with(Form::Server.name());
        }

        let form_names = Form::ALL.map(Form::name).join(", ");
        Err(format!(
            "A quiz has no `{}`. The difficulties are easy, medium, hard. The forms are {form_names}",
            brief(word)
        ))
    }

    /// Returns the kinds of drill exercises that the seed names, or all kinds if it names none.
    pub(super) fn selected_kinds(self) -> impl Iterator<Item = ExerciseKind> {
        let uses_all_kinds = !self.kinds.contains(&true);
        ExerciseKind::all().filter(move |kind| uses_all_kinds || self.kinds[kind.0])
    }

    /// Returns the forms that the seed names, which may be none.
    fn named_forms(self) -> impl Iterator<Item = Form> {
        Form::ALL
            .into_iter()
            .zip(self.forms)
            .filter(|&(_, is_named)| is_named)
            .map(|(form, _)| form)
    }

    /// Generates the quiz's questions. Returns fewer than `count` if it can't find enough.
    pub fn items(self, count: usize) -> Vec<Item> {
        if self.generator == 1 {
            return exercises(self.seed, count).into_iter().map(Item::from).collect();
        }

        let named_forms: Vec<Form> = self.named_forms().collect();
        let forms_to_use: &[Form] = if !named_forms.is_empty() {
            &named_forms
        } else if self.generator == 2 {
            &Form::ALL[..GENERATOR_2_FORM_COUNT]
        } else {
            &Form::ALL
        };
        forms::generate_quiz_items(self, forms_to_use, count)
    }

    /// Returns the questions as a course, with a chapter for each.
    pub fn course(self, count: usize) -> Course {
        let items = self.items(count);
        let chapters = items
            .iter()
            .zip(1..)
            .filter_map(|(item, number)| item.to_chapter(number))
            .collect();

        Course {
            chapters,
            quiz: Some(self.seed),
            lessons: Vec::new(),
            ..Course::included()
        }
    }

    /// Turns the plan into a drill, which only has questions of the form `Server`. The drill is limited
    /// to `kinds`, unless that is empty.
    #[must_use]
    pub fn to_drill(mut self, kinds: &[ExerciseKind]) -> Self {
        // Generator 3 is the first that has this form.
        self.generator = self.generator.max(3);
        self.forms = Form::ALL.map(|form| form == Form::Server);

        self.kinds = [false; ExerciseKind::COUNT];
        for kind in kinds {
            self.kinds[kind.0] = true;
        }
        self
    }

    /// Returns the number of questions that a quiz has by default. A drill has one of each kind.
    pub fn usual_count(self) -> usize {
        let is_drill = self.named_forms().eq([Form::Server]);
        if is_drill {
            self.selected_kinds().count()
        } else {
            super::EXERCISES
        }
    }

    /// Returns a quiz of the latest generator with all its forms, from easy to hard.
    pub fn with_latest_generator(seed: u64) -> Self {
        Self {
            generator: 4,
            ..Self::new(seed)
        }
    }
}

impl FromStr for Plan {
    type Err = String;

    /// Parses a seed such as `g4-7` or `g2-7-hard-votes`. A plain number means the first generator.
    fn from_str(text: &str) -> Result<Self, String> {
        let (generator_text, rest) = text
            .strip_prefix(['g', 'G'])
            .and_then(|rest| rest.split_once('-'))
            .unwrap_or(("1", text));
        let mut words = rest.split('-');
        let seed_text = words.next().unwrap_or_default();
        let options: Vec<&str> = words.collect();

        let mut plan = match (generator_text.parse::<u32>(), seed_text.parse::<u64>()) {
            (Ok(1), Ok(seed)) if options.is_empty() => Self::first(seed),
            (Ok(2), Ok(seed)) => Self::new(seed),
            (Ok(3), Ok(seed)) => Self {
                generator: 3,
                ..Self::new(seed)
            },
            (Ok(4), Ok(seed)) => Plan::with_latest_generator(seed),
            (Ok(generator @ 5..), _) => {
                return Err(format!(
                    "This seed needs generator {generator}, but this program has up to 4. Use a newer raft-play"
                ));
            }
            _ => {
                let message = "The seed of a quiz is a number, or a code from an answer sheet, such as g4-7 or g4-7-hard-votes";
                return Err(message.to_owned());
            }
        };

        for option in options {
            plan = plan.with(option)?;
        }
        Ok(plan)
    }
}

impl fmt::Display for Plan {
    /// Writes the seed with its options, e.g. `g2-7-hard-votes-fate`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "g{}-{}", self.generator, self.seed)?;

        if let Some((_, level_name)) = LEVEL_NAMES.iter().find(|(level, _)| self.level == Some(*level)) {
            write!(formatter, "-{level_name}")?;
        }
        for form in self.named_forms() {
            write!(formatter, "-{}", form.name())?;
        }
        for kind in ExerciseKind::all().filter(|kind| self.kinds[kind.0]) {
            write!(formatter, "-{}", kind.name())?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_names_its_generator_its_level_and_its_forms() {
        assert_eq!(
            ["7".parse(), "g1-7".parse()],
            [Ok(Plan::first(7)), Ok(Plan::first(7))]
        );
        assert_eq!(
            "G2-7-fate-Hard-votes".parse::<Plan>().unwrap().to_string(),
            "g2-7-hard-votes-fate"
        );
        assert!("g5-7".parse::<Plan>().unwrap_err().contains("generator 5"));
        for text in ["g0-7", "g1-", "seven", "g1-7-hard", "g2-7-tough"] {
            assert!(text.parse::<Plan>().is_err(), "{text}");
        }
    }
}
