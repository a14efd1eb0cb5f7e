//! A question about a case, with its choices.

use raft_consensus::Rule;
use raft_simulator::fuzz::Random;

use super::card::DrillCardValue;
use super::case::{DrillCase, DrillOutcome};
use super::figure::{Figure2Step, mark_deciding_step};
use super::kind::ExerciseKind;
use super::mistake::DrillMistake;

/// A question about a case.
#[derive(Clone, Debug)]
pub struct DrillExercise {
    /// The kind of exercise that generated the case.
    pub kind: ExerciseKind,
    /// The server and the message.
    pub case: DrillCase,
    /// The question.
    pub text: String,
    /// Two or three choices. One is right.
    pub choices: Vec<AnswerChoice>,
    /// The steps of Figure 2 that lead to the right answer.
    pub steps: Vec<Figure2Step>,
    /// Explains why the most tempting wrong choice is wrong.
    pub lesson: &'static str,
    /// The rule whose counterexample shows the harm of that wrong choice.
    pub story: Option<Rule>,
    #[cfg(test)]
    pub(super) aspect: QuestionAspect,
}

/// A possible answer.
#[derive(Clone, Debug)]
pub struct AnswerChoice {
    /// The answer.
    pub value: DrillCardValue,
    /// Why it is wrong, or `None` if it is right.
    pub mistake: Option<&'static str>,
}

/// The part of an outcome that a question is about.
#[derive(Clone, Copy, Debug)]
pub(super) enum QuestionAspect {
    Reply,
    Log,
    Commit,
    Timer,
    /// The server's role, term and vote.
    Standing,
    /// The leader's `nextIndex` and `matchIndex` for the sender.
    Progress,
}

impl QuestionAspect {
    fn question_text(self) -> &'static str {
        match self {
            Self::Reply => "What do you reply?",
            Self::Log => "What is your log afterwards?",
            Self::Commit => "What is your commitIndex afterwards?",
            Self::Timer => "What happens to your election timer?",
            Self::Standing => "What are you afterwards?",
            Self::Progress => "What do you note about the sender?",
        }
    }

    /// Returns the answer that `outcome` gives to this question, e.g. `commitIndex 3`. Returns
    /// `None` if the outcome lacks this aspect, such as a reply after a timeout.
    pub(super) fn extract_answer(self, case: &DrillCase, outcome: &DrillOutcome) -> Option<DrillCardValue> {
        let state = &outcome.state;
        let text = match self {
            Self::Log => return Some(DrillCardValue::from_entry_terms(&state.log, None)),
            Self::Reply => case.format_reply(outcome.reply?, state.term),
            Self::Commit => format!("commitIndex {}", state.commit),
            Self::Timer if outcome.restarts_timer? => "It restarts".to_owned(),
            Self::Timer => "It keeps running".to_owned(),
            Self::Standing => format!(
                "{} in term {}, votedFor {}",
                state.role.name(),
                state.term,
                state.format_voted_for()
            ),
            Self::Progress => {
                let sender = case.message.as_ref()?.from;
                let progress = state.followers.get(&sender)?;
                format!("nextIndex {}, matchIndex {}", progress.next, progress.matched)
            }
        };
        Some(DrillCardValue::Text(text))
    }
}

impl DrillExercise {
    /// Builds a question about one `aspect` of `case`, with its choices in random order.
    ///
    /// `deciding_step` is the number of the step to highlight, from 1. `mistakes` lists the most
    /// tempting mistake first. Each adds a wrong choice, unless its answer is already offered.
    pub(super) fn new(
        kind: ExerciseKind,
        case: DrillCase,
        aspect: QuestionAspect,
        deciding_step: usize,
        mistakes: &[DrillMistake],
        random: &mut Random,
    ) -> Self {
        let right_answer = aspect
            .extract_answer(&case, &case.compute_correct_outcome())
            .expect("a kind asks for what its case has");
        let mut choices = vec![AnswerChoice {
            value: right_answer,
            mistake: None,
        }];

        let mut first_mistake = None;
        for &mistake in mistakes {
            if let Some(wrong_outcome) = mistake.compute_wrong_outcome(&case)
                && let Some(wrong_answer) = aspect.extract_answer(&case, &wrong_outcome)
                && choices.iter().all(|choice| choice.value != wrong_answer)
            {
                choices.push(AnswerChoice {
                    value: wrong_answer,
                    mistake: Some(mistake.explanation()),
                });
                first_mistake.get_or_insert(mistake);
            }
        }
        let first_mistake = first_mistake.expect("a test finds a wrong choice in each kind");

        let mut steps = case.explain_figure_2_steps();
        mark_deciding_step(&mut steps, deciding_step - 1);

        Self {
            kind,
            text: format!("You are {}. {}", case.id, aspect.question_text()),
            case,
            choices: random.shuffled(choices),
            steps,
            lesson: first_mistake.explanation(),
            story: first_mistake.corresponding_broken_rule(),
            #[cfg(test)]
            aspect,
        }
    }
}
