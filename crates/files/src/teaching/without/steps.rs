//! Turns a counterexample into course steps. The student predicts its end without the rule, and then with
//! it.

use raft_simulator::playground::Command;

use super::{Counterexample, Harm};
use crate::lesson::Condition;
use crate::teaching::course::{Chapter, Choice, Course, CourseStep, Start, parse_glossary};

/// How a counterexample ends. The discriminant is an index into [`Harm::answer_options`].
#[derive(Clone, Copy)]
enum CounterexampleOutcome {
    /// The cluster behaves correctly.
    Works,
    /// The harm occurs.
    Harm,
    /// The rule prevents the harm by making the client wait.
    Waits,
}

impl Harm {
    /// Returns the question that the student answers twice: without the rule, and with it.
    pub(crate) fn prediction_question(self) -> &'static str {
        match self {
            Self::TwoLeaders => "How many servers lead?",
            Self::LostWrite | Self::FalseRefusal => "What becomes of the last write?",
            Self::DifferentCommands => "What is x at S1 then?",
            Self::StaleRead => "What does the last read get?",
            Self::AppliedTwice => "What is x then?",
            Self::NoProgress => "Is anything new committed?",
        }
    }

    /// Returns the answers to [`prediction_question`](Self::prediction_question), in the order of
    /// [`CounterexampleOutcome`].
    fn answer_options(self) -> &'static [&'static str] {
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

    /// Returns the sentence that reports the harm once it has occurred.
    fn violation_message(self) -> &'static str {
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

impl Counterexample {
    /// Returns the choices of a prediction in which `outcome` is the right answer.
    fn build_choices(&self, outcome: CounterexampleOutcome) -> Vec<Choice> {
        let mut choices = Vec::new();
        for (index, &text) in self.harm.answer_options().iter().enumerate() {
            if index == outcome as usize {
                choices.push(Choice::Right(text.to_owned()));
            } else {
                choices.push(Choice::Wrong(text.to_owned(), String::new()));
            }
        }

        // Rotate the choices, or the same key would select the harm in every counterexample.
        let rotation = self.rule.whole() as usize % choices.len();
        choices.rotate_left(rotation);
        choices
    }

    /// Builds the step in which the student predicts the effect of the last action, and then sees
    /// the harm. `until` is the end of that action.
    fn build_prediction_without_rule(&self, until: Option<Condition>) -> CourseStep {
        let number = self.actions.len();
        let last_action = &self.actions[number - 1];
        CourseStep {
            text: format!(
                "{number}. Next: {} {}",
                last_action.text,
                self.harm.prediction_question()
            ),
            choices: self.build_choices(CounterexampleOutcome::Harm),
            until,
            then: Some(self.result.clone()),
            breaks: Some(self.harm.violation_message().to_owned()),
            wrong: self.find_harmed_request().into_iter().collect(),
            ..CourseStep::default()
        }
    }

    /// Returns the client request that the harm affects, and a label for it: the last write with
    /// `lost`, or the last read with `old`. Returns `None` for other kinds of harm.
    fn find_harmed_request(&self) -> Option<(String, String)> {
        let commands = self.actions.iter().flat_map(|action| &action.commands);
        commands.rev().find_map(|command| match (self.harm, command) {
            (Harm::LostWrite, Command::Propose { command, .. }) => Some((command.clone(), "lost".to_owned())),
            (Harm::StaleRead, Command::Read { query, .. }) => {
                Some((format!("read {query}"), "old".to_owned()))
            }
            _ => None,
        })
    }

    /// Builds the step in which the student predicts how the same actions end with the rule.
    /// `until` is the end of the last action.
    fn build_prediction_with_rule(&self, until: Option<Condition>) -> CourseStep {
        let outcome = if self.waits {
            CounterexampleOutcome::Waits
        } else {
            CounterexampleOutcome::Works
        };
        let (rescue_step, _) = self.rescue();

        CourseStep {
            text: format!(
                "Suppose the same happens with the rule: {}. {}",
                self.rule.sentence(),
                self.harm.prediction_question()
            ),
            choices: self.build_choices(outcome),
            switches: true,
            commands: vec![Command::Keep(self.rule.whole())],
            until,
            then: Some(format!(
                "This is the end with the rule. It first makes a difference at step {rescue_step}."
            )),
            ..CourseStep::default()
        }
    }

    /// Builds the step that replays the counterexample with the rule, from `start` until the rule first
    /// makes a difference, and then describes that action in both runs.
    fn build_comparison_step(&self, start: Start, until: Option<Condition>) -> CourseStep {
        let (number, with_rule) = self.rescue();

        // The text of the last action omits its effect, because the student predicts that.
        let without_rule = if number == self.actions.len() {
            &self.result
        } else {
            &self.actions[number - 1].text
        };

        CourseStep {
            text: format!("Go back to step {number}."),
            start: Some(start),
            commands: vec![Command::Keep(self.rule.whole())],
            until,
            then: Some(format!(
                "Step {number} without the rule: {without_rule}\nWith the rule: {with_rule}"
            )),
            ..CourseStep::default()
        }
    }

    /// Converts a counterexample into a course with one chapter: an introduction, a step for each action, a
    /// replay with the rule, and a comparison of both runs.
    ///
    /// # Errors
    ///
    /// If the simulator does not do what the counterexample says. A test plays all counterexamples.
    pub fn to_course(&self) -> Result<Course, String> {
        let mut save = self.scene()?.save;
        let notes = std::mem::take(&mut save.notes);
        let start = Start::Save(Box::new(save));

        // The first two notes have no action.
        let cluster_description = &notes[1].text;
        let action_notes = &notes[2..];
        let end_of_action = |number: usize| action_notes[number - 1].until.clone();
        let action_count = self.actions.len();
        let (rescue_step, _) = self.rescue();

        let mut steps = vec![CourseStep {
            text: format!(
                "This rule is off: {}.\n{cluster_description}",
                self.rule.sentence()
            ),
            ..CourseStep::default()
        }];

        // All actions but the last are simply played. The last one is a prediction.
        steps.extend(action_notes[..action_count - 1].iter().map(|note| CourseStep {
            text: note.text.clone(),
            until: note.until.clone(),
            then: Some(note.text.clone()),
            ..CourseStep::default()
        }));
        steps.push(self.build_prediction_without_rule(end_of_action(action_count)));
        steps.push(self.build_prediction_with_rule(end_of_action(action_count)));
        steps.push(self.build_comparison_step(start.clone(), end_of_action(rescue_step)));

        let chapter = Chapter {
            name: String::new(),
            title: format!("Without {}", self.rule),
            rule: String::new(),
            start,
            steps,
        };
        Ok(Course {
            chapters: vec![chapter],
            words: parse_glossary(),
            lessons: Vec::new(),
            quiz: None,
        })
    }
}
