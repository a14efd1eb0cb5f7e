//! A story as steps with two predictions: how it ends without the rule, and how it ends with it.

use raft_simulator::playground::Command;

use super::any::rule_of;
use super::{Harm, Story};
use crate::lesson::Condition;
use crate::teaching::course::{Chapter, Choice, Course, CourseStep, Start, glossary};

/// The end of a story, as a place in [`Harm::choices`].
#[derive(Clone, Copy)]
enum CounterexampleOutcome {
    Works,
    Harm,
    Waits,
}

impl Harm {
    /// Returns the question whose answer depends on the rule.
    pub(crate) fn question(self) -> &'static str {
        match self {
            Self::TwoLeaders => "How many servers lead?",
            Self::LostWrite | Self::FalseRefusal => "What becomes of the last write?",
            Self::DifferentCommands => "What is x at S1 then?",
            Self::StaleRead => "What does the last read get?",
            Self::AppliedTwice => "What is x then?",
            Self::NoProgress => "Is anything new committed?",
        }
    }

    fn choices(self) -> &'static [&'static str] {
        match self {
            Self::TwoLeaders => &["One", "Two", "None"],
            Self::LostWrite => &[
                "It gets “ok”, and survives",
                "It gets “ok”, but is lost",
                "It gets no “ok”",
            ],
            Self::FalseRefusal => &["It gets “ok”", "It is refused, but executed", "It has no effect"],
            Self::DifferentCommands => &["x=4", "x=3", "x=1"],
            Self::StaleRead => &["The current value", "An outdated value", "No value"],
            Self::AppliedTwice => &["x=10", "x=100", "x=1"],
            Self::NoProgress => &["Yes", "No"],
        }
    }

    fn sentence(self) -> &'static str {
        match self {
            Self::TwoLeaders => "One term has two leaders.",
            Self::LostWrite => "A write that got “ok” is lost.",
            Self::FalseRefusal => "A refused write has taken effect.",
            Self::DifferentCommands => "The servers disagree about x.",
            Self::StaleRead => "A read has missed a write that got “ok”.",
            Self::AppliedTwice => "One write has counted twice.",
            Self::NoProgress => "A majority runs, but commits nothing.",
        }
    }
}

/// Returns a story as a course with one chapter.
///
/// # Errors
///
/// If the simulator does not do what the story says. A test plays all stories.
pub fn story_as_course(story: &Story) -> Result<Course, String> {
    let mut save = story.scene()?.save;
    let notes = std::mem::take(&mut save.notes);
    let start = Start::Save(Box::new(save));

    // The first two notes have no action.
    let (opening, actions) = notes.split_at(2);
    let end_of = |number: usize| actions[number - 1].until.clone();
    let last = story.actions.len();

    let mut steps = vec![CourseStep {
        text: format!(
            "This rule is off: {}.\n{}",
            rule_of(story).sentence(),
            opening[1].text
        ),
        ..CourseStep::default()
    }];
    steps.extend(actions[..last - 1].iter().map(|note| CourseStep {
        text: note.text.clone(),
        until: note.until.clone(),
        then: Some(note.text.clone()),
        ..CourseStep::default()
    }));
    steps.push(story.harm_step(end_of(last)));
    steps.push(story.rule_step(end_of(last)));
    steps.push(story.comparison(start.clone(), end_of(story.rescue().0)));

    let chapter = Chapter {
        name: String::new(),
        title: format!("Without {}", rule_of(story)),
        rule: String::new(),
        start,
        steps,
    };
    Ok(Course {
        chapters: vec![chapter],
        words: glossary(),
        lessons: Vec::new(),
        quiz: None,
    })
}

impl Story {
    fn choices(&self, right: CounterexampleOutcome) -> Vec<Choice> {
        let choice = |(place, text): (usize, &&str)| {
            if place == right as usize {
                Choice::Right((*text).to_owned())
            } else {
                Choice::Wrong((*text).to_owned(), String::new())
            }
        };
        let mut choices: Vec<Choice> = self.harm.choices().iter().enumerate().map(choice).collect();

        // Otherwise the harm would have the same key in every story.
        let turns = self.rule as usize % choices.len();
        choices.rotate_left(turns);
        choices
    }

    fn harm_step(&self, until: Option<Condition>) -> CourseStep {
        let number = self.actions.len();
        let commands = self.actions.iter().flat_map(|action| &action.commands);
        let wrong = commands.rev().find_map(|command| match (self.harm, command) {
            (Harm::LostWrite, Command::Propose { command, .. }) => Some((command.clone(), "lost".to_owned())),
            (Harm::StaleRead, Command::Read { query, .. }) => {
                Some((format!("read {query}"), "old".to_owned()))
            }
            _ => None,
        });

        CourseStep {
            text: format!(
                "{number}. Next: {} {}",
                self.actions[number - 1].text,
                self.harm.question()
            ),
            choices: self.choices(CounterexampleOutcome::Harm),
            until,
            then: Some(self.result.clone()),
            breaks: Some(self.harm.sentence().to_owned()),
            wrong: wrong.into_iter().collect(),
            ..CourseStep::default()
        }
    }

    fn rule_step(&self, until: Option<Condition>) -> CourseStep {
        CourseStep {
            text: format!(
                "Suppose the same happens with the rule: {}. {}",
                rule_of(self).sentence(),
                self.harm.question()
            ),
            choices: self.choices(if self.waits {
                CounterexampleOutcome::Waits
            } else {
                CounterexampleOutcome::Works
            }),
            switches: true,
            commands: vec![Command::Keep(self.rule)],
            until,
            then: Some(format!(
                "This is the end with the rule. It first makes a difference at step {}.",
                self.rescue().0
            )),
            ..CourseStep::default()
        }
    }

    fn comparison(&self, start: Start, until: Option<Condition>) -> CourseStep {
        let (number, saved) = self.rescue();
        // The text of the last action leaves its effect to the prediction.
        let without = if number == self.actions.len() {
            &self.result
        } else {
            &self.actions[number - 1].text
        };

        CourseStep {
            text: format!("Go back to step {number}."),
            start: Some(start),
            commands: vec![Command::Keep(self.rule)],
            until,
            then: Some(format!(
                "Step {number} without the rule: {without}\nWith the rule: {saved}"
            )),
            ..CourseStep::default()
        }
    }
}
