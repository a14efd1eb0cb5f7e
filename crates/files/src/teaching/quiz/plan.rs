//! The seed of a quiz as keys and links print it: `g2-7-hard-votes-fate`.
//!
//! It names its generator, so that a printed key stays paired with its questions. Another choice of
//! questions needs another generator, and the earlier ones must stay.

use std::fmt;
use std::str::FromStr;

use super::forms::{self, Form};
use super::{Item, exercises};
use crate::save::scalar::brief;
use crate::teaching::course::Course;
use crate::teaching::drill::kind::ExerciseKind;
use crate::teaching::without::Difficulty;

const LEVELS: [(Difficulty, &str); 3] = [
    (Difficulty::Easy, "easy"),
    (Difficulty::Medium, "medium"),
    (Difficulty::Hard, "hard"),
];

/// All that decides the questions of a quiz, besides their number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Plan {
    pub(super) seed: u64,
    pub(super) generator: u8,
    /// `None` goes from easy to hard.
    pub(super) level: Option<Difficulty>,
    /// For each of [`Form::ALL`], true if it is chosen. If none is, all are used.
    forms: [bool; Form::ALL.len()],
    /// The same for the kinds of the form `Server`.
    kinds: [bool; ExerciseKind::COUNT],
}

/// Returns a quiz of the latest generator.
pub fn latest_plan(seed: u64) -> Plan {
    Plan {
        generator: 4,
        ..Plan::new(seed)
    }
}

/// Returns a drill with the seed of a quiz. It has these kinds, or all if there are none.
pub fn drill_plan(mut plan: Plan, kinds: &[ExerciseKind]) -> Plan {
    plan.generator = plan.generator.max(3);
    plan.kinds = Default::default();
    plan.forms = Form::ALL.map(|form| form == Form::Server);
    for kind in kinds {
        plan.kinds[kind.0] = true;
    }
    plan
}

/// Returns the number of questions that a quiz has by default. A drill has one of each kind.
pub fn usual_count(plan: Plan) -> usize {
    if plan.chosen().eq([Form::Server]) {
        plan.kinds().count()
    } else {
        super::EXERCISES
    }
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

    /// Returns the number in the seed.
    pub fn seed(self) -> u64 {
        self.seed
    }

    /// Returns another quiz of the same kind.
    #[must_use]
    pub fn next(self) -> Self {
        Self {
            seed: self.seed.wrapping_add(1),
            ..self
        }
    }

    /// Chooses a level or a form by its name.
    ///
    /// # Errors
    ///
    /// Lists the names.
    pub fn with(mut self, word: &str) -> Result<Self, String> {
        let is_it = |name: &str| name.eq_ignore_ascii_case(word.trim());
        self.generator = self.generator.max(2);
        if let Some((level, _)) = LEVELS.iter().find(|(_, name)| is_it(name)) {
            self.level = Some(*level);
        } else if let Some(place) = Form::ALL.iter().position(|form| is_it(form.name())) {
            self.forms[place] = true;
            if Form::ALL[place] == Form::Server {
                self.generator = self.generator.max(3);
            }
        } else if let Some(kind) = ExerciseKind::all().find(|kind| is_it(kind.name())) {
            self.kinds[kind.0] = true;
            return self.with(Form::Server.name());
        } else {
            let forms = Form::ALL.map(Form::name).join(", ");
            return Err(format!(
                "A quiz has no `{}`. The difficulties are easy, medium, hard. The forms are {forms}",
                brief(word)
            ));
        }
        Ok(self)
    }

    pub(super) fn kinds(self) -> impl Iterator<Item = ExerciseKind> {
        ExerciseKind::all().filter(move |kind| self.kinds[kind.0] || !self.kinds.contains(&true))
    }

    fn chosen(self) -> impl Iterator<Item = Form> {
        Form::ALL
            .into_iter()
            .zip(self.forms)
            .filter_map(|(form, is_chosen)| is_chosen.then_some(form))
    }

    /// Returns the questions.
    pub fn items(self, count: usize) -> Vec<Item> {
        let chosen: Vec<Form> = self.chosen().collect();
        match (self.generator, chosen.is_empty()) {
            (1, _) => exercises(self.seed, count).into_iter().map(Item::from).collect(),
            (2, true) => forms::items(self, &Form::ALL[..8], count),
            (_, true) => forms::items(self, &Form::ALL, count),
            (_, false) => forms::items(self, &chosen, count),
        }
    }

    /// Returns the questions as a course, with a chapter for each.
    pub fn course(self, count: usize) -> Course {
        let items = self.items(count);
        Course {
            chapters: items
                .iter()
                .zip(1..)
                .filter_map(|(item, number)| item.chapter(number))
                .collect(),
            quiz: Some(self.seed),
            lessons: Vec::new(),
            ..Course::included()
        }
    }
}

impl FromStr for Plan {
    type Err = String;

    /// A plain number means the first generator.
    fn from_str(text: &str) -> Result<Self, String> {
        let (generator, rest) = text
            .strip_prefix(['g', 'G'])
            .and_then(|rest| rest.split_once('-'))
            .unwrap_or(("1", text));
        let mut words = rest.split('-');
        match (generator.parse::<u32>(), words.next().unwrap_or_default().parse()) {
            (Ok(1), Ok(seed)) if words.next().is_none() => Ok(Self::first(seed)),
            (Ok(2), Ok(seed)) => words.try_fold(Self::new(seed), Self::with),
            (Ok(3), Ok(seed)) => words.try_fold(
                Self {
                    generator: 3,
                    ..Self::new(seed)
                },
                Self::with,
            ),
            (Ok(4), Ok(seed)) => words.try_fold(latest_plan(seed), Self::with),
            (Ok(later @ 5..), _) => Err(format!(
                "This seed needs generator {later}, but this program has up to 4. Use a newer raft-play"
            )),
            _ => Err(
                "The seed of a quiz is a number, or a code from an answer sheet, such as g4-7 or g4-7-hard-votes"
                    .to_owned(),
            ),
        }
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "g{}-{}", self.generator, self.seed)?;
        let level = LEVELS
            .iter()
            .filter(|(level, _)| self.level == Some(*level))
            .map(|(_, name)| *name);
        level
            .chain(self.chosen().map(Form::name))
            .chain(
                ExerciseKind::all()
                    .filter(|kind| self.kinds[kind.0])
                    .map(ExerciseKind::name),
            )
            .try_for_each(|word| write!(formatter, "-{word}"))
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
